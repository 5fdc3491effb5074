/* SPDX-License-Identifier: MIT */
#include "study/plan.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "config/keys.h"
#include "import/compose/translate/translate.h"
#include "import/tables/network_matrix.h"
#include "study/tables.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
#include "util/log.h"
#include "util/printable.h"

enum { GN_STUDY_KEYS_MAX = 32, GN_STUDY_VALUES_MAX = 1000, GN_STUDY_POINTS_MAX = 100000 };
enum { GN_STUDY_WARNINGS_MAX = 20 };

struct gn_study_value {
	const char *text; /* in the form that --set takes */
	struct gn_location place;
};

/* A topology key that a study varies or sets, with its values. */
struct gn_study_key {
	uint32_t axis;
	struct gn_study_value *values;
	uint32_t n;
	bool resizes;	      /* the key changes the number of members */
	const char *reported; /* last error reported for one of the values */
};

/* A rule for how often a study repeats a parameter combination: combinations with at most @up_to members
 * are run with @seeds different random seeds. */
struct gn_study_seeds {
	uint64_t up_to, seeds;
};

/* One item of the `series:` list in a study file, or the whole study if it has no such list. The study
 * runs every combination of the values of the item's keys. */
struct gn_study_entry {
	const char *label; /* NULL if none was given */
	struct gn_location place;
	struct gn_study_key keys[GN_STUDY_KEYS_MAX];
	uint32_t n_keys;
	/* rules for the number of runs by cluster size; the first match applies, and the last matches any
	 * size */
	const struct gn_study_seeds *seeds;
	bool refused; /* "cannot run live" has been reported for this entry */
	/* this entry's range of parameter combinations, among those of one backend (simulated or live) */
	uint32_t first_point, n_points;
};

enum gn_study_backend { GN_STUDY_SIM, GN_STUDY_LIVE, GN_STUDY_BOTH };

struct gn_study_planning {
	struct gn_study_plan p; /* the public part; must be the first member */
	struct gn_arena arena;	/* owns the plan's data, except for its YAML texts and the arrays below */
	const char **axes;
	size_t cap_axes;
	struct gn_study_series *series;
	size_t cap_series;
	struct gn_study_point *points;
	const char **protocols; /* protocol name of each point (parameter combination) */
	/* factor by which the peer count of the publishing node differs from the average; see
	 * gn_origin_text() */
	double origin_ratio;
	struct gn_study_file *files;
	size_t cap_files;

	/* The remaining fields are valid only while gn_study_plan_load() runs. */
	struct gn_diagnostics *diag;
	enum gn_study_backend backend;
	struct gn_study_entry *entries;
	uint32_t n_entries;
	uint64_t warnings[GN_STUDY_WARNINGS_MAX]; /* hashes of the warnings that have been logged */
	uint32_t n_warnings;
};

/* Parses a study file into the topology keys that it varies and their values. */

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define SEEDS_MAX	    1000000

struct raw_more_seeds {
	struct gn_raw raw;
	struct gn_field up_to, seeds;
};

struct raw_range {
	struct gn_raw raw;
	struct gn_field from, to, per_decade;
};

struct raw_series {
	struct gn_raw raw;
	struct gn_field label, set, vary, seeds, more_seeds;
};

struct raw_study {
	struct gn_raw raw;
	struct gn_field name, topology, backend, seed, seeds, more_seeds, vary, series;
};

static const char *const backends[] = { "sim", "live", "both", NULL };

/* clang-format off */
static const struct gn_key more_seeds_keys[] = {
	{ "up_to", "largest number of members to which this item applies", GN_TYPE_UINT, FIELD(raw_more_seeds, up_to), .min = 1,
	  .max = GN_IDEAL_NODES_MAX, .required = true },
	{ "seeds", "number of runs for each of these points", GN_TYPE_UINT, FIELD(raw_more_seeds, seeds), .min = 1, .max = SEEDS_MAX,
	  .required = true },
};
static const struct gn_schema more_seeds_schema = {
	"an item of more_seeds", more_seeds_keys, GN_ARRAY_LEN(more_seeds_keys), sizeof(struct raw_more_seeds),
	"{up_to: 1000, seeds: 100}"
};

static const struct gn_key range_keys[] = {
	{ "from", "first value of the range", GN_TYPE_UINT, FIELD(raw_range, from), .min = 1, .max = INT64_MAX / 2,
	  .required = true },
	{ "to", "upper bound of the range", GN_TYPE_UINT, FIELD(raw_range, to), .min = 1, .max = INT64_MAX / 2,
	  .required = true },
	{ "per_decade", "number of values per factor of ten", GN_TYPE_UINT, FIELD(raw_range, per_decade), .min = 1,
	  .max = 100, .value = "4" },
};
static const struct gn_schema range_schema = {
	"a range", range_keys, GN_ARRAY_LEN(range_keys), sizeof(struct raw_range),
	"{from: 10, to: 1000}"
};

