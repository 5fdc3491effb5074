/* SPDX-License-Identifier: MIT */
#include "live/disks/foreign_syncs.h"

#include <sys/syscall.h>

#include "util/activity.h"
#include "util/proc.h"

#define HOLD_TIME (200 * GN_MSEC)

static bool make_dirty(const struct gn_sync_detector *d)
{
	static const char page[GN_DISK_BLOCK];

	return pwrite(d->loop, page, sizeof(page), 0) > 0;
}

int gn_sync_detector_start(struct gn_sync_detector *d, const char *dir, struct gn_err *err)
{
	char path[GN_LOOP_PATH];

	d->device.layout.size = GN_DISK_BLOCK;
	d->device.sleeps_with_programs = true; /* or the periodic write-back would keep an idle run busy */
	d->loop = gn_device_start(&d->device, dir, 0, err) ?: gn_device_attach(&d->device, path, err);
	if (d->loop < 0)
		return d->loop;
	d->device.state->rule.write_rate_bps = GN_DISK_BLOCK * 8 * GN_SEC / HOLD_TIME;
	d->device.state->rule.is_active = true;
	return make_dirty(d) ? 0 : gn_fail(err, -errno, "cannot write to %s: %m", path);
}

void gn_sync_detector_stop(struct gn_sync_detector *d)
{
	if (d->loop >= 0)
		d->device.state->rule.is_active = false;
	gn_activity_note();
	gn_close_p(&d->loop);
	gn_device_stop(&d->device);
}

/* The guest kernel lacks the file "syscall". */
static bool calls_sync(pid_t thread)
{
	char text[1024];

	if (*gn_proc_read(text, sizeof(text), -1, "/proc/%d/syscall", (int)thread))
		return atol(text) == SYS_sync;
	return strstr(gn_proc_read(text, sizeof(text), -1, "/proc/%d/stack", (int)thread), "sys_sync+");
}

size_t gn_sync_detector_poll(const struct gn_sync_detector *d, pid_t ret[GN_SYNC_CALLERS_MAX])
{
	size_t n = 0;

	if (!atomic_exchange(&d->device.state->rule.matched[GN_DISK_WRITE], 0))
		return 0;
	GN_EACH_PID (process, "/proc")
		GN_EACH_PID (thread, "/proc/%d/task", (int)process.pid)
			if (n < GN_SYNC_CALLERS_MAX && calls_sync(thread.pid))
				ret[n++] = thread.pid;
	make_dirty(d);
	return n;
}
