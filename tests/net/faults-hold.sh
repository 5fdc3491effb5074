#!/bin/bash
# SPDX-License-Identifier: MIT
# Cuts hold through NAT and against multicast, and a restored rate applies at once, with both shapers.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

# Each scenario asserts through the `expect` of its commands. Both NAT routers hide the far end from the
# other.
cat >nat.yaml <<'Y'
duration: 120s
until: done
nodes:
  - {name: app}
  - {name: other}
  - {name: lan, kind: switch}
  - {name: home, kind: router}
  - {name: lb, kind: router}
  - {name: web, command: exec perl server, ready: {port: 80}}
links:
  - {between: [app, lan], a: {ip: 10.1.0.2/24}}
  - {between: [other, lan], a: {ip: 10.1.0.3/24}}
  - {between: [home, lan], a: {ip: 10.1.0.1/24}}
  - between: [home, lb]
    delay: 20ms
    a: {ip: 10.2.0.1/24, masquerade: true}
    b: {ip: 10.2.0.2/24, forward: [{port: 80/tcp, to: "10.3.0.2:80"}, {port: 80/udp, to: "10.3.0.2:80"}]}
  - {between: [lb, web], a: {ip: 10.3.0.1/24, masquerade: true}, b: {ip: 10.3.0.2/24}}
schedule:
  - {node: app, run: perl ask tcp 20 && perl ask udp 20}
  - {cut: [app, web]}
  - {node: app, run: "! perl ask tcp 0.3 && ! perl ask udp 0.3 && ! perl ask udp 0.3 4000"}
  - {node: other, run: perl ask tcp 20 && perl ask udp 20 4000}
  - {heal: true}
  - {cut: [web, app], one_way: true}
  - {node: app, run: "! perl ask udp 0.3"}
  - {heal: true}
  - {partition: [[app, other, home, lb], [other, home, lb, web]]}
  - {node: app, run: "! perl ask udp 0.3"}
  - {heal: true}
  - {node: app, run: perl ask tcp 20}
Y
cat >pair.yaml <<'Y'
  - {set: [app, web], delay: 200ms}
  - {node: app, run: perl ask udp 20}
  - {node: other, run: perl ask udp 20}
  - {set: [app, web], a_to_b: {loss: 100%}}
  - {node: app, run: "! perl ask udp 0.6"}
  - {node: other, run: perl ask udp 20}
Y
{ sed '/^schedule:/q' nat.yaml && echo '  - {node: [app, other], run: perl ask udp 20}' && cat pair.yaml; } >pairs.yaml
cat >server <<'S'
use IO::Socket::INET;
my $udp = IO::Socket::INET->new(LocalPort => 80, Proto => "udp");
my $tcp = IO::Socket::INET->new(LocalPort => 80, Listen => 99);
while (my $peer = recv($udp, my $data, 9999, 0)) { send $udp, $data, 0, $peer }
S
# ask PROTOCOL SECONDS [BYTES]: connect to the service address or get an echo from it, and print the time in
# ms.
cat >ask <<'S'
use IO::Socket::INET; use Time::HiRes qw(alarm time);
$SIG{ALRM} = sub { exit 1 };
alarm $ARGV[1];
my $s = IO::Socket::INET->new(PeerAddr => "10.2.0.2:80", Proto => $ARGV[0]) or die;
my $began = time;
$ARGV[0] eq "tcp" or $s->send("x" x ($ARGV[2] || 1)) && $s->sysread(my $data, 9999) or die;
printf "%d", 1000 * (time - $began);
S
cat >lan.yaml <<'Y'
duration: 120s
until: done
nodes:
  - {name: a}
  - {name: m, count: 2, sysctl: {net.ipv4.icmp_echo_ignore_broadcasts: 0}}
  - {name: lan, kind: switch}
links: [{between: [a, lan], delay: 1ms}, {between: [m, lan]}]
schedule:
  - {set: [a, lan], rate: 1mbit, for: 1ms}
  - {partition: [[a, m1]]}
  - {node: a, run: ping -c 1 -W 20 -I eth0 224.0.0.1 && ping -b -c 1 -W 20 -I eth0 255.255.255.255}
  - {node: m, run: "awk '/^Icmp: [0-9]/ { print $2 }' /proc/net/snmp"}
  - {heal: true}
  - {cut: [a, m1], one_way: true}
  - {node: a, run: ping -c 1 -W 20 -I eth0 224.0.0.1}
  - {node: m, run: "awk '/^Icmp: [0-9]/ { print $2 }' /proc/net/snmp"}
Y
# The ping needs 30 s at the low rate.
cat >rate.yaml <<'Y'
duration: 120s
until: done
nodes: [{name: a}, {name: b}]
links: [{between: [a, b], rate: 100mbit}]
schedule:
  - {set: [a, b], a_to_b: {rate: 8kbit}, for: 1s}
  - {node: a, run: ping -q -c 1 -s 30000 -W 15 b}
Y

# start NAME SHAPER: run a scenario in the background.
start() { { gn run "$1.yaml" --shaper "$2" --no-report -o "$1-$2" >"$1-$2.out" 2>&1; echo $? >"$1-$2.status"; } & }
outputs() { sql "$1/run.db" "SELECT group_concat(trim(output, char(10)), ' ') FROM (SELECT output FROM command WHERE text LIKE '$2' ORDER BY id, node)"; }
judge() {
	completed "$1: cuts and partitions hold through NAT" "$(cat "nat-$1.status")"
	same "$1: each of them dropped packets" "$(sql "nat-$1/run.db" "SELECT count(*) FROM no_effect")" 0
	same "$1: only the sender's part gets multicasts and broadcasts" "$(outputs "lan-$1" 'awk%')" "2 0 2 1"
}

for name in nat pairs lan rate; do start $name user; done
wait
judge user
completed "the loss of a pair holds through NAT" "$(cat pairs-user.status)"
read -r _ _ delayed bystander _ < <(outputs pairs-user 'perl ask%')
lasts "so does its delay, ms" "$delayed" 399 430
lasts "which spares another host, ms" "$bystander" 39 70
has "a backlog is sent at the restored rate" "$(outputs rate-user 'ping%')" ' 1 received'
same "without a warning" "$(grep -c 'old rate' rate-user.out)" 0

need_netem
for name in nat lan; do start $name netem; done
wait
judge netem
has "netem warns of its backlog" "$(cat lan-netem.out)" '^warning: the higher rate of a - lan at .* old rate; use --shaper user$'
finish
