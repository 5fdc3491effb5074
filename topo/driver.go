// SPDX-License-Identifier: MIT

// A driver for registers in Redis; see gossipnet-driver(7). Put your own client library into execute().
// Build it with `go build driver.go`.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"
)

const cas = `"if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('set', KEYS[1], ARGV[2]) end"`

const connections = 32 // to each server; without a bound, a stall would flood it with connections

type request struct {
	ID                          uint64
	Op, Key, Value, Old, Target string
	Timeout                     float64
}

func execute(r request, pool chan struct{}) (kind string, value, cause any) {
	timeout := time.Duration(r.Timeout * float64(time.Second))
	select {
	case pool <- struct{}{}:
		defer func() { <-pool }()
	case <-time.After(timeout):
		return "fail", nil, "no connection became free"
	}
	server, err := net.DialTimeout("tcp", r.Target+":6379", timeout)
	if err != nil {
		return "fail", nil, err.Error() // nothing was sent
	}
	defer server.Close()
	server.SetDeadline(time.Now().Add(timeout))
	fmt.Fprintln(server, map[string]string{"read": "GET " + r.Key, "write": "SET " + r.Key + " " + r.Value,
		"cas": "EVAL " + cas + " 1 " + r.Key + " " + r.Old + " " + r.Value}[r.Op])
	switch lines := bufio.NewScanner(server); {
	case !lines.Scan():
		return "info", nil, "no reply" // it may have taken effect
	case lines.Text() == "$-1" && r.Op == "cas":
		return "fail", nil, "mismatch"
	case lines.Text() == "$-1" || lines.Text() == "+OK":
		return "ok", nil, nil
	case lines.Text()[0] == '$' && lines.Scan():
		return "ok", lines.Text(), nil
	default:
		return "info", nil, lines.Text()
	}
}

// Each answer is a single write, so the answers of several goroutines do not mix.
func answer(r request, kind string, value, cause any) {
	json.NewEncoder(os.Stdout).Encode(map[string]any{"id": r.ID, "type": kind, "value": value, "error": cause})
}

func main() {
	pools := map[string]chan struct{}{}
	for input := json.NewDecoder(os.Stdin); ; { // this loop never waits for the service
		var r request
		if input.Decode(&r) != nil {
			return
		} else if r.Op == "ping" {
			answer(r, "ok", nil, nil)
		} else {
			if pools[r.Target] == nil {
				pools[r.Target] = make(chan struct{}, connections)
			}
			pool := pools[r.Target]
			go func() { kind, value, cause := execute(r, pool); answer(r, kind, value, cause) }()
		}
	}
}
