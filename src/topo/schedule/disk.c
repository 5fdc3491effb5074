/* SPDX-License-Identifier: MIT */
/* Plans the faults of a program's disk: the verbs `disk`, `flip-bit` and `truncate`, the path patterns that
 * select their files, and the node keys `disk`, `disk_size` and `expendable`. */
#include <fnmatch.h>
#include <string.h>

#include "topo/container.h"
#include "topo/disk.h"
#include "topo/schedule/schedule.h"

bool gn_disk_path_matches(const char *pattern, const char *path)
{
	if (!*pattern || *pattern == '/')
		return !*pattern || !fnmatch(pattern, path, FNM_LEADING_DIR);
	for (const char *slash = path; (slash = strchr(slash, '/')); slash++)
		if (!fnmatch(pattern, slash + 1, FNM_LEADING_DIR))
			return true;
	return false;
}

const char *gn_trim_path(struct gn_planning *p, const char *text)
{
	text += strncmp(text, "./", 2) ? 0 : 2;
	size_t n = strlen(text);

	while (n && text[n - 1] == '/')
		n--;
	return gn_arena_copy(&p->arena, text, n);
}

/* ---- node keys ---- */

static bool is_mounted(const struct gn_program *program, const char *path)
{
	const struct gn_container *c = program->container;

	for (gn_strv dir = program->writable; *dir; dir++)
		if (gn_is_below(path, *dir))
			return true;
	for (uint32_t i = 0; c && i < c->n_volumes; i++)
		if (!c->volumes[i].read_only && gn_is_below(path, c->volumes[i].target))
			return true;
	return false;
}

static void plan_expendable(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	const char **paths = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*paths));

	for (uint32_t i = 0; i < written->n && !written->bad; i++) {
		paths[i] = gn_trim_path(p, items[i].text);
		if (!is_mounted(ret, items[i].text) || strstr(paths[i], "/.."))
			gn_value_error(
				p, items[i].at,
				"expendable: %s is not in a path of \"writable\" or a writable volume; the "
				"node's own files need no entry",
				items[i].text);
	}
	ret->expendable = paths;
}

/* A real disk is always ready for its faults. */
void gn_planning_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	enum { XFS_MIN = 300 << 20 };

	ret->disk = (enum gn_disk_kind)n->disk.number;
	ret->disk_size = n->disk_size.number;
	if (ret->disk)
		ret->prepared &= GN_PREPARED_CLOCK | GN_PREPARED_PRELOAD;
	if (n->disk_size.at && !n->disk.bad && !ret->disk)
		gn_key_error(p, n->disk_size.at, "only a real disk has a size; add \"disk: ext4\"");
	if (n->disk_size.at && ret->disk == GN_DISK_XFS && ret->disk_size < XFS_MIN)
		gn_value_error(p, n->disk_size.at, "XFS needs at least 300m; raise the size, or use ext4");
	plan_expendable(p, &n->expendable, ret);
}

/* ---- schedule entries ---- */

static void read_disk(struct gn_schedule *s, struct gn_disk_fault *ret)
{
	const struct gn_raw_action *raw = s->raw;
	const enum gn_disk_mode mode = (enum gn_disk_mode)raw->verb[GN_ACTION_DISK].number;
	const uint32_t ppm = (uint32_t)raw->probability.number;

	*ret = (struct gn_disk_fault){
		.path = raw->path.at ? gn_trim_path(s->p, raw->path.text) : "",
		.is_full = mode == GN_DISK_FULL,
		.error_ppm = { [GN_DISK_READ] = mode == GN_DISK_READ_ERRORS ? ppm : 0,
			       [GN_DISK_WRITE] = mode == GN_DISK_WRITE_ERRORS ? ppm : 0,
			       [GN_DISK_SYNC] = mode == GN_DISK_SYNC_ERRORS ? ppm : 0 },
		.delay = { [GN_DISK_READ] = raw->read_delay.number, [GN_DISK_SYNC] = raw->sync_delay.number },
		.write_rate_bps = raw->write_rate.number,
	};
	if (mode == GN_DISK_NORMAL)
		gn_schedule_refuse_key(s, &raw->path);
	if (mode == GN_DISK_NORMAL || mode == GN_DISK_FULL || mode == GN_DISK_SLOW)
		gn_schedule_refuse_key(s, &raw->probability);
	if (mode != GN_DISK_SLOW) {
		gn_schedule_refuse_key(s, &raw->sync_delay);
		gn_schedule_refuse_key(s, &raw->read_delay);
		gn_schedule_refuse_key(s, &raw->write_rate);
	} else if (!raw->sync_delay.at && !raw->read_delay.at && !raw->write_rate.at) {
		gn_value_error(
			s->p, raw->verb[GN_ACTION_DISK].at,
			"a slow disk needs one of the keys \"sync_delay\", \"read_delay\" and \"write_rate\"");
	}
}

void gn_schedule_disk(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_field *options[] = { &raw->sync_delay, &raw->read_delay, &raw->write_rate,
					     &raw->probability, &raw->path };
	const size_t errors = gn_diag_count(s->p->diag);
	struct gn_disk_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));
	struct gn_action a;

	if (gn_schedule_begin_prepared(s, &a))
		a.disk = fault;
	read_disk(s, fault);
	gn_schedule_prepare(s, &a,
			    fault->error_ppm[GN_DISK_READ] || fault->delay[GN_DISK_READ] ? "reads" : "disk");
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++)
		a.detail = gn_schedule_describe(s, a.detail, options[i]);
	if (gn_diag_count(s->p->diag) == errors)
		gn_schedule_add_prepared(s, a);
}

void gn_schedule_set_corruption(struct gn_schedule *s, struct gn_action *a)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_field *amount = a->what == GN_ACTION_FLIP_BIT ? &raw->offset : &raw->bytes;
	struct gn_disk_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));

	if (!*raw->verb[s->verb].text)
		gn_value_error(s->p, raw->verb[s->verb].at,
			       "the pattern is empty; name a file, or write \"*\" for any");
	fault->path = gn_trim_path(s->p, raw->verb[s->verb].text);
	fault->has_offset = amount->at != NULL;
	fault->offset = amount->number - (amount == &raw->bytes);
	a->disk = fault;
	a->detail = gn_schedule_describe(s, raw->verb[s->verb].text, amount);
}
