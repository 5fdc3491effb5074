/* SPDX-License-Identifier: MIT */
/*
 * Converts the decoded shaping keys of a link into a struct gn_shape for each direction. It also reads the
 * delay distribution tables and packet-delivery traces that these keys name.
 */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "config/decode.h"
#include "config/shape.h"

/* Finds and reads delay distribution tables in the format of tc(8): integers separated by whitespace, with
 * comment lines that start with #. */

#define VALUES_MAX 16384 /* the kernel's NETEM_DIST_MAX */

/* Maximum file size. A full table takes about 100 KB; the limit keeps an unrelated huge file from
 * exhausting memory. */
enum { TABLE_BYTES_MAX = 1 << 20 };

struct table_reader {
	struct gn_yaml_reader *reader;
	struct gn_location at; /* the current line */
	uint32_t n;
	int16_t values[VALUES_MAX];
};

static void closedir_p(DIR **d)
{
	if (*d)
		closedir(*d);
}

/* Return the path DIR/@subdir/tc/@name.dist if that file is readable, otherwise NULL. @subdir may be ".". */
static const char *path_in(struct gn_yaml_reader *r, const char *dir, const char *subdir, const char *name)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s/tc/%s.dist", dir, subdir, name) >= (int)sizeof(path) ||
	    access(path, R_OK))
		return NULL;
	return gn_arena_copy(r->arena, path, strlen(path));
}

/* Look for the table in Debian's multiarch directories below /usr/lib. */
static const char *multiarch_path(struct gn_yaml_reader *r, const char *name)
{
	GN_CLEANUP(closedir_p) DIR *d = opendir("/usr/lib");
	const char *path = NULL;

	if (!d && errno == ENOMEM)
		gn_out_of_memory();
	for (struct dirent *e; d && !path && (e = readdir(d));) {
		if (*e->d_name != '.' && strchr(e->d_name, '-'))
			path = path_in(r, "/usr/lib", e->d_name, name);
	}
	return path;
}

/* Look for the table where tc does: in TC_LIB_DIR, or in the library directories that Linux distributions
 * use. Return: NULL if it is not found. */
static const char *standard_path(struct gn_yaml_reader *r, const char *name)
{
	static const char *const dirs[] = { "/usr/lib", "/usr/lib64", "/usr/share", "/usr/local/lib" };
	const char *own = getenv("TC_LIB_DIR"), *path = NULL;

	if (r->diag->root)
		return path_in(r, r->diag->root, "usr/lib", name);
	if (own) {
		path = gn_arena_format(r->arena, "%s/%s.dist", own, name);
		return !access(path, R_OK) ? path : NULL;
	}
	for (size_t i = 0; !path && i < GN_ARRAY_LEN(dirs); i++)
		path = path_in(r, dirs[i], ".", name);
	return path ? path : multiarch_path(r, name);
}

static void report_missing_table(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *own = getenv("TC_LIB_DIR");

	if (own)
		gn_diag_error(r->diag, f->at->loc,
			      "cannot find the table of delay distribution %s: TC_LIB_DIR "
			      "is \"%s\", which has no readable %s.dist",
			      f->text, own, f->text);
	else
		gn_diag_error(r->diag, f->at->loc,
			      "cannot find the table of delay distribution %s: no %s.dist in /usr/lib/tc, "
			      "/usr/lib/*/tc or similar directories; install iproute2 or set TC_LIB_DIR",
			      f->text, f->text);
}

/* Return: false after reporting an error. */
static bool parse_number(struct table_reader *r, const char *word, size_t length, uint32_t col)
{
	const struct gn_location at = { r->at.source, r->at.line, col };
	const bool number = length <= 6 && strspn(word, "+-0123456789") >= length;
	char *end = NULL;
	const long value = number ? strtol(word, &end, 10) : 0;

	if (!number || end != word + length || value < INT16_MIN || value > INT16_MAX) {
		gn_diag_error(r->reader->diag, at,
			      "distribution table entry \"%.*s\" is not an integer from %d to %d",
			      (int)GN_MIN(length, 40u), word, INT16_MIN, INT16_MAX);
		return false;
	}
	if (r->n == VALUES_MAX) {
		gn_diag_error(r->reader->diag, at,
			      "the distribution table has more than %d entries, which is netem's limit",
			      VALUES_MAX);
		return false;
	}
	r->values[r->n++] = (int16_t)value;
	return true;
}

