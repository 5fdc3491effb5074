# yaml-language-server: $schema=../completions/topology.schema.json
# Peer-to-peer file sharing with three nodes and two supernodes. A supernode is an index server, through
# which one node finds the files of another. See gossipnet-sharing(7).
lan: ethernet # the supernodes query each other by multicast
nodes:
  - {name: s, count: 2, command: gossipnet app supernode, ready: {output: is listening}}
  - name: n
    count: 3
    # Each node shares one file of its own. n1 and n2 register with s1, and n3 registers with s2.
    command: >-
      mkdir -p /tmp/files && echo hello from $NAME >/tmp/files/$NAME.txt &&
      exec gossipnet app node s$((INDEX < 3 ? 1 : 2)) folder=/tmp/files
    ready: {output: registered with}
  - {name: lan, kind: switch}
links:
  - {between: [s, lan]}
  - {between: [n, lan]}
schedule:
  # n1's file is not in the index of s2, so s2 queries s1. After the download, n3 shares the file too.
  - run: gossipnet app fetch s2 594a06001f375427c2693ef864b10e850d5fca5268691ee8345521678453754d to=/tmp/files/copy
    node: n3
    expect: {output: verified}
  # The file remains available after n1 is killed, because n3 has a copy.
  - {kill: n1}
  - run: gossipnet app fetch s1 594a06001f375427c2693ef864b10e850d5fca5268691ee8345521678453754d to=-
    node: n2
    expect: {output: hello from n1}
    within: 30s
  # A search for a file that no node has fails instead of hanging.
  - run: gossipnet app fetch s1 0000000000000000000000000000000000000000000000000000000000000000 to=-
    node: n2
    expect: fail
