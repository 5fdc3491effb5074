/* SPDX-License-Identifier: MIT */
/* Parses a study file into the topology keys that it varies and their values. */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "config/keys.h"
#include "study/plan.h"
#include "study/planning.h"
#include "topo/load/load.h"
#include "util/printable.h"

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

void gn_study_file_read(struct gn_study_planning *p, const char *file)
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
