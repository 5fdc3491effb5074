#!/bin/bash
# SPDX-License-Identifier: MIT
# The verdict must judge the CPUs that the nodes really run on: the guest kernel's single CPU, the CPUs of an
# affinity mask, or a cgroup's quota. Other load on the machine only adds to the overload in these cases.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 755 .
reason() { sql "$1/run.db" "SELECT value FROM meta WHERE key = 'verdict_reason'"; }
grade() { sql "$1/run.db" "SELECT verdict FROM fidelity WHERE what = '$2'"; }

# Only threads are busy, and their process is a child of the program. Hashing releases Python's global lock.
cat >threads.py <<'P'
import hashlib, threading
for _ in range(6):
    threading.Thread(target=hashlib.pbkdf2_hmac, args=("sha256", b"", b"", 2**31 - 1)).start()
print("started", flush=True)
P
cat >threads.yaml <<'Y'
duration: 5s
nodes:
  - {name: calm, command: sleep 1000}
  - {name: busy, command: python3 threads.py & wait, ready: {output: started, timeout: 120s}}
links: [{between: [calm, busy]}]
Y
summary=$(gn run threads.yaml --kernel uml -o guest 2>/dev/null)
same "guest: exit status" $? 3
has "guest: the reason names its CPU and a remedy" "$(reason guest)" \
	"the guest kernel's only CPU was saturated for [^;]*--kernel host"
same "guest: the threads waited" \
	"$(sql guest/run.db "SELECT verdict, detail FROM fidelity WHERE what = 'program_wait'")" \
	"invalid|busy, on the guest kernel's only CPU"
has "guest: the summary begins with the verdict" "${summary%%$'\n'*}" '^verdict: invalid: '
has "guest: so does the HTML report" "$(page_data guest/report.html 'd["headline"][0]')" '^Invalid, do not trust'

# The busy processes are killed before the run ends.
cat >children.yaml <<'Y'
duration: 3s
nodes:
  - {name: calm, command: sleep 1000}
  - {name: busy, command: "for i in 1 2 3 4; do while :; do :; done & done; sleep 1000"}
links: [{between: [calm, busy]}]
schedule: [{at: 2900ms, kill: busy}]
Y
cpu=$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)
taskset -c "$cpu" "$GN" run children.yaml -q --kernel host -o pinned 2>/dev/null
same "affinity: the allowed CPU was saturated" "$(grade pinned cpu_saturated)" suspect
[ "$(nproc)" = 1 ] || has "affinity: the reason" "$(reason pinned)" 'may use only 1 of the [0-9]+ CPUs.*affinity mask'
same "affinity: other programs are not blamed for the killed node" "$(reason pinned | grep -c 'other programs')" 0
has "affinity: the children waited" "$(reason pinned)" "program waited for a CPU for [^;]*\(busy\)"

# The quota is set on the parent of the run's cgroup, as a container runtime may do. The high weight lets the
# run reach its quota on a busy machine.
if [ -e /sys/fs/cgroup/cpu/cpu.cfs_quota_us ]; then
	group=/sys/fs/cgroup/cpu/quota-test-$$ limit=cpu.cfs_quota_us weight=cpu.shares
else
	group=/sys/fs/cgroup/quota-test-$$ limit=cpu.max weight=cpu.weight
fi
if mkdir -p "$group/run" && echo 10000 >"$group/$limit" && echo 10000 >"$group/$weight"; then
	(echo 0 >"$group/run/cgroup.procs" && exec "$GN" run children.yaml -q --kernel host -o quota --no-report) 2>/dev/null
	has "quota: the reason" "$(reason quota)" "CPU quota throttled the run for [^;]*raise the CPU quota"
else
	rmdir "$group/run" "$group" 2>/dev/null
	skip "needs a cgroup with a CPU quota"
fi
[ ! -d "$group" ] || await rmdir "$group/run" "$group"
finish
