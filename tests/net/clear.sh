#!/bin/bash
# SPDX-License-Identifier: MIT
# The faults of a test suite reach its traffic or are reported, and `fault clear` ends them. The test has a
# network namespace of its own, so that its port numbers are free.
# shellcheck disable=SC2016 # the test commands expand their own variables
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --net "$0" inside
. "$(dirname "$0")/../lib.sh"
need_root
ip link set lo up
cd "$work" || exit 1
chmod 777 .
as_user 0 true
export PATH=$work/bin:$PATH no_proxy='*'
cat >web.yaml <<'Y'
nodes:
  - {name: web, command: exec busybox httpd -f -h /etc, ready: {port: 80}, ports: [80], faults: [clock, disk]}
  - {name: n, count: 3, command: exec sleep 999}
  - {name: lan, kind: switch}
links: [{between: [web, lan]}, {between: [n, lan]}]
Y
get='curl -sf -o /dev/null -m 2 -w "%{time_total}" "http://$GOSSIPNET_ADDR_WEB_80/passwd"'
# suite NAME SCRIPT [OPTION...]
suite() { gn run web.yaml -o "$1" --no-report "${@:3}" -- sh -ec "$2" >"$1.said" 2>&1; }
gaps() { sql "$1/run.db" "SELECT kind FROM gap WHERE kind != 'invalid run'" | xargs; }

# ---- published ports ----

slow="gossipnet set -q web-lan delay=100ms; $get >\$GOSSIPNET_RUN/../took"
suite bypass "$slow"
same "a bypassed delay: status and gap" "$? $(gaps bypass)" "1 bypassed fault"
has "the summary has the remedy" "$(<bypass.said)" '^warning: set web - lan at .* met no packet, .*"ports_from"'
same "and gives it once" "$(grep -c ports_from bypass.said)" 1
suite bypassed-cut "gossipnet fault -q partition web; $get"
same "a bypassed partition draws one warning" "$? $(grep -c '^warning' bypassed-cut.said)" "1 1"
suite unplugged "gossipnet fault -q down web-lan carrier=true; $get"
same "a bypassed link without a carrier" "$? $(gaps unplugged)" "1 bypassed fault"
suite other-drops "gossipnet fault -q partition web; $get; ! gossipnet exec n1 -- ping -c 1 -W 0.1 web"
same "a partition that dropped other packets" "$? $(gaps other-drops)" "0 bypassing requests"
suite restored "gossipnet set -q n1-lan delay=1ms; gossipnet exec n1 -- ping -c 1 web; gossipnet set -q n1-lan delay=0ms; $get"
same "a setting that is restored" "$? $(gaps restored)" "0 "
suite other-traffic "$slow; gossipnet exec n1 -- ping -c 1 web"
same "a delay that met other packets" "$? $(gaps other-traffic)" "0 bypassing requests"
suite other-pair "gossipnet set -q n1-web delay=1ms; $get; gossipnet exec n1 -- ping -c 1 web" --shaper user
same "a pair's delay that met other packets" "$? $(gaps other-pair)" "0 bypassing requests"
suite entry "$slow" --set ports_from=n1
same "ports_from: status and gaps" "$? $(gaps entry)" "0 "
within "the request takes two round trips" "$(<took)" 0.4 2
suite own "$slow" --set ports_from=n1 --set nodes.web.ports_from=web
same "the key of a node wins" "$? $(gaps own)" "1 bypassed fault"
has "an entry without a shared network" "$(gn plan <(echo '{ports_from: a, networks: {x: {}, y: {}},
	nodes: [{name: a, networks: [x]}, {name: b, networks: [y], ports: 80}]}') 2>&1)" 'a shares no network with b'
has "a group is refused" "$(gn plan web.yaml --set ports_from=n 2>&1)" 'must name one host or router, and n is a group'

has "on a terminal, no line is too long" \
	"$(script -qec "stty cols 60; $tools/print_summary bypass/run.db" /dev/null | tr -d '\r' | wc -L)" '^(5.|60)$'

# ---- the packets of each fault ----

