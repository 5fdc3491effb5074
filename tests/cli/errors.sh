#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# Invalid input: each case checks the error message and the exit status, and that no file was created.
# Single quotes keep $0 for the inner shell.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
chmod 755 "$work"
install -m 755 "$GN" gossipnet
GN=$work/gossipnet
ln -s "$top/topo" topo
mkdir in
# Permission errors need an ordinary user.
unprivileged=()
[ "$(id -u)" != 0 ] || unprivileged=(setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent)

# refused STATUS PATTERN COMMAND...: expect this exit status and message, and no new file.
refused() {
	local status=$1 pattern=$2 before after said
	shift 2
	before=$(find . -path ./said -prune -o -print | sort)
	"$@" >said 2>&1 </dev/null
	local got=$?
	said=$(cat said)
	rm -f said
	after=$(find . -path ./said -prune -o -print | sort)
	if [ $got != "$status" ]; then
		not_ok "$pattern: exit status $got, wanted $status: $said"
	elif ! grep -qE -- "$pattern" <<<"$said"; then
		not_ok "no '$pattern' in: $said"
	elif [ "$before" != "$after" ]; then
		not_ok "$pattern: left something: $(diff <(echo "$before") <(echo "$after"))"
	else
		ok "$pattern"
	fi
}
# bad PATTERN YAML: validate must reject this topology with a line and column. Every eighth case also tries
# run.
bad() {
	printf '%s\n' "$2" >in/t.yaml
	refused 2 "^in/t\.yaml:[0-9]+:[0-9]+: .*$1" gn validate in/t.yaml
	[ $((++yaml_cases % 8)) != 0 ] || refused 2 "$1" gn run in/t.yaml
}
yaml_cases=0

# The command line
refused 2 'a command is missing' gn
refused 2 'unknown command "rnu" \(did you mean run\?\)' gn rnu
refused 2 'unknown command "guets"; see' gn guets
refused 2 'unknown command "pingall" \(did you mean probe\?\)' gn pingall
refused 2 'unknown command "tcpdump" \(did you mean capture\?\)' gn tcpdump n1
refused 2 'unknown command "clean"; press Ctrl-C to stop a run' gn clean
refused 2 'expected a command before --topo' gn --topo tree,depth=2
refused 2 'unknown option --sed' gn run --sed 1 x.yaml
refused 2 'unknown option -x' gn run -x x.yaml
refused 2 'option --seed needs a value' gn run x.yaml --seed
refused 2 'option -o needs a value' gn run x.yaml -o
refused 2 '--seed abc: expected an integer' gn run --seed abc x.yaml
refused 2 '--seed -1: expected an integer' gn run --seed -1 x.yaml
refused 2 '--seed 18446744073709551616: expected an integer' gn run --seed 18446744073709551616 x.yaml
refused 2 '--kernel qemu: expected auto, host or uml' gn run --kernel qemu x.yaml
refused 2 '--shaper tbf: expected auto, netem or user' gn run --shaper tbf x.yaml
refused 2 '--shaper applies only to live runs' gn study --shaper user loglog
refused 2 '--shaper applies only to live runs' gn worker --shaper user --no-live
refused 2 'run: an argument is missing; usage: gossipnet run TOPO' gn run
refused 2 'run: unexpected argument "b"' gn run a b
refused 2 'exec: arguments are missing' gn exec x n1
for hidden in guest capture-node probe-node complete; do refused 0 'internal command' gn $hidden --help; done
refused 2 'probe-node: an argument is missing; usage: gossipnet probe-node WORD' gn probe-node
refused 2 'option --output needs a value' gn sim x.yaml --output
refused 2 'ls: unexpected argument "x"' gn ls x
refused 2 'fault: unknown verb "kil" \(did you mean kill\?\)' gn fault x kil n1
refused 2 'fault: kill takes at least one node' gn fault x kill
refused 2 'fault: heal takes no arguments' gn fault x heal n1
refused 2 'fault: cpu takes an amount and at least one node' gn fault x cpu n1
refused 2 'invalid link "a-b-c"' gn set x a-b-c loss=1%
refused 2 'expected KEY=VALUE, .* found "loss"' gn set x a-b loss
refused 2 'set: arguments are missing' gn set x a-b
refused 2 'validate: an argument is missing' gn validate
refused 2 'output: the path is empty' gn run x.yaml -o ''
refused 2 'is an internal command' gn guest