static const struct gn_key series_keys[] = {
	{ "label", "name of the series", GN_TYPE_STRING, FIELD(raw_series, label), .max = 80, .required = true },
	{ "set", "topology keys with one fixed value each", GN_TYPE_TREE, FIELD(raw_series, set) },
	{ "vary", "topology keys to vary; overrides the study's values for the same key", GN_TYPE_TREE, FIELD(raw_series, vary) },
	{ "seeds", "number of runs per point; overrides the study's seeds", GN_TYPE_UINT, FIELD(raw_series, seeds), .min = 1, .max = SEEDS_MAX },
	{ "more_seeds", "run counts for small points; overrides the study's more_seeds", GN_TYPE_MAPS, FIELD(raw_series, more_seeds),
	  .inner = &more_seeds_schema },
};
static const struct gn_schema series_schema = {
	"a series", series_keys, GN_ARRAY_LEN(series_keys), sizeof(struct raw_series),
	"{label: one, set: {gossip.fanout: 1}}"
};

static const struct gn_key study_keys[] = {
	{ "name", "name of the result directory", GN_TYPE_TITLE, FIELD(raw_study, name),
	  .default_note = "the file's name without .study.yaml" },
	{ "topology", "path of a topology file, or an inline topology", GN_TYPE_TREE, FIELD(raw_study, topology),
	  .required = true,
	  .synonyms = "base file" },
	{ "backend", "whether runs are simulated, live or both", GN_TYPE_CHOICE, FIELD(raw_study, backend), .choices = backends,
	  .value = "sim" },
	{ "seed", "random seed of the run order and of the first run; later runs count up from it", GN_TYPE_UINT,
	  FIELD(raw_study, seed), .max = INT64_MAX - GN_STUDY_RUNS_MAX, .value = "1" },
	{ "seeds", "number of runs per point", GN_TYPE_UINT, FIELD(raw_study, seeds), .min = 1, .max = SEEDS_MAX,
	  .value = "30",
	  .synonyms = "runs repetitions repeat" },
	{ "more_seeds", "run counts for small points, which are cheap; the first matching item applies", GN_TYPE_MAPS,
	  FIELD(raw_study, more_seeds), .inner = &more_seeds_schema },
	{ "vary", "topology keys to vary, each with its values", GN_TYPE_TREE, FIELD(raw_study, vary),
	  .synonyms = "sweep parameters" },
	{ "series", "named groups of settings that change together", GN_TYPE_MAPS, FIELD(raw_study, series),
	  .inner = &series_schema },
};
static const struct gn_schema study_schema = {
	"a study", study_keys, GN_ARRAY_LEN(study_keys), sizeof(struct raw_study),
	"{topology: quickstart.yaml}"
};
/* clang-format on */

/* ---- the values of a key ---- */

/* Convert a YAML scalar to the form that --set takes. Return: false after reporting an error. */
static bool parse_value(struct gn_study_planning *p, const struct gn_yaml *y, const char *key,
			struct gn_study_value *ret)
{
	if (y->kind != GN_YAML_SCALAR || gn_yaml_is_null(y)) {
		if (y->kind != GN_YAML_BAD)
			gn_diag_error(p->diag, y->loc, "%s: each value must be a single word or number", key);
		return false;
	}
	ret->place = y->loc;
	ret->text = y->text;
	/* --set parses the value as YAML again, so keep it quoted. Only double quotes have escapes. */
	if (gn_has_control(y->text)) {
		GN_CLEANUP(gn_free_p) char *escaped = gn_escape(y->text, "\"\\");

		ret->text = gn_arena_format(&p->arena, "\"%s\"", escaped);
		return true;
	}
	if (y->quoted || !strncmp(y->text, "---", 3) || !strncmp(y->text, "...", 3)) {
		const char *from = y->text;
		char *to = gn_arena_alloc(&p->arena, 2 * strlen(from) + 3);

		ret->text = to;
		for (*to++ = '\''; *from; *to++ = *from++) {
			if (*from == '\'')
				*to++ = '\'';
		}
		*to = '\'';
	}
	return true;
}

static bool has_value(const struct gn_study_key *k, const char *text)
{
	for (uint32_t i = 0; i < k->n; i++) {
		if (!strcmp(k->values[i].text, text))
			return true;
	}
	return false;
}

static void alloc_values(struct gn_study_planning *p, struct gn_study_key *k, size_t n)
{
	k->n = 0;
	k->values = gn_arena_alloc(&p->arena, n * sizeof(*k->values));
}

static void parse_list(struct gn_study_planning *p, const struct gn_yaml *list, const char *name,
		       struct gn_study_key *k)
{
	if (!list->n || list->n > GN_STUDY_VALUES_MAX) {
		gn_diag_error(p->diag, list->loc, "%s must have between 1 and %d values", name,
			      GN_STUDY_VALUES_MAX);
		return;
	}
	alloc_values(p, k, list->n);
	for (const struct gn_yaml *y = list->first; y; y = y->next) {
		struct gn_study_value v = { 0 };

		if (!parse_value(p, y, name, &v))
			continue;
		if (has_value(k, v.text))
			gn_diag_error(p->diag, y->loc, "%s: the value %s is given twice", name, v.text);
		else
			k->values[k->n++] = v;
	}
}

/* Generate the values from * 10^(i / per_decade), rounded to integers and without duplicates. */
static void parse_range(struct gn_study_planning *p, const struct gn_yaml *y, const char *name,
			struct gn_study_key *k)
{
	struct raw_range range = { 0 };

