/* SPDX-License-Identifier: MIT */
/* Plans the faults of clocks, disks and files, and the node keys that belong to them. */
#include "topo/clock_disk.h"

#include <fnmatch.h>
#include <string.h>

#include "topo/container.h"
#include "topo/schedule/schedule.h"

#define OFFSET_MAX (3650 * 86400 * GN_SEC)

enum { DRIFT_MIN_PPM = -900000, DRIFT_MAX_PPM = 9000000 }; /* a tenth and ten times the true rate */

/* ---- values ---- */

static const char *skip_sign(const char *text)
{
	return text + (*text == '+' || *text == '-');
}

static bool parse_offset(const char *text, int64_t *ret)
{
	const char *unit;
	uint64_t ns;

	if (gn_unit_parse(GN_QUANTITY_DURATION, skip_sign(text), &ns, &unit) != GN_UNIT_OK || ns > OFFSET_MAX)
		return false;
	*ret = *text == '-' ? -(int64_t)ns : (int64_t)ns;
	return true;
}

static bool parse_drift(const char *text, int64_t *ret)
{
	const char *unit;
	uint64_t ppm;

	if (gn_unit_parse(GN_QUANTITY_PERCENT, skip_sign(text), &ppm, &unit) != GN_UNIT_OK ||
	    ppm > (*text == '-' ? -DRIFT_MIN_PPM : DRIFT_MAX_PPM))
		return false;
	*ret = *text == '-' ? -(int64_t)ppm : (int64_t)ppm;
	return true;
}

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

/* The values of the key `faults`. */
static const struct preparation {
	const char *name;
	unsigned mask;
} preparations[] = {
	{ "clock", GN_PREPARED_CLOCK },
	{ "preload", GN_PREPARED_CLOCK | GN_PREPARED_PRELOAD },
	{ "disk", GN_PREPARED_DISK },
	{ "reads", GN_PREPARED_DISK | GN_PREPARED_READS },
	{ "power", GN_PREPARED_DISK | GN_PREPARED_POWER },
};

static const struct preparation *preparation_named(const char *name)
{
	for (const struct preparation *k = preparations; k < preparations + GN_ARRAY_LEN(preparations); k++)
		if (!strcmp(name, k->name))
			return k;
	return NULL;
}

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
			gn_diag_error(
				p->diag, items[i].at->loc,
				"expendable: %s is not in a path of \"writable\" or a writable volume; the "
				"node's own files need no entry",
				items[i].text);
	}
	ret->expendable = paths;
}

bool gn_has_real_disk(const struct gn_topology *t, uint32_t node)
{
	return t->nodes && t->nodes[node].program && t->nodes[node].program->disk;
}

bool gn_any_real_disk(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_has_real_disk(t, v))
			return true;
	return false;
}

/* A real disk is always ready for its faults. */
static void plan_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	enum { XFS_MIN = 300 << 20 };

	ret->disk = (enum gn_disk_kind)n->disk.number;
	ret->disk_size = n->disk_size.number;
	if (ret->disk)
		ret->prepared &= GN_PREPARED_CLOCK | GN_PREPARED_PRELOAD;
	if (n->disk_size.at && !n->disk.bad && !ret->disk)
		gn_diag_error(p->diag, n->disk_size.at->key_loc,
			      "only a real disk has a size; add \"disk: ext4\"");
	if (n->disk_size.at && ret->disk == GN_DISK_XFS && ret->disk_size < XFS_MIN)
		gn_diag_error(p->diag, n->disk_size.at->loc,
			      "XFS needs at least 300m; raise the size, or use ext4");
}

void gn_planning_clock_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *faults = n->faults.items, *shift = &n->monotonic_offset;
	int64_t offset = 0;

	for (uint32_t i = 0; i < n->faults.n; i++) {
		const struct preparation *k = preparation_named(faults[i].text);

		if (k)
			ret->prepared |= k->mask;
		else
			gn_diag_error(
				p->diag, faults[i].at->loc,
				"\"faults\" accepts clock, disk, reads, power and preload, not \"%s\"; other faults need no "
				"preparation",
				faults[i].text);
	}
	if (shift->at && (!parse_offset(shift->text, &offset) || offset < 0))
		gn_diag_error(
			p->diag, shift->at->loc,
			"monotonic_offset must be a time from 0s to 3650d, such as 90m or 49d, not \"%s\"",
			shift->text);
	ret->monotonic_offset = (gn_dur)offset;
	plan_disk(p, n, ret);
	plan_expendable(p, &n->expendable, ret);
}

