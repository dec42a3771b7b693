// Runs one statement with pgx: pgx CONNECTION-STRING SQL.
package main

import (
	"context"
	"log"
	"os"

	"github.com/jackc/pgx/v5"
)

func main() {
	connection, err := pgx.Connect(context.Background(), os.Args[1])
	if err == nil {
		_, err = connection.Exec(context.Background(), os.Args[2])
	}
	if err != nil {
		log.Fatal(err)
	}
}