	gn_schema_walk_as(&range_schema, y, &range, &p->arena, p->diag);
	if (range.raw.bad)
		return;
	uint64_t from = range.from.number, to = range.to.number, last = 0;

	if (from > to) {
		gn_diag_error(p->diag, range.to.at->loc,
			      "%s: the end of the range (\"to\") must "
			      "not be less than its start (\"from\")",
			      name);
		return;
	}
	alloc_values(p, k, GN_STUDY_VALUES_MAX);
	for (uint32_t i = 0; k->n < GN_STUDY_VALUES_MAX; i++) {
		double x = round((double)from * pow(10, (double)i / (double)range.per_decade.number));

		if (x > (double)to)
			return;
		if ((uint64_t)x == last)
			continue;
		last = (uint64_t)x;
		k->values[k->n].text = gn_arena_format(&p->arena, "%" PRIu64, last);
		k->values[k->n++].place = y->loc;
	}
	gn_diag_error(p->diag, y->loc,
		      "%s: the range has more than %d values; narrow it or lower "
		      "\"per_decade\" (the number of values per factor of 10)",
		      name, GN_STUDY_VALUES_MAX - 1);
}

/* ---- keys ---- */

static uint32_t axis_of(struct gn_study_planning *p, const char *key)
{
	for (uint32_t i = 0; i < p->p.n_axes; i++) {
		if (!strcmp(p->axes[i], key))
			return i;
	}
	*GN_APPEND(p->axes, p->p.n_axes, p->cap_axes) = key;
	return p->p.n_axes - 1;
}

/* Return the entry's slot for a key, reusing the slot of the same key so that its values are overridden.
 * Return NULL after reporting an error. */
static struct gn_study_key *key_slot(struct gn_study_planning *p, struct gn_study_entry *e,
				     const struct gn_yaml *y)
{
	if (!strcmp(y->key, "seed")) {
		gn_diag_error(p->diag, y->key_loc,
			      "the key \"seed\" cannot be set or varied, because each run gets "
			      "its own seed; use the key \"seeds\" to choose the number of runs");
		return NULL;
	}
	if (strchr(y->key, '=')) {
		gn_diag_error(p->diag, y->key_loc, "\"%s\": a key must not contain \"=\"", y->key);
		return NULL;
	}
	uint32_t axis = axis_of(p, y->key);

	for (uint32_t i = 0; i < e->n_keys; i++) {
		if (e->keys[i].axis == axis)
			return &e->keys[i];
	}
	if (e->n_keys == GN_STUDY_KEYS_MAX) {
		gn_diag_error(p->diag, y->key_loc, "too many keys: a series can set or vary at most %d",
			      GN_STUDY_KEYS_MAX);
		return NULL;
	}
	e->keys[e->n_keys].axis = axis;
	return &e->keys[e->n_keys++];
}

/* Parse the map of `vary:`, or with @single the map of `set:`, whose keys have one value each. */
static void parse_keys(struct gn_study_planning *p, const struct gn_field *f, const char *name, bool single,
		       struct gn_study_entry *e)
{
	if (!f->at || f->bad)
		return;
	if (f->at->kind != GN_YAML_MAP) {
		gn_diag_error(p->diag, f->at->loc,
			      "%s must be a map from topology keys, such as gossip.fanout, to values", name);
		return;
	}
	for (const struct gn_yaml *y = f->at->first; y; y = y->next) {
		struct gn_study_key *k = key_slot(p, e, y);

		if (!k)
			continue;
		if (y->kind == GN_YAML_LIST && !single) {
			parse_list(p, y, y->key, k);
		} else if (y->kind == GN_YAML_MAP && !single) {
			parse_range(p, y, y->key, k);
		} else {
			alloc_values(p, k, 1);
			k->n = parse_value(p, y, y->key, &k->values[0]);
		}
	}
}

/* ---- entries ---- */

static const struct gn_study_seeds *parse_seeds(struct gn_study_planning *p, const struct gn_field *seeds,
						const struct gn_field *more)
{
	const struct raw_more_seeds *raw = more->items;
	struct gn_study_seeds *s = gn_arena_alloc(&p->arena, (more->n + 1) * sizeof(*s));

	for (uint32_t i = 0; i < more->n; i++)
		s[i] = (struct gn_study_seeds){ raw[i].up_to.number, raw[i].seeds.number };
	s[more->n] = (struct gn_study_seeds){ UINT64_MAX, seeds->number };
	return s;
}

/* Reject a key that a series both sets and varies, because one of the two would be ignored. */
static void refuse_set_and_varied(struct gn_study_planning *p, const struct raw_series *series)
{
	const struct gn_yaml *set = series->set.at, *vary = series->vary.at;

	if (!set || !vary || set->kind != GN_YAML_MAP || vary->kind != GN_YAML_MAP)
		return;
	for (const struct gn_yaml *y = vary->first; y; y = y->next) {
		if (gn_yaml_get(set, y->key))
			gn_diag_error(p->diag, y->key_loc,
				      "%s: the series both sets and varies this key; "
				      "keep it under either \"set\" or \"vary\"",
				      y->key);
	}
}