# The wrong kind of file: a topology, study or result in place of another
printf 'topology: quickstart.yaml\nseeds: 3\n' >in/few.study.yaml
printf 'topology:\n  nodes: [{name: a, count: 2}]\nvary: {gossip.fanout: [1, 2]}\n' >in/inner.yaml
printf 'nodes:\n  - {name: a, count: 2}\n' >in/two.yaml
refused 2 'in/few\.study\.yaml is a study, not a topology; run it with gossipnet study' gn run in/few.study.yaml
refused 2 'in/inner\.yaml is a study, not a topology; run it with gossipnet study' gn validate in/inner.yaml
refused 2 'in/few\.study\.yaml:1:1: the file is a gossipnet study' gn import in/few.study.yaml
refused 2 'in/two\.yaml is a topology, not a study; run it with gossipnet run' gn study in/two.yaml
refused 2 'quickstart is a topology, not a study; use gossipnet run quickstart' gn study quickstart
refused 2 'loglog is a study, not a topology; use gossipnet study loglog' gn run loglog
cp in/two.yaml mine.yaml
refused 2 'mine: no such file \(did you mean mine\.yaml\?\)' gn sim mine
refused 2 '--set suspicion_mult=3: key "suspicion_mult" is not valid here; it belongs in gossip' gn sim quickstart --set suspicion_mult=3
refused 2 'elsewhere/quickstart\.yaml: no such file; to use the shipped example, .*: quickstart' gn run elsewhere/quickstart.yaml
refused 2 '--set fanout=3: key "fanout" is not valid here; it belongs in gossip' gn sim quickstart --set fanout=3
check "a simulation" gn sim -q in/two.yaml -o simulated
refused 2 'simulated is a result, not a topology; .*/simulated/topology\.yaml' gn run simulated
refused 2 'simulated/run\.db is a result, not a topology' gn validate simulated/run.db

# Files
refused 2 'x\.yaml: .*No such file' gn run x.yaml
refused 2 'in: .*directory' gn validate in
: >in/empty.yaml
refused 2 'in/empty\.yaml.*empty' gn validate in/empty.yaml
head -c 3000 /dev/urandom >in/random.yaml
refused 2 'in/random\.yaml:[0-9]+' gn validate in/random.yaml
printf 'nodes:\n  - {name: n, count: 2}\n' >in/secret.yaml
chmod 000 in/secret.yaml
refused 2 'in/secret\.yaml: .*Permission denied' "${unprivileged[@]}" "$GN" validate in/secret.yaml
bad 'expected a comma or the closing }' 'nodes: [{name: n'
bad 'tab|cannot start' $'nodes:\n\t- {name: n}'

