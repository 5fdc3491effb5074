/* SPDX-License-Identifier: MIT */
/* The steps that clock and disk faults share in a live run. They keep the files of settings through which the
 * main process directs the interception in each node (live/node/faults), and receives its reports. */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "live/faults/clock.h"
#include "live/node/faults/setup.h"
#include "live/phases/emulation.h"
#include "util/printable.h"
#include "util/rand.h"
#include "util/spawn.h"
#include "util/walk.h"

struct files {
	const struct gn_topology *t;
	const char *result;
	int dir;				  /* GN_SETTINGS_IN_RESULT */
	struct gn_intercept_settings *settings[]; /* by node; NULL if the node is not prepared */
};

static bool has_files(const struct gn_topology *t, uint32_t node)
{
	const struct gn_node *n = &t->nodes[node];

	return gn_is_local(t, node) && (n->prepared || (n->program && n->program->monotonic_offset));
}

static bool is_used(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (has_files(t, v))
			return true;
	return false;
}

static int open_files(const struct files *c, uint32_t node)
{
	return openat(c->dir, c->t->nodes[node].name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* The file is written instead of extended, so that a change cannot fail for lack of space. */
static int create_settings(struct files *c, uint32_t node)
{
	const struct gn_node *n = &c->t->nodes[node];
	const struct gn_intercept_settings none = {
		.prepared = n->prepared | (gn_clock_needs_library(n) ? GN_PREPARED_PRELOAD : 0u),
		.seed = gn_rand_seed(c->t->seed, GN_RAND_DISK, gn_node_stream(c->t, node))
	};
	GN_CLEANUP(gn_close_p) int dir = mkdirat(c->dir, n->name, 0755) < 0 ? -1 : open_files(c, node);

	if (dir < 0 || fchmod(dir, 0755) < 0 || mkdirat(dir, GN_PRIVATE_DIR, 0700) < 0 ||
	    mkdirat(dir, GN_SHADOWS_DIR, 0) < 0 || fchmodat(dir, GN_SHADOWS_DIR, 0777, 0) < 0)
		return -errno;
	const int flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
	GN_CLEANUP(gn_close_p) int log = openat(dir, GN_UNDO_LOG_FILE, flags, 0600);
	GN_CLEANUP(gn_close_p) int fd = log < 0 ? -1 : openat(dir, GN_SETTINGS_FILE, flags, 0644);
	const int r = fd < 0 || fchmod(fd, 0644) < 0 ? -errno : gn_write_all(fd, &none, sizeof(none));

	if (r < 0)
		return r;
	void *page = mmap(NULL, sizeof(none), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED)
		return -errno;
	c->settings[node] = page;
	/* The processes that are forked from this one must not inherit the settings of other nodes. */
	return gn_hide_from_children(page, sizeof(none));
}

static int create_all(struct files *c)
{
	GN_CLEANUP(gn_close_p) int result = open(c->result, O_PATH | O_CLOEXEC);

	mkdirat(result, "nodes", 0755);
	mkdirat(result, GN_SETTINGS_IN_RESULT, 0700);
	c->dir = openat(result, GN_SETTINGS_IN_RESULT, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int r = c->dir < 0 ? -errno : 0;

	for (uint32_t v = 0; r == 0 && v < c->t->n_nodes; v++)
		if (c->t->nodes[v].prepared && gn_is_local(c->t, v))
			r = create_settings(c, v);
	return r;
}

static int create(struct gn_feature *f, struct gn_err *err)
{
	struct files *c = f->state = gn_alloc(1, sizeof(*c) + f->t->n_nodes * sizeof(*c->settings));

	*c = (struct files){ .t = f->t, .result = f->e->o->dir };
	f->e->support.settings = c->settings;
	const int r = create_all(c);

	return r < 0 ? gn_fail(err, r, "cannot create the files in %s/%s: %s", c->result,
			       GN_SETTINGS_IN_RESULT, strerror(-r))
		     : 0;
}

static void explain_failure(struct gn_feature *f, struct gn_err *err)
{
	struct files *c = f->state;
	const uint32_t node = f->e->outcome.failed_node;
	const struct gn_err cause = *err;

	if (c && node < c->t->n_nodes && c->settings[node] && c->settings[node]->wanted_io_uring) {
		f->e->outcome.needs_real_disk = true;
		gn_fail(err, 0, "%.300s; the program " GN_WANTED_IO_URING "; " GN_USE_REAL_DISK, cause.text);
	}
}

/* Fail if a supervisor has found that an active fault misses a process. */
static int check_reports(struct gn_feature *f, gn_time next_fault GN_UNUSED, struct gn_err *err)
{
	struct files *c = f->state;

	for (uint32_t v = 0; v < c->t->n_nodes; v++) {
		const struct gn_intercept_settings *s = c->settings[v];
		char text[sizeof(s->failure) + 1] = "";

		f->e->outcome.needs_real_disk |= s && s->needs_real_disk;
		if (!s || !s->failed)
			continue;
		memcpy(text, s->failure, sizeof(s->failure));
		gn_make_printable(text);
		return gn_fail(err, -ENOTSUP, "node %s: %s", c->t->nodes[v].name, text);
	}
	return 0;
}

static void save(struct gn_feature *f)
{
	struct files *c = f->state;
	struct gn_err why;

	if (!f->e->ended)
		return;
	for (uint32_t v = 0; v < c->t->n_nodes; v++)
		if (c->settings[v] && c->settings[v]->wanted_io_uring)
			gn_store_untimed_gap(f->e->store, GN_GAP_IO_URING, v, c->t->nodes[v].name);
	if (check_reports(f, GN_NEVER, &why) < 0)
		gn_emulation_record_failure(f->e, GN_FAILURE_ERROR, why.text);
}

static void remove_dir(const struct files *c, const char *parent, const char *node, const char *rest)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s%s%s", c->result, parent, node, rest);

	rmdir(path);
}

static void destroy(struct gn_feature *f)
{
	struct files *c = f->state;

	if (!c)
		return;
	for (uint32_t v = 0; v < c->t->n_nodes; v++) {
		if (!has_files(c->t, v))
			continue;
		if (c->settings[v])
			munmap(c->settings[v], sizeof(*c->settings[v]));
		gn_empty_directory(c->dir, c->t->nodes[v].name, NULL, NULL);
		unlinkat(c->dir, c->t->nodes[v].name, AT_REMOVEDIR);
		remove_dir(c, "nodes/", c->t->nodes[v].name, GN_INTERCEPT_DIR); /* the mount point */
	}
	gn_close_p(&c->dir);
	remove_dir(c, GN_SETTINGS_IN_RESULT, "", "");
	free(c);
}

const struct gn_feature_type gn_feature_intercept = {
	.is_used = is_used,
	.create = create,
	.explain_failure = explain_failure,
	.poll = check_reports,
	.save = save,
	.destroy = destroy,
};
