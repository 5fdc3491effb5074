/* SPDX-License-Identifier: MIT */
/* The file corpus.json, from which a later hunt starts. It refers to nodes, clients and kinds of fault by
 * their names, and to behavior by its text, so it survives changes of the topology and of the programs. */
#include <string.h>
#include <sys/stat.h>

#include "hunt/behavior.h"
#include "hunt/kinds.h"
#include "report/format.h"
#include "topo/client.h"
#include "util/json_fields.h"
#include "util/log.h"
#include "util/save.h"

/* An inherited behavior is forgotten once this many hunts in a row have not reached it. */
enum { MISSES_MAX = 10, FORMAT = 1, SIZE_MAX_MIB = 64 };

#define FAULT	 "{ss sI sI so so si ss s{ss si ss si ss ss}}"
#define BEHAVIOR "{so ss si si si si}"

static const char *const role_names[GN_ROLES] = { "@leader", "@follower" };

/* ---- writing ---- */

#define NAME_OF(t, node) \
	((node) < (t)->n_nodes ? gn_node_name(t, node, (char[GN_NODE_NAME_MAX + 1]){ 0 }) : "")

static json_t *targets_to_json(const struct gn_topology *t, const struct gn_targets *targets)
{
	json_t *list = json_array();

	for (const uint32_t *v = targets->all; v < targets->all + targets->n; v++)
		json_array_append_new(list, json_string(gn_is_role(*v) ? role_names[*v - GN_TARGET_LEADER]
								       : NAME_OF(t, *v)));
	return list;
}

static json_t *fault_to_json(const struct gn_topology *t, const struct gn_drawn_fault *f)
{
	const struct gn_drawn_trigger *w = &f->when;

	return json_pack(FAULT, "kind", gn_drawn_kind_names[f->kind], "at_ns", (json_int_t)f->at, "for_ns",
			 (json_int_t)f->duration, "targets", targets_to_json(t, &f->targets), "peers",
			 targets_to_json(t, &f->peers), "severity", f->severity, "operation",
			 f->kind == GN_DRAWN_OPERATION ? t->operations[f->operation].name : "", "when",
			 "kind", gn_trigger_schema.keys[w->kind].name, "count", w->count, "client",
			 w->client < t->n_clients ? t->clients[w->client].name : "", "within_ms",
			 w->within_ms, "node", w->has_node ? NAME_OF(t, w->node) : "", "pattern", w->pattern);
}

static json_t *run_to_json(const struct gn_topology *t, const struct gn_kept_run *run)
{
	json_t *faults = json_array();

	for (uint32_t i = 0; i < run->faults.n; i++)
		json_array_append_new(faults, fault_to_json(t, &run->faults.all[i]));
	return json_pack("{sI so}", "seed", (json_int_t)run->seed, "faults", faults);
}

static int write_json(const void *json, FILE *out, struct gn_err *err)
{
	return json_dumpf(json, out, JSON_COMPACT) ? gn_fail(err, -EIO, "cannot write the corpus: %m") : 0;
}