# Topologies
fine='nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]'
printf '%s\n' "$fine" >in/fine.yaml
check "the base file of the next cases is valid" gn validate -q in/fine.yaml
bad 'nodse.*did you mean "?nodes' 'nodse: []'
bad 'nodes' 'name: x'
bad 'count' 'nodes: [{name: n, count: 0}]'
bad 'count' 'nodes: [{name: n, count: -5}]'
bad 'count' 'nodes: [{name: n, count: many}]'
bad 'count' 'nodes: [{name: n, count: 99999999999}]'
bad 'kind.*swich|swich.*did you mean "?switch' 'nodes: [{name: n, kind: swich}]'
bad 'name' 'nodes: [{count: 3}]'
bad 'name' 'nodes: [{name: "a/b", count: 3}]'
bad 'n2' 'nodes: [{name: n, count: 3}, {name: n2}]'
bad 'duplicate|twice|already' $'nodes: [{name: n, count: 3}]\nseed: 1\nseed: 2'
bad 'lna.*did you mean "?lan' $'nodes: [{name: n, count: 3}, {name: lan, kind: switch}]\nlinks: [{between: [n, lna]}]'
bad 'itself' $'nodes: [{name: a}, {name: b}]\nlinks: [{between: [a, a]}]'
bad 'between' $'nodes: [{name: a}, {name: b}]\nlinks: [{between: [a]}]'
bad 'unit' "${fine/lan]\}/lan], delay: 10\}}"
bad 'unit|parsec' "${fine/lan]\}/lan], delay: 10parsec\}}"
bad 'delay' "${fine/lan]\}/lan], delay: -1ms\}}"
bad 'loss' "${fine/lan]\}/lan], loss: 101%\}}"
bad 'loss|%' "${fine/lan]\}/lan], loss: 0.5\}}"
bad 'rate' "${fine/lan]\}/lan], rate: 0mbit\}}"
bad 'jiter.*did you mean "?jitter' "${fine/lan]\}/lan], jiter: 1ms\}}"
bad 'protocol|pushpull' "$fine"$'\ngossip: {protocol: pushpull}'
bad 'flood: the key .memory. does not apply, because flood sends to all peers' "$fine"$'\ngossip: {protocol: flood, memory: true}'
bad 'fanout' "$fine"$'\ngossip: {fanout: 0}'
bad 'period' "$fine"$'\ngossip: {period: 0s}'
bad 'overlay|rings' "$fine"$'\ngossip: {overlay: rings}'
bad 'degree' "$fine"$'\ngossip: {overlay: k-regular, degree: 3}'
bad 'lan' "$fine"$'\ngossip: {on: [lan]}'
bad 'm.*' "$fine"$'\ngossip: {on: [m]}'
bad 'lan' "$fine"$'\nevents: [{at: 1s, from: lan}]'
bad 'the run ends after 10s' "$fine"$'\nevents: [{at: 1m, from: n1}]'
bad 'size|1024' "$fine"$'\nevents: [{at: 1s, from: n1, size: 1025}]'
bad 'every|repeat' "$fine"$'\nevents: [{at: 1s, from: n1, repeat: 3}]'
bad 'name' "$fine"$'\nname: "../x"'
bad 'seed' "$fine"$'\nseed: -3'
bad 'include|nowhere' "$fine"$'\ninclude: nowhere.yaml'
bad 'include|itself|cycle' "$fine"$'\ninclude: t.yaml'
bad 'graph|rign' 'generate: {graph: rign, nodes: 5}'
bad 'reach' $'nodes: [{name: a}, {name: b}, {name: c}]\nlinks: [{between: [a, b]}]'
bad 'switch requires links' 'nodes: [{name: a}, {name: b}, {name: s, kind: switch}]'
bad '"network" applies only to a topology without links' "$fine"$'\nnetwork: {delay: 1ms}'
bad 'push-pull has no parameter "beta"; it is a parameter of power-law' "$fine"$'\ngossip: {beta: 2.5}'
bad 'beta must be from 1.1 to 10, not 0' "$fine"$'\ngossip: {protocol: power-law, beta: 0}'
bad "unknown protocol \"mine.so\"; a plugin's path needs a slash" "$fine"$'\ngossip: {protocol: mine.so}'
bad 'cannot load in/./mine.so: No such file' "$fine"$'\ngossip: {protocol: ./mine.so}'

# Option names of Consul, Serf and hashicorp/memberlist
watched=$'\ngossip: {protocol: memberlist, membership: true'
bad 'unknown protocol "consul"; use memberlist, with membership: true' "$fine"$'\ngossip: {protocol: consul}'
bad 'unknown key "retry_join"; use join ' "$fine$watched, retry_join: n1}"
bad 'unknown key "GossipInterval"; use period ' "$fine$watched, GossipInterval: 200ms}"
bad 'memberlist has no parameter "gossip_nodes" \(did you mean "nodes"' "$fine$watched, gossip_nodes: 3}"
bad 'unknown key "ProbeInterval"; use period ' "$fine"$'\ngossip: {protocol: swim, ProbeInterval: 1s}'
bad 'push-pull has no parameter "probe_interval"; it is a parameter of memberlist' "$fine"$'\ngossip: {probe_interval: 1s}'
bad 'swim always tracks membership; remove the key "membership"' "$fine"$'\ngossip: {protocol: swim, membership: true}'
bad 'probe_timeout must be shorter than the interval between probes \(probe_timeout is 500ms\)' "$fine$watched, probe_interval: 400ms}"

bad 'after must be from 1' "$fine"$'\ngossip: {forget: after 0 rounds}'
bad 'messages arrive instantly' "${fine/lan]\}/lan], delay: 1ms\}}"$'\ngossip: {clock: rounds}'

# Features that only the simulator supports
echo 'nodes: [{name: a}, {name: b}]' >in/ideal.yaml
refused 2 'ideal has no links, so it cannot run live; .* use gossipnet sim' gn run in/ideal.yaml
printf '%s\n' "$fine" >in/fine.yaml
refused 2 '"clock: rounds" works only with gossipnet sim' gn run in/fine.yaml --set gossip.clock=rounds
refused 2 '"log: coverage" works only with gossipnet sim' gn run in/fine.yaml --set log=coverage
bad 'reach' $'generate: {graph: line, nodes: 4}\ngossip: {overlay: full}'
bad 'until|never' "$fine"$'\nuntil: never'
bad 'document' "$fine"$'\n---\nname: two'
refused 2 '--set gossip\.fanuot=3.*did you mean' gn validate in/fine.yaml --set gossip.fanuot=3
refused 2 '--set nonsense' gn validate in/fine.yaml --set nonsense
refused 2 '--set gossip\.fanout=many' gn run in/fine.yaml --set gossip.fanout=many
three=$(printf 'nodes: [{name: n, count: 3}, {name: n}]\nlinks: [{between: [n, x], delay: 1}]\nfoo: 1\n' >in/t.yaml && gn validate in/t.yaml 2>&1 | grep -c '^in/t.yaml:')
within "several errors are reported together" "$three" 3 6

