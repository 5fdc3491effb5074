/* SPDX-License-Identifier: MIT */
#include "hunt/variation.h"

#include <inttypes.h>
#include <string.h>

#include "config/hunt_keys.h"
#include "config/relocation.h"
#include "config/units.h"
#include "util/log.h"
#include "util/rand.h"
#include "util/save.h"

#define SHIFT_BASE_MAX (2 * GN_SEC)

struct document {
	struct gn_arena arena;
	struct gn_diagnostics diag;
	struct gn_yaml_reader reader;
};

static struct gn_yaml *parse(struct document *d, const char *text)
{
	d->reader = (struct gn_yaml_reader){ .arena = &d->arena,
					     .diag = &d->diag,
					     .limits = gn_limits_default() };
	return gn_yaml_parse(&d->reader, text, strlen(text), gn_diag_add_source(&d->diag, "retest"), false);
}

static void document_done(struct document *d)
{
	gn_diag_done(&d->diag);
	gn_arena_done(&d->arena);
}

/* Return 0 unless @y is a time. */
static int64_t time_of(const struct gn_yaml *y)
{
	const char *unit;
	uint64_t t;

	return y && y->kind == GN_YAML_SCALAR &&
			       gn_unit_parse(GN_QUANTITY_DURATION, y->text, &t, &unit) == GN_UNIT_OK
		       ? (int64_t)t
		       : 0;
}

static void add_time(struct document *d, struct gn_yaml *y, int64_t change)
{
	if (time_of(y))
		y->text = gn_unit_format(GN_QUANTITY_DURATION,
					 GN_MIN((uint64_t)(time_of(y) + change), GN_RUN_MAX),
					 gn_arena_alloc(&d->arena, GN_UNIT_TEXT));
}

/* Draw a change in thousandths. Every second one is small, for a failure that has a narrow window. */
static int64_t draw_change(struct gn_rand *random, const struct gn_retest_plan *plan, uint32_t number)
{
	const int64_t limit = plan->vary_ppm / (number % 2 ? 1000 : 10000);

	return (int64_t)gn_rand_below(random, 2 * (uint64_t)limit + 1) - limit;
}

static void vary_times(struct document *d, struct gn_yaml *tree, const struct gn_subject *s, uint32_t number)
{
	const struct gn_yaml *schedule = gn_yaml_get(tree, "schedule");
	struct gn_yaml *duration = gn_yaml_get(tree, "duration");
	int64_t first = time_of(duration);
	struct gn_rand random;

	if (!schedule)
		return;
	for (const struct gn_yaml *entry = schedule->first; entry; entry = entry->next)
		first = GN_MIN(first, time_of(gn_yaml_get(entry, "at")) ?: first);
	gn_rand_init(&random, 0, GN_RAND_VARIATION, number);
	const int64_t shift =
		GN_MIN(first, (int64_t)SHIFT_BASE_MAX) / 1000 * draw_change(&random, &s->retest, number);
	/* A command may expect the cluster to have reacted by its time, or not yet. */
	const int64_t drawn = s->topology->n_commands ? 0 : draw_change(&random, &s->retest, number);
	const int64_t stretch = s->retest.lengthens ? drawn : -llabs(drawn);

	for (const struct gn_yaml *entry = schedule->first; entry; entry = entry->next) {
		for (struct gn_yaml *y = entry->first; y; y = y->next) {
			if (gn_has_word("at until", y->key))
				add_time(d, y, shift + (time_of(y) - first) / 1000 * stretch);
			else if (gn_has_word("for every down_for sleep", y->key))
				add_time(d, y, time_of(y) / 1000 * stretch);
		}
	}
	/* The time for the recovery never shrinks. */
	add_time(d, duration, GN_MAX(shift, 0) + time_of(duration) / 1000 * GN_MAX(stretch, 0));
}

char *gn_variation_text(const struct gn_subject *s, const char *text, uint32_t number)
{
	GN_CLEANUP(document_done) struct document d = { 0 };
	struct gn_yaml *tree = parse(&d, text), *seed = tree ? gn_yaml_get(tree, "seed") : NULL;
	uint64_t value;

	if (!seed || !gn_parse_u64(seed->text, &value))
		return gn_strdup(text); /* the loader reports the error */
	if (!s->topology->hunt->has_seeded_links)
		seed->text = gn_arena_format(&d.arena, "%" PRIu64, value + number);
	vary_times(&d, tree, s, number);
	return gn_yaml_emit(tree);
}

/* Absolute paths are left out, because they change when a project moves. */
static uint64_t hash_tree(uint64_t hash, const struct gn_yaml *y)
{
	if (y->key)
		hash = gn_hash_bytes(hash, y->key, strlen(y->key) + 1);
	if (y->kind == GN_YAML_SCALAR && *y->text != '/')
		hash = gn_hash_bytes(hash, y->text, strlen(y->text) + 1);
	for (y = y->first; y; y = y->next)
		hash = hash_tree(hash, y);
	return hash;
}

uint32_t gn_variation_digest(const struct gn_retest_plan *plan, const char *text)
{
	GN_CLEANUP(document_done) struct document d = { 0 };
	GN_CLEANUP(gn_free_p)
	char *how = gn_format("%s %u %u %u", plan->property, plan->time, plan->vary_ppm, plan->lengthens);
	const struct gn_yaml *tree = parse(&d, text);
	uint64_t sum = gn_hash_bytes(GN_HASH_START, how, strlen(how));

	for (const struct gn_yaml *y = tree ? tree->first : NULL; y; y = y->next)
		if (gn_has_word("schedule duration checks", y->key))
			sum += hash_tree(GN_HASH_START, y);
	return (uint32_t)(sum >> 32);
}

