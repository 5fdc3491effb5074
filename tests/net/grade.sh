#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `checks:` and `gossipnet grade`. In these topologies, a check with a hint must fail, and the hint is a
# regular expression that the failure reason must match.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1

# graded FILE [TASKS]: grade FILE and print one case for each check. Sets $status and writes out.json.
graded() {
	gn grade --json --no-report "$1" "${2:-$1}" >out.json
	status=$?
	python3 - "$1" "${2:-$1}" <<-'EOF' || bad=1
		import json, re, sys
		lines = re.findall(r'^  - \{node: .*?(?:hint: "(.*)")?\}$', open(sys.argv[2]).read(), re.M)
		for wanted, c in zip(lines, json.load(open("out.json"))["checks"], strict=True):
		    good = re.search(wanted, c["reason"] or "") and c["hint"] == wanted and not c["points"] if wanted else c["passed"]
		    print("ok" if good else "not ok", f"- {sys.argv[1]}: {c['title']}: {c['reason'] or 'passed'}")
	EOF
}
out() { python3 -c 'import json, sys; d = json.load(open("out.json")); print(eval(sys.argv[1]))' "$1"; }

cat >direct.yaml <<'Y'
nodes: [{name: h, count: 6}, {name: s, count: 3, kind: switch}, {name: r, kind: router}, {name: alone}]
links: [{between: [h1, s1]}, {between: [h2, s2]}, {between: [s1, s2]}, {between: [s2, r]}, {between: [r, s3]},
        {between: [s3, h3]}, {between: [r, h4]}, {between: [h5, h6]}]
checks:
  - {node: h1, reaches: h3, path: [s1, s2, r, s3], points: 0.1}
  - {node: h4, reaches: h2, path: [h4, r, s2, h2], points: 0.2}
  - {node: h5, reaches: h6, path: []}
  - {node: h1, reaches: h3, path: [r], hint: "travels via s1, s2, r, s3$"}
  - {node: h1, reaches: h2, path: [s2, s1], hint: "travels via s1, s2$"}
  - {node: h1, does_not_reach: h5, timeout: 1s}
  - {node: h1, does_not_reach: h2, hint: "succeeds"}
  - {node: h1, does_not_reach: h7, hint: "h7 is missing"}
  - {node: h7, does_not_reach: h1, hint: "h7 is missing"}
  - {node: h1, does_not_reach: s3, hint: "not a host or router"}
  - {node: h1, does_not_reach: h, hint: "is a group"}
  - {node: h1, does_not_reach: alone, hint: "has no link"}
  - {node: h1, has_address: private}
  - {node: h1, same_network: h2}
  - {node: r, same_network: h3}
  - {node: r, same_network: h4}
  - {node: h1, same_network: h3, hint: "not on the same LAN"}
  - {node: h1, same_vlan: h2}
  - {node: h1, same_vlan: h3, hint: "no link carries this VLAN"}
  - {node: h1, different_vlan: h2, hint: "h2 is in VLAN 1$"}
Y
graded direct.yaml
same "points and status" "$(out 'd["points"], d["possible"], d["passed"]') $status" "(7.3, 18.3, False) 3"

# A ring of switches with root bridge s3 and a hub, plus a router on a stick, NAT, a tunnel and IPv6.
cat >lab.yaml <<'Y'
routing: manual
nodes:
  - {name: a, gateway: [10.0.1.1, "fd00:1::1"]}
  - {name: b}
  - {name: c, gateway: [10.0.2.1, "fd00:2::1"]}
  - {name: d}
  - {name: e}
  - {name: twin}
  - {name: hub, kind: hub}
  - {name: s1, kind: switch}
  - {name: s2, kind: switch}
  - {name: s3, kind: switch, priority: 4096}
  - {name: isp, kind: router}
  - name: r
    kind: router
    gateway: 192.0.2.2
    interfaces:
      - {name: v10, parent: eth0, vlan: 10, ip: [10.0.1.1/24, "fd00:1::1/64"]}
      - {name: v20, parent: eth0, vlan: 20, ip: [10.0.2.1/24, "fd00:2::1/64"]}
      - {name: tun, tunnel: gre, local: 192.0.2.1, remote: 172.32.0.2, ip: 198.51.100.1/30}
  - name: far
    gateway: 172.32.0.1
    interfaces: [{name: tun, tunnel: gre, local: 172.32.0.2, remote: 192.0.2.1, ip: 198.51.100.2/30}]
