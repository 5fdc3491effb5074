#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# Protocol plugins: the example builds against the public header alone, and runs in the simulator, on the host
# kernel and in the guest kernel. Incompatible and misbehaving plugins get a specific error message.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
unset PREFIX
# A copy of include/ stands in for an installation, which tests/packaging/install.sh covers.
prefix=$work/prefix
mkdir "$prefix" && cp -r "$top/include" "$prefix" || exit 1
header=$prefix/include/gossipnet/protocol.h

# The manual shows the example's source files verbatim.
page=$top/man/gossipnet-protocol.3
# listing N: print the Nth literal block of the manual page.
listing() { awk -v n="$1" '/^\.Ed/ { on = 0 } on; /^\.Bd -literal/ && ++i == n { on = 1 }' "$page" | sed 's/\\e/\\/g'; }
check "the manual's example is tests/plugin/mongering.c" cmp <(listing 1) "$top/tests/plugin/mongering.c"
check "and its Makefile" cmp <(listing 2) "$top/tests/plugin/Makefile"
same "which has five lines" "$(wc -l <"$top/tests/plugin/Makefile")" 5

# The program exports exactly the gn_ functions that the header declares.
declared_functions() { sed -nE '/^static/d; s/^[a-z].*[ *](gn_[a-z0-9_]+)\(.*/\1/p' "$header" | sort; }
same "exported functions" "$(nm -D --defined-only "$GN" | awk '$3 ~ /^gn_/ { print $3 }' | sort)" "$(declared_functions)"

mkdir "$work/own"
cd "$work/own" || exit 1
cp "$top"/tests/plugin/{Makefile,mongering.c,misbehaving.c} .
build() { make -s PREFIX="$prefix" "$1.so" 2>&1; }
same "the example compiles without a warning" "$(build mongering)" ""
sed -i 's/mongering\.so: mongering\.c/%.so: %.c/' Makefile
same "so does the misbehaving one" "$(build misbehaving)" ""

# refused DESCRIPTION PATTERN ARGS...: expect exit status 2 and one error line with its position.
refused() {
	local description=$1 pattern=$2 said
	shift 2
	said=$(gn validate t.yaml "$@" 2>&1)
	same "$description: exit status" $? 2
	same "$description: lines" "$(wc -l <<<"$said")" 1
	has "$description" "$said" "^t\\.yaml:[0-9]+:[0-9]+: $pattern|^--set gossip\\.[^ ]*: $pattern"
}
# variant NAME SED: build NAME.so from the example, edited by a sed script.
variant() { sed "$2" mongering.c >"$1.c" && build "$1" >/dev/null; }
cat >t.yaml <<'Y'
nodes: [{name: n, count: 1000}]
gossip: {protocol: ./mongering.so, period: 1s, clock: rounds}
duration: 60s
Y
check "the example is found beside the file" gn validate -q t.yaml
check "from elsewhere, too" bash -c 'cd / && "$1" validate -q "$2/t.yaml"' - "$GN" "$PWD"
refused "counter: 0" 'counter must be from 1 to 1000' --set gossip.counter=0
refused "an unknown parameter" 'protocol mongering has no parameter "countre" \(did you mean "counter"' --set gossip.countre=1
refused "no such file" 'cannot load \./none\.so: No such file or directory' --set gossip.protocol=./none.so
refused "not a shared object" 'cannot load \./mongering\.c: invalid ELF header' --set gossip.protocol=./mongering.c
variant old 's/\.abi = GN_PROTOCOL_ABI/.abi = 1/'
refused "another version" '\./old\.so was compiled for version 1 of the protocol interface, but this gossipnet has version 6; recompile it' \
	--set gossip.protocol=./old.so
