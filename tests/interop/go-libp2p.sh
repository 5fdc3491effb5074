#!/bin/bash
# SPDX-License-Identifier: MIT
# The node on go-libp2p-pubsub passes Go's checks and runs in topo/interop.yaml without root.
. "$(dirname "$0")/../lib.sh"
command -v go >/dev/null || skip "needs Go; see tests/interop/node/go.mod for the version"
need_live
cd "$top/tests/interop/node" || exit 1
# Go keeps its build cache below XDG_CACHE_HOME, which lib.sh has replaced with an empty directory.
go() { env -u XDG_CACHE_HOME CGO_ENABLED=0 go "$@"; }
check "go vet" go vet .
# Under sudo, git refuses to tell root the version of the user's checkout.
check "go build" go build -buildvcs=false -o "$work/node" .

cd "$work" || exit 1
cp "$top"/topo/interop.{py,yaml} .
mkdir -m 777 out
user=()
[ "$(id -u)" != 0 ] || user=(as_user 0)
"${user[@]}" /usr/bin/python3 interop.py node interop.yaml --params out/params.json -o out/run \
	--set nodes.node.count=10 --set gossip.degree=3 --set events.repeat=2 --set events.at=4s --set events.every=3s \
	--set duration=10s >summary 2>&1
completed "the run" $?
cat summary
db=out/run/run.db
same "every message reaches every node" "$(sql $db 'SELECT informed FROM spread' | xargs)" "10 10"
lasts "the first message is published on time, s" "$(sql $db 'SELECT min(t_ns) / 1e9 FROM event')" 3.5 4.5
lasts "so is the second, s" "$(sql $db 'SELECT max(t_ns) / 1e9 FROM event')" 6.5 7.5
# On a new connection, a copy takes 80 ms on the path and at least three more round trips of slow start.
lasts "the first copy is as slow as the network requires (ms)" \
	"$(sql $db 'SELECT min(a.t_ns - e.t_ns) / 1e6 FROM arrival AS a, event AS e
		ON e.id = a.event AND e.node != a.node WHERE e.id = 1')" 560 2500
within "duplicates are logged" \
	"$(sql $db "SELECT count(*) FROM output WHERE line LIKE '%\"Received Message\"%'")" 19 180
# This is the peer ID of the Ed25519 key whose seed is all zeros.
has "the key follows from the host name" "$(cat out/run/nodes/node0/output)" \
	'"msg":"PeerID","id":"12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN","node_id":0'
has "a missing script is an error" "$(./node --params missing.json 2>&1)" 'missing.json: no such file'
finish
