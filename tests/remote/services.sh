#!/bin/bash
# SPDX-License-Identifier: MIT
# Test that the files in deploy/ work with systemd, RabbitMQ and gossipnet. tests/deploy is the end-to-end
# test.
. "$(dirname "$0")/../lib.sh"
command -v systemd-analyze >/dev/null || skip "needs the package systemd"
cd "$work" || exit 1
chmod 755 . # root's jobs run as another user
unset "${!GOSSIPNET_@}"
trap 'jobs -p | xargs -r kill -9 2>/dev/null; "$top/tests/broker" stop "$work/broker"; rm -rf "$work"' EXIT

ln -s "$GN" gossipnet
sed "s|=/usr/bin/|=$work/|" "$top/deploy/gossipnet-worker.service" >worker.service
same "systemd accepts the unit" "$(systemd-analyze verify --man=no ./worker.service 2>&1 | grep worker.service)" ""

mkdir broker wrong
cp "$top/deploy/rabbitmq.conf" broker/more.conf
"$top/tests/broker" start broker || exit
GOSSIPNET_QUEUE=$(cat broker/url)
export GOSSIPNET_QUEUE TMPDIR=$work OPTIONS='--cores 1 --no-live'
command="exec $(sed -n 's/^ExecStart=//p' worker.service)"

echo wrong >wrong/password
CREDENTIALS_DIRECTORY=wrong timeout 120 sh -c "$command" 2>/dev/null
check "a wrong password is not retried forever" grep -qw "^RestartPreventExitStatus=.*$?" worker.service

cat >small.yaml <<-EOF
	topology:
	  duration: 2s
	  nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
	  links: [{between: [n, lan], delay: 5ms}]
	  events: [{at: 1s, from: n1}]
	seeds: 2
EOF
CREDENTIALS_DIRECTORY=broker sh -c "$command" 2>worker.log &
timeout 120 "$GN" study small.yaml -q -o study --queue "$GOSSIPNET_QUEUE" --password-file broker/password >said
same "the unit's command does a study" "$? $(sql study/study.db 'SELECT count(*) FROM run')" "0 2"
kill $! && wait $!
same "and ends as systemd expects" $? 0
finish
