#!/bin/bash
# SPDX-License-Identifier: MIT
# A damaged or hostile archive is refused, and leaves nothing behind.
. "$(dirname "$0")/../lib.sh"
unset SUDO_UID SUDO_GID
mkdir -p "$work/in/here"
cd "$work" || exit 1

python3 - <<'EOF'
import hashlib, io, os, tarfile

def inputs(project="/p"):
    return ("inputs", b"\n2 0 0 0 0 0\0kernel\0\0\0\n0 0 0 0 0 0\0project\0%s\0\0" % project.encode())

def write(name, *entries, last=()):
    sums = "".join(f"{hashlib.sha256(e[1]).hexdigest()}  {e[0]}\n" for e in entries)
    with tarfile.open(name + ".tar", "w", format=tarfile.GNU_FORMAT) as tar:
        for path, data, *kind in (*entries, ("SHA256SUMS", sums.encode()), *last):
            info = tarfile.TarInfo(path)
            info.size, info.mode = len(data), 0o6777
            if kind:
                info.type, info.linkname = kind[0], os.getcwd() + "/in"
            tar.addfile(info, io.BytesIO(data))

write("sound", inputs(), ("root/p/x", b"contents"))
write("dots", inputs(), ("root/../../../x\033[2J\n", b""))
write("absolute", inputs(), (os.getcwd() + "/in/x", b""))
write("symlink", inputs(), ("root", b"", tarfile.SYMTYPE), ("root/x", b""))
write("hardlink", inputs(), ("x", b"", tarfile.LNKTYPE))
write("pipe", inputs(), ("run.db", b"", tarfile.FIFOTYPE))
write("twice", inputs(), inputs())
write("appended", inputs(), last=[("x", b"")])
write("project", inputs("/../../../x"))
sound = open("sound.tar", "rb").read()
open("flipped.tar", "wb").write(sound.replace(b"contents", b"Contents"))
open("cut.tar", "wb").write(sound[:2048])
huge = tarfile.TarInfo("x")
huge.size = 1 << 40
open("huge.tar", "wb").write(huge.tobuf(tarfile.GNU_FORMAT) + sound)
open("text.tar", "w").write("no archive\n")
EOF

cd in/here || exit 1
while read -r name reason; do
	said=$(gn replay "../../$name.tar" 2>&1)
	has "$name" "$? ${said##*$'\n'}" "^[12] .*$name.tar.*$reason"
	same "$name: nothing remains" "$(find .. -mindepth 1)" ../here
done <<'EOF'
dots x\?\[2J\? could leave
absolute could leave
symlink root is not a regular file
hardlink x is not a regular file
pipe run.db is not a regular file
twice File exists
appended damaged
project "inputs" is missing or damaged
flipped damaged
cut damaged
huge more than 16 GiB
text not a valid tar archive
missing No such file
EOF

gn replay ../../sound.tar 2>/dev/null
same "a sound archive is unpacked, without set-ID bits" "$(find sound.unpacked/project/x ! -perm /6022 -size 8c)" \
	sound.unpacked/project/x
cp ../../flipped.tar sound.tar
has "another archive does not get its directory" "$(gn replay sound.tar 2>&1)" 'sound.unpacked exists, and is not from'
has "messages have no escape sequences" "$(gn replay $'\e[2J.tar' 2>&1)" 'cannot read \?\[2J'
finish