static bool parse_line(struct table_reader *r, const char *line)
{
	static const char blanks[] = " \t\r\n";
	bool good = true;

	for (const char *word = line; good && *line != '#' && *(word += strspn(word, blanks));) {
		const size_t length = strcspn(word, blanks);

		good = parse_number(r, word, length, (uint32_t)(word - line) + 1);
		word += length;
	}
	return good;
}

/* Stop at the first error, which already shows that the file is not a table. Return: false after an error. */
static bool parse_lines(struct table_reader *r, FILE *f, const struct gn_yaml *named, const char *path)
{
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t cap = 0;
	bool good = true;
	ssize_t n;

	while (good && (n = getline(&line, &cap, f)) >= 0) {
		r->at.line++;
		good = parse_line(r, line);
		if (good && strlen(line) != (size_t)n) {
			gn_diag_error(r->reader->diag, r->at,
				      "the distribution table is not a text file: "
				      "it contains a NUL byte");
			good = false;
		}
	}
	if (good && !feof(f))
		gn_out_of_memory();
	if (good && !r->n) {
		gn_diag_error(r->reader->diag, named->loc, "distribution table \"%s\" contains no numbers",
			      path);
		good = false;
	}
	return good;
}

static bool read_table(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path,
		       struct gn_distribution *ret)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = NULL;
	struct table_reader t = { .reader = r };

	if (r->limits->include)
		f = gn_yaml_open_named(r, named, path, TABLE_BYTES_MAX, &text);
	else
		gn_diag_error(r->diag, named->loc,
			      "distribution tables cannot be used here because file access is disabled");
	if (!f)
		return false;
	t.at = (struct gn_location){ .source = gn_diag_add_source(r->diag, path), .col = 1 };
	if (!parse_lines(&t, f, named, path))
		return false;
	int16_t *values = gn_arena_alloc(r->arena, t.n * sizeof(*values));

	memcpy(values, t.values, t.n * sizeof(*values));
	ret->values = values;
	ret->n = t.n;
	return true;
}

/* Return the cached table for @path, reading the file on first use. */
static const struct gn_delay_table *find_table(struct gn_yaml_reader *r, const struct gn_yaml *named,
					       const char *path)
{
	struct gn_delay_table *t = r->tables;

	while (t && strcmp(t->path, path))
		t = t->next;
	if (t)
		return t;
	t = gn_arena_alloc(r->arena, sizeof(*t));
	*t = (struct gn_delay_table){ .next = r->tables, .path = path };
	t->distribution.name = gn_arena_copy(r->arena, named->text, strlen(named->text));
	r->tables = t;
	read_table(r, named, path, &t->distribution);
	return t;
}

/*
 * Load the netem delay distribution table that the topology value @f names (such as "normal") into *@ret.
 * Each table file is read only once. *@ret is NULL for the uniform distribution, which needs no table.
 * Return: false after reporting an error.
 */
static bool distribution_decode(struct gn_yaml_reader *r, const struct gn_field *f,
				const struct gn_distribution **ret)
{
	const bool is_path = strchr(f->text, '/');
	const char *path;

	*ret = NULL;
	if (!strcmp(f->text, GN_UNIFORM))
		return true;
	path = is_path ? gn_yaml_path(r, f->at) : standard_path(r, f->text);
	if (!path) {
		report_missing_table(r, f);
		return false;
	}
	const struct gn_delay_table *t = find_table(r, f->at, path);

	if (t->distribution.values)
		*ret = &t->distribution;
	return *ret;
}

const char *gn_distribution_user_path(struct gn_yaml_reader *r, const struct gn_yaml *written)
{
	if (strchr(written->text, '/'))
		return gn_yaml_path(r, written);
	return getenv("TC_LIB_DIR") && strcmp(written->text, GN_UNIFORM) ? standard_path(r, written->text)
									 : NULL;
}

/* Reads the packet-delivery trace that the link key `trace` names. */

/* About 9 million opportunities, which last for 18 minutes at 100 Mbit/s. */
enum { TRACE_BYTES_MAX = 64 << 20 };

/* An entry of the reader's cache. trace.values is NULL if the file has errors. */
struct gn_trace_file {
	struct gn_trace_file *next;
	const char *path;
	struct gn_trace trace;
};

