// SPDX-License-Identifier: MIT
package shop

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// A shop reads from its replica, but never shows a customer an outdated order.
type shop struct {
	t       *testing.T
	written string
}

// query uses psql, so that the example needs no module. The URL also works with pgx and lib/pq.
func (s *shop) query(server, sql string) string {
	url := "postgresql://postgres@" + os.Getenv("GOSSIPNET_ADDR_"+strings.ToUpper(server)+"_5432")
	out, err := exec.Command("psql", "-XAtc", sql, url).Output()
	if err != nil {
		s.t.Fatalf("%s on the %s: %v", sql, server, err)
	}
	return strings.TrimSpace(string(out))
}

func (s *shop) write(sql string) {
	s.query("primary", sql)
	s.written = s.query("primary", "SELECT pg_current_wal_lsn()")
}

func (s *shop) orders() string {
	server := "primary"
	if s.query("replica", "SELECT pg_last_wal_replay_lsn() >= '"+s.written+"'") == "t" {
		server = "replica"
	}
	return s.query(server, "SELECT count(*) FROM orders") + " from the " + server
}

func (s *shop) expect(wanted string, within time.Duration) {
	s.t.Helper()
	deadline := time.Now().Add(within)
	for got := s.orders(); got != wanted; got = s.orders() {
		if time.Now().After(deadline) {
			s.t.Fatalf("got %s, wanted %s", got, wanted)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func TestOrdersSurviveACut(t *testing.T) {
	net, s := network(t), shop{t: t}
	s.write("CREATE TABLE orders(item text)")
	s.expect("0 from the replica", 2*time.Minute)

	net("fault", "partition", "tokyo")
	s.write("INSERT INTO orders VALUES('tea')")
	time.Sleep(500 * time.Millisecond) // without the cut, the order would reach Tokyo in this time
	s.expect("1 from the primary", 0)

	net("fault", "heal")
	s.expect("1 from the replica", 2*time.Minute)
}
