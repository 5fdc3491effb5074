#!/bin/bash
# SPDX-License-Identifier: MIT
# Containers and Compose files in virtual time. Under root, gossipnet runs as a user without subordinate IDs.
. "$(dirname "$0")/lib"
for program in busybox redis-server redis-cli etcd etcdctl; do
	command -v $program >/dev/null || skip "needs $program"
done
export DOCKER_HOST=unix://$work/none
images=$XDG_CACHE_HOME/gossipnet/images
if [ "$(id -u)" = 0 ]; then
	chmod 777 .
	gn() { note_crash as_user 0 gossipnet "$@"; }
	images=$work/home-0/.cache/gossipnet/images
fi
image() { "$top/tests/tools/make-image.py" "${@:2}" "$1.tar" >/dev/null; }
said() { cat "$1/nodes/$2/output"; }
digest() { sql "$1/run.db" "SELECT value FROM meta WHERE key = 'system_calls_digest'"; }

# ---- the files of an image ----

PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$top/tests/tools python3 - <<'EOF'
import importlib, struct
m = importlib.import_module("make-image")
net_raw = struct.pack("<5I", 0x2000001, 1 << 13, 0, 0, 0).decode("utf-8", "surrogateescape")
open("lower.tar", "wb").write(m.layer([
    m.file("/t/gone"), m.file("/t/opaque/old"), m.file("/t/opaque/both/old"), m.file("/t/merged/old"),
    m.file("/t/replaced/old"), m.file("/t/target", b"linked\n"), m.symlink("/t/link", "/t/merged"),
    m.file("/t/owned", b"1", 0o640, uid=1000, gid=50, mtime=1234567890), m.file("/t/large", uid=1 << 30),
    m.file("/suid/id", open(m.find_program("id"), "rb").read(), 0o4755, uid=1001),
    m.file("/caps/grep", open(m.find_program("busybox"), "rb").read(), 0o755,
           pax_headers={"SCHILY.xattr.security.capability": net_raw}),
    *(m.file(f"/many/{'!-x'[i % 3] * (i % 250)}{i}", b"%d\n" % i) for i in range(1500))]))
open("upper.tar", "wb").write(m.layer([
    m.file("/t/.wh.gone"), m.file("/t/opaque/both/new"), m.file("/t/opaque/.wh..wh..opq"),
    m.file("/t/link/new"), m.file("/t/replaced"), m.hard_link("/t/hard", "t/target")]))
open("links.tar", "wb").write(m.layer([*(m.symlink(f"/l{i}", "./" * 2000 + f"l{i + 1}") for i in range(39)),
                                       *(m.file(f"/l0/{i}") for i in range(3000))]))
