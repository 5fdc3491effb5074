#!/bin/bash
# SPDX-License-Identifier: MIT
# Test run --on with a real sshd and slurmd in each of three machines: the network runs, errors name their
# machine and cause, and nothing is left.
# shellcheck source=tests/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
machines() { "$top/tests/machines" "$1" "$work/m" "${@:2}"; }
trap 'machines stop; rm -rf "$work"' EXIT
machines start --slurm || exit

sed 's/at: 1s/at: 0s/; s/at: 4s/at: 400ms/; s/at: 3s/at: 300ms/; s/for: 3s/for: 1s/' \
	"$top/topo/three-centres.yaml" >short.yaml
echo '{duration: 60s, nodes: [{name: n, count: 3, command: sleep 77}], network: {delay: 20ms}}' >long.yaml
cat >broken <<'EOF'
#!/bin/sh
[ "$1" != agent ] || { echo no room for an agent >&2 && exit 5; }
exec /opt/bin/gossipnet "$@"
EOF
install broken m/shared
cat >more.yaml <<'EOF'
slurm: {host: m1, setup: "PATH=/usr/sbin:/usr/bin", agent_address: "fd77::1", agent_port: 7700}
plain: {host: m2, user: user, agent_address: "fd77::2"}
m3: {host: m3}
here: {type: local}
stranger: {host: m2, user: nobody}
broken: {host: m2, installed: /run/shared/broken}
hpc: {host: m2, scheduler: slurm}
EOF

# runs DESCRIPTION COMMAND...: the command runs short.yaml to its end.
runs() {
	rm -rf out
	machines coordinator "${@:2}" -q short.yaml -o out >/dev/null
	completed "$1" $?
	same "... all hosts learn of both events" \
		"$(sql out/run.db 'SELECT count(*) FROM (SELECT DISTINCT event, node FROM arrival)')" 48
}
is_clean() { await prints "" machines left && ok "... and nothing is left"; }
# refused DESCRIPTION PATTERN OPTION...: the run fails with one line.
refused() {
	has "$1" "$(machines coordinator "$GN" run -q short.yaml -o refused "${@:3}" 2>&1 | tr '\n' '|'
		echo "${PIPESTATUS[0]}")" "^gossipnet: [^|]*$2[^|]*\|[12]$"
}
nodes_run() { [ "$(machines ps | grep -c '^[a-z0-9]* [0-9]* sleep 77$')" = 3 ]; }
busy_machines() { machines ps | awk '/ sleep 77$/ { print $1 }' | sort -u | xargs; }
# begin [NAME=VALUE]... "$GN" run OPTION...: start long.yaml as process $pid, and wait for its nodes.
begin() {
	rm -rf out
	"$top/tests/machines" coordinator m setsid env --default-signal=INT "$@" -q long.yaml -o out >/dev/null 2>log &
	pid=$!
	await nodes_run || { cat log && exit 1; }
}
# agents MACHINE: the PIDs of the agent's processes.
agents() { machines ps "$1" | awk '/gossipnet agent --secret-file/ { print $2 }'; }

# ---- ssh

runs "ssh, as root and as a user" "$GN" run --on m1,u2,m3
is_clean

runs "an upload, and IPv6" "$GN" run --on ssh:slurm,plain --machines more.yaml
same "... only where gossipnet is missing" "$(cd m && find m? -name gossipnet-agents)" \
	m1/var/cache/gossipnet-agents
uploads() { stat -c %i,%z m/m1/var/cache/gossipnet-agents/*/bin/gossipnet; }
uploaded=$(uploads)
# Another user of m1 puts a program at the coordinator's path.
install -m 755 "$GN" gossipnet
printf '#!/bin/sh\ntouch "$0.ran"\n' >m/shared/planted
machines in m1 --user install -D /run/shared/planted "$work/gossipnet"
begin "$work/gossipnet" run --on ssh:slurm,plain --machines more.yaml
same "... and only once" "$(uploads)" "$uploaded"
same "root does not execute another user's program" "$(machines in m1 ls "$work")" gossipnet
machines in m1 rm -r "$work"
same "only the agent's own processes can write its shared memory" \
	"$(agents m1 | xargs -I% grep -l 'rw-s.*memfd:agent' /proc/%/maps | wc -l)" 3
has "agent_port" "$(machines in m1 ss -Hlun)" ':7700 '
same "no command line has the secret" "$(machines ps | grep -cE '[0-9a-f]{64}')" 0
kill -INT -- -$pid && wait $pid
same "Ctrl-C does not break the connections" "$(grep -ci 'agent\|connection' log)" 0
is_clean

begin "$GN" run --on here,m3 --machines more.yaml
same "a local machine beside a remote one" "$(busy_machines)" "coordinator m3"
agents m3 | xargs kill -STOP
{ kill -KILL $pid && wait $pid; } 2>/dev/null
ok "the coordinator is killed while an agent is frozen"
is_clean

refused "an unknown machine" 'unknown machine "m4"; the file defines m1, u1' --on m1,m4
refused "a machine twice" 'names the machine m1 twice' --on m1,m1
refused "a login node" 'hpc has a batch scheduler.*--on slurm' --on hpc --machines more.yaml
refused "a refused login" 'stranger: m2 refused the login' --on m3,stranger --machines more.yaml
refused "an agent that cannot start" 'broken: the agent exited with status 5: no room for an agent' \
	--on m3,broken --machines more.yaml
is_clean

# ---- Slurm

refused "outside an allocation" 'needs an allocation.*salloc' --on slurm
runs "salloc, with defaults for srun" salloc -Q -N3 env SLURM_LABELIO=1 SLURM_UNBUFFEREDIO=1 SLURM_DEBUG=1 \
	SLURM_STDINMODE=none SLURM_STDOUTMODE=none SLURM_EXCLUSIVE= SLURM_HINT=nomultithread "$GN" run --on slurm

array=$(machines coordinator sbatch --parsable -a 1-2 -N2 --mem=400 -D / -o /dev/null --wrap 'exec sleep 999')
await prints $'RUNNING\nRUNNING' machines coordinator squeue -h -j "$array" -o %T
runs "the last task of a job array" env SLURM_JOB_ID="$array" SLURM_ARRAY_JOB_ID="$array" SLURM_ARRAY_TASK_ID=2 \
	"SLURM_JOB_CPUS_PER_NODE=1(x2)" "$GN" run --on slurm
machines coordinator scancel "$array"
await prints "" machines coordinator squeue -h

job=$(machines coordinator salloc -N3 -n4 --no-shell 2>&1 | grep -o '[0-9]*$')
allocation=(SLURM_JOB_ID="$job" "SLURM_JOB_CPUS_PER_NODE=2,1(x2)")
steps() { machines coordinator squeue -hs -o '%j %N' | sort | xargs; }
begin "${allocation[@]}" "$GN" run --on slurm
same "one step per node" "$(steps)" "gossipnet m1 gossipnet m2 gossipnet m3"
same "... each with a part of the network" "$(busy_machines)" "m1 m2 m3"
{ kill -STOP $pid && wait $pid; } 2>/dev/null # until the watchdog kills it
await prints "" steps && ok "the steps of a frozen coordinator end"
same "... and the allocation stays" "$(machines coordinator squeue -h -j "$job" -o %T)" RUNNING
machines coordinator scancel "$job"
is_clean
finish
