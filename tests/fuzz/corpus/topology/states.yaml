duration: 9s
nodes:
  - name: db
    count: 3
    command: serve
    state:
      - {output: '^([MS]) ', rename: {M: leader, S: replica}, leaders: 1}
      - {name: view, http: "http://localhost/", match: 'leader=(\w+)', as: leader is $1, every: 100ms}
      - {name: term, command: cat /tmp/term}
  - {name: s, kind: switch}
links: [{between: [db, s]}]
schedule:
  - {at: 1s, kill: {state: leader, within: 1s}, for: 1s}
  - {down: [{state: replica, count: all}, s], for: 1s}
  - {node: {random: db, state: replica}, run: date}