static bool names_debugger(gn_strv words)
{
	static const char *const debuggers[] = { "strace", "ltrace", "gdb", "lldb" };

	for (; words && *words; words++)
		for (size_t i = 0; i < GN_ARRAY_LEN(debuggers); i++)
			for (const char *at = *words; (at = strstr(at, debuggers[i])); at++)
				if ((at == *words || strchr(" \t\n;&|(/", at[-1])) &&
				    strchr(" \t\n", at[strlen(debuggers[i])]))
					return true;
	return false;
}

int gn_planning_debuggers(struct gn_planning *p)
{
	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		if (p->nodes[v].prepared & GN_PREPARED_CLOCK && names_debugger(p->nodes[v].program->command))
			p->nodes[v].prepared |= GN_PREPARED_PRELOAD;
	for (uint32_t k = 0; p->nodes && k < p->t.n_commands; k++) {
		const struct gn_command_plan *c = &p->t.commands[k];

		for (uint32_t i = 0; i < c->n_nodes; i++)
			if (p->nodes[c->nodes[i]].prepared & GN_PREPARED_CLOCK && names_debugger(c->argv))
				p->nodes[c->nodes[i]].prepared |= GN_PREPARED_PRELOAD;
	}
	return 0;
}

/* ---- schedule entries ---- */

/* Report @f if the entry has that key. */
static void refuse_key(struct gn_schedule *s, const struct gn_field *f)
{
	const struct gn_field *verb = &s->raw->verb[s->verb];

	if (f->at)
		gn_diag_error(s->p->diag, f->at->key_loc,
			      "\"%s: %s\" does not accept the key \"%s\"; remove it", verb->at->key,
			      verb->text, f->at->key);
}

static void read_clock(struct gn_schedule *s, struct gn_clock_disk_fault *ret)
{
	const struct gn_field *step = &s->raw->verb[GN_ACTION_CLOCK], *drift = &s->raw->drift;

	ret->sets_drift = drift->at != NULL;
	if (!parse_offset(step->text, &ret->step))
		gn_diag_error(s->p->diag, step->at->loc,
			      "clock must be normal or a step of at most 3650d, such as +5s, -200ms or +2h, "
			      "not \"%s\"",
			      step->text);
	else if (!ret->step && !drift->at)
		gn_diag_error(
			s->p->diag, step->at->loc,
			"a step of %s has no effect; add the key \"drift\", or write \"clock: normal\" to "
			"end the clock faults",
			step->text);
	if (drift->at && !parse_drift(drift->text, &ret->drift_ppm))
		gn_diag_error(
			s->p->diag, drift->at->loc,
			"drift must be a percentage from -90%% to 900%%, such as 10%% or -0.01%%, not \"%s\"",
			drift->text);
}

static void read_disk(struct gn_schedule *s, struct gn_clock_disk_fault *ret)
{
	const struct gn_raw_action *raw = s->raw;
	const enum gn_disk_mode mode = (enum gn_disk_mode)raw->verb[GN_ACTION_DISK].number;
	const uint32_t ppm = (uint32_t)raw->probability.number;

	*ret = (struct gn_clock_disk_fault){
		.path = raw->path.at ? gn_trim_path(s->p, raw->path.text) : "",
		.is_full = mode == GN_DISK_FULL,
		.error_ppm = { [GN_DISK_READ] = mode == GN_DISK_READ_ERRORS ? ppm : 0,
			       [GN_DISK_WRITE] = mode == GN_DISK_WRITE_ERRORS ? ppm : 0,
			       [GN_DISK_SYNC] = mode == GN_DISK_SYNC_ERRORS ? ppm : 0 },
		.delay = { [GN_DISK_READ] = raw->read_delay.number, [GN_DISK_SYNC] = raw->sync_delay.number },
		.write_rate_bps = raw->write_rate.number,
	};
	if (mode == GN_DISK_NORMAL)
		refuse_key(s, &raw->path);
	if (mode == GN_DISK_NORMAL || mode == GN_DISK_FULL || mode == GN_DISK_SLOW)
		refuse_key(s, &raw->probability);
	if (mode != GN_DISK_SLOW) {
		refuse_key(s, &raw->sync_delay);
		refuse_key(s, &raw->read_delay);
		refuse_key(s, &raw->write_rate);
	} else if (!raw->sync_delay.at && !raw->read_delay.at && !raw->write_rate.at) {
		gn_diag_error(
			s->p->diag, raw->verb[GN_ACTION_DISK].at->loc,
			"a slow disk needs one of the keys \"sync_delay\", \"read_delay\" and \"write_rate\"");
	}
}

