/* SPDX-License-Identifier: MIT */
/*
 * The device of a real disk: a process that stores the blocks of a loop device in an image, behind a volatile
 * write cache. Without that cache, a write with O_DIRECT would be durable without a sync. The process serves
 * the loop device's backing file through FUSE, and so can also delay and fail writes without the device
 * mapper.
 */
#pragma once

#include "live/disks/file_systems.h"
#include "live/node/faults/intercept/settings.h"

/* The memory that the device shares with its parent, and with no other child of that parent. After a
 * change that ends a delay, the parent calls gn_activity_note(). */
struct gn_device_state {
	struct gn_disk_rule rule;
	_Atomic int exemptions;	    /* the rule applies only while this is 0 */
	_Atomic uint32_t loses;	    /* enum gn_data_loss; setting it cuts the power until the next mount */
	_Atomic uint64_t lost;	    /* bytes of files that the power losses have dropped */
	_Atomic gn_time written_at; /* when the last bytes of files arrived */
	_Atomic int error;	    /* the errno of a failed access to the image, or 0 */
	struct gn_sync_log flushes;
};

struct gn_device {
	struct gn_disk_layout layout;
	struct gn_device_state *state;
	int file; /* the detached FUSE mount, which gn_device_mount() needs */
	int memory, pidfd;
	bool sleeps_with_programs; /* hold each write until a program has been active since the last one */
};

/* Create a device with the size and the file system, if any, in @d->layout. Its image is a file without a
 * name in @dir. Call gn_device_stop() even after a failure. */
int gn_device_start(struct gn_device *d, const char *dir, uint64_t seed, struct gn_err *err);
void gn_device_stop(struct gn_device *d);

enum { GN_LOOP_PATH = 32 };

/* Give the device power, and open a new loop device for it. Return: a descriptor or -Exxx. */
int gn_device_attach(const struct gn_device *d, char ret_path[GN_LOOP_PATH], struct gn_err *err);

/*
 * Mount the file system at @path through a new loop device, which disappears with the mount. @untrusted is a
 * group that must not have access to the loop device.
 *
 * The caller must not be in the mount namespace of gn_device_start(). A killed device could otherwise be its
 * last process, and would wait forever for its own answer to the unmount.
 */
int gn_device_mount(const struct gn_device *d, const char *path, gid_t untrusted, struct gn_err *err);

/* After a power loss, stop and unmount the file system at @path. */
void gn_device_unmount(const char *path);

/* In the child of gn_device_start(), answer the requests on @fuse from the file @image. */
_Noreturn void gn_device_serve(const struct gn_device *d, int fuse, int image, uint64_t seed);