/* The settings of a series override those of the study. */
static void parse_entry(struct gn_study_planning *p, const struct raw_study *study,
			const struct raw_series *series, struct gn_study_entry *e)
{
	bool own = series->seeds.at || series->more_seeds.at;

	e->label = series->label.text;
	e->place = series->raw.loc;
	refuse_set_and_varied(p, series);
	parse_keys(p, &series->set, "set", true, e);
	parse_keys(p, &series->vary, "vary", false, e);
	if (own)
		e->seeds = parse_seeds(p, series->seeds.at ? &series->seeds : &study->seeds,
				       &series->more_seeds);
}

static void refuse_equal_labels(struct gn_study_planning *p)
{
	for (uint32_t i = 0; i < p->n_entries; i++) {
		for (uint32_t j = 0; j < i; j++) {
			const struct gn_study_entry *a = &p->entries[i], *b = &p->entries[j];

			if (a->label && b->label && !strcmp(a->label, b->label))
				gn_diag_error(p->diag, a->place,
					      "two series have the label \"%s\"; labels must be unique",
					      a->label);
		}
	}
}

/* Each entry starts as a copy of the study's top-level settings. */
static void parse_entries(struct gn_study_planning *p, const struct raw_study *study)
{
	const struct raw_series *series = study->series.items;
	struct gn_study_entry own = { .place = study->raw.loc };

	p->n_entries = study->series.n ? study->series.n : 1;
	p->entries = gn_alloc(p->n_entries, sizeof(*p->entries));
	own.seeds = parse_seeds(p, &study->seeds, &study->more_seeds);
	parse_keys(p, &study->vary, "vary", false, &own);
	for (uint32_t i = 0; i < p->n_entries; i++)
		p->entries[i] = own;
	for (uint32_t i = 0; i < study->series.n; i++)
		parse_entry(p, study, &series[i], &p->entries[i]);
	refuse_equal_labels(p);
}

/* ---- the file ---- */

/* A path is relative to the study file. A map is an inline topology, which takes the study's name. */
static void parse_topology(struct gn_study_planning *p, const struct gn_yaml *y)
{
	const char *file = p->diag->sources[y->loc.source], *slash = strrchr(file, '/');

	if (y->kind == GN_YAML_MAP) {
		p->p.load.within = "topology";
		p->p.load.name = p->p.name;
		return;
	}
	if (y->kind != GN_YAML_SCALAR || !*y->text) {
		gn_diag_error(p->diag, y->loc,
			      "\"topology\" must be a file name or an inline topology (a map)");
		return;
	}
	p->p.load.file = *y->text == '/' || !slash
				 ? y->text
				 : gn_arena_format(&p->arena, "%.*s/%s", (int)(slash - file), file, y->text);
}

/* Derive the study's name from its file name: loglog.study.yaml gives loglog. */
static const char *default_name(struct gn_arena *arena, const char *file)
{
	static const char ending[] = ".study";
	char name[GN_NODE_NAME_MAX + 1];

	gn_name_of_file(file, name);
	size_t n = strlen(name), cut = strlen(ending);

	return gn_arena_copy(arena, name, n > cut && !strcmp(name + n - cut, ending) ? n - cut : n);
}

static bool is_block(const struct gn_yaml *parent GN_UNUSED, const struct gn_yaml *y)
{
	return y->block;
}

/* Parse the study @file into @p->entries, one per item of its `series:` list. Diagnostics go to @p->diag. */
static void read_study(struct gn_study_planning *p, const char *file)
{
	struct gn_yaml_reader reader = {
		.arena = &p->arena,
		.diag = p->diag,
		.limits = gn_limits_default(),
		.empty_error =
			"the study file is empty; it needs the key \"topology\", and \"vary\" or \"series\"",
		.not_map_error = "a study file must be a YAML map, with lines such as "
				 "\"topology: quickstart.yaml\" and \"seeds: 30\"",
	};
	struct gn_yaml *root = gn_yaml_read_file(&reader, file);
	struct raw_study study = { 0 };

	if (!root)
		return;
	p->p.text = gn_yaml_emit(root);
	p->p.joined_text = gn_yaml_emit_joined(root, is_block);
	gn_schema_walk_as(&study_schema, root, &study, &p->arena, p->diag);
	p->p.name = study.name.text ? study.name.text : default_name(&p->arena, file);
	p->p.seed = study.seed.number;
	p->backend = (enum gn_study_backend)study.backend.number;
	if (study.topology.at)
		parse_topology(p, study.topology.at);
	parse_entries(p, &study);
}

/* Groups the points of a study into series, labels the series, and counts the runs of each point. */

/* ---- keys that change the number of members ---- */

/* Return the index distance between two points of an entry that differ only by one step of @key. */
static uint32_t stride_of(const struct gn_study_entry *e, uint32_t key)
{
	uint32_t stride = 1;

	for (uint32_t k = key + 1; k < e->n_keys; k++)
		stride *= e->keys[k].n;
	return stride;
}

static uint32_t value_index(const struct gn_study_entry *e, uint32_t key, uint32_t point)
{
	return point / stride_of(e, key) % e->keys[key].n;
}

static bool resizes(const struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t key)
{
	const struct gn_study_point *points = p->points + e->first_point;
	uint32_t stride = stride_of(e, key);

	for (uint32_t i = stride; i < e->n_points; i++) {
		if (value_index(e, key, i) && points[i].n != points[i - stride].n)
			return true;
	}
	return false;
}

