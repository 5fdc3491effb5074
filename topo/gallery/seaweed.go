// SPDX-License-Identifier: MIT

// A list that is replicated with seaweedfs/raft. A POST to the leader appends its body, and a GET returns the
// local copy. The first node of the group is the first leader.
package main

import (
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

const raftPort = ":7000"

// The state machine, with one value on each line. Only Raft's event loop changes it.
type list struct{ text atomic.Value }

func (l *list) String() string {
	text, _ := l.text.Load().(string)
	return text
}

func (l *list) Save() ([]byte, error) { return []byte(l.String()), nil }

func (l *list) Recovery(snapshot []byte) error {
	if len(snapshot) < len(l.String()) {
		log.Print("a snapshot shortens the list")
	}
	l.text.Store(string(snapshot))
	return nil
}

var values list

type add struct{ Value string }

func (*add) CommandName() string { return "add" }

func (a *add) Apply(raft.Context) (any, error) {
	values.text.Store(values.String() + a.Value + "\n")
	return nil, nil
}

func start(self string, members []string) raft.Server {
	const reconnect = 200 * time.Millisecond
	transport := raft.NewGrpcTransporter(grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: reconnect, Multiplier: 1, MaxDelay: reconnect},
			MinConnectTimeout: time.Second,
		}))
	raft.RegisterCommand(&add{})
	server, err := raft.NewServer(self, "/var/lib", transport, &values, nil, self+raftPort)
	check(err)
	server.SetHeartbeatInterval(100 * time.Millisecond)
	server.SetElectionTimeout(500 * time.Millisecond)
	server.AddEventListener(raft.StateChangeEventType, func(e raft.Event) { log.Print("became ", e.Value()) })
	if err := server.LoadSnapshot(); !os.IsNotExist(err) {
		check(err)
	}
	check(server.Init())
	for _, member := range members {
		check(server.AddPeer(member, member+raftPort))
	}
	check(server.Start())

	listener, err := net.Listen("tcp", raftPort)
	check(err)
	rpc := grpc.NewServer()
	protobuf.RegisterRaftServer(rpc, raft.NewGrpcServer(server))
	go func() { check(rpc.Serve(listener)) }()
	if self == members[0] && server.IsLogEmpty() && server.Term() == 0 {
		go server.Do(&raft.DefaultJoinCommand{Name: self, ConnectionString: self + raftPort})
	}
	return server
}

func main() {
	server := start(os.Getenv("IP"), strings.Fields(os.Getenv("GROUP_IPS")))
	check(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			io.WriteString(w, values.String())
			return
		}
		value, err := io.ReadAll(r.Body)
		if err == nil {
			_, err = server.Do(&add{string(value)})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
