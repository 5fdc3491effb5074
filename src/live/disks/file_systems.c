/* SPDX-License-Identifier: MIT */
/* Creates ext4 and XFS, and locates their metadata. The offsets are those of "ext4 Data Structures and
 * Algorithms" and "XFS Algorithms & Data Structures". */
#include "live/disks/file_systems.h"

#include <string.h>
#include <sys/mman.h>

#include "util/proc.h"
#include "util/spawn.h"

#define IMAGE "/proc/self/fd/0"

/* Name all features, because the guest kernel may be older than the defaults in mke2fs.conf. */
static const char ext4_features[] =
	"-Onone,has_journal,extent,flex_bg,metadata_csum,64bit,sparse_super,sparse_super2,"
	"large_file,huge_file,dir_index,dir_nlink,filetype,ext_attr,extra_isize";
static const char ext4_layout[] = "-Elazy_itable_init=1,lazy_journal_init=1,nodiscard,num_backup_sb=0,"
				  "packed_meta_blocks=1,root_owner=0:0";
static const char *const make_ext4[] = { "/sbin/mke2fs", "-qF",	      "-b4096", "-I256", "-m0",
					 ext4_features,	 ext4_layout, IMAGE,	NULL };
static const char *const make_xfs[] = { "/sbin/mkfs.xfs", "-qK", "-bsize=4096", "-ssize=512", IMAGE, NULL };

/* A process may still hold the mount from before a power loss, which has the same UUID. */
const struct gn_file_system gn_file_systems[] = {
	[GN_DISK_EXT4] = { "ext4", "e2fsprogs", "noinit_itable", make_ext4 },
	[GN_DISK_XFS] = { "xfs", "xfsprogs", "nouuid", make_xfs },
};

static uint64_t read_number(const uint8_t *at, size_t size, bool is_big_endian)
{
	uint64_t n = 0;

	for (size_t i = 0; i < size; i++)
		n = n << 8 | at[is_big_endian ? i : size - 1 - i];
	return n;
}

/* The superblock has a copy of the journal's inode. Up to 128 GiB, that holds the extents, which are
 * adjacent. */
static void read_ext4(const uint8_t *super, struct gn_disk_layout *ret)
{
	enum { JOURNAL_START = 0x120, JOURNAL_SIZE = 0x14c };

	ret->fixed_end = read_number(super + JOURNAL_START, 4, false) * GN_DISK_BLOCK +
			 read_number(super + JOURNAL_SIZE, 4, false);
}

static void read_xfs(const uint8_t *super, struct gn_disk_layout *ret)
{
	enum { UUID = 32, LOG_START = 48, GROUP_BLOCKS = 84, LOG_BLOCKS = 96, GROUP_BITS = 124 };
	const uint64_t log = read_number(super + LOG_START, 8, true), group = log >> super[GROUP_BITS];
	const uint64_t in_group = log - (group << super[GROUP_BITS]);

	ret->fixed_start = (group * read_number(super + GROUP_BLOCKS, 4, true) + in_group) * GN_DISK_BLOCK;
	ret->fixed_end = ret->fixed_start + read_number(super + LOG_BLOCKS, 4, true) * GN_DISK_BLOCK;
	memcpy(ret->uuid, super + UUID, sizeof(ret->uuid));
}

int gn_file_system_create(int image, struct gn_disk_layout *layout, struct gn_err *err)
{
	enum { EXT4_SUPERBLOCK = 1024 };
	const char *const *command = gn_file_systems[layout->kind].command;
	GN_CLEANUP(gn_close_p) int errors = memfd_create("errors", MFD_CLOEXEC);
	const struct gn_spawn_options o = { .name = *command,
					    .death_signal = SIGKILL,
					    .new_session = true,
					    .stdio = (const int[]){ image, GN_STDIO_NULL, errors } };
	uint8_t first[GN_DISK_BLOCK];
	char text[200];

	if (ftruncate(image, (off_t)layout->size) < 0)
		return gn_fail(err, -errno, "%m");
	const pid_t pid = gn_spawn_program(&o, command, err);

	if (pid < 0)
		return pid;
	if (gn_reap(pid) || pread(image, first, sizeof(first), 0) != sizeof(first)) {
		char *line = gn_proc_read(text, sizeof(text), -1, "/proc/self/fd/%d", errors);

		line += strspn(line, "\n");
		return gn_fail(err, -EIO, "%s failed: %.*s", *command, (int)strcspn(line, "\n"), line);
	}
	if (layout->kind == GN_DISK_XFS)
		read_xfs(first, layout);
	else
		read_ext4(first + EXT4_SUPERBLOCK, layout);
	return 0;
}

bool gn_is_metadata(const struct gn_disk_layout *layout, uint64_t offset, const char *block, size_t size)
{
	enum { XFS_HEADER = 512 };
	static const struct {
		size_t at, size;
		const char *bytes;
	} ext4_marks[] = {
		{ 0, 2, "\x0a\xf3" },			  /* extents */
		{ 0, 4, "\0\0\x02\xea" },		  /* extended attributes */
		{ 4, 5, "\x0c\0\x01\x02." },		  /* the root of a directory's index */
		{ 0, 10, "\0\0\0\0\0\x10\0\0\xfe\x01" },  /* another node of that index */
		{ GN_DISK_BLOCK - 8, 4, "\x0c\0\0\xde" }, /* entries of a directory */
	};

	if (offset >= layout->fixed_start && offset < layout->fixed_end)
		return true;
	if (layout->kind == GN_DISK_XFS)
		return memmem(block, GN_MIN(size, (size_t)XFS_HEADER), layout->uuid, sizeof(layout->uuid));
	for (size_t i = 0; size == GN_DISK_BLOCK && i < GN_ARRAY_LEN(ext4_marks); i++)
		if (!memcmp(block + ext4_marks[i].at, ext4_marks[i].bytes, ext4_marks[i].size))
			return true;
	return false;
}
