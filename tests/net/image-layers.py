#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# tests/run: deterministic
"""Unpacked layers, as the kernel's overlay shows them, equal a naive model; hostile layers are refused."""
import bz2
import copy
import gzip
import lzma
import os
import random
import struct
import subprocess
import sys
import tarfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import GN, WORK, case, finish  # noqa: E402
from images import CACHE, archive, get, make, refused, same, start  # noqa: E402

file, directory, symlink, hard_link = make.file, make.directory, make.symlink, make.hard_link
(WORK / "mount").mkdir()


def in_overlay(source, command, **options):
    output, log = start("-o", WORK / "mount", source, IN_OVERLAY=command, **options).communicate(timeout=300)
    return output + "".join(line for line in log.splitlines(True) if not line.startswith("gossipnet: "))


def device(path, major, minor, kind=tarfile.CHRTYPE):
    return make.entry(path, kind, 0o666, devmajor=major, devminor=minor)


# ---- the model: one tree, to which each entry is applied in turn ----

class Invalid(Exception):
    pass


class Node:
    def __init__(self, layer, info):
        self.layer, self.info, self.children = layer, info, {}


def resolve(root, at, path, in_link=False, depth=0):
    """Return the components of a directory's path without links."""
    for name in path.split("/"):
        if name == ".." and not at or depth > 10:
            raise Invalid
        if name in ("", ".."):
            at = at[:-1] if name else at
            continue
        node = find(root, at + [name])
        if node and node.info.issym():
            target = node.info.linkname
            at = resolve(root, [] if target[0] == "/" else at, target, True, depth + 1)
        elif node.info.isdir() if node else not in_link:
            at = at + [name]
        else:
            raise Invalid
    return at


def find(node, names):
    for name in names:
        node = node and node.children.get(name)
    return node


def enter(node, path, layer):
    for name in resolve(node, [], path):
        node = node.children.setdefault(name, Node(layer, directory(name)[0]))
        node.layer = layer
    return node


def hide_lower(parent, names, layer):
    for name in [name for name in names if name in parent.children]:
        if parent.children[name].layer == layer:
            hide_lower(parent.children[name], list(parent.children[name].children), layer)
        else:
            del parent.children[name]


def apply(root, info, layer):
    parent, name = enter(root, os.path.dirname(info.name), layer), os.path.basename(info.name)
    old = parent.children.get(name)
    if name.startswith(".wh."):
        hide_lower(parent, list(parent.children) if name == ".wh..wh..opq" else [name[4:]], layer)
    elif info.islnk():
        home, target = enter(root, os.path.dirname(info.linkname), layer), os.path.basename(info.linkname)
        if target not in home.children or home.children[target].info.isdir() or old and old.info.isdir():
            raise Invalid
        if home.children[target].layer != layer:
            home.children[target] = Node(layer, home.children[target].info)
        parent.children[name] = home.children[target]
    else:
        parent.children[name] = Node(layer, info)
        if info.isdir() and old and old.info.isdir():
            parent.children[name].children = old.children


def rows_of(node, prefix=""):
    for name, child in node.children.items():
        i = child.info
        yield id(child), (f"{prefix}{name} {'d' if i.isdir() else 'l' if i.issym() else 'f'} {i.mode:o} "
                          f"{i.uid} {i.gid} {i.mtime} {i.size if i.isreg() else i.linkname}")
        yield from rows_of(child, f"{prefix}{name}/")


def by_inode(rows):
    groups = {}
    for inode, row in rows:
        groups.setdefault(inode, []).append(row)
    return sorted(map(sorted, groups.values()))


def random_entry(rng):
    def path(depth=3):
        return "/".join(rng.choices("abc", k=rng.randint(1, depth)))

    fields = dict(uid=rng.choice([0, 1, 1000]), gid=rng.choice([0, 50]), mtime=rng.randrange(10**9))
    return rng.choice([
        file(path(), b"x" * rng.randrange(999), rng.choice([0o644, 0o4755, 0o2711, 0]), **fields),
        directory(path(), rng.choice([0o700, 0o1777, 0o555, 0o2750]), **fields), directory(path(2), **fields),
        symlink(path(), rng.choice(["", "/", "../"]) + path(2), **fields), hard_link(path(), path()),
        file(os.path.join(os.path.dirname(path()), ".wh." + path(1))),
        file(os.path.join(path(2), ".wh..wh..opq") if rng.random() < 0.95 else ".wh..wh..opq")])


