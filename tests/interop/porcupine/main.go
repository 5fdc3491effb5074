// SPDX-License-Identifier: MIT

// Command porcupine is the baseline of tests/bench/consistency.py. It checks histories of registers with
// Porcupine, and reads and prints the same lines as tests/bench/consistency.c.
package main

import (
	"flag"
	"fmt"
	"hash/maphash"
	"log"
	"math"
	"os"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

type operation struct{ key, function, outcome, value, expected string }

var seed = maphash.MakeSeed()

var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
		byKey := map[string][]porcupine.Operation{}
		for _, op := range history {
			key := op.Input.(*operation).key
			byKey[key] = append(byKey[key], op)
		}
		for _, part := range byKey {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return "" },
	Hash: func(state any) uint64 { return maphash.String(seed, state.(string)) },
	Step: func(state, input, _ any) (bool, any) {
		op, value := input.(*operation), state.(string)
		switch {
		case op.function == "read":
			return op.value == value, state
		case op.function == "append":
			return true, value + op.value
		case op.function == "write" || op.expected == value:
			return op.outcome != "rejected", op.value
		}
		return op.outcome != "ok", state
	},
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// load leaves out what cannot matter. An operation with an unknown outcome never ends.
func load(path string) (history []porcupine.Operation) {
	for line := range strings.Lines(string(must(os.ReadFile(path)))) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		op := &operation{f[3], f[4], f[5], f[6], f[7]}
		start, end := must(strconv.ParseInt(f[0], 10, 64)), must(strconv.ParseInt(f[1], 10, 64))
		if op.outcome == "failed" || op.function == "read" && op.outcome != "ok" {
			continue
		}
		if op.outcome == "unknown" {
			end = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: op, Call: start, Return: end})
	}
	return history
}

// exceed returns when the heap is larger than limit.
func exceed(limit uint64) {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for metrics.Read(heap); heap[0].Value.Uint64() < limit; metrics.Read(heap) {
		time.Sleep(20 * time.Millisecond)
	}
}

func main() {
	seconds := flag.Int("seconds", 20, "time limit for each history")
	megabytes := flag.Uint64("megabytes", 1000, "memory limit")
	flag.Parse()
	full := make(chan bool)
	go func() { exceed(*megabytes << 20); close(full) }()
	for _, path := range flag.Args() {
		history, verdict, began := load(path), make(chan porcupine.CheckResult), time.Now()
		go func() {
			verdict <- porcupine.CheckOperationsTimeout(model, history, time.Duration(*seconds)*time.Second)
		}()
		select {
		case v := <-verdict:
			words := map[porcupine.CheckResult]string{
				porcupine.Ok: "holds", porcupine.Illegal: "violated", porcupine.Unknown: "out-of-time"}
			fmt.Println(words[v], time.Since(began).Seconds())
		case <-full:
			fmt.Println("out-of-memory", time.Since(began).Seconds())
			return
		}
	}
}
