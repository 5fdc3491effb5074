#!/bin/bash
# SPDX-License-Identifier: MIT
# Usage: upgrade.sh [RUNS]
# Upgrade etcd member by member, as in topo/etcd-upgrade.yaml. No write may be lost, and only the leader's
# step may cause an outage. Each of the default 5 runs takes about 25 s.
. "$(dirname "$0")/../lib.sh"
need_live
[ -x "$top/build/gallery/etcd-3.5.13" ] || { echo "skipped: run \`make gallery\` first" && exit; }

for run in $(seq "${1:-5}"); do
	db=$work/$run/run.db
	gn run "$top/topo/etcd-upgrade.yaml" --seed "$run" -o "$work/$run" --no-report 2>"$work/log"
	completed "run $run: the roll finishes, and no write is lost" $?
	same "run $run: members that report the new version" "$(sql "$db" "SELECT count(DISTINCT node) FROM output
		WHERE line LIKE '%\"etcd-version\":\"3.5.13\"%'")" 3
	same "run $run: the steps with an outage" "$(sql "$db" "SELECT DISTINCT coalesce(substr(title, 13), 'none')
		FROM outage LEFT JOIN fault ON fault.id = outage.fault")" "leader, step 3 of 3"
done
finish