EOF
image files --program id --program setpriv --layer lower.tar --layer upper.tar
cat >files.yaml <<'EOF'
duration: 2s
network: {}
nodes:
  - name: root
    image: docker-archive:files.tar
    command:
      - sh
      - -c
      - |
        echo tree $(find /t ! -type d | sort)
        stat -c 'stat %n %u:%g %a %Y %h' /t/owned /t/large /t/hard
        cd /many && echo many $(ls | wc -l) $(cat ./* | sort -u | wc -l)
        mkdir /data && chown app /data && /usr/local/bin/setpriv --reuid 1000 touch /data/new
        stat -c 'chown %U' /data/new
        ls -lai --full-time /t /etc; find /t /many /etc | md5sum; md5sum /proc/self/mountinfo
        exec sleep 9
  - name: app
    image: docker-archive:files.tar
    user: app
    command: [sh, -c, '/suid/id -u; /caps/grep CapEff /proc/self/status; touch /t/new; exec sleep 9']
EOF
virtual cold files.yaml
same "an image: exit status" $? 0
has "whiteouts, opaque directories and links" "$(said cold root | sed 's|/t/||g')" \
	'^tree hard large link merged/new merged/old opaque/both/new owned replaced target$'
has "owners, modes, times and hard links" "$(said cold root | grep ^stat | xargs)" \
	'owned 1000:50 640 1234567890 1 .*large 1073741824:0 .*hard 0:0 644 0 2$'
has "a large directory" "$(said cold root)" '^many 1500 1500$'
has "a script changes owners and users" "$(said cold root)" '^chown app$'
has "the set-user-ID bit, capabilities and permissions" "$(said cold app | sort | xargs)" \
	'^1001 CapEff:.0*2000 touch: .*Permission denied$'
check "the result has the changes to the root" test -e cold/nodes/root/container/overlay/upper/data/new
virtual warm files.yaml
same "only the first run packs the image" "$(grep -c packing cold.log) $(grep -c packing warm.log)" '1 0'
same "a warm cache gives the same run" "$(digest warm)" "$(digest cold | grep . || echo none)"
gn cache clear >/dev/null
replays "after the loss of the cache, the run" cold

mv files.tar original.tar
image files --text /other=1
replays "after a change of the image, the run" cold
gn cache clear >/dev/null
has "a replay without the original image" "$(gn replay cold -q 2>&1)" \
	'files.tar names another image now, and the cache has lost the original sha256:'
mv original.tar files.tar
has "an image that exceeds the cache" \
	"$(GOSSIPNET_IMAGE_CACHE_SIZE=1MB gn run files.yaml --virtual-time -o large 2>&1)" \
	'refused, because it expands to more than the 1.0 MB'
image maze --layer links.tar
has "an image whose links are a maze" \
	"$(gn run files.yaml --virtual-time --set nodes.root.image=docker-archive:maze.tar -o maze 2>&1)" \
	"paths take too long to resolve"

# ---- volumes ----

image base --dir /seeded=1000:1000 --text /seeded/file=seed
mkdir -p project/data/inner
echo before | tee project/data/{file,late,deleted} >project/single
chmod 777 project
cat >project/compose.yaml <<'EOF'
services:
  writer:
    image: docker-archive:../base.tar
    volumes: [./data:/data, ./single:/single, ./missing:/missing, shared:/seeded]
    tmpfs: [/scratch]
    ports: ["80:80"]
    command:
      - sh
      - -c
      - |
        echo changed | tee /data/file /data/inner/new /missing/new /seeded/new /scratch/new >>/single
        rm /data/deleted
        exec sleep 99
    healthcheck: {test: [CMD, test, '!', -e, /data/deleted], interval: 1s}
  reader:
    image: docker-archive:../base.tar
    volumes: [".:/project:ro", ./data/inner:/inner, shared:/shared]
    depends_on: {writer: {condition: service_healthy}}
    command:
      - sh
      - -c
      - |
        cd /project
        echo sees $$(cat data/file single /inner/new /shared/file /shared/new) $$(ls data)
        touch /project/new
        sleep 5; for i in $$(seq 200); do /bin/true; done
        echo late $$(cat /project/data/late)
        exec sleep 99
volumes: {shared: {}}
EOF
(await test -e binds/run.db && echo after >project/data/late) &
virtual binds project/compose.yaml
same "a Compose file: exit status" $? 0
wait
has "it has a remark about its ports" "$(<binds.log)" 'published ports are left out'
has "it has a remark about its length" "$(<binds.log)" 'compose.yaml.* ends 10 s after .* --set duration'
has "a container starts after a health check, and sees another's writes" "$(said binds reader)" \
	'^sees changed before changed changed seedchanged file inner late$'
has "a read-only bind mount" "$(said binds reader)" 'new: Read-only file system'
has "a change on the machine during the run is not visible" "$(said binds reader)" '^late before$'
same "the machine's files stay" \
	"$(cd project && echo ./* data/*/* data/d* "$(cat data/file single | xargs)")" \
	'./compose.yaml ./data ./single data/*/* data/deleted before before'
written=binds/volumes/@bind-mounts$work/project
same "the result has the writes" \
	"$(cat "$written"/{data/file,single,missing/new} binds/volumes/*shared/new | xargs)" \
	'changed before changed changed changed'
has "a replay reads the files of the original" "$(gn replay binds --no-report 2>&1 | xargs -d '\n')" \
	'reads them as they were .* replay: exact'
gn cache clear >/dev/null
has "a replay says that it cannot" "$(gn replay binds --no-report 2>&1 | xargs -d '\n')" \
	'has lost the earlier ones.* NOT exact'
