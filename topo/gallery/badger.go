// SPDX-License-Identifier: MIT

// A set in Badger with synchronous writes. A POST stores its body, and a GET returns all values.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"

	"github.com/dgraph-io/badger/v4"
)

func list(txn *badger.Txn, w io.Writer) error {
	items := txn.NewIterator(badger.IteratorOptions{})
	defer items.Close()
	for items.Rewind(); items.Valid(); items.Next() {
		value, err := items.Item().ValueCopy(nil)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "%s\n", value)
	}
	return nil
}

func main() {
	db, err := badger.Open(badger.DefaultOptions("/var/lib").WithSyncWrites(true).
		WithValueThreshold(1 << 10).WithValueLogFileSize(1 << 20).WithMemTableSize(1 << 20))
	check(err)
	check(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			check(db.View(func(txn *badger.Txn) error { return list(txn, w) }))
		} else if value, err := io.ReadAll(r.Body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else {
			check(db.Update(func(txn *badger.Txn) error { return txn.Set(value, value) }))
		}
	})))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