# The remaining cases start live runs on the host kernel and mount file systems, which only root can do.
[ "$(id -u)" = 0 ] || finish

# Unwritable output paths
mkdir full && echo x >full/file
refused 2 '-o full: the directory is not empty' gn run in/fine.yaml -o full
refused 2 '-o full/file: not a directory' gn run in/fine.yaml -o full/file
refused 1 '-o full/file/place: cannot create the directory' gn run in/fine.yaml -o full/file/place
chmod 755 in && chmod 644 in/fine.yaml
refused 1 'cannot create directory results: Permission denied' "${unprivileged[@]}" "$GN" run in/fine.yaml
refused 1 'cannot write to standard output' sh -c '"$0" plan in/fine.yaml >/dev/full' "$GN"

# Missing kernel features, tools and privileges
if ! gn doctor | grep -q '^  netem  *yes'; then
	printf '%s\n' "${fine/lan]\}/lan], delay: 10ms\}}" >in/shaped.yaml
	refused 1 '--kernel host: .*netem' gn run --kernel host --shaper netem in/shaped.yaml
	refused 1 'netem.*user-mode-linux' unshare -m sh -c 'mount --bind /dev/null /usr/bin/linux.uml 2>/dev/null; exec "$0" run --shaper netem in/shaped.yaml' "$GN"
	refused 1 '--kernel uml: .*user-mode-linux' unshare -m sh -c 'mount --bind /dev/null /usr/bin/linux.uml 2>/dev/null; exec "$0" run --kernel uml in/shaped.yaml' "$GN"
fi
printf '%s\n' "$fine" 'schedule: [{at: 1s, memory: 64m, node: n1}]' >in/limited.yaml
refused 1 'a memory limit needs the cgroup controller "memory" .* not mounted' \
	unshare -m sh -c 'umount -lR /sys/fs/cgroup; exec "$0" run in/limited.yaml' "$GN"
gn run in/fine.yaml -q -o finished --set duration=1500ms >/dev/null 2>&1
check "a run to draw" [ -f finished/run.db ]
refused 1 'gnuplot.*gnuplot-nox' env PATH=/nowhere "$GN" plot finished
refused 2 'svg|png|pdf' gn plot finished -o picture.doc
refused 1 'full/file/place' gn plot finished -o full/file/place/x.png
refused 2 'nowhere: no such run' gn plot nowhere
mkdir -p results/begun
refused 2 'begun has no result yet' gn members begun
mkdir results/asked && : >results/asked/study.db
refused 2 'asked is a study, not a single run; use "gossipnet report asked" to create its HTML report' gn members asked
refused 1 'the protocol push-pull keeps no membership table' gn members finished
refused 1 'the protocol push-pull keeps no membership table' gn members finished/report.html
refused 2 '--at soon: expected a time such as 10s' gn members finished --at soon
refused 1 'finished.* is not running|not running' gn exec finished n1 -- true
refused 1 'no network called "nowhere" is running' gn fault nowhere kill n1
refused 1 'finished.* is not running' gn set finished n1-lan loss=1%
refused 1 'no network called "nowhere" is running' gn exec nowhere n1 -- true
refused 2 'is not a result' gn plot in/fine.yaml
mkdir broken && head -c 5000 /dev/urandom >broken/run.db
refused 2 'broken.* is not a gossipnet result' gn plot broken
mkdir tiny
refused 1 'tiny.*(space|full)' unshare -m sh -c 'mount -t tmpfs -o size=12k none tiny && cd tiny && "$0" run ../in/fine.yaml -o run; s=$?; cd ..; umount tiny; exit $s' "$GN"

cat >"$work/spare.yaml" <<-EOF
	nodes: [{name: n, count: 3, command: cat, speaks: maelstrom}, {name: lan, kind: switch}]
	links: [{between: [n, lan]}]
	gossip: {spare_events: 5}
EOF
gn validate -q "$work/spare.yaml"
same "spare_events is no error with Maelstrom programs" $? 0
finish