for _ in 1 2 3; do
	(cd project && gn run compose.yaml --virtual-time -q --no-report --set duration=1s 2>/dev/null)
done
same "results in a bind mount cause no further copies" "$(find "$images/layers" -name erofs | wc -l)" 3
mkfifo project/pipe
sed -i 's|./single:|./pipe:|' project/compose.yaml
has "a pipe is refused" "$(gn run project/compose.yaml --virtual-time --trust -o pipe 2>&1)" \
	'pipe is a socket, a pipe or'

# ---- faults ----

image new --text /version=2
cat >start <<'EOF'
echo start $(cat /version /root/log /data/synced /data/log 2>/dev/null)
echo s >>/data/synced && sync /data/synced
echo r >>/root/log; echo v >>/data/log; echo b >/bound/log
sleep 3; date +%s; exec sleep 99
EOF
cat >faults.yaml <<EOF
duration: 9s
network: {}
nodes:
$(for name in killed wiped lost disk rolled stepped; do
	echo "  - {name: $name, image: 'docker-archive:base.tar', command: [sh, /start],"
	echo "     volumes: [/data, ./$name:/bound, ./start:/start]}"
done)
schedule:
  - {at: 1s, kill: killed, for: 1s}
  - {at: 1s, kill: wiped}
  - {at: 2s, restart: wiped, wipe: true}
  - {at: 1s, power-off: lost, lose: writes, for: 1s}
  - {at: 1s, power-off: disk, for: 1s}
  - {at: 1s, roll: rolled, image: 'docker-archive:new.tar'}
  - {at: 1s, clock: +1000s, node: stepped}
  - {at: 4s, pause: stepped, for: 1s}
  - {at: 6s, node: killed, run: test -e /.dockerenv}
EOF
virtual faults faults.yaml --set nodes.disk.disk=ext4 --set nodes.stepped.memory=64MB
same "faults: exit status" $? 0
restarted() { said faults "$1" | grep ^start | sed -n 2p; }
same "a kill keeps all files" "$(restarted killed)" 'start r s v'
same "a wipe keeps none" "$(restarted wiped)" start
has "a file that it spares in a bind mount is a gap" "$(sql faults/run.db 'SELECT * FROM gap')" 'unwiped file'
same "a power loss keeps the synced ones" "$(restarted lost), $(restarted disk)" 'start s, start s'
same "another image keeps the volumes" "$(restarted rolled)" 'start 2s v'
date_in() { said faults "$1" | tail -1; }
within "a step of the clock (s)" $(($(date_in stepped) - $(date_in killed))) 997 999
replays "a run with faults" faults
has "a stopped replay shows a container's processes" "$(gn replay faults --at 2500ms 2>&1)" 'sleep 3'

# ---- the examples, hunts and studies ----

cp -r "$top"/topo/compose/{etcd,redis} .
chmod 777 etcd redis
image etcd --program etcd --program etcdctl
image redis --program redis-server --program redis-cli --user app --dir /data=1000:1000 \
	--workdir /data --volume /data
export ETCD_IMAGE=docker-archive:$work/etcd.tar REDIS_IMAGE=docker-archive:$work/redis.tar
for example in etcd/outage redis/compose; do
	virtual $example $example.yaml
	same "$example.yaml: exit status" $? 0
	replays $example.yaml $example
done

image gallery --program redis-server --program redis-check-aof --dir /var/lib
sed -e '/^schedule/d' -e 's/^      /        /' \
	-e '/^    command: /i\    image: docker-archive:gallery.tar' \
	-e 's/^    command: /    command:\n      - sh\n      - -c\n      - /' \
	"$top/topo/gallery/redis-empty-master.yaml" >gallery.yaml
gn hunt gallery.yaml --virtual-time --findings 1 -o hunt >hunt.log 2>&1
same "a hunt finds a bug in an image" $? 3
has "the finding is exact" "$(<hunt.log)" '^it replays exactly in virtual time'
replays "the result of the finding" hunt/lost-writes

echo '{topology: gallery.yaml, backend: live, vary: {duration: [1s, 2s]}, seeds: 2}' >images.study.yaml
gn study images.study.yaml --virtual-time -q -o study
same "a study: exit status" $? 0
finish