/* The indexes of coverage counters change with every build, so counters are left out. */
int gn_corpus_save(const struct gn_behaviors *b, const struct gn_topology *t, const char *dir,
		   struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/corpus.json", dir);
	/* Runs and moments are numbered from 1 in the order of their first use. */
	GN_CLEANUP(gn_free_p) int *run_numbers = gn_alloc(b->n_kept + 1, sizeof(int));
	GN_CLEANUP(gn_free_p) int *moment_numbers = gn_alloc(b->n_moments + 1, sizeof(int));
	json_t *runs = json_array(), *list = json_array();
	int moments = 0;

	for (size_t i = 0; i < b->n; i++) {
		const struct gn_known_behavior *k = &b->all[i];
		const bool is_kept = k->kept_run != GN_NONE;
		const uint32_t attempts = is_kept ? b->attempts[k->family->moment] : 0,
			       misses = k->runs ? 0 : k->misses + 1;

		if (k->example.source == GN_FEEDBACK_COVERAGE || misses >= (k->is_inherited ? MISSES_MAX : 1))
			continue;
		if (is_kept && !run_numbers[k->kept_run]) {
			json_array_append_new(runs, run_to_json(t, &b->kept[k->kept_run]));
			run_numbers[k->kept_run] = (int)json_array_size(runs);
		}
		if (is_kept && !moment_numbers[k->family->moment])
			moment_numbers[k->family->moment] = ++moments;
		json_array_append_new(list, json_pack(BEHAVIOR, "example", gn_sighting_to_json(&k->example),
						      "node", NAME_OF(t, k->example.node), "run",
						      is_kept ? run_numbers[k->kept_run] : 0, "moment",
						      is_kept ? moment_numbers[k->family->moment] : 0,
						      "attempts", attempts, "misses", misses));
	}
	json_auto_t *corpus = json_pack("{si si so so}", "format", FORMAT, "draws",
					GN_MAX(b->draws, b->earlier_draws), "runs", runs, "behavior", list);

	return gn_save(path, write_json, corpus, err);
}

/* ---- reading ---- */

static bool targets_from_json(const struct gn_topology *t, json_t *list, struct gn_targets *ret)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *name = json_string_value(json_array_get(list, i)) ?: "";
		const uint32_t target = !strcmp(name, role_names[0])   ? GN_TARGET_LEADER
					: !strcmp(name, role_names[1]) ? GN_TARGET_FOLLOWER
								       : gn_topology_find(t, name);

		if (target == GN_NONE)
			return false;
		gn_targets_add(ret, target);
	}
	return true;
}

/* Advance @i until @name_of_i equals @name, or else to @n. */
#define FIND(i, n, name_of_i, name)                  \
	while ((i) < (n) && strcmp(name_of_i, name)) \
	(i)++

/* Whether the fault lies in the search space is tested when it is used. */
static bool fault_from_json(const struct gn_topology *t, json_t *json, struct gn_drawn_fault *f)
{
	const char *kind, *operation, *event, *client, *node, *pattern;
	struct gn_drawn_trigger *w = &f->when;
	json_t *targets, *peers;
	json_int_t at, duration;

	*f = (struct gn_drawn_fault){ 0 };
	if (json_unpack(json, FAULT, "kind", &kind, "at_ns", &at, "for_ns", &duration, "targets", &targets,
			"peers", &peers, "severity", &f->severity, "operation", &operation, "when", "kind",
			&event, "count", &w->count, "client", &client, "within_ms", &w->within_ms, "node",
			&node, "pattern", &pattern) ||
	    !gn_is_drawn_pattern(pattern))
		return false;
	f->at = (gn_time)at;
	f->duration = (gn_dur)duration;
	strcpy(w->pattern, pattern);
	w->has_node = *node;
	w->node = *node ? gn_topology_find(t, node) : 0;
	FIND(f->kind, GN_DRAWN_KINDS, gn_drawn_kind_names[f->kind], kind);
	FIND(f->operation, t->n_operations, t->operations[f->operation].name, operation);
	FIND(w->kind, GN_TRIGGER_KINDS, gn_trigger_schema.keys[w->kind].name, event);
	FIND(w->client, t->n_clients, t->clients[w->client].name, client);
	return f->kind < GN_DRAWN_KINDS &&
	       (f->kind != GN_DRAWN_OPERATION || f->operation < t->n_operations) &&
	       w->kind < GN_TRIGGER_KINDS && (w->kind != GN_ON_ACKNOWLEDGED || w->client < t->n_clients) &&
	       w->node != GN_NONE && targets_from_json(t, targets, &f->targets) &&
	       targets_from_json(t, peers, &f->peers);
}

