// SPDX-License-Identifier: MIT

// A replicated list on hashicorp/raft. On port 80, POST appends its body and GET returns the local copy.
// The paths /demote, /promote, /transfer and /snapshot serve ../raft-operations.yaml.
// It takes its address and its peers from the environment of a gossipnet node.
package main

import (
	"context"
	"flag"
	"io"
	"log"
	"math"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	bolt "github.com/hashicorp/raft-boltdb/v2"
)

const timeout = 500 * time.Millisecond

var logLevel = flag.String("log-level", "info", "trace, debug, info, warn or error")

type list struct {
	sync.Mutex
	lines []byte
}

func (l *list) Apply(entry *raft.Log) any {
	l.Lock()
	defer l.Unlock()
	l.lines = append(append(l.lines, entry.Data...), '\n')
	return nil
}

func (l *list) read() []byte {
	l.Lock()
	defer l.Unlock()
	return l.lines
}

func (l *list) Snapshot() (raft.FSMSnapshot, error) { return snapshot(l.read()), nil }

func (l *list) Restore(source io.ReadCloser) error {
	lines, err := io.ReadAll(source)
	if err == nil {
		l.Lock()
		defer l.Unlock()
		l.lines = lines
	}
	return err
}

type snapshot []byte

func (s snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

// A log whose writes fail if they take too long. Otherwise, a leader with a stalled disk would never step down:
// https://github.com/hashicorp/raft/issues/503
type timedLog struct {
	raft.LogStore
	busy    chan struct{} // full while a write is in progress
	pending atomic.Uint64 // the first index of that write, or 0
}

// GetLog hides the entries of an abandoned write until they have been deleted.
func (l *timedLog) GetLog(index uint64, entry *raft.Log) error {
	if first := l.pending.Load(); first != 0 && index >= first {
		return raft.ErrLogNotFound
	}
	return l.LogStore.GetLog(index, entry)
}

func (l *timedLog) release() {
	l.pending.Store(0)
	<-l.busy
}

func (l *timedLog) StoreLogs(entries []*raft.Log) error {
	deadline, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	select {
	case l.busy <- struct{}{}:
		l.pending.Store(entries[0].Index)
	case <-deadline.Done():
		return deadline.Err()
	}
	done := make(chan error)
	go func() {
		select {
		case done <- l.LogStore.StoreLogs(entries):
		case <-deadline.Done(): // Raft believes that the entries are not in the log
			check(l.DeleteRange(entries[0].Index, entries[len(entries)-1].Index))
			l.release()
		}
	}()
	select {
	case err := <-done:
		l.release()
		return err
	case <-deadline.Done():
		return deadline.Err()
	}
}

func start(data *list, inFlight int) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(os.Getenv("IP"))
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout
	config.SnapshotThreshold = math.MaxUint64 // only on request
	config.TrailingLogs = 32
	config.ShutdownOnRemove = false // or a leader that is demoted would stop
	config.LogLevel = *logLevel
	store, err := bolt.NewBoltStore("/var/lib/raft.db")
	check(err)
	transport, err := raft.NewTCPTransportWithConfig(os.Getenv("IP")+":7000", nil,
		&raft.NetworkTransportConfig{MaxPool: 3, MaxRPCsInFlight: inFlight, Timeout: 3 * timeout})
	check(err)
	var cluster raft.Configuration
	for _, ip := range strings.Fields(os.Getenv("GROUP_IPS")) {
		cluster.Servers = append(cluster.Servers,
			raft.Server{ID: raft.ServerID(ip), Address: raft.ServerAddress(ip + ":7000")})
	}
	snapshots, err := raft.NewFileSnapshotStore("/var/lib", 2, os.Stderr)
	check(err)
	err = raft.BootstrapCluster(config, store, store, snapshots, transport, cluster)
	if err != raft.ErrCantBootstrap {
		check(err)
	}
	directory, err := os.Open("/var/lib") // Bolt does not make the name of its file durable
	check(err)
	defer directory.Close()
	check(directory.Sync())
	entries := &timedLog{LogStore: store, busy: make(chan struct{}, 1)}
	node, err := raft.NewRaft(config, data, entries, store, snapshots, transport)
	check(err)
	return node
}

// offer serves an operation on the member that the parameter "id" names.
func offer(path string, operation func(raft.ServerID, raft.ServerAddress) raft.Future) {
	http.HandleFunc(path, func(reply http.ResponseWriter, request *http.Request) {
		ip := request.FormValue("id")
		if err := operation(raft.ServerID(ip), raft.ServerAddress(ip+":7000")).Error(); err != nil {
			http.Error(reply, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func main() {
	inFlight := flag.Int("in-flight", raft.DefaultMaxRPCsInFlight, "MaxRPCsInFlight; 1 turns pipelining off")
	flag.Parse()
	var data list
	node := start(&data, *inFlight)
	for node.Leader() == "" {
		time.Sleep(10 * time.Millisecond)
	}
	http.HandleFunc("/", func(reply http.ResponseWriter, request *http.Request) {
		if request.Method == http.MethodGet {
			reply.Write(data.read())
			return
		}
		value, err := io.ReadAll(request.Body)
		if err == nil {
			err = node.Apply(value, timeout).Error()
		}
		if err != nil {
			http.Error(reply, err.Error(), http.StatusServiceUnavailable)
		}
	})
	offer("/demote", func(id raft.ServerID, _ raft.ServerAddress) raft.Future {
		return node.DemoteVoter(id, 0, timeout)
	})
	offer("/promote", func(id raft.ServerID, address raft.ServerAddress) raft.Future {
		return node.AddVoter(id, address, 0, timeout)
	})
	offer("/transfer", node.LeadershipTransferToServer)
	offer("/snapshot", func(raft.ServerID, raft.ServerAddress) raft.Future { return node.Snapshot() })
	log.Fatal(http.ListenAndServe(":80", nil))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