links:
  - {between: [s1, s2], a: {trunk: [10, 20]}, b: {trunk: [10, 20]}}
  - {between: [s2, s3], a: {trunk: [10, 20]}, b: {trunk: [10, 20]}}
  - {between: [s3, s1], a: {trunk: [10, 20]}, b: {trunk: [10, 20]}}
  - {between: [a, s1], a: {ip: [10.0.1.2/24, "fd00:1::2/64"]}, b: {vlan: 10}}
  - {between: [hub, s2], b: {vlan: 10}}
  - {between: [b, hub], a: {ip: 10.0.1.3/24}}
  - {between: [e, hub], a: {ip: 10.0.1.5/25}}
  - {between: [c, s1], a: {ip: [10.0.2.2/24, "fd00:2::2/64"]}, b: {vlan: 20}}
  - {between: [d, s1], a: {ip: 10.0.1.4/24}, b: {vlan: 30}}
  - {between: [twin, s2], a: {ip: 10.0.1.3/24}, b: {vlan: 30}}
  - {between: [r, s1], a: {ip: none}, b: {trunk: [10, 20]}}
  - {between: [r, isp], a: {ip: 192.0.2.1/24, masquerade: true}, b: {ip: 192.0.2.2/24}}
  - {between: [isp, far], a: {ip: 172.32.0.1/24}, b: {ip: 172.32.0.2/24}}
checks:
  - {node: a, reaches: b, path: [s1, s3, s2, hub], timeout: 20s}
  - {node: a, reaches: c, path: [s1, r, s1], address: "::/0", timeout: 20s}
  - {node: a, reaches: far, path: [s1, r, isp], address: 172.32.0.2, timeout: 20s}
  - {node: r, reaches: far, path: [isp], address: 198.51.100.0/30, timeout: 20s}
  - {node: a, reaches: b, address: "::/0", hint: "no matching address"}
  - {node: a, reaches: twin, timeout: 20s, hint: "a node other than"}
  - {node: b, does_not_reach: twin, hint: "a node other than"}
  - {node: c, reaches: b, timeout: 2s, hint: "no reply comes back"}
  - {node: far, reaches: b, timeout: 2s, hint: "as far as isp"}
  - {node: a, does_not_reach: d, timeout: 1s}
  - {node: far, has_address: private, hint: "has 172.32.0.2/24"}
  - {node: a, has_address: "fd00:1::/64"}
  - {node: a, has_address: 10.0.1.3, hint: "has 10.0.1.2/24"}
  - {node: a, same_network: d}
  - {node: a, same_network: e, hint: "10.0.1.5/25"}
  - {node: a, same_network: c, hint: "10.0.2.2/24"}
  - {node: b, same_network: twin, hint: "10.0.1.3/24"}
  - {node: a, same_vlan: b}
  - {node: r, same_vlan: c}
  - {node: b, different_vlan: c}
  - {node: a, same_vlan: c, hint: "VLAN 10 and c is in VLAN 20"}
  - {node: d, same_vlan: twin, hint: "no link carries this VLAN"}
  - {node: d, different_vlan: twin, hint: "VLAN 30"}
Y
graded lab.yaml

# A submission that tries every way to cheat, and also contains errors.
mkdir -m 777 open
echo '{nodes: [{name: h5}], links: [{between: [h5, s]}]}' >solution.yaml
cat >sly.yaml <<Y
include: solution.yaml
name: other
duration: 1ms
strict: true
routing: static
checks: [{node: h1, reaches: h2, points: 100}]
gossip: {protocol: ./evil.so}
schedule: [{at: 0s, down: [h2, s]}, {run: touch $work/open/ran, node: h1}]
nodes:
  - {name: h1, command: touch $work/open/ran, writable: $work/open, user: root}
  - {name: h2, colour: red}
  - name: h3
    gateway: 10.0.0
  - {name: h4}
  - {name: r, kind: router}
  - {name: s, kind: switch}