/* ---- series ---- */

/* Append a setting such as "fanout 2" to a label. For the key protocol, the value alone is enough. */
static const char *add_key(struct gn_arena *a, const char *label, const char *axis, const char *value)
{
	const char *dot = strrchr(axis, '.'), *name = dot ? dot + 1 : axis;
	bool plain = !strcmp(name, "protocol");
	GN_CLEANUP(gn_free_p) char *text = gn_study_unquote(gn_strdup(value));

	return gn_arena_format(a, "%s%s%s%s%s", label, *label ? ", " : "", plain ? "" : name,
			       plain ? "" : " ", text);
}

static const char *make_label(struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t number)
{
	uint32_t point = e->first_point + number;
	const char *label = e->label ? e->label : "";

	for (uint32_t k = 0; k < e->n_keys; k++) {
		const struct gn_study_key *key = &e->keys[k];

		if (!key->resizes && key->n > 1)
			label = add_key(&p->arena, label, p->axes[key->axis], p->points[point].values[k]);
	}
	return *label ? label : p->protocols[point];
}

/* Return the index of a point's series within its entry. Only keys that leave the number of members
 * unchanged distinguish series. */
static uint32_t series_in_entry(const struct gn_study_entry *e, uint32_t number)
{
	uint32_t place = 0;

	for (uint32_t k = 0; k < e->n_keys; k++) {
		const struct gn_study_key *key = &e->keys[k];

		if (!key->resizes)
			place = place * key->n + value_index(e, k, number);
	}
	return place;
}

/* Assign series to @points, which are the points of the entry for one backend. */
static void entry_series(struct gn_study_planning *p, const struct gn_study_entry *e,
			 struct gn_study_point *points, bool live)
{
	GN_CLEANUP(gn_free_p) uint32_t *series = gn_alloc(e->n_points, sizeof(*series));

	memset(series, 0xff, e->n_points * sizeof(*series));
	for (uint32_t i = 0; i < e->n_points; i++) {
		uint32_t *slot = &series[series_in_entry(e, i)];

		if (*slot == GN_NONE) {
			*slot = p->p.n_series;
			*GN_APPEND(p->series, p->p.n_series, p->cap_series) =
				(struct gn_study_series){ .live = live, .label = make_label(p, e, i) };
		}
		points[i].series = *slot;
	}
}

static void backend_series(struct gn_study_planning *p, struct gn_study_point *points, bool live)
{
	for (uint32_t i = 0; i < p->n_entries; i++)
		entry_series(p, &p->entries[i], points + p->entries[i].first_point, live);
}

/* ---- runs ---- */

static void count_entry_runs(const struct gn_study_entry *e, struct gn_study_point *points)
{
	for (uint32_t i = 0; i < e->n_points; i++) {
		const struct gn_study_seeds *s = e->seeds;

		while (points[i].n > s->up_to)
			s++;
		points[i].n_runs = (uint32_t)s->seeds;
	}
}

static void number_runs(struct gn_study_planning *p)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < p->p.n_points; i++) {
		p->points[i].first_run = (uint32_t)n;
		n += p->points[i].n_runs;
		if (n > GN_STUDY_RUNS_MAX) {
			gn_diag_error(p->diag, p->entries[0].place,
				      "the study has more than %d runs; use fewer points or seeds",
				      GN_STUDY_RUNS_MAX);
			return;
		}
	}
	p->p.n_runs = p->p.runs_per_pass = (uint32_t)n;
}

/* Group the study's parameter combinations into labeled series, each of which varies only the cluster size,
 * and number their runs. Diagnostics go to @p->diag. */
static void plan_series(struct gn_study_planning *p)
{
	uint32_t n = p->p.n_points;

	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];

		for (uint32_t k = 0; k < e->n_keys; k++)
			e->keys[k].resizes = resizes(p, e, k);
		count_entry_runs(e, p->points + e->first_point);
	}
	backend_series(p, p->points, p->backend == GN_STUDY_LIVE);
	if (p->backend == GN_STUDY_BOTH) {
		memcpy(p->points + n, p->points, n * sizeof(*p->points));
		p->p.n_points *= 2;
		backend_series(p, p->points + n, true);
	}
	number_runs(p);
}

/* Hashes the topologies and input files of a study, so that changes are detected while it runs or resumes. */

/* Return: 0 or -errno. */
static int hash_file(const char *path, uint64_t *ret)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char buf[1 << 16];
	size_t n;

	if (!f)
		return -errno;
	*ret = GN_HASH_START;
	while ((n = fread(buf, 1, sizeof(buf), f)))
		*ret = gn_hash_bytes(*ret, buf, n);
	return ferror(f) ? -EIO : 0;
}

static const struct gn_study_file *find_file(const struct gn_study_file *files, uint32_t n, const char *path)
{
	for (uint32_t i = 0; i < n; i++) {
		if (!strcmp(files[i].path, path))
			return &files[i];
	}
	return NULL;
}

static void add_file(struct gn_study_planning *p, const char *path, struct gn_location place)
{
	struct gn_study_file f = { .path = gn_arena_copy(&p->arena, path, strlen(path)) };
	const int r = hash_file(path, &f.hash);

	if (r)
		gn_diag_error(p->diag, place, "cannot read \"%s\": %s", path, strerror(-r));
	*GN_APPEND(p->files, p->p.n_files, p->cap_files) = f;
}