/* Return the number of faults that do not apply to @t. */
static size_t add_run(struct gn_behaviors *b, const struct gn_topology *t, json_t *json)
{
	struct gn_kept_run *run = GN_APPEND(b->kept, b->n_kept, b->cap_kept);
	json_t *faults = json_object_get(json, "faults");

	*run = (struct gn_kept_run){ .seed = (uint64_t)gn_json_get_int(json, "seed") };
	for (size_t i = 0; i < json_array_size(faults) && run->faults.n < GN_FAULTS_MAX; i++)
		run->faults.n +=
			fault_from_json(t, json_array_get(faults, i), &run->faults.all[run->faults.n]);
	return json_array_size(faults) - run->faults.n;
}

static bool add_behavior(struct gn_behaviors *b, const struct gn_topology *t, json_t *json)
{
	uint32_t run, moment, attempts, misses;
	struct gn_sighting s;
	const char *node;
	json_t *example;

	if (json_unpack(json, BEHAVIOR, "example", &example, "node", &node, "run", &run, "moment", &moment,
			"attempts", &attempts, "misses", &misses) ||
	    !gn_sighting_from_json(example, &s) || run > b->n_kept || moment > b->n_moments + 1 ||
	    !run != !moment)
		return false;
	if (moment > b->n_moments)
		*GN_APPEND(b->attempts, b->n_moments, b->cap_moments) = attempts;
	s.node = gn_topology_find(t, node);
	struct gn_known_behavior *k = s.node == GN_NONE ? NULL : gn_behaviors_find(b, &s);

	if (!k)
		return false;
	k->is_inherited = true;
	k->misses = misses;
	k->kept_run = run ? run - 1 : GN_NONE;
	k->family->moment = moment ? moment - 1 : k->family->moment;
	return true;
}

static int read_file(const char *path, json_t **ret, struct gn_err *err)
{
	struct stat st;

	if (stat(path, &st) || access(path, R_OK))
		return gn_fail(err, -EINVAL, "cannot read %s: %s; name the directory of an earlier live hunt",
			       path, strerror(errno));
	*ret = S_ISREG(st.st_mode) && st.st_size <= SIZE_MAX_MIB << 20 ? json_load_file(path, 0, NULL) : NULL;
	if (gn_json_get_int(*ret, "format") == FORMAT &&
	    json_array_size(json_object_get(*ret, "runs")) <= GN_BEHAVIORS_MAX)
		return 0;
	return gn_fail(err, -EINVAL,
		       "%s is damaged, exceeds %d MiB or is from a later version; hunt without it", path,
		       SIZE_MAX_MIB);
}

int gn_corpus_read(const char *dir, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/corpus.json", dir);

	return read_file(path, ret, err);
}

/* A hunt resumes by starting again, so it keeps a copy of what it has started from. */
int gn_corpus_inherit(struct gn_behaviors *b, const struct gn_topology *t, const char *dir, json_t *offered,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/inherited.json", dir);
	GN_CLEANUP(gn_free_p) char *own = gn_format("%s/corpus.json", dir); /* in case the hunt is killed */
	json_auto_t *corpus = NULL;
	size_t unusable = 0;
	int r = offered ? gn_save(path, write_json, offered, err) ?: gn_save(own, write_json, offered, err)
			: 0;

	if (r || access(path, F_OK) || (r = read_file(path, &corpus, err)))
		return r;
	json_t *runs = json_object_get(corpus, "runs"), *list = json_object_get(corpus, "behavior");

	b->earlier_draws = (uint32_t)gn_json_get_int(corpus, "draws") % (1u << 30);
	for (size_t i = 0; i < json_array_size(runs); i++)
		unusable += add_run(b, t, json_array_get(runs, i));
	for (size_t i = 0; i < json_array_size(list); i++)
		unusable += !add_behavior(b, t, json_array_get(list, i));
	b->n_inherited_runs = b->n_kept;
	gn_log(GN_LOG_INFO, "starting from %zu run%s that earlier hunts have kept", b->n_kept,
	       gn_plural(b->n_kept));
	if (unusable)
		gn_log(GN_LOG_WARNING,
		       "%zu of their faults and behaviors do not fit this topology, and are left out",
		       unusable);
	return 0;
}
