// SPDX-License-Identifier: MIT
package shop

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// network starts a test with ready nodes, shows it on the timeline, and heals the network afterwards.
func network(t *testing.T) func(...string) string {
	gossipnet := func(words ...string) string {
		t.Helper()
		out, err := exec.Command(os.Getenv("GOSSIPNET"), words...).CombinedOutput()
		if err != nil {
			t.Fatalf("gossipnet %v: %v: %s", words, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	gossipnet("await", "ready")
	gossipnet("mark", t.Name())
	t.Cleanup(func() {
		gossipnet("fault", "clear")
		gossipnet("mark", "--end", t.Name())
	})
	return gossipnet
}