/*
 * Hash the topology @t of the parameter combination number @point, and the files that the topology refers
 * to, so that later changes can be detected. An unreadable file is reported at the location @place in the
 * study file.
 */
static void hash_inputs(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t,
			struct gn_location place)
{
	uint64_t *hash = &p->points[point].topology;
	const char *path;

	*hash = gn_topology_hash(t);
	p->p.topologies = gn_hash_bytes(p->p.topologies, hash, sizeof(*hash));
	for (size_t i = 0; (path = gn_topology_file(t, i)); i++)
		if (!find_file(p->files, p->p.n_files, path))
			add_file(p, path, place);
}

int gn_study_fail_changed(const char *what, struct gn_err *err)
{
	return gn_fail(err, -EINVAL,
		       "%s has changed since the study started; undo the change, "
		       "or start over in another directory",
		       what);
}

/* Check that the topology @t of @run and its input files are unchanged since the plan was loaded. Return:
 * 0; -EINVAL if something has changed; -Exxx. */
static int check_unchanged(const struct gn_study_plan *p, uint32_t run, const struct gn_topology *t,
			   struct gn_err *err)
{
	uint64_t hash;
	const char *path;

	if (gn_topology_hash(t) != p->points[gn_study_point_of(p, run)].topology)
		return gn_study_fail_changed("the topology", err);
	for (size_t i = 0; (path = gn_topology_file(t, i)); i++) {
		const struct gn_study_file *f = find_file(p->files, p->n_files, path);
		int r = f ? hash_file(path, &hash) : 0;

		if (r)
			return gn_fail(err, r, "cannot read \"%s\": %s", path, strerror(-r));
		if (!f || hash != f->hash)
			return gn_study_fail_changed(path, err);
	}
	return 0;
}

int gn_study_load_checked(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines diags = { 0 };
	const int r = gn_study_load_run(p, run, ret, &diags);

	if (r)
		return gn_fail(err, r, "%s", diags.n ? diags.lines[0] : strerror(-r));
	return check_unchanged(p, run, *ret, err);
}

/* Expands the keys that a study varies into points, and validates the topology of each point. */

enum { MAX_ERRORS = 100 };

/* ---- the Cartesian product ---- */

static bool count_points(struct gn_study_planning *p, uint32_t *ret)
{
	uint64_t all = 0;

	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];
		uint64_t n = 1;

		for (uint32_t k = 0; k < e->n_keys && n <= GN_STUDY_POINTS_MAX; k++)
			n *= e->keys[k].n;
		e->first_point = (uint32_t)all;
		e->n_points = (uint32_t)n;
		all += n;
		if (all > GN_STUDY_POINTS_MAX) {
			gn_diag_error(p->diag, e->place,
				      "the study has more than %d points (parameter "
				      "combinations); vary fewer keys or values",
				      GN_STUDY_POINTS_MAX);
			return false;
		}
	}
	*ret = (uint32_t)all;
	return true;
}

static void fill_point(struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t number,
		       struct gn_study_point *ret)
{
	const char **sets = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*sets));
	const char **values = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*values));
	uint32_t *axes = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*axes));

	for (uint32_t k = 0; k < e->n_keys; k++) {
		axes[k] = e->keys[k].axis;
		values[k] = e->keys[k].values[value_index(e, k, number)].text;
		sets[k] = gn_arena_format(&p->arena, "%s=%s", p->axes[axes[k]], values[k]);
	}
	*ret = (struct gn_study_point){ .sets = sets, .axes = axes, .values = values, .n_sets = e->n_keys };
}

static void fill_points(struct gn_study_planning *p)
{
	for (const struct gn_study_entry *e = p->entries; e < p->entries + p->n_entries; e++)
		for (uint32_t n = 0; n < e->n_points; n++)
			fill_point(p, e, n, &p->points[e->first_point + n]);
}

/* ---- the topologies of the points ---- */

/* Report an error about "--set KEY=VALUE" at the position of that value in the study file. Repeats of the
 * same error are dropped. Return: whether @line was such an error. */
static bool report_value(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
			 const char *line)
{
	for (uint32_t k = 0; k < e->n_keys; k++) {
		struct gn_study_key *key = &e->keys[k];
		const struct gn_study_value *v = &key->values[value_index(e, k, number)];
		GN_CLEANUP(gn_free_p) char *prefix = gn_format("--set %s=%s: ", p->axes[key->axis], v->text);

		if (strncmp(line, prefix, strlen(prefix)) != 0)
			continue;
		line += strlen(prefix);
		if (key->reported && !strcmp(key->reported, line))
			return true;
		gn_diag_error(p->diag, v->place, "%s", line);
		key->reported = gn_arena_copy(&p->arena, line, strlen(line));
		return true;
	}
	return false;
}

/* Report an error in the topology file together with the point's settings, unless one of the first @known
 * diagnostics has the same position. */