static void read_trace(struct gn_yaml_reader *r, const struct gn_yaml *named, struct gn_trace_file *file)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	struct gn_location at = { .col = 1 };
	struct gn_err err;
	size_t size;

	if (!r->limits->include) {
		gn_diag_error(r->diag, named->loc,
			      "traces cannot be used here because file access is disabled");
		return;
	}
	if (!gn_yaml_read_named(r, named, file->path, TRACE_BYTES_MAX, &text, &size))
		return;
	uint32_t *values = gn_arena_alloc(r->arena, (gn_trace_capacity(text, size) + 1) * sizeof(*values));

	const int n = gn_trace_parse(text, size, values, &at.line, &err);

	if (n < 0) {
		at.source = gn_diag_add_source(r->diag, file->path);
		gn_diag_error(r->diag, at, "%s", err.text);
		return;
	}
	file->trace.values = values;
	file->trace.n = (uint32_t)n;
}

/* Load the packet-delivery trace that the topology value @f names into *@ret, which is NULL for "none". Each
 * file is read only once. Return: false after reporting an error. */
static bool trace_decode(struct gn_yaml_reader *r, const struct gn_field *f, const struct gn_trace **ret)
{
	struct gn_trace_file *file = r->traces;

	*ret = NULL;
	if (!f->at || !strcmp(f->text, GN_NO_TRACE))
		return true;
	const char *path = gn_yaml_path(r, f->at);

	while (file && strcmp(file->path, path))
		file = file->next;
	if (!file) {
		const char *name = gn_arena_copy(r->arena, f->text, strlen(f->text));

		file = gn_arena_alloc(r->arena, sizeof(*file));
		*file = (struct gn_trace_file){ .next = r->traces, .path = path, .trace.name = name };
		r->traces = file;
		read_trace(r, f->at, file);
	}
	if (file->trace.values)
		*ret = &file->trace;
	return *ret;
}

#define ALL 1000000 /* ppm */

/* RFC 8289, sections 4.2 and 4.3. */
#define CODEL_TARGET   (5 * GN_MSEC)
#define CODEL_INTERVAL (100 * GN_MSEC)

/* One link direction. Its own keys override the keys given for both directions. */
struct direction {
	struct gn_yaml_reader *reader;
	const struct gn_raw_shape *both, *own; /* own may be NULL */
	struct gn_shape *s;
};

/* Return the direction's own field for key @k if it is set, otherwise the link's field. */
static const struct gn_field *effective_field(const struct direction *d, const struct gn_key *k)
{
	const struct gn_field *own = d->own ? gn_field_of(d->own, k) : NULL;

	return own && own->at ? own : gn_field_of(d->both, k);
}

static uint32_t written_in(const struct gn_raw_shape *raw)
{
	const struct gn_schema *keys = &gn_shape_schema;
	uint32_t fields = 0;

	for (size_t i = 0; raw && i < keys->n; i++)
		fields |= gn_field_of(raw, &keys->keys[i])->at ? (uint32_t)keys->keys[i].field : 0;
	return fields;
}

/* Report a conflict at the most specific location where the offending key is set. */
static void report_conflict(void *context, enum gn_shape_field field, const char *message)
{
	const struct direction *d = context;
	const struct gn_raw *within = d->own && d->own->raw.loc.line ? &d->own->raw : &d->both->raw;
	const struct gn_key *k = gn_shape_schema.keys;

	while (k->field != field)
		k++;
	gn_diag_error(d->reader->diag, gn_location_of(effective_field(d, k), within), "%s", message);
}

/* ---- keys that need extra processing ---- */

/* Return the probability in @f, which defaults to the complement of @other. */
static uint32_t or_complement(const struct gn_field *f, const struct gn_field *other)
{
	return (uint32_t)(f->at ? f->number : ALL - other->number);
}

static bool check_sum(struct gn_yaml_reader *r, const struct gn_field *a, const struct gn_field *b,
		      const char *what)
{
	if (a->number + b->number <= ALL)
		return true;
	gn_diag_error(r->diag, (b->at ? b : a)->at->loc, "%s add up to more than 100%%", what);
	return false;
}

static bool decode_states(struct gn_yaml_reader *r, const struct gn_raw_states *raw, struct gn_shape *s)
{
	bool good = check_sum(r, &raw->p13, &raw->p14, "the transition probabilities p13 and p14");

	if (raw->p31.at)
		good &= check_sum(r, &raw->p31, &raw->p32, "the transition probabilities p31 and p32");
	else if (raw->p32.number > raw->p13.number) {
		gn_diag_error(r->diag, raw->p32.at->loc,
			      "the transition probabilities p31 and p32 add up to more "
			      "than 100%%; p31 defaults to 100%% - p13");
		good = false;
	}
	s->loss_model = GN_LOSS_STATES;
	s->loss_states[0] = (uint32_t)raw->p13.number;
	s->loss_states[1] = or_complement(&raw->p31, &raw->p13);
	s->loss_states[2] = (uint32_t)raw->p32.number;
	s->loss_states[3] = (uint32_t)raw->p23.number;
	s->loss_states[4] = (uint32_t)raw->p14.number;
	return good;
}

