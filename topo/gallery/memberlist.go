// SPDX-License-Identifier: MIT

// A member of a hashicorp/memberlist cluster, which prints each change of its view.
// It takes its name, its address and its peers from the environment of a gossipnet node.
package main

import (
	"flag"
	"log"
	"os"
	"sort"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

func view(list *memberlist.Memberlist) string {
	var names []string
	for _, member := range list.Members() {
		names = append(names, member.Name)
	}
	sort.Strings(names)
	return strings.Join(names, " ")
}

func main() {
	rejoin := flag.Bool("rejoin", false, "join again whenever a peer is missing")
	flag.Parse()
	peers := strings.Fields(os.Getenv("GROUP_IPS"))
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr = os.Getenv("NAME"), os.Getenv("IP")
	config.ProbeInterval, config.ProbeTimeout = 150*time.Millisecond, 75*time.Millisecond
	config.GossipInterval, config.GossipToTheDeadTime = 50*time.Millisecond, 500*time.Millisecond
	config.PushPullInterval, config.TCPTimeout = time.Second, 500*time.Millisecond
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	joined, shown := false, ""
	for range time.Tick(100 * time.Millisecond) {
		if list.NumMembers() == len(peers) {
			joined = true
		} else if !joined || *rejoin {
			list.Join(peers) // the next tick repeats a join that failed
		}
		if now := view(list); now != shown {
			shown = now
			log.Print("members: ", now)
		}
	}
}
