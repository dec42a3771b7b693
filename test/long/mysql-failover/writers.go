// The writers of writers.cjs, with database/sql. Usage: writers PORT
package main

import (
	"database/sql"
	"fmt"
	"os"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

func repeat(name, parameters string) {
	pool, err := sql.Open("mysql", "app:pw@tcp(127.0.0.1:"+os.Args[1]+")/shop"+parameters)
	if err != nil {
		panic(err)
	}
	for range time.Tick(200 * time.Millisecond) {
		outcome := "written"
		if _, err := pool.Exec("insert into orders values (?)", 1); err != nil {
			outcome = "failed"
		}
		fmt.Println(name, outcome)
	}
}

func main() {
	go repeat("go-default", "")
	repeat("go-reject", "?rejectReadOnly=true")
}