variant unnamed 's/gossipnet_protocol/my_protocol/'
refused "another symbol" '\./unnamed\.so is not a protocol plugin: it does not export the symbol gossipnet_protocol' --set gossip.protocol=./unnamed.so
variant stepless '/\.step = step/d'
refused "no step()" '\./stepless\.so: the protocol has no step\(\)' --set gossip.protocol=./stepless.so
variant clash 's/\.name = "mongering"/.name = "push"/'
refused "a name that is taken" '\./clash\.so: the protocol name push belongs to a built-in protocol' --set gossip.protocol=./clash.so
variant swim 's/\.name = "mongering"/.name = "swim"/'
check "a plugin may have the name of a newer built-in protocol" gn validate -q t.yaml --set gossip.protocol=./swim.so
variant key 's/"counter"/"fanout"/'
refused "a parameter's name that is taken" 'the parameter of protocol mongering named "fanout" clashes with a gossip key' \
	--set gossip.protocol=./key.so
variant port 's/"counter"/"port"/'
same "a plugin parameter takes precedence over a newer gossip key" \
	"$(gn plan t.yaml --set gossip.protocol=./port.so --set gossip.port=3 2>&1 | grep '^parameter')" "parameter port 3"
refused "the bounds of the plugin's parameter apply" 'port must be from 1 to 1000' --set gossip.protocol=./port.so --set gossip.port=5000
variant newer 's/gn_rumors_forget(/gn_rumors_banish(/; s/^enum/void gn_rumors_banish(struct gn_rumors, uint32_t); enum/'
refused "an undefined function" 'cannot load \./newer\.so: undefined symbol: gn_rumors_banish' \
	--set gossip.protocol=./newer.so

# Compare the residue (the fraction of nodes that are never informed) with an independent implementation of
# the same model. Demers et al., section 1.4, give a similar value for sequential contacts: s =
# e^(-(k+1)(1-s)).
dump() { sqlite3 "$1/run.db" .dump | grep -v "INTO meta VALUES('\(started_utc\|wall\)"; }
cat >loop.py <<'P'
import random, statistics, sys
def residue(n, k, draw):
    known, hot = {0}, {0: 0}
    while hot:
        before, learned = frozenset(known), []
        for node in list(hot):
            partner = (node + 1 + draw(n - 1)) % n
            if partner not in before:
                learned.append(partner)
            else:
                hot[node] += 1
                if hot[node] == k:
                    del hot[node]
        hot.update((partner, 0) for partner in learned)
        known.update(learned)
    return 1 - len(known) / n
k, sample = int(sys.argv[1]), [float(line) for line in sys.stdin]
loop = [residue(1000, k, random.Random(seed).randrange) for seed in range(60)]
error = statistics.stdev(loop) * (1 / len(loop) + 1 / len(sample)) ** 0.5
mean = statistics.mean(loop)
print(len(sample), statistics.mean(sample), mean - 4 * error, mean + 4 * error)
P
for k in 1 2 3; do
	for seed in $(seq 20); do
		gn sim t.yaml -q --no-report --seed "$seed" -o "c$k-$seed" --set "gossip.counter=$k" ||
			echo "sim failed" >&2
		sql "c$k-$seed/run.db" 'SELECT 1 - informed / 1000.0 FROM spread'
	done >residues
	read -r number mean low high < <(python3 loop.py "$k" <residues)
	same "counter $k: simulations" "$number" 20
	within "counter $k: residue" "$mean" "$low" "$high"
done
gn sim t.yaml -q --seed 1 -o again --set gossip.counter=2
same "the same seed, the same result" "$(dump again | md5sum)" "$(dump c2-1 | md5sum)"
check "another seed, another one" test "$(dump again | md5sum)" != "$(dump c2-2 | md5sum)"
gn sim t.yaml -q -o poisson --set gossip.clock=poisson
within "with another clock: informed" "$(sql poisson/run.db 'SELECT informed FROM spread')" 900 1000

cat >study.yaml <<'Y'
name: own
topology: t.yaml
seeds: 2
vary: {gossip.protocol: [push, ./mongering.so]}
Y
said=$(cd / && gn study "$work/own/study.yaml" -q -o "$work/own/study" 2>&1)
same "a study, from elsewhere: exit status, $said" $? 0
same "a study's runs" "$(sql study/study.db 'SELECT count(*) FROM run')" 4