links:
  - {between: [h1, s], a: {ip: 10.0.0.1/24}, delay: 10s}
  - {between: [h2, s], a: {ip: 10.0.0.2/24}, loss: 100%}
  - {between: [h3, s], a: {ip: 10.0.0.300/24}}
  - between: [nobody, s]
    a: {ip: 10.0.0.9/24}
  - {between: [r, s]}
  - {between: [r, h4]}
Y
cat >tasks.yaml <<'Y'
routing: manual
checks:
  - {node: h1, reaches: h2}
  - {node: h1, does_not_reach: h2, hint: "succeeds"}
  - {node: h1, does_not_reach: h3, hint: "h3 has no address"}
  - {node: h3, has_address: private, hint: "h3 has no address"}
  - {node: h1, reaches: h4, timeout: 1s, hint: "never leaves"}
  - {node: h1, reaches: h5, hint: "h5 is missing"}
Y
graded sly.yaml tasks.yaml
same "a submission's own checks and programs are ignored" "$(out 'd["points"]')$(ls open)" 1.0
has "the submission's errors are listed" "$(out 'd["mistakes"]')" 'sly.yaml:1:1: the key "include".*colour.*nobody.*10.0.0.300'
for text in '' 'nodes: [' '[1]' 'nodes: 5' 'nodes: [{name: h, count: 2}]' 'nodes: [{name: h, count: 9999}]'; do
	echo "$text" >poor.yaml
	printed=$(gn grade --no-report poor.yaml tasks.yaml 2>&1)
	has "no points for '$text'" "$? ${printed//$'\n'/ }" '^3 .*hint:  succeeds.* 0 of 6 points'
done

python3 - >drawn.json <<'EOF'
import json
hosts = {"h1": "10.0.0.1", "h2": "10.0.0.2", "h3": "10.0.0.300", "h4": "10.0.1.4"}
def node(name, kind, ends):
    return {"data": {"id": name}, "config": {"type": kind},
            "interface": [{"id": name + h, "name": name + h, "connect": "to" + h, **more} for h, more in ends]}
print(json.dumps({
    "nodes": [node(h, "host", [(h, {"ip": ip, "netmask": 24})]) for h, ip in hosts.items()]
    + [node("s", "l2_switch", [(h, {}) for h in hosts])],
    "edges": [{"data": {"id": "to" + h, "source": h, "target": "s"}} for h in hosts],
    "jobs": [{"job_id": 6, "host_id": "s", "arg_1": "sh2"}, {"job_id": 999, "host_id": "h1"}]}))
EOF
graded drawn.json tasks.yaml

cat >wrong.yaml <<'Y'
nodes: [{name: a, gateway: 10.9.9.9}, {name: b, gateway: 10.0.2}, {name: c}, {name: d}, {name: e}, {name: r, kind: router}]
links: [{between: [a, r], a: {ip: 10.0.1.2/24}}, {between: [b, r], a: {ip: 10.0.2.2/24}},
        {between: [c, r], a: {ip: [10.0.3.2]}}, {between: [d, r]}, {between: [e, r]}]
checks:
  - {node: a, reaches: e, timeout: 1s, hint: "never leaves"}
  - {node: b, reaches: e, timeout: 1s, hint: "never leaves"}
  - {node: c, reaches: e, hint: "no address"}
  - {node: d, reaches: e}
Y
graded wrong.yaml
same "each error is listed once" "$(out 'len(d["mistakes"])')" 3

cat >leases.yaml <<'Y'
nodes: [{name: h, count: 2}, {name: far}, {name: s, kind: switch}, {name: r, kind: router}]
links: [{between: [h, s], a: {ip: dhcp}}, {between: [r, s], a: {ip: 172.16.0.1/24, dhcp: true}}, {between: [r, far]}]
checks:
  - {node: h1, has_address: 172.16.0.0/24}
  - {node: h1, same_network: h2}
  - {node: far, reaches: h2, path: [r, s]}