static void decode_gilbert_elliott(const struct gn_raw_gilbert_elliott *raw, struct gn_shape *s)
{
	s->loss_model = GN_LOSS_GILBERT_ELLIOTT;
	s->loss_states[0] = (uint32_t)raw->p.number;
	s->loss_states[1] = or_complement(&raw->r, &raw->p);
	s->loss_states[2] = (uint32_t)raw->loss_in_bad.number;
	s->loss_states[3] = (uint32_t)raw->loss_in_good.number;
}

/* Select the loss model. The parameters of random loss are already stored. */
static bool decode_loss_model(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_shape *s)
{
	const struct gn_raw_loss *raw = f->items;

	if (!raw)
		return true;
	if (!raw->random.at + !raw->gilbert_elliott.at + !raw->states.at != 2) {
		gn_diag_error(r->diag, f->at->loc,
			      "\"loss\" needs exactly one of the keys "
			      "\"random\", \"gilbert-elliott\" and \"states\"");
		return false;
	}
	if (raw->correlation.at && !raw->random.at) {
		gn_diag_error(r->diag, raw->correlation.at->key_loc,
			      "the key \"correlation\" applies only to "
			      "random loss, not to a burst loss model");
		return false;
	}
	if (raw->gilbert_elliott.at)
		decode_gilbert_elliott(raw->gilbert_elliott.items, s);
	return !raw->states.at || decode_states(r, raw->states.items, s);
}

static bool check_cells(struct gn_yaml_reader *r, const struct gn_field *f, const struct gn_shape *s)
{
	const struct gn_raw_rate *raw = f->items;

	if (s->cell_overhead && !s->cell_size)
		gn_diag_error(r->diag, raw->cell_overhead.at->key_loc,
			      "the link key \"cell_overhead\" requires \"cell_size\", "
			      "the size of the link-layer cells that carry a packet");
	else if (s->cell_size && (int64_t)s->cell_size + s->cell_overhead <= 0)
		gn_diag_error(r->diag, raw->cell_overhead.at->loc,
			      "cell_overhead %d makes the size of a %u-byte cell zero or negative",
			      s->cell_overhead, s->cell_size);
	else
		return true;
	return false;
}

/* The kernel takes a minimum and a maximum for uniform slots, but a mean and a jitter with a distribution
 * table. */
static bool decode_slot(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_shape *s)
{
	const struct gn_raw_slot *raw = f->items;
	struct gn_slot *slot = &s->slot;

	if (!raw) {
		slot->min_delay = slot->max_delay = f->number;
		return true;
	}
	const uint64_t delay = raw->delay.number, jitter = raw->jitter.number;

	if (jitter > delay)
		gn_diag_error(r->diag, raw->jitter.at->loc, "\"slot.jitter\" must not exceed \"slot.delay\"");
	else if (slot->distribution && !jitter)
		gn_diag_error(r->diag, raw->distribution.at->key_loc,
			      "\"slot.distribution\" requires \"slot.jitter\"; "
			      "without jitter, netem disables slotting");
	else if (!delay && (raw->packets.at || raw->bytes.at))
		gn_diag_error(r->diag, raw->delay.at->loc,
			      "\"slot.delay\" must be greater than zero to "
			      "limit the packets or bytes per netem time slot");
	else {
		slot->mean = slot->distribution ? delay : 0;
		slot->jitter = slot->distribution ? jitter : 0;
		slot->min_delay = slot->distribution ? 0 : delay - jitter;
		slot->max_delay = slot->distribution ? 0 : delay + jitter;
		return true;
	}
	return false;
}

static bool decode_queue(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_discipline *q)
{
	const struct gn_raw_queue *raw = f->items;
	char text[2][GN_UNIT_TEXT];

	if (q->kind == GN_QUEUE_TAIL_DROP) {
		if (!q->target && !q->interval)
			return true;
		gn_diag_error(r->diag, (q->target ? &raw->target : &raw->interval)->at->key_loc,
			      "\"target\" and \"interval\" are parameters of CoDel; "
			      "use \"kind: codel\" or remove them");
		return false;
	}
	q->target = q->target ? q->target : CODEL_TARGET;
	q->interval = q->interval ? q->interval : CODEL_INTERVAL;
	if (q->target < q->interval)
		return true;
	gn_diag_error(r->diag, f->at->loc,
		      "CoDel's target of %s is not below its interval of %s; "
		      "use a target of 5%% to 10%% of the interval",
		      gn_unit_format(GN_QUANTITY_DURATION, q->target, text[0]),
		      gn_unit_format(GN_QUANTITY_DURATION, q->interval, text[1]));
	return false;
}

