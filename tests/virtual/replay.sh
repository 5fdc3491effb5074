#!/bin/bash
# SPDX-License-Identifier: MIT
# A run in virtual time repeats exactly, and a replay that does not is reported with its cause.
. "$(dirname "$0")/lib"

gcc -O2 -pthread -mrdrnd -mrdseed -o leaks "$top/kernel/proof.c"
gcc -O2 -pthread -mrdrnd -mrdseed -static -o static-leaks "$top/kernel/proof.c"
pair './leaks; ./static-leaks; cksum /proc/self/mountinfo /proc/cmdline; sleep 9' >leaks.yaml
virtual first leaks.yaml
same "exit status" $? 0
start_loops
virtual second-with-a-longer-name leaks.yaml
end_loops
virtual other leaks.yaml --seed 2
same "the verdict beside busy loops" "$(sql second-*/run.db "SELECT value FROM meta WHERE key = 'verdict'")" valid
same "both programs have run" "$(output first | grep -c '^varies threads')" 2
same "the same seed gives the same values" "$(output second-with-a-longer-name)" "$(output first)"
same "another seed changes each value" "$(output other | grep ^varies | grep -xF "$(output first)")" ''
same "bytes that resemble RDTSC stay" "$(output first | grep -c '^data 310f f31$')" 2
has "the summary names the kind of time" "$(<first.log)" '^time: virtual'
has "so does compare" "$(gn compare first other 2>&1)" '^A  first.*virtual time'
replays "the run" first
has "a live result is refused" "$(gn sim quickstart -q -o sim && gn replay sim 2>&1)" 'did not run in virtual time'

cat >equal.yaml <<'EOF'
duration: 2s
nodes: [{name: n, count: 9, command: echo started; exec sleep 9}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
schedule: [{at: 500ms, kill: n, for: 500ms}]
EOF
virtual equal equal.yaml
same "equal programs: exit status" $? 0
spread="SELECT (max(t_ns) - min(t_ns)) / 1000000 FROM output WHERE line = 'started' AND t_ns"
within "their starts are spread (ms)" "$(sql equal/run.db "$spread < 5e8")" 20 55
within "so are their restarts (ms)" "$(sql equal/run.db "$spread > 5e8")" 20 55

# Faults of every kind, with both shapers.
cat >faults.yaml <<'EOF'
duration: 8s
nodes:
  - {name: web, count: 2, command: exec /usr/bin/python3 -m http.server 80, ready: {port: 80}}
  - {name: disk, disk: ext4, command: 'while sleep 0.3; do date +%s%N | tee -a /var/lib/log; sync; done'}
  - {name: shifted, monotonic_offset: 1000s, command: cut -d. -f1 /proc/uptime; sleep 99}
  - {name: usage, command: 'while sleep 0.5; do cat /proc/$$/stat /proc/self/statm; done'}
  - {name: client}
  - {name: lan, kind: switch}
links:
  - {between: [web, lan], delay: 2ms, jitter: 1ms, loss: 2%}
  - {between: [disk, lan]}
  - {between: [shifted, lan]}
  - {between: [usage, lan]}
  - {between: [client, lan], delay: 1ms}
clients: [{name: get, node: client, target: web, rate: 10, http: {url: "http://$TARGET/lib"}}]
schedule:
  - {at: 1s, clock: +100s, node: disk}
  - {at: 2s, kill: web1, for: 1s}
  - {at: 3s, power-off: disk, for: 1s}
  - {at: 4s, partition: [[client]], for: 2s}
  - {at: 5s, pause: web2, for: 2s}
checks: [{max_latency: 9s, percentile: 50}]
EOF
touch lib
for shaper in netem user; do
	virtual $shaper faults.yaml --shaper $shaper
	replays "a run with faults and the shaper $shaper" $shaper
done
within "the capture of the replay has packets" "$(sql netem/replay/run.db 'SELECT count(*) FROM packet')" 200 9999
has "the clock begins in 2030, and steps" "$(output netem | grep ^189 | cut -c-8 | uniq | xargs)" '^18934560 18934561'
has "a time namespace" "$(output netem)" '^100[0-9]$'
has "a bound on the latency is unjudged" "$(sql netem/run.db 'SELECT outcome, reason FROM grade')" \
	'^unjudged.*virtual time omits'

stopped=$(gn replay netem --at 5500ms 2>&1)
same "a stopped replay: exit status" $? 0
same "a stopped replay: no message about its shutdown" "$(grep -c interrupted <<<"$stopped")" 0
has "a stopped replay cannot be replayed" "$(gn replay netem/replay 2>&1)" 'is incomplete'
has "a stopped replay: the fault" "$stopped" '^fault in effect: partition'
has "a stopped replay: the paused process" "$(sed -n '/^web2/,/^disk/p' <<<"$stopped")" 'threads: [0-9]+ stopped'
has "a stopped replay: a waiting process" "$(sed -n '/^web1/,/^web2/p' <<<"$stopped")" '1 in poll\(\)'
has "a stopped replay: the client's connection" "$stopped" 'tcp client:[0-9]+ to web.:80: syn-sent'
has "a time after the end is refused" "$(gn replay first --at 1m 2>&1)" 'the run ends after 2.0'

pair 'cat input; sleep 9' >input.yaml
echo one >input
virtual changed input.yaml
echo two >input
differs=$(gn replay changed -q 2>&1)
same "a changed file: exit status" $? 3
has "a changed file: the first row" "$differs" 'NOT exact.* table output, of node a'
has "a changed file: the cause" "$differs" '^changed: .*/input has other contents'
seq 3000 >long
pair 'dd if=long of=/var/lib/copy bs=1M status=none; sleep 9' >copy.yaml
virtual copied copy.yaml
sed -i 's/^2999$/2990/' long
has "a change late in the data that a program writes" "$(gn replay copied -q 2>&1)" 'NOT exact'
cat >generated.py <<'EOF'
import ctypes, mmap
code = mmap.mmap(-1, 4096, prot=mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
code.write(b"\x0f\x31\xc3")  # RDTSC and RET
print(ctypes.CFUNCTYPE(ctypes.c_uint)(ctypes.addressof(ctypes.c_char.from_buffer(code)))())
EOF
mkdir generated && mv generated.py generated
pair '/usr/bin/python3 generated.py; sleep 9' >generated/t.yaml
virtual unrecorded generated/t.yaml
has "an input that no result records: the first call" "$(gn replay unrecorded -q 2>&1)" \
	'first: .* in node a, python3 .*write\(\)'
mkdir -p results/leaks
virtual results/leaks/1 leaks.yaml
replays "a result in a directory with the name of its program" results/leaks/1

if [ "$(id -u)" = 0 ]; then
	install -d -o 65534 own
	as_user 0 gossipnet run leaks.yaml --virtual-time -q -o own/run
	has "an ordinary user's replay" "$(as_user 0 gossipnet replay own/run -q 2>&1)" '^replay: exact'
fi
finish