static const char *relative_path(struct document *d, const char *path, const char *dir)
{
	char *common = gn_arena_format(&d->arena, "%s", dir[1] ? dir : "");
	const char *up = ".";

	for (; !gn_is_below(path, common); *strrchr(common, '/') = '\0')
		up = up[1] ? gn_arena_format(&d->arena, "../%s", up) : "..";
	return gn_arena_format(&d->arena, "%s%s", up, path + strlen(common));
}

/* Return the absolute path of the machine that @y holds, or NULL. That of an image follows its transport. */
static const char *path_in(const struct gn_yaml *parent, const struct gn_yaml *y)
{
	if (y->kind != GN_YAML_SCALAR || !y->key)
		return NULL;
	if (!strcmp(y->key, "image"))
		return strstr(y->text, ":/") && !strstr(y->text, "://") ? strchr(y->text, '/') : NULL;
	return *y->text == '/' && (gn_has_word("folder protocol distribution trace source build context",
					       y->key) ||
				   !strcmp(parent->key ?: "", strcmp(y->key, "file") ? "files" : "gossip"))
		       ? y->text
		       : NULL;
}

struct porting {
	struct document *d;
	struct gn_moved_project project;
	const char *here, *dir;
	const char *outside; /* a path that is not in @here, or NULL */
};

static void port_path(struct porting *p, struct gn_yaml *y, const char *written)
{
	const char *then = p->project.then, *path = gn_yaml_relocated(y) ?: written;

	if (*then && gn_is_below(written, then))
		path = gn_arena_format(&p->d->arena, "%s%s", p->project.now, written + strlen(then));
	if (gn_is_below(path, p->here) || gn_is_below(p->here, path))
		path = relative_path(p->d, path, p->dir);
	else
		p->outside = path;
	y->text = gn_arena_format(&p->d->arena, "%.*s%s", (int)(written - y->text), y->text, path);
}

static void warn_if_contained(const char *text, const char *dir)
{
	if (strlen(dir) > 1 && strstr(text, dir))
		gn_log(GN_LOG_WARNING,
		       "a command or variable contains %s, so a copy of the test would still use that directory; make the path relative",
		       dir);
}

/* The keys of an environment are the user's, so they do not mark paths. */
static void port_tree(struct porting *p, struct gn_yaml *parent)
{
	const char *then = p->project.then;

	for (struct gn_yaml *y = parent->first; y; y = y->next) {
		const char *written =
			gn_has_word("environment args", parent->key ?: "-") ? NULL : path_in(parent, y);

		if (written)
			port_path(p, y, written);
		else if (y->text)
			warn_if_contained(y->text, *then && strstr(y->text, then) ? then : p->here);
		port_tree(p, y);
	}
}

char *gn_portable_text(const char *text, struct gn_moved_project project, const char *dir)
{
	GN_CLEANUP(document_done) struct document d = { 0 };
	GN_CLEANUP(gn_free_p) char *here = getcwd(NULL, 0);
	struct porting p = { &d, project, here, .dir = dir };
	struct gn_yaml *tree = parse(&d, text);

	if (here)
		port_tree(&p, tree);
	if (p.outside)
		gn_log(GN_LOG_WARNING,
		       "the finding uses %s, which is outside the working directory; to test your own copy, use an option such as --set nodes.NAME.folder=.",
		       p.outside);
	return gn_yaml_emit(tree);
}

static struct gn_yaml *tree_of(struct document *d, const struct gn_retest_plan *p)
{
	char vary[GN_UNIT_TEXT];
	GN_CLEANUP(gn_free_p)
	char *text =
		gn_format("retest: {property: '', time: %s, vary: %s, %s%sfailed: %u, of: %u, digest: %u}",
			  gn_retest_times[p->time], gn_unit_format(GN_QUANTITY_PERCENT, p->vary_ppm, vary),
			  p->lengthens ? "" : "lengthen: false, ",
			  p->ignores_crashes ? "ignore_crashes: true, " : "", p->failed, p->of, p->digest);
	struct gn_yaml *tree = parse(d, text);

	gn_yaml_get(tree->first, "property")->text = p->property;
	return tree;
}

char *gn_retest_plan_text(const struct gn_retest_plan *plan)
{
	GN_CLEANUP(document_done) struct document d = { 0 };

	return gn_yaml_emit(tree_of(&d, plan));
}

int gn_retest_plan_store(const struct gn_retest_plan *plan, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(document_done) struct document d = { 0 };
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/topology.yaml", dir);
	struct gn_yaml *key = tree_of(&d, plan)->first, *tree = gn_yaml_read_file(&d.reader, path);

	if (readlink(path, &(char){ 0 }, 1) > 0)
		return gn_fail(err, -EINVAL, "%s is a symbolic link", path);
	if (!tree)
		return gn_diag_first_error(&d.diag, err);
	gn_yaml_put(tree, key);
	GN_CLEANUP(gn_free_p) char *text = gn_yaml_emit(tree);
	const int r = gn_save_bytes(path, text, strlen(text));

	return r ? gn_fail(err, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}
