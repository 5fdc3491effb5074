#!/bin/bash
# SPDX-License-Identifier: MIT
# A live run records the syncs and the events of TCP connections that gossipnet explain shows.
. "$(dirname "$0")/../lib.sh"
need_live
chmod 755 "$work"
cd "$work" || exit 1

cat >t.yaml <<'EOF'
network: {delay: 1ms}
nodes:
  - {name: a, command: sleep 999, faults: [power]}
  - name: b
    ready: {output: listening}
    command: |
      exec /usr/bin/python3 -uc 'import socket, time
      servers = [socket.create_server(("", port)) for port in range(7001, 7006)]
      print("listening")
      time.sleep(999)'
schedule:
  - {node: a, run: cd /var/lib && echo >plain && echo >synced && sync synced && echo | dd of=direct oflag=dsync}
  - node: a
    background: true
    ready: {output: connected}
    run: |
      exec /usr/bin/python3 -uc 'import os, socket, struct, time
      def until(condition):
          while not condition():
              time.sleep(0.02)
      def retransmits(s):
          return s.getsockopt(socket.SOL_TCP, socket.TCP_INFO, 8)[2]
      socket.socket().connect_ex(("b", 7000))
      closed, reset, stuck, full = [socket.create_connection(("b", port)) for port in range(7001, 7005)]
      closed.close()
      reset.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
      reset.close()
      full.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
      full.send(bytes(300000), socket.MSG_DONTWAIT)
      until(lambda: full.getsockopt(socket.SOL_TCP, socket.TCP_INFO, 8)[4])
      print("connected")
      until(lambda: os.path.exists("/tmp/cut"))
      stuck.send(b"x")
      late = socket.socket()
      late.setblocking(False)
      late.connect_ex(("b", 7005))
      until(lambda: retransmits(stuck) >= 2 and retransmits(late))
      late.close()
      os.mkdir("/tmp/stuck")
      until(lambda: not retransmits(stuck))
      stuck.send(b"y")
      os.mkdir("/tmp/resumed")
      time.sleep(999)'
  - {cut: [a, b]}
  - {node: a, run: "touch /tmp/cut; until [ -e /tmp/stuck ]; do sleep 0.05; done", timeout: 1m}
  - {heal: true}
  - {node: a, run: "until [ -e /tmp/resumed ]; do sleep 0.05; done", timeout: 1m}
EOF
gn run t.yaml -q --shaper user -o run
completed "the run" $?
same "the syncs, within the time of their command" "$(sql run/run.db "SELECT s.node, path, failed,
	s.t_ns BETWEEN c.t_ns AND ended_ns FROM sync AS s, command AS c WHERE id = 1 ORDER BY s.t_ns" | xargs)" \
	"1|/var/lib/synced|0|1 1|/var/lib/direct|0|1"
same "the events of the connections" "$(sql run/run.db "SELECT DISTINCT port, name, event FROM connection
	JOIN node ON id = src WHERE event <> 'closed' OR port = 7001 ORDER BY port, t_ns" | xargs)" \
	"$(echo '7000|b|refused 7001|b|accepted 7001|a|closed 7002|b|accepted 7002|a|reset 7003|b|accepted
		7003|a|stuck 7003|a|resumed 7004|b|accepted 7004|b|full 7005|a|unanswered' | xargs)"
out=$(gn explain run)
has "the connection is stuck during the cut" "$(sed -n '/  cut /,/end of cut/p' <<<"$out")" \
	"is stuck with unacknowledged data for b, port 7003"
has "the node without recorded syncs is named" "$out" "Syncs were not recorded in b;"
finish