def random_image(rng, known_layers):
    """Some layers come from earlier images, or from this one, so that the cache has them in other places."""
    root, layers = Node(0, None), []
    while len(layers) < 6:
        reused = known_layers and rng.random() < 0.4
        entries, after = [], root
        fresh = (random_entry(rng) for _ in range(rng.randrange(16)))
        for entry in rng.choice(known_layers) if reused else fresh:
            attempt = copy.deepcopy(after)
            try:
                apply(attempt, entry[0], len(layers) + 1)
                entries, after = entries + [entry], attempt
            except Invalid:
                pass
        root = after
        layers.append(entries)
        known_layers.append(entries)
    return layers, by_inode(rows_of(root))


LIST = r"find . -mindepth 1 -printf '%i|%P %y %m %U %G %Ts ' \( -type f -printf '%s\n' -o -printf '%l\n' \)"
known, different = [], []
for seed in range(int(os.environ.get("GN_SEEDS", 25))):
    layers, wanted = random_image(random.Random(seed), known)
    listing = in_overlay(archive(*layers, compression=("none", "gzip")[seed % 2]), LIST)
    got = by_inode(line.partition("|")[::2] for line in listing.splitlines())
    if got != wanted:
        different.append((seed, [x for x in got if x not in wanted], [x for x in wanted if x not in got]))
same("random layers equal the model", different[:3], [])

# ---- particular files ----

both = [directory("d"), file("d/x", b"1")]
same("a layer that occurs twice", in_overlay(archive(both, [file("d/.wh.x")], both), "cat d/x"), "1")
same("an image without layers has an empty one", in_overlay(archive(), "ls -A"), "")
same("empty layers", in_overlay(archive(b"", bytes(1024), both, compression="zstd"), "ls -A"), "d\n")
for name, compress in (("xz", lzma.compress), ("bzip2", bz2.compress), ("pzstd", lambda data: subprocess.run(
        ["pzstd"], input=data, capture_output=True, check=True).stdout)):
    source = archive([file("BZh9", name.encode())])
    Path("image.tar").write_bytes(compress(Path("image.tar").read_bytes()))
    same(f"an archive from {name}", in_overlay(source, "cat BZh9"), name)
names = ["caf\u00e9", "cafe\u0301", "\udcff", "n" * 255]
same("names keep their bytes", in_overlay(archive(map(file, names)), "ls", LC_ALL="C.UTF-8").split(),
     sorted(names, key=os.fsencode))

with open("hole", "wb") as f:
    f.seek(1 << 30)
    f.write(b"middle")
    f.truncate(1 << 31)
for dialect in ("gnu", "pax"):
    sparse = subprocess.run(["tar", "-Sc", "-H", dialect, "hole"], stdout=subprocess.PIPE, check=True).stdout
    same(f"a sparse file in the {dialect} format keeps its holes",
         in_overlay(archive(sparse), "stat -c %s hole; dd if=hole bs=1 skip=1G count=6 status=none; "
                    "test $(stat -c %b hole) -lt 9999", GOSSIPNET_IMAGE_CACHE_SIZE="10m"),
         "2147483648\nmiddle")

NET_RAW = struct.pack("<5I", 0x2000001, 1 << 13, 0, 0, 0).decode()
attributes = {"SCHILY.xattr." + name: value for name, value in {
    "security.capability": NET_RAW, "user.note": "kept", "user.overlay.opaque": "y",
    "user.overlay.redirect": "/etc", "trusted.overlay.opaque": "y"}.items()}
usual = archive(both, [
    directory("d", pax_headers=attributes), file("ping", mode=0o755, pax_headers=attributes),
    file("su", mode=0o4755), file("mail", mode=0o6755, uid=8, gid=8), file("far", mode=0o4755, uid=10**6),
    directory("closed", 0o500, uid=7), file("closed/x"), make.entry("pipe", tarfile.FIFOTYPE, 0o600),
    device("dev/sda", 8, 0, tarfile.BLKTYPE), hard_link("dev/disk", "dev/sda"), device("jail/null", 1, 3)
], name="usual.tar")
top = Path(get(usual)["layers"][-1])
same("an image cannot set the overlay's attributes", sorted(os.listxattr(top / "ping")),
     ["security.capability", "user.note"])
owner = (top / "su").stat().st_uid
same("set-user-ID bits and capabilities count only for root of a container, in a private directory",
     (owner != 0, os.getxattr(top / "ping", "security.capability")[20:], CACHE.stat().st_mode & 0o777),
     (True, struct.pack("<I", owner), 0o700))
OWNERS = "stat -c '%n %a %u:%g' su mail far; ls d closed; find . -type b -o -type c -o -type p"
REST = "closed:\nx\n\nd:\nx\n./pipe\n"
WITH_IDS = "su 4755 0:0\nmail 6755 8:8\nfar 755 61504:0\n" + REST
same("owners, set-user-ID files and devices", in_overlay(usual, OWNERS), WITH_IDS)

