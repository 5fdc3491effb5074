/* SPDX-License-Identifier: MIT */
#include "live/uml/disk.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "util/printable.h"
#include "util/spawn.h"
#include "util/walk.h"

#define DEVICE	 "/dev/ubda" /* ubd0 on the kernel command line */
#define MIB	 (UINT64_C(1) << 20)
#define DISK_MAX (UINT64_C(64) << 30) /* formatting and mounting take longer as the size grows */

/* ---- on the host ---- */

static uint64_t choose_size(int image)
{
	struct rlimit limit;
	struct statvfs fs;
	struct stat st;

	if (getrlimit(RLIMIT_FSIZE, &limit) < 0 || limit.rlim_cur < MIB || fstatvfs(image, &fs) < 0)
		return 0;
	if (ftruncate(image, MIB) < 0 || fstat(image, &st) < 0 || (uint64_t)st.st_blocks * 512 >= MIB)
		return 0; /* this file system has no sparse files */
	const uint64_t half = (uint64_t)fs.f_bavail * fs.f_frsize / 2;

	return GN_MIN(half, GN_MIN((uint64_t)limit.rlim_cur, DISK_MAX)) / MIB * MIB;
}

/* The image does not outlive the run, so it needs no journal and no backup of its superblock. */
static bool format(int image)
{
	/* Name all features, because the guest kernel may be older than the defaults in mke2fs.conf. */
	static const char features[] = "none,extent,flex_bg,uninit_bg,sparse_super,sparse_super2,large_file,"
				       "huge_file,dir_index,dir_nlink,filetype,ext_attr";
	const struct gn_spawn_options o = { .name = "mke2fs",
					    .new_session = true,
					    .stdio = (const int[]){ image, GN_STDIO_NULL, GN_STDIO_NULL } };
	const char *const command[] = { "/sbin/mke2fs",
					"-qF",
					"-b4096",
					"-I256",
					"-m0",
					"-O",
					features,
					"-Elazy_itable_init=1,nodiscard,num_backup_sb=0,root_owner=0:0",
					"/proc/self/fd/0",
					NULL };
	const pid_t pid = gn_spawn_program(&o, command, NULL);

	return pid > 0 && gn_reap(pid) == 0;
}

int gn_guest_disk_create(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/disk.XXXXXX", dir);
	GN_CLEANUP(gn_close_p) int image = mkostemp(path, O_CLOEXEC); /* NFS lacks O_TMPFILE */

	if (image < 0 || unlink(path) < 0)
		return -1;
	const uint64_t size = choose_size(image);

	return size && ftruncate(image, (off_t)size) == 0 && format(image) ? gn_steal_fd(&image) : -1;
}

/* ---- in the guest ---- */

int gn_guest_disk_mount(const char *path, struct gn_err *err)
{
	const bool has_disk = access(DEVICE, F_OK) == 0;
	GN_CLEANUP(gn_free_p) char *lost = gn_format("%s/lost+found", path);

	if (mkdir(path, 0755) < 0 && errno != EEXIST)
		return gn_fail(err, -errno, "cannot create %s: %m", path);
	if (mount(DEVICE, path, has_disk ? "ext4" : "tmpfs", MS_NOSUID | MS_NODEV,
		  has_disk ? "nobarrier,noinit_itable,no_prefetch_block_bitmaps" : "mode=755") < 0)
		return gn_fail(err, -errno, "cannot mount the disk for the nodes' files in the guest: %m");
	rmdir(lost);
	return 0;
}

int gn_guest_disk_save(const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int from = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p)
	int to = from < 0 || umount2(path, MNT_DETACH) < 0 ? -1
							   : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char lost[256] = "";
	const int r = to < 0 ? -errno : gn_copy_directory(from, to, false, lost);

	gn_make_printable(lost);
	if (r < 0)
		return gn_fail(
			err, r,
			"the nodes' files are cut short or missing: cannot save %s%s: %s; free some space, or choose another directory with -o",
			path, lost, strerror(-r));
	/* The image is sparse, so a write to it fails if others have filled the host's disk. */
	if (syncfs(from) < 0)
		return gn_fail(
			err, -errno,
			"the nodes' files in %s may be cut short, because the disk failed or was full during the run (%m); free some space, or choose another directory with -o",
			path);
	return 0;
}