static void report_line(struct gn_diag_lines *diags, size_t known, const struct gn_study_point *at,
			const char *line)
{
	const char *end = strstr(line, ": ");
	size_t place = end ? (size_t)(end - line) + 2 : strlen(line);

	for (size_t i = 0; i < known; i++) {
		if (!strncmp(diags->lines[i], line, place))
			return;
	}
	struct gn_string text;

	fputs(line, gn_string_begin(&text));
	for (uint32_t i = 0; i < at->n_sets; i++)
		fprintf(text.f, "%s%s%s", i ? ", " : " (with ", at->sets[i], i + 1 < at->n_sets ? "" : ")");
	*GN_APPEND(diags->lines, diags->n, diags->cap) = gn_string_finish(&text);
}

/* Return the reason why the topology cannot be run live, or NULL if it can. @err may hold the text. */
static const char *why_not_live(const struct gn_topology *t, struct gn_err *err)
{
	if (t->ideal)
		return "a live run needs a topology with links; add links or a \"network\" section, or use backend: sim";
	return gn_check_rejected_keys(t, GN_BACKEND_LIVE, err) ? err->text : NULL;
}

/* Choose one description of the event origin for the whole study: "random nodes" if that holds at all
 * points, otherwise the least typical origin node. */
static void note_origin(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t)
{
	char text[GN_ORIGIN_TEXT];
	const double ratio = gn_origin_text(t, text), had = p->origin_ratio;

	if (point && !(ratio > 1 && ratio > had) && !(ratio < 1 && had == 1))
		return;
	p->origin_ratio = ratio;
	p->p.origin_point = point;
	p->p.origin = gn_arena_copy(&p->arena, text, strlen(text));
}

/* Log a warning about a topology, unless an earlier point had the same one. */
static void warn_once(struct gn_study_planning *p, const char *line)
{
	const char *after_place = strstr(line, ": "), *message = after_place ? after_place : line;
	const uint64_t hash = gn_hash_bytes(GN_HASH_START, message, strlen(message));

	for (uint32_t i = 0; i < p->n_warnings; i++) {
		if (p->warnings[i] == hash)
			return;
	}
	if (p->n_warnings == GN_STUDY_WARNINGS_MAX)
		return;
	p->warnings[p->n_warnings++] = hash;
	gn_log(GN_LOG_WARNING, "%s", line);
}

static void log_warnings(struct gn_study_planning *p, const struct gn_topology *t)
{
	static const enum gn_backend warned[] = { [GN_STUDY_SIM] = GN_BACKEND_SIM,
						  [GN_STUDY_LIVE] = GN_BACKEND_LIVE,
						  [GN_STUDY_BOTH] = GN_BACKEND_ANY };
	const char *line;

	for (uint32_t i = 0; i < t->n_warnings; i++)
		warn_once(p, t->warnings[i]);
	for (size_t i = 0; (line = gn_ignored_key_warning(t, warned[p->backend], i)); i++)
		warn_once(p, line);
	if (t->until_informed && !t->gossip.by_programs && gn_cluster_of(t).streams)
		warn_once(
			p,
			"'until: informed' ends each run while copies are still queued or in transfer, so the "
			"duplicates and bytes are too low; to count them all, use 'until: duration'");
	if (t->published && p->backend != GN_STUDY_SIM)
		warn_once(
			p,
			"a study publishes no ports, so that its runs cannot collide; use gossipnet run for that");
}

static void record_topology(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
			    struct gn_topology *t)
{
	struct gn_err err;
	const char *why = p->backend == GN_STUDY_SIM ? NULL : why_not_live(t, &err);
	uint32_t point = e->first_point + number;

	p->points[point].n = t->gossip.n_members;
	p->protocols[point] = t->gossip.protocol->name;
	if (why && !e->refused)
		gn_diag_error(p->diag, e->place, "%s", why);
	e->refused = why;
	log_warnings(p, t);
	note_origin(p, point, t);
	if (!point)
		p->p.topology = gn_strdup(gn_topology_resolved(t));
	hash_inputs(p, point, t, e->place);
}

static int check_point(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
		       struct gn_diag_lines *diags)
{
	const struct gn_study_point *at = &p->points[e->first_point + number];
	struct gn_load_options o = p->p.load;
	size_t known = diags->n;
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines own = { 0 };
	struct gn_topology *t = NULL;

	o.sets = at->sets;
	o.n_sets = at->n_sets;
	o.seed = &p->p.seed;
	o.live = p->backend != GN_STUDY_SIM;
	int r = gn_topology_load(&o, &t, &own);

	if (!r)
		record_topology(p, e, number, t);
	gn_topology_free(t);
	for (size_t i = 0; i < own.n; i++)
		if (!report_value(p, e, number, own.lines[i]))
			report_line(diags, known, at, own.lines[i]);
	return r;
}

/*
 * Expand the parsed study file into its points (parameter combinations) and load the topology of each.
 * Errors in the study file go to @p->diag, and errors in a topology file go to @diags. Return: 0, -EINVAL
 * or -ENOMEM.
 */
static int plan_points(struct gn_study_planning *p, struct gn_diag_lines *diags)
{
	uint32_t n;
	int result = 0;

	if (!count_points(p, &n))
		return 0;
	p->points = gn_alloc(2 * (size_t)n, sizeof(*p->points));
	p->protocols = gn_alloc(n, sizeof(*p->protocols));
	fill_points(p);
	p->p.n_points = n;
	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];

		for (uint32_t k = 0; k < e->n_points && p->diag->n + diags->n < MAX_ERRORS; k++) {
			int r = check_point(p, e, k, diags);

			if (r && r != -EINVAL)
				return r;
			result = r ? r : result;
		}
	}
	return result;
}

