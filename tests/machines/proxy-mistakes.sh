#!/bin/bash
# SPDX-License-Identifier: MIT
# What proxy and rpc say before they connect to anything.
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset GOSSIPNET_QUEUE

# refused PATTERN ARGUMENT...
refused() {
	said=$(gn "${@:2}" 2>&1)
	has "$1" "$? $said" "^2 .*$1"
}
# mistake TEXT PATTERN: the machine that is asked for is in no file.
mistake() { echo "$1" >p.yaml && refused "$2" proxy -c p.yaml absent; }

refused '-c FILE is missing' proxy
refused 'none.yaml.*No such file' proxy -c none.yaml
mistake '' 'the file is empty'
mistake 'machines: {}' 'there is no machine: write'
mistake 'machines: [a]' 'p.yaml:1:11: machines must be a map'
mistake 'machines: {a: dummy}' '1:12: a machine must be a map'
mistake 'machines: {a.b: {type: dummy}}' '1:12: .*may not have a dot'
mistake 'machines: {a: {type: shh}}' '1:22: .*ssh'
mistake 'machines: {a: {type: ssh}}' '1:12: machine a needs a hostname'
mistake 'machines: {a: {type: ssh, hostname: -v}}' '1:37: hostname must not begin with -'
mistake 'machines: {a: {type: dummy, min_wait_ms: 9, max_wait_ms: 8}}' 'is above max_wait_ms'
mistake 'amqp: localhost' '1:7: amqp must be a map'
mistake 'amqp: {username: me}' 'hostname'
mistake 'amqp: {hostname: "localhost:1"}' '1:18: hostname must be a name or an address alone'
mistake 'amqp: {hostname: localhost, ca_file: x}' 'ca_file needs tls'
mistake 'amqp: {hostname: localhost, password: a, password_file: x}' 'not both'
mistake 'amqp: {hostname: localhost, pasword: a}' 'warning: p.yaml:1:29: .*did you mean "password"'
for password in :SECRET ': a,SECRET' ': [SECRET]' ': *SECRET' ': "SECRET'; do
	mistake "amqp: {hostname: localhost, password$password}" 'p.yaml:[12]:'
	same "password$password is not repeated" "$(grep -c SECRET <<<"$said")" 0
done

mistake 'amqp:
    hostname: localhost
logging: {version: 1}
machines:
    One: {type: fabricssh, hostname: one, remote_base_dir: /work, username: me, port: 2222, SSHkey: id.pub}
    TWO: {type: openssh, hostname: two, remote_base_dir: ., SSHkey: null, queues: [{max_nodes: 8}]}' warning
has "a file for mproxy loads" "$said" 'no machine "absent", only One, TWO$'

truncate -s 33M large
refused 'unknown method "list": there are run, put' rpc a list
refused "machine's name may only" rpc '#' ls
refused 'write KEY=VALUE, such as cmd=' rpc a run date
refused 'unknown argument "command": run takes cmd, env' rpc a run command=date
refused 'getcwd takes none' rpc a getcwd x
refused 'mv needs the argument dest' rpc a mv src=a
refused 'src is given twice' rpc a get src=a src=b
refused 'not UTF-8' rpc a get src=$'\xff'
refused 'not JSON, at byte' rpc a get '{src: 1}'
refused 'env=NAME=VALUE' rpc a run cmd=date env=A
refused 'num_nodes must be a whole number' rpc a submitJob num_nodes=two
refused 'none: No such file' rpc a put src_bytes=@none dest=a
refused 'large: put takes 32 MiB at most' rpc a put src_bytes=@large dest=a
refused 'a time such as 30s' rpc a ls --timeout 5
refused 'GOSSIPNET_QUEUE' rpc a ls
finish