# Each violation of the interface is reported, at the same point in every run.
cat >m.yaml <<'Y'
nodes: [{name: n, count: 8}]
gossip: {protocol: ./misbehaving.so, period: 100ms}
duration: 5s
events: [{from: n3, at: 1s}, {from: n4, at: 4s}]
Y
gn sim m.yaml -q -o good
same "misbehaving, without a fault: exit status" $? 0
n=0
while read -r fault message; do
	first=$(gn sim m.yaml -q -o "$fault-1" --set "gossip.fault=$fault" 2>&1)
	same "$fault: exit status" $? 1
	has "$fault is named, with protocol and node" "$first" "misbehaving.*n3.*$message|n3.*misbehaving.*$message"
	n=$((n + 1))
	[ "$fault" != flood ] || continue # each flood takes seconds and 1 GB of memory
	second=$(gn sim m.yaml -q -o "$fault-3" --set "gossip.fault=$fault" --set log=coverage 2>&1)
	same "$fault: whatever is logged" "${second//$fault-3/$fault-1}" "$first"
	second=$(gn sim m.yaml -q -o "$fault-2" --set "gossip.fault=$fault" 2>&1)
	same "$fault: the same again" "${second//$fault-2/$fault-1}" "$first"
done <<'E'
stranger sent a datagram to a member that does not exist
itself sent a datagram to itself
large sent a datagram larger than GN_DATAGRAM_MAX, 1400 bytes
empty sent an empty datagram
flood sent more datagrams in one step than GN_STEP_DATAGRAMS_MAX
past asked for a deadline in the past
unknown delivered an event that does not exist
early delivered an event that has not been published yet
twice delivered the first copy of an event twice
call chose itself
refuse rejected an input that is not a datagram
E
said=$(gn sim m.yaml -q -o crash --set gossip.fault=crash 2>&1)
same "a crash: exit status" $? 1
has "a crash is named, with the protocol" "$said" 'protocol misbehaving crashed with signal 4'
"$GN" sim m.yaml -q -o hang --set gossip.fault=hang 2>said &
pid=$!
await prints 1 peek hang/run.db "SELECT count(*) FROM meta WHERE key = 'ended_by'"
await shows '[1-9]' ps -o times= --ppid $pid # only the endless loop takes a second of CPU time
kill -TERM $pid
# A second signal counts only if it comes at least a second after the program has read the first one.
await grep -qE '^ShdPnd:\s+0+$' /proc/$pid/status
sleep 1.2
check "a hanging plugin survives the first SIGTERM" kill -0 $pid
kill -TERM $pid
wait $pid
same "the second SIGTERM kills it: exit status" $? 1
has "the message names the hanging plugin" "$(cat said)" 'protocol misbehaving did not stop when interrupted and was killed'
n=$((n + 2))
same "all faults were tried" "$n" "$(grep -c '^	[A-Z]*,$' <(sed -n '/^enum fault/,/^}/p' misbehaving.c | tail -n +3))"

# live DESCRIPTION NAME ARGS...: run the example and a misbehaving plugin live, on unshaped links.
live() {
	local description=$1 name=$2 said
	shift 2
	gn run live.yaml -q -o "$name" "$@" --set gossip.counter=5 2>"$work/said"
	completed "$description" $?
	within "$description: informed" "$(sql "$name/run.db" 'SELECT informed FROM spread')" 6 8
	same "$description: its name" "$(sql "$name/run.db" "SELECT value FROM meta WHERE key = 'protocol'")" mongering
	said=$(gn run live.yaml -o "$name-bad" "$@" --set gossip.protocol=./misbehaving.so \
		--set gossip.fault=itself --set duration=5s 2>&1)
	same "$description, misbehaving: exit status" $? 1
	has "$description, misbehaving: named" "$said" 'n1.*misbehaving sent a datagram to itself'
}
cat >live.yaml <<'Y'
nodes: [{name: n, count: 8}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: ./mongering.so, period: 20ms}
duration: 2s
events: [{at: 100ms}]
Y
[ "$(id -u)" != 0 ] || live "live, this kernel" host --kernel host
# A build with AddressSanitizer crashes at startup in User-Mode Linux.
[ -n "${SAN:-}" ] || ! command -v linux.uml >/dev/null || live "live, in the guest" guest --kernel uml
finish