for name, ranges, wanted in (("with", "nobody:200000:65536\n", WITH_IDS),
                             ("without", "", "su 4755 0:0\nmail 755 0:0\nfar 755 0:0\n" + REST)):
    home = WORK / name
    home.mkdir()
    os.chown(home, 65534, 65534)
    (WORK / "ranges").write_text(ranges)
    bind = 'for f in /etc/sub[ug]id; do mount --bind ranges $f; done; exec "$@"'
    user = ["unshare", "-m", "sh", "-ec", bind, "sh", "setpriv", "--reuid=65534", "--regid=65534",
            "--clear-groups", "env", f"XDG_CACHE_HOME={home}"]
    same(f"an ordinary user {name} subordinate IDs", in_overlay(usual, OWNERS, prefix=user), wanted)
    subprocess.run(["install", GN, "gossipnet"], check=True)
    subprocess.run([*user, "./gossipnet", "cache", "clear", "-q"], check=True)
    same("and can clear that cache", list(home.glob("gossipnet/images/*/*")), [])

# ---- hostile layers ----

outside = WORK / "outside"
outside.mkdir()
outside.chmod(0o777)
(outside / "victim").write_text("safe")
(outside / "victim").chmod(0o666)
UP = "../" * 12 + str(outside)[1:]


def state():
    return [(p, p.stat().st_ctime_ns) for p in (outside, *outside.iterdir())], list(CACHE.glob("tmp/*"))


before = state()
for name, reason, *layers in (
        ("a path with ..", 'contains ".."', [file(UP + "/new")]),
        ("escape sequences in a name", 'contains ".."', [file("\033[2J\n/../x")]),
        ("behind an absolute link", "out of the image", [symlink("l", str(outside)), file("l/victim")]),
        ("behind a relative link", "out of the image", [symlink("l", UP), file("l/victim")]),
        ("a link in a lower layer", "out of the image", [symlink("l", UP)], [file("l/new")]),
        ("a whiteout behind a link", "out of the image", [symlink("l", UP), file("l/.wh.victim")]),
        ("a whiteout of the parent", "names no file", [file(".wh...")]),
        ("a loop of links", "Too many levels", [symlink("l", "l"), file("l/x")]),
        ("a hard link with ..", "not a file of", [hard_link("h", UP + "/victim")]),
        ("an absolute hard link", "not a file of", [hard_link("h", f"{outside}/victim")]),
        ("a hard link behind a link", "not a file of", [symlink("l", UP), hard_link("h", "l/victim")]),
        ("a disk", "device (8:0)", [device("disk", 8, 0, tarfile.BLKTYPE)]),
        ("a forged whiteout", "device (0:0)", [device("x", 0, 0)]),
        ("endless nesting", "too long", [file("d/" * 1000 + "x")]),
        ("a large file", "expands to more", [file("x", bytes(3 << 20))]),
        ("too many entries", "expands to more", [file(str(i)) for i in range(600)]),
        ("too many implied directories", "expands to more", [file(f"{i}/" * 100) for i in range(9)]),
        ("layers that are too large together", "expands to more", *([file(n, bytes(800000))] for n in "abc")),
        ("data after the end", "expands to more", bytes(3 << 20)),
        ("a truncated layer", "not a valid tar", make.layer([file("x", bytes(9000))])[:5000]),
        ("a layer that is no archive", "not a valid tar", b"text" * 999),
        ("too many layers", "the limit is 128", *[[]] * 129)):
    refused(name, get(archive(*layers, compression="gzip"), GOSSIPNET_IMAGE_CACHE_SIZE="2m"), reason)
Path("bomb.tar").write_bytes(gzip.compress(bytes(1 << 20)) * 9999)
refused("an archive of 10 GB of zeros", get("docker-archive:bomb.tar", GOSSIPNET_IMAGE_CACHE_SIZE="2m"),
        "expands to more")
nested = gzip.compress(b"")
for copies in (50000, 1000, 200):
    nested = gzip.compress(nested * copies, 6)
Path("bomb.tar").write_bytes(nested * 50)
refused("nested compression of 10 TB without content", get("docker-archive:bomb.tar"), "not a valid tar")
endless_map = file("x", b"99999999\n" + b"0" * 50 + b"\n" + (b"0" * 90 + b"\n") * 200000, pax_headers={
    "GNU.sparse.major": "1", "GNU.sparse.minor": "0", "GNU.sparse.realsize": "1"})
refused("an endless map of holes", get(archive([endless_map])), "header of an entry is too large")
replaced = archive([symlink("l", f"{outside}/victim"), file("l", b"new", 0o4777), symlink("d", UP),
                    directory("d", 0), symlink("s", f"{outside}/victim", uid=5), hard_link("h", "s", 0o4777)])
case("an entry replaces a link and does not follow it", in_overlay(replaced, "cat l") == "new")
same("nothing outside the cache has changed, and nothing is left inside", state(), before)
finish()
