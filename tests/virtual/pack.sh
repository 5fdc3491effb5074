#!/bin/bash
# SPDX-License-Identifier: MIT
# A result replays in a copy of its project, as another user and from an archive, and names what has changed.
. "$(dirname "$0")/lib"
need_root
for program in busybox redis-server redis-cli; do
	command -v $program >/dev/null || skip "needs $program"
done
export DOCKER_HOST=unix://$work/none TMPDIR=$work
chmod 777 .
again() { gn replay "$@" -q --no-report 2>&1; }
# stranger ARGUMENT...: a replay by another user, with gossipnet at another path.
stranger() { as_user 0 gossipnet replay "$@" -q --no-report 2>&1; }
changes() { sed -n "s|$work/||g; s/^changed: //p" <<<"$1"; }

mkdir -p a/app/{conf.d,src} a/etc
touch a/app/conf.d/{c,a,b} a/app/conf.d/$'odd \n\xff' a/app/src/main.c a/app/secret
ln -s data a/app/link
echo one | tee a/app/data a/etc/neighbor >a/app/copied
cat >a/app/p.sh <<'EOF'
id; pwd; cat link /run/copied /run/neighbor; test -e optional && echo optional
ls -Uliq --full-time conf.d data; md5sum /proc/self/mountinfo; grep ^host /proc/cpuinfo
gossipnet --version
exec redis-server --save '' --protected-mode no
EOF
cat >a/app/t.yaml <<'EOF'
duration: 2s
network: {delay: 1ms}
nodes:
  - {name: a, command: exec sh p.sh, ready: {port: 6379}, files: {/run/copied: copied, /run/neighbor: ../etc/neighbor}}
  - {name: b}
schedule: [{at: 1s, node: b, run: redis-cli -h a ping}]
EOF
virtual a/result a/app/t.yaml || { not_ok "the original runs: $(<a/result.log)"; finish; }
has "it records digests" "$(tr '\0' ' ' <a/result/inputs | grep -a app/data)" "$(sha256sum <a/app/data | cut -c-64)"
same "programs do not see the machine's kernel" "$(output a/result | grep -cF "$(uname -r)")" 0

# ---- changes ----

touch a/app/data
said=$(again a/result)
has "a new time does not count" "$said" '^replay: exact'
same "and is no change" "$(changes "$said")" ""
said=$(stranger a/result)
has "another user replays exactly" "$said" '^replay: exact'
has "into another directory" "$said" 'cannot write .*/replay: Permission denied; use -o DIR'
has "and is named" "$(changes "$said" | xargs)" '^the user .*from 0:0 to 65534:65534$'

cp -r a b
has "a copy replays exactly" "$(again b/result)" '^replay: exact'
sed -i 's/duration: 2s/duration: 3s/' b/app/t.yaml b/result/topology.yaml
said=$(changes "$(again b/result)")
has "an edit of the result's topology is a change" "$said" '^b/result/topology.yaml has other contents'
has "one of the project's topology is not ignored silently" "$said" '^b/app/t.yaml, which a replay does not use'
sed -i 's/duration: 3s/duration: 2s/' b/app/t.yaml b/result/topology.yaml
touch b/app/conf.d/new
has "a new name is a change" "$(changes "$(again b/result)")" 'b/app/conf.d, beginning with the new entry new$'
echo two | tee b/app/optional b/etc/neighbor >b/app/copied
rm b/app/data
same "the changes of a copy" "$(changes "$(again b/result)")" "the directory of the project, from a/app to b/app
b/app/copied has other contents
b/app/data is missing
b/app/optional is new
b/etc/neighbor has other contents"
has "its programs get them" "$(output b/result/replay | tr '\n' ' ')" 'two two optional'
has "such a result is not packed" "$(gn pack b/result 2>&1)" 'copied has other contents, so the archive would not'
rm -r b/etc
has "a neighbor that the copy lacks is named" "$(changes "$(again b/result)")" 'still gets files .* a/etc/neighbor$'

cp -r a/result alone
sed -i 's/Linux version/Linux by another compiler/; s/\x00processor\x00/&\x1b/' alone/inputs
sql alone/run.db "UPDATE meta SET value = '0.1' WHERE key = 'build'"
said=$(again alone)
has "the use of a distant project is not silent" "$said" "get the files of $work/a/app"
has "other changes" "$(changes "$said" | xargs)" \
	'version of gossipnet, from 0.1 .*kernel, from Linux by another compiler .*processor, from \?'
mv alone/inputs .
has "a result without inputs replays" "$(again alone)" '^changed: .*has not recorded'
mv inputs alone

# ---- archives ----

mkdir a/result/cores && touch a/result/{README.md,cores/a.core}
has "pack lists the files" "$(gn pack a/result --with a/app/src -o bug.tar.gz)" "^  $work/a/app/data\$"
same "what travels" "$(tar tf bug.tar.gz | grep -oE 'README.md|main.c|secret$|core$|^replay' | xargs)" "README.md main.c"
rm -r a b
has "a result without its project names a remedy" "$(again alone)" 'run this command in a copy'
as_user 0 true
# shellcheck disable=SC2016
said=$(unshare --mount bash -c 'mount --bind /dev/null "$0" && exec "$@"' "$(realpath "$(command -v redis-server)")" \
	setpriv --reuid 65534 --regid 65534 --clear-groups bin/gossipnet replay bug.tar.gz -q --no-report 2>&1)
has "an archive replays without the project and the package" "$said" '^replay: exact'
same "only the user has changed" "$(changes "$said" | grep -v '^the user')" ""

sed -i '1i . ./new.sh' bug.unpacked/project/p.sh
install -m 600 -o 65534 <(echo 'factor 6') bug.unpacked/project/new.sh
said=$(stranger bug.tar.gz)
has "an edit stays, and is used" "$(output bug.unpacked/replay)" '^6: 2 3$'
has "and named" "$said" '^changed: .*/p.sh has other contents'
has "as is a file of the machine" "$said" '^changed: .*/factor is not in the archive'
gn pack bug.unpacked/replay -o edited.tar.zst >/dev/null
has "that replay can be packed in turn" "$(again edited.tar.zst)" '^replay: exact'
cp /bin/true "$(find edited.unpacked/root -name factor)"
has "a debugger executes the machine's files, and reads those of the programs" \
	"$(gn replay edited.unpacked -q --at 1s --in a -- sh -c 'cmp /bin/factor /bin/true && factor 15' 2>&1)" '^15: 3 5'
echo broken >"$(find edited.unpacked -name libc.so.6)"
has "gossipnet does not need the archive's libraries" "$(again edited.unpacked)" 'node a.*127'
sed -i 's/^\( *\)command:/\1user: root\n&/; s/, command:/, user: root&/' bug.unpacked/topology.yaml
has "an archive needs the consent of a topology" "$(stranger bug.tar.gz)" 'add --trust'

# ---- containers ----

mkdir -p c/shared && echo mounted >c/shared/file
"$top/tests/tools/make-image.py" c/image.tar >/dev/null
cat >c/t.yaml <<'EOF'
duration: 1s
network: {}
nodes:
  - {name: a, count: 2, image: docker-archive:image.tar, volumes: [./shared:/s], command: [sh, -c, 'cat /s/file; exec sleep 9']}
EOF
check "containers run" virtual c/images c/t.yaml
has "pack mentions their files" "$(gn pack c/images)" 'all files of the bind mounts'
rm -r c && gn cache clear >/dev/null
has "they replay from the archive" "$(stranger images.tar.gz)" '^replay: exact'
same "which stays out of the cache" "$(find home-0 -name erofs)" ""
finish