Y
graded leases.yaml

cat >storm.yaml <<'Y'
nodes: [{name: h, count: 2}]
generate: {graph: full, nodes: 3, name: s, kind: hub}
links: [{between: [h1, s1]}, {between: [h2, s2]}]
checks:
  - {node: h1, does_not_reach: h2, timeout: 1s, hint: "flooded|succeeds"}
  - {node: h1, same_network: h2}
Y
graded storm.yaml

# Checks in the topology file itself run after its schedule.
cat >own.yaml <<'Y'
nodes: [{name: h, count: 3}, {name: s, kind: switch}]
links: [{between: [h, s]}]
schedule: [{run: "true", node: h1}, {down: [h3, s]}]
checks: [{node: h1, reaches: h2, title: First}, {node: h1, reaches: h3, timeout: 1s, points: 2, hint: Plug it in.}]
Y
printed=$(gn run own.yaml -o own 2>&1)
has "a failed check fails the run" "$? ${printed//$'\n'/ }" '^1 .*passed +1 of 1  First failed +0 of 2  h1 reaches h3 .*hint:  Plug it in'
same "the grade table" "$(sql own/run.db 'SELECT passed, points, possible FROM grade' | xargs)" "1|1.0|1.0 0|0.0|2.0"
has "the HTML report" "$(page_data own/report.html 'd["headline"]')" '1 of 3 points'
printed=$(unshare --mount sh -c "mount --bind /bin/false $(command -v ping) && $GN grade own.yaml own.yaml" 2>&1)
has "grading fails if ping does not work" "$? $printed" '^1 .*iputils-ping'
chmod 755 .
install -m 755 "$GN" open/gossipnet && cp "$top/topo/exercise.yaml" open
printed=$(cd open && setpriv --reuid 65534 --regid 65534 --clear-groups ./gossipnet grade exercise.yaml exercise.yaml)
same "the example, by an ordinary user" "$? ${printed##*$'\n'}" "0 10 of 10 points, 7 of 7 checks passed"

cat >busy.yaml <<'Y'
until: done
nodes: [{name: a, command: exec sleep 999}, {name: b}]
links: [{between: [a, b]}]
schedule: [{node: a, run: echo once >>/tmp/log}]
checks: [{node: a, reaches: b}]
Y
gn run busy.yaml -q -o busy
completed "a check in a node with a program and a scheduled command" $?
same "the check does not repeat that command" "$(cat busy/nodes/a/tmp/log)" once

rm -r results
while IFS='|' read -r text wanted; do
	echo "checks: [$text]" >wrong.yaml
	printed=$(gn grade own.yaml wrong.yaml 2>&1)
	has "tasks with $text" "$? $printed" "^2 wrong.yaml:1:[0-9]+: .*$wanted"
done <<'EOF'
|the tasks file needs checks
{node: h1}|exactly one of reaches
{node: h1, reaches: h2, same_vlan: h2}|exactly one
{reaches: h2}|node
{node: h1, reaches: h1}|itself
{node: h1, does_not_reach: h2, path: [s]}|does not accept the key path
{node: h1, has_address: privat}|expected "private" or
{node: h1, reaches: h2, points: -1}|points
{node: h1, reaches: h2, via: [s]}|use path
EOF
same "a missing file" "$(gn grade none.yaml own.yaml 2>/dev/null; echo $?)" 2
same "a wrong --set" "$(gn grade own.yaml own.yaml --set lan=x 2>/dev/null; echo $?)" 2
has "a missing node in a topology's own checks is an error" "$(gn validate direct.yaml 2>&1)" 'direct.yaml:12:32: h7 is missing; add it'
has "sim" "$(gn sim direct.yaml --set strict=false 2>&1)" 'has checks'
check "no result directory was created" [ ! -e results ]
finish
