#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: deterministic
# Test the errors that proxy and rpc report before they connect to a broker.
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset GOSSIPNET_QUEUE

# refused PATTERN ARGUMENT...
refused() {
	said=$(gn "${@:2}" 2>&1)
	has "$1" "$? $said" "^2 .*$1"
}
# bad_config TEXT PATTERN: the requested machine is never defined, so the proxy never connects.
bad_config() { echo "$1" >p.yaml && refused "$2" proxy -c p.yaml absent; }

refused '-c FILE is required' proxy
refused 'none.yaml.*No such file' proxy -c none.yaml
bad_config '' 'the file is empty'
bad_config 'machines: {}' 'defines no machines'
bad_config 'machines: [a]' 'p.yaml:1:11: "machines" must be a map'
bad_config 'machines: {a: dummy}' '1:12: a machine must be a map'
bad_config 'machines: {a.b: {type: dummy}}' '1:12: .*must not contain a dot'
bad_config 'machines: {a: {type: shh}}' '1:22: .*ssh'
bad_config 'machines: {a: {type: ssh}}' '1:12: machine a needs a hostname'
bad_config 'machines: {a: {type: ssh, hostname: -v}}' '1:37: hostname must not begin with -'
bad_config 'machines: {a: {type: dummy, min_wait_ms: 9, max_wait_ms: 8}}' 'must not exceed "max_wait_ms"'
bad_config 'amqp: localhost' '1:7: amqp must be a map'
bad_config 'amqp: {username: me}' 'hostname'
bad_config 'amqp: {hostname: "localhost:1"}' '1:18: "hostname" must be only a host name or IP address'
bad_config 'amqp: {hostname: localhost, ca_file: x}' '"ca_file" requires "tls: true"'
bad_config 'amqp: {hostname: localhost, password: a, password_file: x}' 'not both'
bad_config 'amqp: {hostname: localhost, pasword: a}' 'warning: p.yaml:1:29: .*did you mean "password"'
for password in :SECRET ': a,SECRET' ': [SECRET]' ': *SECRET' ': "SECRET'; do
	bad_config "amqp: {hostname: localhost, password$password}" 'p.yaml:[12]:'
	same "password$password is not repeated" "$(grep -c SECRET <<<"$said")" 0
done

bad_config 'amqp:
    hostname: localhost
logging: {version: 1}
machines:
    One: {type: fabricssh, hostname: one, remote_base_dir: /work, username: me, port: 2222, SSHkey: id.pub}
    TWO: {type: openssh, hostname: two, remote_base_dir: ., SSHkey: null, queues: [{max_nodes: 8}]}' warning
has "a file for mproxy loads" "$said" 'unknown machine "absent"; the file defines One, TWO$'

truncate -s 33M large
refused 'unknown method "list"; the methods are run, put' rpc a list
refused "name .*only" rpc '#' ls
refused 'expected KEY=VALUE, such as cmd=' rpc a run date
refused 'unknown argument "command"; run takes cmd, env' rpc a run command=date
refused 'getcwd takes no arguments' rpc a getcwd x
refused 'mv needs the argument dest' rpc a mv src=a
refused 'src is given twice' rpc a get src=a src=b
refused 'not valid UTF-8' rpc a get src=$'\xff'
refused 'not valid JSON .error at byte' rpc a get '{src: 1}'
refused 'env=NAME=VALUE' rpc a run cmd=date env=A
refused 'num_nodes must be an integer' rpc a submitJob num_nodes=two
refused 'none: No such file' rpc a put src_bytes=@none dest=a
refused 'large: the method "put" accepts at most 32 MiB' rpc a put src_bytes=@large dest=a
refused 'a duration such as 30s' rpc a ls --timeout 5
refused 'GOSSIPNET_QUEUE' rpc a ls
finish
