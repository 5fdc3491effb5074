/* SPDX-License-Identifier: MIT */
/* Manages the life cycle of a real disk's device, from starting its process to unmounting its loop device. */
#include "live/disks/device.h"

#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>

#include "util/mount.h"
#include "util/spawn.h"

#define FS_SHUTDOWN _IOR('X', 125, uint32_t) /* ioctl_xfs_goingdown(2), which ext4 has too */

enum { NO_LOG_FLUSH = 2 };

static int start_server(struct gn_device *d, int image, uint64_t seed, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *number = gn_format("%d", fuse);
	const char *const options[] = { "fd", number,	  "rootmode", "100000", "user_id",
					"0",  "group_id", "0",	      NULL };
	const struct gn_spawn_options o = { .name = "its device",
					    .death_signal = SIGKILL,
					    .new_session = true,
					    .block_signals = true,
					    .keep = GN_FDS(fuse, image, d->memory),
					    .ret_pidfd = &d->pidfd };

	d->file = fuse < 0 ? -errno : gn_mount_new("fuse", 0, options);
	if (d->file < 0)
		return gn_fail(err, d->file, "cannot mount with FUSE: %s", strerror(-d->file));
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0)
		gn_device_serve(d, fuse, image, seed);
	gn_hide_from_children(d->state, sizeof(*d->state));
	return GN_MIN(pid, 0);
}

int gn_device_start(struct gn_device *d, const char *dir, uint64_t seed, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/disk.XXXXXX", dir);
	GN_CLEANUP(gn_close_p) int image = mkostemp(path, O_CLOEXEC); /* NFS lacks O_TMPFILE */
	struct statfs fs;
	/* In the guest kernel, mkfs cannot open a file of the host that has no name. */
	const bool has_name = !fstatfs(image, &fs) && (fs.f_type == GN_HOSTFS_MAGIC || unlink(path));

	d->state = MAP_FAILED;
	d->file = d->pidfd = -1;
	d->memory = image < 0 ? -1 : memfd_create("disk", MFD_CLOEXEC);
	if (d->memory >= 0 && !ftruncate(d->memory, sizeof(*d->state)) && !lockf(d->memory, F_TLOCK, 0))
		d->state = mmap(NULL, sizeof(*d->state), PROT_READ | PROT_WRITE, MAP_SHARED, d->memory, 0);
	int r = d->state == MAP_FAILED ? gn_fail(err, -errno, "%m") : 0;

	if (r == 0 && d->layout.kind)
		r = gn_file_system_create(image, &d->layout, err);
	if (has_name && unlink(path) < 0)
		r = gn_fail(err, -errno, "%m");
	return r < 0 ? r : start_server(d, image, seed, err);
}

void gn_device_stop(struct gn_device *d)
{
	gn_close_p(&d->file);
	if (d->pidfd >= 0 && !pidfd_send_signal(d->pidfd, SIGKILL, NULL, 0))
		waitid(P_PIDFD, (id_t)d->pidfd, &(siginfo_t){ 0 }, WEXITED);
	gn_close_p(&d->pidfd);
	gn_close_p(&d->memory);
	if (d->state != MAP_FAILED)
		munmap(d->state, sizeof(*d->state));
}

/* The /dev of a container is a copy, which lacks later devices. The kernel's own devtmpfs has them. */
static int open_loop(int number, char ret_path[GN_LOOP_PATH])
{
	snprintf(ret_path, GN_LOOP_PATH, "/dev/loop%d", number);
	const int loop = open(ret_path, O_RDWR | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int all = loop < 0 && errno == ENOENT ? gn_mount_new("devtmpfs", 0, NULL) : -1;

	return all < 0 ? loop : openat(all, basename(ret_path), O_RDWR | O_CLOEXEC);
}

/* Another process may take a free loop device first. */
int gn_device_attach(const struct gn_device *d, char ret_path[GN_LOOP_PATH], struct gn_err *err)
{
	enum { ATTEMPTS = 100 };
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/self/fd/%d", d->file);
	GN_CLEANUP(gn_close_p) int file = open(link, O_RDWR | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int control = file < 0 ? -1 : open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	const struct loop_config config = { .fd = (uint32_t)file,
					    .block_size = 512,
					    .info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO };

	fstat(file, &(struct stat){ 0 }); /* tells the kernel the size */
	for (int i = 0; control >= 0 && i < ATTEMPTS; i++) {
		const int number = ioctl(control, LOOP_CTL_GET_FREE);
		GN_CLEANUP(gn_close_p) int loop = number < 0 ? -1 : open_loop(number, ret_path);

		if (loop >= 0 && !ioctl(loop, LOOP_CONFIGURE, &config))
			return gn_steal_fd(&loop);
		usleep(1000);
	}
	return gn_fail(err, -errno, "cannot attach a loop device: %m%s",
		       errno == EPERM ? "; start the container with --privileged, or use --kernel uml" : "");
}

int gn_device_mount(const struct gn_device *d, const char *path, gid_t untrusted, struct gn_err *err)
{
	const struct gn_file_system *fs = &gn_file_systems[d->layout.kind];
	char device[GN_LOOP_PATH];
	struct stat st;
	GN_CLEANUP(gn_close_p) int loop = gn_device_attach(d, device, err);

	if (loop < 0)
		return loop;
	if (fstat(loop, &st) || st.st_uid || st.st_mode & (S_IWOTH | (st.st_gid == untrusted ? S_IWGRP : 0)))
		return gn_fail(err, -EPERM,
			       "a program could write to %s directly; restrict that device to root", device);
	/* A kernel without BLK_DEV_WRITE_MOUNTED does not mount a device that is open for writing. */
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/self/fd/%d", loop);
	GN_CLEANUP(gn_close_p) int reader = open(link, O_RDONLY | O_CLOEXEC);

	return reader < 0 || dup3(reader, loop, O_CLOEXEC) < 0 ||
			       mount(access(device, F_OK) ? link : device, path, fs->name, MS_NODEV,
				     fs->mount_options) < 0
		       ? gn_fail(err, -errno, "cannot mount %s as %s: %m", device, fs->name)
		       : 0;
}

/* The sync makes nothing durable, because its first flush fails. It hands the dirty pages to the device,
 * which counts them, and may keep some as if the write-back had just begun. */
void gn_device_unmount(const char *path)
{
	GN_CLEANUP(gn_close_p) int top = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	syncfs(top);
	ioctl(top, FS_SHUTDOWN, &(uint32_t){ NO_LOG_FLUSH });
	umount2(path, MNT_DETACH);
}