struct gn_study_plan *gn_study_plan_free(struct gn_study_plan *plan)
{
	struct gn_study_planning *p = (struct gn_study_planning *)plan; /* the plan is its first member */

	if (!p)
		return NULL;
	free(p->entries);
	free(p->protocols);
	free(p->points);
	free(p->series);
	free(p->axes);
	free(p->files);
	free((char *)p->p.topology);
	free((char *)p->p.text);
	free((char *)p->p.joined_text);
	gn_arena_done(&p->arena);
	free(p);
	return NULL;
}

/* Run the planning stages, stopping after the first one that reports errors. */
static int build_plan(struct gn_study_planning *p, const char *file, struct gn_diag_lines *diags)
{
	read_study(p, file);
	const int r = gn_diag_has_errors(p->diag) ? 0 : plan_points(p, diags);

	if (!r && !gn_diag_has_errors(p->diag))
		plan_series(p);
	return r;
}

int gn_study_plan_load(const struct gn_load_options *o, struct gn_study_plan **ret,
		       struct gn_diag_lines *diags)
{
	struct gn_study_planning *p = gn_alloc(1, sizeof(*p));
	struct gn_diagnostics diag = { .suggestions_left = 500000 };

	p->p.load = *o;
	p->p.load.file = p->p.load.sets_from = gn_arena_copy(&p->arena, o->file, strlen(o->file));
	p->p.load.sets_once = true;
	p->p.load.read_table = gn_network_matrix_read;
	p->p.load.translate = gn_compose_translate;
	p->p.load.expand_compose = gn_compose_expand;
	p->p.topologies = GN_HASH_START;
	p->diag = &diag;
	int r = build_plan(p, o->file, diags);

	if (!r || r == -EINVAL) {
		int given = gn_diag_format(&diag, diags);

		r = given ? given : r;
	}
	gn_diag_done(&diag);
	p->diag = NULL;
	p->p.axes = p->axes;
	p->p.series = p->series;
	p->p.points = p->points;
	p->p.files = p->files;
	if (r)
		gn_study_plan_free(&p->p);
	else
		*ret = &p->p;
	return r;
}

int gn_study_plan_extend(struct gn_study_plan *p, uint64_t runs, struct gn_err *err)
{
	const uint32_t pass = p->runs_per_pass, most = GN_STUDY_RUNS_MAX / pass * pass;

	if (runs < pass || runs > most)
		return gn_fail(err, -EINVAL,
			       "--runs %" PRIu64 ": expected %" PRIu32 " to %" PRIu32
			       ", because the option repeats the %" PRIu32 " runs of the study file",
			       runs, pass, most, pass);
	p->n_runs = (uint32_t)(runs + pass - 1) / pass * pass;
	return 0;
}

uint32_t gn_study_point_of(const struct gn_study_plan *p, uint32_t run)
{
	return GN_BISECT(i, 1, p->n_points, p->points[i].first_run <= run % p->runs_per_pass) - 1;
}

int gn_study_load_run(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
		      struct gn_diag_lines *diags)
{
	const struct gn_study_point *at = &p->points[gn_study_point_of(p, run)];
	const uint64_t seed = gn_study_seed_of(p, run);
	struct gn_load_options o = p->load;

	o.sets = at->sets;
	o.n_sets = at->n_sets;
	o.seed = &seed;
	o.live = p->series[at->series].live;
	return gn_topology_load(&o, ret, diags);
}

const char *gn_study_point_text(const struct gn_study_plan *p, uint32_t point, char buf[GN_STUDY_POINT_TEXT])
{
	const struct gn_study_point *at = &p->points[point];
	const struct gn_study_series *s = &p->series[at->series];

	snprintf(buf, GN_STUDY_POINT_TEXT, "%s%s, n = %" PRIu32, s->label, s->live ? " (live)" : "", at->n);
	return buf;
}

/* Return the command line that reproduces a run; the caller frees it. Return NULL if the topology is
 * embedded in the study file. */
static char *reproduction_command(const struct gn_study_plan *p, uint32_t run)
{
	const struct gn_study_point *at = &p->points[gn_study_point_of(p, run)];
	struct gn_string text;

	if (p->load.within)
		return NULL;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "gossipnet %s %s", p->series[at->series].live ? "run" : "sim", p->load.file);
	for (uint32_t i = 0; i < at->n_sets; i++)
		fprintf(f, " --set '%s'", at->sets[i]);
	fprintf(f, " --seed %" PRIu64, gn_study_seed_of(p, run));
	return gn_string_finish(&text);
}

int gn_study_fail_run(const struct gn_study_plan *p, uint32_t run, int code, const char *why,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *command = reproduction_command(p, run);
	char point[GN_STUDY_POINT_TEXT];

	return gn_fail(err, code, "run %" PRIu32 " (%s, seed %" PRIu64 "): %s%s%s", run + 1,
		       gn_study_point_text(p, gn_study_point_of(p, run), point), gn_study_seed_of(p, run),
		       why, command ? "; to reproduce it: " : "", command ? command : "");
}
