// Serves a set from Badger with synchronous writes: PUT /VALUE adds a value, and GET / lists all.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/dgraph-io/badger/v4"
)

func main() {
	db, err := badger.Open(badger.DefaultOptions(os.Args[1]).WithSyncWrites(true))
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		values := []string{}
		err := db.Update(func(txn *badger.Txn) error {
			if r.Method == http.MethodPut {
				return txn.Set([]byte(r.URL.Path[1:]), nil)
			}
			keys := txn.NewIterator(badger.IteratorOptions{})
			defer keys.Close()
			for keys.Rewind(); keys.Valid(); keys.Next() {
				values = append(values, string(keys.Item().Key()))
			}
			return nil
		})
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		json.NewEncoder(w).Encode(values)
	})))
}