/* ---- all keys ---- */

static void set_number(struct gn_shape *s, const struct gn_key *k, uint64_t number)
{
	void *at = (char *)s + k->at;

	if (k->size == sizeof(uint64_t))
		*(uint64_t *)at = number;
	else if (k->size == sizeof(bool))
		*(bool *)at = number;
	else if (k->size)
		*(uint32_t *)at = (uint32_t)number;
}

/* Store the value of key @k, or all values of its map form. Return: false after reporting an error. */
static bool store_values(struct gn_yaml_reader *r, const struct gn_key *k, const struct gn_field *f,
			 struct gn_shape *s)
{
	const struct gn_schema *map = f->items ? k->inner : NULL;
	bool good = true;

	if (k->type == GN_TYPE_DISTRIBUTION)
		return distribution_decode(r, f, (void *)((char *)s + k->at));
	if (k->type == GN_TYPE_TRACE)
		return trace_decode(r, f, &s->trace);
	if (!map)
		set_number(s, k, f->number);
	for (size_t i = 0; map && i < map->n; i++)
		good &= store_values(r, &map->keys[i], gn_field_of(f->items, &map->keys[i]), s);
	return good;
}

/* Apply the processing that is specific to @key. Return: false after reporting an error. */
static bool finish_key(struct gn_yaml_reader *r, enum gn_shape_field key, const struct gn_field *f,
		       struct gn_shape *s)
{
	if (key == GN_SHAPE_LOSS)
		return decode_loss_model(r, f, s);
	if (key == GN_SHAPE_RATE)
		return check_cells(r, f, s);
	if (key == GN_SHAPE_SLOT)
		return decode_slot(r, f, s);
	if (key == GN_SHAPE_QUEUE)
		return decode_queue(r, f, &s->queue);
	if (key == GN_SHAPE_REORDER)
		s->reorder_gap = s->reorder_ppm ? GN_MAX(s->reorder_gap, 1u) : 0;
	if (key == GN_SHAPE_LIMIT)
		s->limit_given = f->at;
	return true;
}

/* A direction's own rate replaces the trace for both directions, and its own trace replaces their rate. */
static void choose_bottleneck(const struct direction *d)
{
	static const struct gn_shape none;
	const uint32_t both = GN_SHAPE_RATE | GN_SHAPE_TRACE, own = written_in(d->own) & both;

	if (own && d->s->rate_bps && d->s->trace)
		gn_shape_copy(d->s, &none, both & ~own);
}

/* Decode all keys without checking their combination. Return: false after reporting an error. */
static bool decode_direction(const struct direction *d)
{
	const struct gn_schema *keys = &gn_shape_schema;
	bool good = true;

	*d->s = (struct gn_shape){ 0 };
	for (const struct gn_key *k = keys->keys; k < keys->keys + keys->n; k++) {
		const struct gn_field *f = effective_field(d, k);

		good &= store_values(d->reader, k, f, d->s) && finish_key(d->reader, k->field, f, d->s);
	}
	choose_bottleneck(d);
	return good;
}

bool gn_shape_decode_change(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
			    const struct gn_raw_shape *own, struct gn_shape *ret, uint32_t *ret_fields)
{
	const struct direction d = { .reader = r, .both = both, .own = own, .s = ret };

	*ret_fields = written_in(both) | written_in(own);
	return decode_direction(&d);
}

bool gn_shape_decode(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
		     const struct gn_raw_shape *a_to_b, const struct gn_raw_shape *b_to_a,
		     struct gn_shape ret[2])
{
	const struct gn_raw_shape *const own[2] = { a_to_b, b_to_a };
	const bool symmetric = !a_to_b && !b_to_a;

	for (int i = 0; i < 2; i++) {
		struct direction d = { .reader = r, .both = both, .own = own[i], .s = &ret[i] };
		const size_t before = gn_diag_count(r->diag);

		if (i == 1 && symmetric) { /* avoid reporting each error twice */
			ret[1] = ret[0];
			return true;
		}
		if (!decode_direction(&d))
			return false;
		gn_shape_check(d.s, written_in(both) | written_in(own[i]), report_conflict, &d);
		if (gn_diag_count(r->diag) != before)
			return false;
		gn_shape_set_limit(d.s);
	}
	return true;
}
