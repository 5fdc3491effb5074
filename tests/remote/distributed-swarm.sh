#!/bin/bash
# SPDX-License-Identifier: MIT
# Distributed runs on a Swarm of three Docker Engines, with `--on swarm` and with a stack deployed by hand.
# shellcheck disable=SC2317
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
swarm() { "$top/tests/swarm" "$1" "$work/m" "${@:2}"; }
manager() { swarm docker m1 "$@"; }
run() { swarm coordinator "$GN" run --no-report "$@" 2>&1; }
is_clean() { await prints "" swarm left && ok "$1: no service, secret, container or volume is left"; }
"$top/tests/swarm" start "$work/m" || exit
trap 'swarm stop; rm -rf "$work"' EXIT

centres=("$top/topo/three-centres.yaml" --set 'events=[{at: 300ms, from: us1}]' --set 'schedule=[]')
"$top/tests/tools/make-image.py" busybox.tar >/dev/null
cat >programs.yaml <<-'EOF'
	until: done
	duration: 60s
	nodes:
	  - {name: a, machine: m1, command: [sleep, "60"], sysctl: {net.ipv4.tcp_sack: 0}}
	  - {name: b, machine: m2, command: [httpd, -f, -h, /etc], image: "docker-archive:busybox.tar"}
	links: [{between: [a, b], delay: 20ms}]
	schedule:
	  - {node: a, run: "wget -qO- b/hostname | grep -x b", within: 30s}
	  - {node: a, run: "grep -x 0 /proc/sys/net/ipv4/tcp_sack"}
	  - {node: b, run: "touch /file && test -e /sys/class/net/eth0 -a ! -e /../usr/local/bin/gossipnet"}
	  - {cpu: 50%, node: a}
EOF

run programs.yaml --on swarm -o programs >programs.said &
said=$(run "${centres[@]}" --on swarm -o centres)
completed "three centres" $?
has "three centres: all nodes are informed" "$said" ' 24/24 '
wait $!
completed "a concurrent run" $?
has "programs, containers, sysctls and limits work in a task" "$(<programs.said)" '^3 of 3 commands passed'
same "the runs have removed their services and secrets" "$(swarm left | grep -v '^m')" ""
is_clean "after two runs"

said=$(run "${centres[@]}" --on swarm --agent-image missing:1 -o missing)
same "a missing image: exit status" $? 1
has "a missing image: cause and remedy" "$said" 'cannot find the image missing:1; build it'

# The engines of the test have no AppArmor, so a wrapper adds it to the manager's answer.
mkdir confined
cat >confined/docker <<-EOF
	#!/bin/sh
	[ "\$1" = info ] || exec $(command -v docker) "\$@"
	$(command -v docker) "\$@" | sed 's/name=seccomp/name=apparmor &/'
EOF
chmod +x confined/docker
has "AppArmor is found before the start" "$(PATH=$work/confined:$PATH run "${centres[@]}" --on swarm -o no)" \
	'm1: .*AppArmor.*over ssh'

# Only the labeled machines take part in this run.
for m in m1 m3; do manager node update --label-add gossipnet=true $m >/dev/null; done
"$top/tests/swarm" coordinator "$work/m" "$GN" run "${centres[@]}" --set until=duration --set duration=5m \
	--on swarm -o killed >killed.said 2>&1 &
await grep -qs ^running killed.said
same "the label selects the machines" "$(swarm left | awk '$2 == "container" { print $1 }' | xargs)" "m1 m3"
{ kill -KILL $! && wait $!; } 2>/dev/null
is_clean "after SIGKILL of the coordinator"

gn stack "${centres[0]}" >stack.yaml
same "gossip needs three capabilities" "$(grep -owE '(SYS|NET)_[A-Z]+' stack.yaml | xargs)" "SYS_ADMIN NET_ADMIN SYS_NICE"
# Follow the comments of the stack file, with two runs.
sed -n 's/^#   //p' stack.yaml >commands
swarm coordinator sh -ec "$(head -n 3 commands)" >/dev/null 2>&1
for n in first second; do
	said=$(run "${centres[@]}" --on swarm:gossipnet --secret-file secret -o $n)
	has "a deployed stack: $n run" "$said" ' 24/24 '
done
has "a stack with too few capabilities" "$(run programs.yaml --on swarm:gossipnet --secret-file secret -o few)" \
	'lacks the capability SYS_PTRACE'
check "the stack stays until its user removes it" swarm coordinator sh -ec "{ $(tail -n 1 commands); } >/dev/null"
has "a stack that is not deployed" "$(run "${centres[@]}" --on swarm:gossipnet --secret-file secret -o none)" \
	'cannot find the stack gossipnet'
is_clean "after the stack"
finish
