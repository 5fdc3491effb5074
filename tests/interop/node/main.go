// SPDX-License-Identifier: MIT

// This program is a GossipSub node on go-libp2p-pubsub. It follows the contract of gossipsub-interop in
// libp2p/test-plans: the host name nodeN gives its identity, the file named by --params tells it what to do,
// and it reports on its standard output, one JSON object per line.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"
)

func readScript(path string) ([]instruction, error) {
	if path == "" {
		return nil, errors.New("the option --params is required")
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var params struct{ Script []instruction }
	if err := json.Unmarshal(text, &params); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return params.Script, nil
}

func ownNumber() (number int, err error) {
	name, err := os.Hostname()
	if err != nil {
		return 0, err
	}
	if _, err := fmt.Sscanf(name, hostName, &number); err != nil {
		return 0, fmt.Errorf("the host name is %q, but must be node0, node1 and so on", name)
	}
	return number, nil
}

func run(path string, started time.Time) error {
	script, err := readScript(path)
	if err != nil {
		return err
	}
	n := node{started: started}
	if n.number, err = ownNumber(); err != nil {
		return err
	}
	if n.host, err = newHost(n.number); err != nil {
		return err
	}
	slog.Info("PeerID", "id", n.host.ID().String(), "node_id", n.number)
	for i := range script {
		if err := n.execute(&script[i]); err != nil {
			return fmt.Errorf("instruction %d: %w", i+1, err)
		}
	}
	return nil
}

func main() {
	started := time.Now()
	path := flag.String("params", "", "the JSON `file` that contains the script")
	flag.Parse()
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stdout, nil)))
	log.SetOutput(os.Stderr)
	if err := run(*path, started); err != nil {
		log.Fatal(err)
	}
}
