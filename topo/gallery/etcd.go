// SPDX-License-Identifier: MIT

// An etcd member, started through the package embed, because two of the settings below have no flag.
// It takes its name, its address and its peers from the environment of a gossipnet node.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/wal"
)

// The Go names of these settings differ between the versions, whereas the keys of the file do not.
const settings = `
name: $NAME
data-dir: /var/lib/etcd
listen-peer-urls: http://$IP:2380
initial-advertise-peer-urls: http://$IP:2380
listen-client-urls: http://$IP:2379
advertise-client-urls: http://$IP:2379
heartbeat-interval: 50
election-timeout: 400
initial-cluster: `

func main() {
	preVote := flag.Bool("pre-vote", true, "ask the other members before an election")
	entries := flag.Uint64("log-entries", 5000, "the entries between snapshots, and those kept after one")
	level := flag.String("log-level", "info", "debug, info, warn or error")
	flag.Parse()

	var members []string
	addresses := strings.Fields(os.Getenv("GROUP_IPS"))
	for i, name := range strings.Fields(os.Getenv("GROUP_NAMES")) {
		members = append(members, fmt.Sprintf("%s=http://%s:2380", name, addresses[i]))
	}
	const path = "/dev/shm/etcd.yaml"
	text := "log-level: " + *level + os.ExpandEnv(settings) + strings.Join(members, ",")
	check(os.WriteFile(path, []byte(text), 0o600))
	config, err := embed.ConfigFromFile(path)
	check(err)
	config.PreVote = *preVote
	config.SnapshotCount, config.SnapshotCatchUpEntries = *entries, *entries
	wal.SegmentSizeBytes = 2 << 20 // each member would otherwise allocate 128 MB

	member, err := embed.StartEtcd(config)
	check(err)
	select {
	case err = <-member.Err():
		log.Fatal(err)
	case <-member.Server.StopNotify():
		log.Fatal("the member has stopped")
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