ping='gossipnet exec n1 -- ping -q -i 0.01 -W 0.2 -c'
suite drops "gossipnet fault -q cut n1 web; $ping 3 web || gossipnet fault -q clear
	gossipnet fault -q down web-lan; $ping 4 web || gossipnet fault -q clear
	gossipnet set -q web-lan loss=100%; $ping 5 web || gossipnet fault -q clear
	gossipnet set -q n1-web loss=100%; $ping 6 web || gossipnet fault -q clear
	gossipnet set -q n1-lan delay=1ms; $ping 7 web
	gossipnet set -q n2-lan delay=1ms" --shaper user
same "the counts" "$(sql drops/run.db 'SELECT met, dropped, shared FROM fault_packets' | xargs)" \
	"3|3|0 4|4|0 5|5|0 6|6|0 14|0|0 0|0|0"
suite overridden "gossipnet set -q n1-lan loss=100%; ! $ping 2 web
	gossipnet set -q n1-lan loss=0% for=1s; $ping 3 web; sleep 1; ! $ping 4 web"
same "a setting that another one overrides for a while" \
	"$(sql overridden/run.db 'SELECT met, dropped FROM fault_packets' | xargs)" "2|2 6|0 4|4"
suite overlapping "gossipnet fault -q down n1-lan; gossipnet fault -q cut n2 n3; gossipnet fault -q down n2-lan
	gossipnet fault -q up n2-lan; gossipnet fault -q clear; gossipnet fault -q down n3-lan"
same "only faults that overlap one of their kind share its counts" \
	"$(sql overlapping/run.db 'SELECT shared FROM fault_packets' | xargs)" "1 0 1 0"
has "the summary has them" "$(<drops.said)" '^"cut n1 \| web" dropped 3 packets$'
same "a fault without traffic" "$(sql drops/run.db "SELECT kind, subject FROM gap WHERE kind != 'invalid run'")" "idle network fault|set n2 - lan"

port="gossipnet set -q n1-web port=80 delay=1ms"
suite same-fault "$port; $get; gossipnet fault -q clear; $port" --set ports_from=n1
same "a fault that has met a packet in one test may be idle in another" "$? $(gaps same-fault)" "0 futile action"

# ---- clear ----

suite stopped "gossipnet fault -q signal STOP web process=busybox; $get && exit 9; gossipnet fault -q clear; $get"
same "clear continues a stopped process" "$? $(gaps stopped)" "0 "

cat >faults <<'S'
f() { gossipnet fault -q "$@"; }
f clear
gossipnet set -q web-lan delay=5s; gossipnet set -q web-lan loss=100% for=1h; gossipnet set -q n1-web delay=5s
gossipnet set -q n1-web port=80 loss=100%
f down n1-lan carrier=true; f flap web-lan every=20ms down_for=10ms repeat=1000; f partition web; f cut n1 web
f clock +1h web; f disk full web; f cpu 1% web; f pause web; f kill random:n2; f power-off n1 for=30m
f kill web; f restart web; f leave web
f clear
gossipnet await ready web,n1,n2 --timeout 10s && sleep 0.1
S
gn run web.yaml -o cleared >cleared.said 2>&1 --shaper user --set ports_from=n1 --set 'schedule=[{at: 0s, pause: n3}]' \
	-- sh -ec "$(<faults); ${get/time_total\}/http_code\}\\n}"
check "after clear, the request succeeds" grep -q '^200' cleared.said
has "a test's idle faults keep it from passing" "$(gaps cleared)" 'idle port fault.*idle disk fault|idle disk fault.*idle port'
same "only the scheduled fault lasts" "$(sql cleared/run.db 'SELECT title FROM fault WHERE until_ns IS NULL')" "pause n3"
same "the report knows when the links came back" \
	"$(page_data cleared/report.html 'max(row[3] for row in d["link_down"]["rows"]) < 60e9')" True
same "no repetition follows" "$(sql cleared/run.db "SELECT count(*) FROM fault
	WHERE t_ns > (SELECT max(t_ns) FROM manual_entry)")" 0
finish
