// SPDX-License-Identifier: MIT

// Appends an entry to a log of hashicorp/raft-wal every 50 ms, and exits if that fails.
package main

import (
	"log"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

func main() {
	store, err := wal.Open("/var/lib", wal.WithSegmentSize(8<<10))
	check(err)
	index, err := store.LastIndex()
	check(err)
	log.Print("opened the log at index ", index)
	for range time.Tick(50 * time.Millisecond) {
		index++
		check(store.StoreLog(&raft.Log{Index: index, Term: 1, Data: make([]byte, 200)}))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
