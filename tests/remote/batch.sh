#!/bin/bash
# SPDX-License-Identifier: MIT
# Test study --machine with a real sshd and Slurm: despite any fault, the rows equal those of a local study.
# shellcheck source=tests/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
# Use a private /run/lock, so that this test and others do not block each other on the machine lock.
[ $# = 1 ] || { rmdir "$work" && exec unshare -m "$0" apart; }
mount -t tmpfs none /run/lock || exit 1
cd "$work" || exit 1
chmod 755 .
export SLURM_CONF=$work/cluster/slurm.conf HOME=$work/home XDG_CONFIG_HOME='' TMPDIR=$work/tmp
mkdir home && mkdir -m 1777 tmp gate
pid='' master=''
clean_up() {
	[ -z "$pid" ] || kill -KILL "$pid"
	[ -z "$master" ] || kill "$master"
	touch gate/open
	"$top/tests/cluster" stop far &
	"$top/tests/cluster" stop cluster
	wait
	"$top/tests/broker" stop broker
	rm -rf "$work"
}
trap clean_up EXIT
"$top/tests/cluster" start cluster || exit
cp cluster/login usual-login
# Most cases share one ssh connection, which saves hundreds of key exchanges.
echo "ControlPath $work/master" >shared
ssh -F shared -MN -p "$(cat cluster/port)" -i cluster/key -o UserKnownHostsFile=cluster/known_hosts 127.0.0.1 &
master=$!
there="cluster/home/it's (50%) here"
mkdir "$there" && touch "$there/mine"

# A protocol plugin that blocks while loading if $GATE is set, and aborts if $POISON is set. Tasks set them.
cat >gate.c <<'EOF'
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
__attribute__((constructor)) static void gate(void)
{
	char *at = getenv("GATE"), path[4096];

	if (getenv("POISON"))
		abort();
	if (!at)
		return;
	sprintf(path, "%s/%d", at, getpid());
	fclose(fopen(path, "w"));
	for (sprintf(path, "%s/open", at); access(path, F_OK) && !access(at, F_OK);)
		usleep(50000);
}
EOF
cc -shared -fPIC -I"$top/include" -o own.so gate.c "$top/tests/plugin/mongering.c" || exit 1
topology='topology: {duration: 20s, nodes: [{name: n, count: 20}], gossip: {clock: rounds, period: 1s}}'
printf '%s\n' "$topology" 'seeds: 250' \
	'vary: {nodes.n.count: [10, 20, 40, 80], gossip.protocol: [push, pull]}' >big.study.yaml
printf '%s\n' "$topology" 'series: [{label: push}, {label: own, seeds: 1, set: {gossip.protocol: ./own.so}}]' \
	>small.study.yaml
cat >live.study.yaml <<'EOF'
backend: both
seeds: 2
topology:
  until: informed
  duration: 20s
  nodes: [{name: n, count: 3}, {name: s, kind: switch}]
  links: [{between: [n, s], delay: 20ms}]
  gossip: {period: 200ms}
  events: [{at: 100ms, from: n1}]
EOF
cat >unready.study.yaml <<'EOF'
backend: live
seeds: 1
topology:
  duration: 20s
  nodes: [{name: n, count: 2, command: echo no database; exit 3, ready: {output: never}}]
  links: [{between: [n1, n2]}]
EOF
# The container ends before it is ready, so the outcome does not depend on a fidelity verdict.
"$top/tests/tools/make-image.py" --text /mark=image box.tar >/dev/null
mkdir conf && echo mounted >conf/text
cat >box.yaml <<'EOF'
duration: 20s
network: {}
nodes:
  - {name: n, count: 2, image: "docker-archive:box.tar", volumes: ["./conf:/conf"], ready: {output: never, timeout: 5m},
     command: [sh, -c, "echo $(cat /mark) $(cat /conf/text); exit 3"]}
EOF
printf '%s\n' 'backend: live' 'seeds: 1' 'topology: box.yaml' >box.study.yaml
for name in big small; do gn study -q $name.study.yaml -o $name || exit 1; done

# machine KEY=VALUE...: define the machine m with these overrides, and remove the previous study. With
# installed= the program is uploaded, and with $direct each command logs in.
machine() {
	local -A keys=([host]=127.0.0.1 [port]=$(cat cluster/port) [key]=cluster/key [ssh_config]=shared
		[known_hosts]=cluster/known_hosts [folder]=\~/${there##*/} [scheduler]=slurm [tasks]=2 [poll]=200ms
		[setup]="export TMPDIR=$TMPDIR" [installed]="'$GN'")
	for pair; do keys[${pair%%=*}]=${pair#*=}; done
	{ echo m: && for key in "${!keys[@]}"; do echo "  $key: ${keys[$key]}"; done; } >machines.yaml
	rm -rf out gate/*
}
direct=ssh_config=/dev/null
gated="setup=export TMPDIR=$TMPDIR GATE=$work/gate"
# begin STUDY OPTION... and end: run a study; its messages and exit status are left in $said.
begin() {
	: >log
	env --default-signal=INT,HUP "$GN" study "$1.study.yaml" -o out --machine m "${@:2}" >/dev/null 2>>log &
	pid=$!
}
end() {
	soon test ! -e "/proc/$pid"
	wait "$pid"
	local status=$?
	said="$(grep -v '^studying\|^analyzing\|^comparisons between' log | tr '\n' '|')$status" pid=
}
study() { begin "$@" && end; }
soon() {
	local until=$((SECONDS + 200))
	until "$@" >/dev/null; do
		[ $SECONDS -lt $until ] || { not_ok "timed out waiting for $*: $(grep -v ^studying log)"; finish; }
		[ -e "/proc/$pid" ] || until=0
		sleep 0.1
	done
}
# Wait until a job's process blocks at the gate, and store its PID in $held.
at_gate() { soon compgen -G 'gate/[0-9]*' && held=$(cd gate && echo [0-9]*) && rm "gate/$held"; }
runs() { sqlite3 -cmd '.timeout 10000' out/study.db 'SELECT count(*) FROM run'; }
has_runs() { [ "$(runs)" = "$1" ]; }
rows() { sqlite3 "$1/study.db" .dump | grep '^INSERT' | grep -v '^INSERT INTO timing' | sort; }
left() { squeue -h && ls -A "$there" && compgen -G 'out/machine-*'; }
# completes DESCRIPTION STUDY
completes() {
	same "$1: the same rows, and nothing is left" \
		"$([[ $said = *'|0' ]] || echo "$said")$(diff <(rows "$2") <(rows out) | head -5)$(left)" mine
}
# refused DESCRIPTION PATTERN: the study must fail with a one-line error.
refused() {
	study small -q "${@:3}"
	has "$1" "$said $(left | xargs)" "^gossipnet: m: [^|]*$2[^|]*\|1 mine$"
}

# ---- the same rows

machine $direct installed= tasks=4 walltime=1h60min account=a partition=main 'options=[--comment, a b]' poll=60s
study big
completes "Slurm over ssh" big
same "... of 2000 runs" "$(runs)" 2000
same "... by one array, as asked" "$(squeue -hr -t all -o '%l %a %k %h' | uniq -c | xargs)" "4 2:00:00 a a b OK"
machine scheduler=pbs walltime=00:10:00
study small
completes "qsub, and a protocol of one's own" small
rm -r out machines.yaml
mkdir -p home/.config/gossipnet
echo "machines: {m: {type: local, host: h, scheduler: none, account: a, folder: , poll: 100ms,
  installed: '$GN'}}" >home/.config/gossipnet/machines.yaml
study small
completes "local, without a scheduler, installed" small
rm -r home/.config
same "... nor in the home" "$(compgen -G 'home/*gossipnet*' || compgen -G 'home/.gossipnet*')" ""

mkdir -p deb/{DEBIAN,usr/bin} && install -m 755 "$GN" deb/usr/bin/gossipnet
printf '%s\n' 'Package: g' 'Version: 1' 'Architecture: all' 'Maintainer: m' 'Description: d' >deb/DEBIAN/control
dpkg-deb -Znone -b deb g.deb >/dev/null
machine scheduler=none installed= send=g.deb
study small
completes "a package" small

# The second batch must neither read the answers to the first one nor upload the program again.
printf '%s\n' 'nodes: [{name: n, count: 8}]' 'events: [{at: 1s, from: n1}]' >prey.yaml
hunt() { gn hunt prey.yaml --runs 200 --maximize t90 "$@" 2>&1 | grep -c 'submitted job'; }
hunt -o hunted >/dev/null
machine scheduler=none installed= "setup=export TMPDIR=$TMPDIR; stat -c %z $work/cluster/home/it*/*/bin/gossipnet >>$work/gate/seen 2>&-; true"
same "a hunt in two batches: the same outcome, and nothing is left" \
	"$(hunt -o out --machine m) $(diff <(sed s/hunted/out/ hunted/hunt.json) out/hunt.json 2>&1)$(left)" "2 mine"
same "... with one upload" "$(sort -u gate/seen | wc -l)" 1

machine installed=
study live
has "live runs" "$said $(runs) $(left)" '\|0 4 mine$'
same "... alone on their nodes" "$(squeue -hr -t all -S i -o %h | tail -4 | xargs)" "OK OK NO NO"

# ---- a machine that has busybox, the guest kernel, and none of our libraries

mkdir -p root/{bin,proc,sys,dev,run,etc,tmp,usr/lib/uml}
for program in busybox linux.uml; do
	cp "$(command -v $program)" root/bin
	ldd root/bin/$program 2>/dev/null | grep -o '/[^ ]*' | xargs -r cp --parents -t root
done
chroot root /bin/busybox --install -s /bin
cat >cluster/login <<EOF
exec unshare -m sh -c 'for d in proc sys dev usr/lib/uml; do mount --rbind /\$d $work/root/\$d; done
	mkdir -p $work/root$work/gate && mount --bind $work/gate $work/root$work/gate
	HOME=/ exec chroot $work/root sh -c "\$SSH_ORIGINAL_COMMAND"'
EOF
machine scheduler=none installed= "setup=export GATE=$work/gate"
begin small && at_gate
same "no library of the machine is used" "$(grep '\.so\.' "/proc/$held/maps" | grep -v /gossipnet-small)" ""
touch gate/open && end
completes "a bare machine" small
machine scheduler=none installed= setup=true
study live --shaper netem
has "... makes live runs" "$said $(runs)" '\|0 4$'
machine scheduler=none installed= setup=true "send=$GN"
refused "... and cannot start the plain program" 'cannot start gossipnet on the machine: .*shared libraries'
machine installed=
refused "no sbatch" 'cannot find sbatch in PATH'
cp usual-login cluster/login

# ---- faults

# The broker is needed only at the end, but it must not start while live runs keep time.
"$top/tests/broker" start broker &
broker_starts=$!

machine $direct "$gated"
begin small && at_gate
soon has_runs 30
ok "results come while a task is at work"
scancel -n gossipnet && at_gate
kill -KILL "$(awk '/^PPid/ { print $2 }' "/proc/$held/status")" && at_gate
"$top/tests/cluster" ssh-down cluster
soon grep -q 'trying again' log
touch gate/open
"$top/tests/cluster" ssh-up cluster
end
completes "scancel, a killed task, an outage" small

machine "$gated" options=--no-requeue
begin small && at_gate
scontrol update nodename=n state=down reason=test
soon test ! -e "/proc/$held"
scontrol update nodename=n state=resume 2>/dev/null # unless it is back by itself
touch gate/open && end
completes "a node that is down" small

machine "$gated"
begin small && at_gate && soon has_runs 30
kill -INT $pid && end
has "Ctrl-C cancels and cleans up" "$said $(left | xargs)" 'interrupted: 30 of 31 runs[^|]*\|1 mine$'
begin small && at_gate
{ kill -KILL $pid && end; } 2>/dev/null
begin small && soon grep -q reattached log
touch gate/open && end
has "after kill -9 the array is found again" "$said" '^gossipnet: m: reattached to job [0-9]+\|0$'
completes "... and finishes" small

machine "$gated"
begin small && at_gate
{ kill -KILL $pid && end; } 2>/dev/null
cp -r out copy && gn study -q small.study.yaml -o copy && gn study -q small.study.yaml -o copy --machine m
check "a copy of the study directory leaves the array alone" test -e "/proc/$held"
sed s/slurm/none/ machines.yaml >other.yaml && study small --machines other.yaml
has "another scheduler does not orphan it" "$said" 'still has a job that was submitted with "scheduler: slurm[^|]*\|2$'
gn study -q small.study.yaml -o out && study small
same "... or is cancelled, if the study was finished locally" "$said $(left)" "0 mine"

machine options=--begin=now+1hour
begin small && soon grep -q "the scheduler's reason: BeginTime" log
ok "a job that waits says why"
kill -STOP $pid
scontrol update job "$(squeue -h -o %F)" starttime=now
soon eval '[ -z "$(squeue -h)" ]'
kill -HUP $pid && kill -CONT $pid && end
same "finished results are fetched after a signal" "$(runs) $(left)" "31 mine"

cat >failing <<EOF
#!/bin/sh
[ "\$2" != visit ] || [ ! -e ids ] || [ -e $work/gate/open ] || { echo Stale file handle >&2; exit 1; }
exec "$GN" "\$@"
EOF
chmod +x failing
machine "installed=$work/failing"
study small
has "a directory that cannot be read is kept" "$said" 'kept the remote directory.*again to fetch.*Stale file handle\|1$'
touch gate/open && study small
completes "... and taken up again" small

machine "setup=export TMPDIR=$TMPDIR POISON=1" scheduler=none
refused "a run that always fails is named" 'failed after 3 attempts: .*own.*seed 31'
same "... and the others are kept" "$(runs)" 30
mv out partial && machine "$gated" scheduler=none walltime=2s && mv partial out
refused "a run that outlasts the walltime" 'failed after 3 attempts: .*walltime is too short'

machine scheduler=none
study unready
has "a run that fails to start returns its logs" "$said $(cat out/failed/1/nodes/*/output | xargs)" \
	'logs of run 1 are in out/failed/1\|.*\|1 no database( no database)?$'

machine scheduler=none "setup=export TMPDIR=$TMPDIR XDG_CACHE_HOME=$work/task-cache GOSSIPNET_IMAGE_CACHE_SIZE=1m"
study box
has "an image that exceeds the machine's cache" "$said" 'raise GOSSIPNET_IMAGE_CACHE_SIZE on that machine'
machine scheduler=none "setup=export TMPDIR=$TMPDIR XDG_CACHE_HOME=$work/task-cache"
has "a hunt brings its image and its bind mount" "$(gn hunt box.yaml --runs 1 -o out --machine m 2>&1)" 'image mounted'
echo '{duration: 1s, network: {}, hunt: {kinds: [kill], after: 100ms, shortest: 100ms},
	nodes: [{name: n, command: mkdir /tmp/ran && echo up; exec sleep 99, ready: {output: up}}]}' >wedge.yaml
has "a hunt waits for a run that hangs at its time limit" \
	"$(gn hunt wedge.yaml --for 8s --runs 2 -o wedged --machine m 2>&1)" 'the program of n is not ready'

# ---- another cluster, which allows arrays of two tasks and has a job with the number of a local one

bystander=$(sbatch --parsable --hold -o /dev/null --wrap true)
mkdir far && printf '%s\n' "FirstJobId=$bystander" MaxArraySize=3 >far/more.conf
"$top/tests/cluster" start far && "$top/tests/cluster" link cluster far || exit
machine "$gated PATH=$work/cluster/bin:\$PATH" options=--clusters=far tasks=4
begin small && at_gate && soon grep -q submitted log
{ kill -KILL $pid && end; } 2>/dev/null
has "MaxArraySize limits the array" "$said" "tasks is 2 instead of 4\|[^|]*job $bystander;far with 2 tasks"
begin small && soon grep -q "reattached to job $bystander;far" log
kill -INT $pid && end
SLURM_CONF=$work/far/slurm.conf check "--clusters: the job is cancelled there" await prints "" squeue -h
touch gate/open && study small
same "... and not the local job of that number" "$(squeue -h -o '%i %T')" "$bystander PENDING"
scancel "$bystander"
completes "... and the study finishes there" small

# ---- commands that hang: NAME hangs while the file gate/hang-NAME exists, and then fails

mkdir hanging
cat >hanging/hang <<EOF
[ -e $work/gate/hang-\$1 ] || exit 0
touch $work/gate/hung-\$1
while [ -e $work/gate/hang-\$1 ]; do sleep 0.1; done
exit 1
EOF
for program in sbatch squeue scancel; do
	printf '#!/bin/sh\nsh %s %s && exec %s "$@"\n' "$work/hanging/hang" $program "$(command -v $program)" \
		>hanging/$program
done
chmod +x hanging/*
{ echo "sh $work/hanging/hang login || exit" && cat usual-login; } >cluster/login
# interrupt DESCRIPTION
interrupt() {
	local sent=${EPOCHREALTIME/./}
	kill -INT $pid && end
	timing within "Ctrl-C with $1, in ms" $(((${EPOCHREALTIME/./} - sent) / 1000)) 0 3000
	has "... says what is left" "$said" 'stopped waiting for the machine.*may still be running.*\|1$'
}
machine "$gated PATH=$work/hanging:\$PATH"
touch gate/hang-sbatch && begin small && soon test -e gate/hung-sbatch
interrupt "a hanging sbatch"
rm gate/hang-sbatch && begin small && at_gate && touch gate/hang-login
interrupt "a hanging ssh"
mv gate/hang-{login,scancel} && begin small && soon grep -q reattached log
interrupt "a hanging scancel"
mv gate/hang-{scancel,squeue} && begin small && soon test -e gate/hung-squeue
interrupt "a hanging squeue"
check "... still cancels the job" await prints "" squeue -h -t pending,running
mv gate/{hang-squeue,open} && study small
completes "... and the study can be resumed" small
cp usual-login cluster/login

# ---- refusals

machine $direct known_hosts=/dev/null
refused "an unknown host key" 'has an unknown host key'
echo "[127.0.0.1]:$(cat cluster/port) $(cat cluster/key.pub)" >'other %h hosts'
machine $direct 'known_hosts=other %h hosts'
refused "a changed host key" 'has a different host key'
machine $direct key=cluster/host_key
refused "a wrong key" 'refused the login'
machine partition=absent
refused "an unknown partition" 'cannot submit the job: .*[Ii]nvalid partition'
machine partition=closed account=a
refused "a refused account" 'cannot submit the job: .*account'
machine installed= 'setup=uname() { echo vax; }'
refused "another architecture" 'architecture is vax'
printf '#!/bin/sh\necho 0.3.0\n' >old
machine installed= send=old
refused "another version" 'the remote gossipnet is version 0.3.0'
machine 'setup=export TMPDIR=/absent' scheduler=none
refused "nodes that cannot work" '3 consecutive array jobs made no progress.*/absent'
has "... return their logs" "$(cat out/tasks-m.log)" /absent
machine setup=absent
refused "a setup that fails" 'setup.*absent'
machine $direct
has "no ssh" "$(PATH=/absent gn study -q small.study.yaml -o out --machine m 2>&1)" '^gossipnet: m: ssh is not installed'
"$top/tests/cluster" ssh-down cluster
refused "no sshd" 'Connection refused'
"$top/tests/cluster" ssh-up cluster

# full_disk WHAT KEYS
full_disk() {
	echo "m: {type: local, folder: $work/disk, poll: 100ms, $2}" >machines.yaml && mkdir -p disk
	has "no room for $1" "$(unshare -m sh -c 'mount -t tmpfs -o size=16k none disk &&
		"$GN" study -q small.study.yaml -o out --machine m; echo $?; ls -A disk' 2>&1 | tr '\n' '|')" \
		'^gossipnet: m: [^|]*No space left on device\|1\|$'
}
full_disk "the program" "tasks: 1"
full_disk "the jobs" "installed: '$GN'"

while IFS='|' read -r text sentence; do
	echo "$text" >bad.yaml
	study small --machines bad.yaml
	has "refused: $text" "$said" "^bad.yaml:[^|]*${sentence}[^|]*\|2$"
done <<'EOF'
|the file is empty
host: 127.0.0.1|expected a machine name followed by a map
n: {type: local}|unknown machine "m"; the file defines n
m: {scheduler: slurm}|1:1: machine m needs the key "host"
m: {hostname: 127.0.0.1}|1:5: .*use host
m: {host: -V}|1:11: host must not begin with -
m: {type: local, scheduler: lsf}|none, slurm, pbs
m: {type: local, account: a}|needs scheduler
m: {type: local, walltime: "12:00"}|invalid walltime
m: {type: local, tasks: 0}|tasks
m: {type: local, folder: $SCRATCH}|cannot contain variables
m: {type: local, folder: ""}|folder
m: {type: local, send: absent}|absent: No such file
m: {type: local, send: old, installed: g}|mutually exclusive
EOF
machine user=-V && study small
has "a user is no option" "$said" 'user must not begin with -\|2$'
rm machines.yaml && study small
has "no file" "$said" 'cannot find machines.yaml[^|]*\|2$'

# ---- tasks that are workers

wait $broker_starts || exit
queue=(--queue "$(cat broker/tls-url)" --ca-file broker/ca.pem --password-file broker/password)
machine "$gated"
begin small "${queue[@]}" && at_gate
same "the password is in one private file" "$(grep -rlZFf broker/password "$there" | xargs -0 stat -c %a)" 600
same "... and in no command line" "$(cat "/proc/$held"/{cmdline,environ} | grep -cFf broker/password)" 0
scancel -n gossipnet
soon test ! -e "/proc/$held"
touch gate/open && end
completes "workers, cancelled once" small
machine "$gated PATH=$work/hanging:\$PATH"
touch gate/hang-squeue && begin small "${queue[@]}" && soon test -e gate/hung-squeue
interrupt "workers and a hanging squeue"
check "... still cancels the workers" await prints "" squeue -h -t pending,running
gn study -q small.study.yaml -o out && rm gate/hang-* && study small
machine scheduler=none tasks=1
study unready "${queue[@]}"
has "a worker's run that fails to start returns its logs" "$said $(cat out/failed/1/nodes/*/output | xargs)" \
	'logs of run 1 are in out/failed/1\|.*\|1 no database( no database)?$'
machine scheduler=none tasks=1 "setup=export TMPDIR=$TMPDIR XDG_CACHE_HOME=$work/worker-cache"
study box "${queue[@]}"
has "a worker gets an image through the broker" "$(cat out/failed/1/nodes/*/output)" '^image mounted$'
# The cleanup takes longer than it may after Ctrl-C, but nobody has interrupted this study.
machine 'setup=rm() { [ "$1" != -rf ] || sleep 2; command rm "$@"; };
    test -z "$SLURM_JOB_ID" || { echo broken node; exit 1; }'
refused "workers that never start" 'made no progress.*broken node' "${queue[@]}"
has "... return their logs" "$(cat out/tasks-m.log)" '^broken node$'
printf '#!/bin/sh\nexec unshare -n "%s" "$@"\n' "$GN" >failing
machine "installed=$work/failing" scheduler=none
refused "nodes that do not reach the broker" 'made no progress.*amqps://' "${queue[@]}"
finish