static bool fits_real_disk(struct gn_schedule *s, const struct gn_action *a, unsigned needed, uint32_t node)
{
	const char *obstacle =
		needed & GN_PREPARED_READS ? "whose reads the page cache answers; remove this fault"
		: a->clock_disk && *a->clock_disk->path ? "whose device knows no files; remove \"path\""
							: NULL;

	if (obstacle)
		gn_diag_error(s->p->diag, gn_schedule_targets(s)->at->loc,
			      "%s has a real disk, %s, or use \"disk: model\"", s->p->t.nodes[node].name,
			      obstacle);
	return !obstacle;
}

void gn_schedule_prepare(struct gn_schedule *s, const struct gn_action *a, const char *faults)
{
	const unsigned needed = preparation_named(faults)->mask;
	const struct gn_location place = gn_schedule_targets(s)->at->loc;
	struct gn_planning *p = s->p;
	char text[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t v = a->targets[i];

		if (!p->t.nodes || !p->t.nodes[v].program) {
			gn_diag_error(p->diag, place,
				      "the action \"%s\" works only on programs, but %s runs only a gossip "
				      "process; slow that down with \"pause\" or \"cpu\"",
				      gn_action_name(a->what), gn_node_name(&p->t, v, text));
			return;
		}
		if (needed & GN_PREPARED_DISK && gn_has_real_disk(&p->t, v)) {
			if (!fits_real_disk(s, a, needed, v))
				return;
		} else if (p->nodes) {
			p->nodes[v].prepared |= needed;
		} else if (needed & ~p->t.nodes[v].prepared) {
			gn_diag_error(
				p->diag, place,
				"the program of %s was not started for %s faults; add \"faults: [%s]\" to "
				"the node, and start the run again",
				p->t.nodes[v].name, needed & GN_PREPARED_READS ? "read" : faults, faults);
			return;
		}
	}
}

/* Return @text followed by the key and value of @f, if the entry has that key. */
static const char *describe(struct gn_schedule *s, const char *text, const struct gn_field *f)
{
	return f->at ? gn_arena_format(&s->p->arena, "%s, %s %s", text, f->at->key, f->at->text) : text;
}

void gn_schedule_clock_disk(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const char *value = raw->verb[s->verb].text;
	const bool is_normal = !strcmp(value, "normal");
	const size_t errors = gn_diag_count(s->p->diag);
	struct gn_clock_disk_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));
	struct gn_action a = { .what = s->verb, .clock_disk = is_normal ? NULL : fault };

	a.n_targets = gn_schedule_nodes(s, &raw->node, &a.targets);
	if (is_normal) {
		refuse_key(s, &raw->lasting);
		refuse_key(s, &raw->drift);
	}
	if (a.what == GN_ACTION_DISK)
		read_disk(s, fault);
	else if (!is_normal)
		read_clock(s, fault);
	gn_schedule_prepare(s, &a,
			    fault->error_ppm[GN_DISK_READ] || fault->delay[GN_DISK_READ]
				    ? "reads"
				    : gn_action_name(a.what));
	if (!a.n_targets || gn_diag_count(s->p->diag) != errors)
		return;
	a.target = gn_schedule_text(s, raw->node.at);
	const struct gn_field *options[] = { &raw->drift,      &raw->sync_delay,  &raw->read_delay,
					     &raw->write_rate, &raw->probability, &raw->path };

	a.detail = value;
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++)
		a.detail = describe(s, a.detail, options[i]);
	struct gn_action end = a;

	end.detail = gn_arena_format(&s->p->arena, "end of %s", a.detail);
	gn_schedule_add_fault(s, a, end);
}

void gn_schedule_set_corruption(struct gn_schedule *s, struct gn_action *a)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_field *amount = a->what == GN_ACTION_FLIP_BIT ? &raw->offset : &raw->bytes;
	struct gn_clock_disk_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));

	if (!*raw->verb[s->verb].text)
		gn_diag_error(s->p->diag, raw->verb[s->verb].at->loc,
			      "the pattern is empty; name a file, or write \"*\" for any");
	fault->path = gn_trim_path(s->p, raw->verb[s->verb].text);
	fault->has_offset = amount->at != NULL;
	fault->offset = amount->number - (amount == &raw->bytes);
	a->clock_disk = fault;
	a->detail = describe(s, raw->verb[s->verb].text, amount);
}
