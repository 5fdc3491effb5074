/* SPDX-License-Identifier: MIT */
#include "remote/agent/liveness.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <string.h>

#include "util/proc.h"
#include "util/sysctl.h"
#include "util/util.h"

#define STEP_MAX (500 * GN_MSEC)

/* The cgroup hierarchies that can freeze, where systemd and container engines mount them. */
static const struct freezer {
	const char *line; /* what precedes the path in /proc/PID/cgroup */
	const char *mount, *file, *frozen;
} freezers[] = {
	{ ":freezer:", "/sys/fs/cgroup/freezer", "freezer.state", "FR" /* FREEZING or FROZEN */ },
	{ "0::", "/sys/fs/cgroup", "cgroup.events", "frozen 1" },
	{ "0::", "/sys/fs/cgroup/unified", "cgroup.events", "frozen 1" },
};

gn_dur gn_stopwatch_read(struct gn_stopwatch *w)
{
	const gn_time now = gn_now();

	if (w->read_at)
		w->elapsed += GN_MIN(now - w->read_at, STEP_MAX);
	w->read_at = now;
	return w->elapsed;
}

/* Return the path of @file in the cgroup of @pid, which the caller frees, or NULL. */
static char *cgroup_file(pid_t pid, const struct freezer *f, const char *file)
{
	char text[PATH_MAX];
	char *found =
		strstr(gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/%d/cgroup", (int)pid), f->line);

	if (!found)
		return NULL;
	found += strlen(f->line);
	return gn_format("%s%s/%s", f->mount, strsep(&found, "\n"), file);
}

static const struct freezer *freezer_of(pid_t pid)
{
	char text[PATH_MAX];

	for (const struct freezer *f = freezers; f < freezers + GN_ARRAY_LEN(freezers); f++) {
		GN_CLEANUP(gn_free_p) char *path = cgroup_file(pid, f, f->file);

		if (path && strstr(gn_proc_read(text, sizeof(text), AT_FDCWD, "%s", path), f->frozen))
			return f;
	}
	return NULL;
}

gn_dur gn_frozen_for(pid_t pid, struct gn_stopwatch *w)
{
	struct gn_proc_stat st;

	if (!gn_proc_stat(pid, &st) || (st.state != 'T' && !freezer_of(pid)))
		*w = (struct gn_stopwatch){ 0 };
	return gn_stopwatch_read(w);
}

/* The process is moved to the caller's cgroup, so that the other members of its own stay frozen. */
void gn_thaw(pid_t pid)
{
	const struct freezer *f = freezer_of(pid);
	GN_CLEANUP(gn_free_p) char *members = f ? cgroup_file(getpid(), f, "cgroup.procs") : NULL;
	char number[16];

	snprintf(number, sizeof(number), "%d", (int)pid);
	if (members)
		gn_sysctl_write(members, number);
	kill(pid, SIGCONT);
}

void gn_kill_frozen(pid_t pid)
{
	kill(pid, SIGKILL);
	gn_thaw(pid);
}
