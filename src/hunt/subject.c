/* SPDX-License-Identifier: MIT */
/* The subject of a hunt: the topology with its default checks, properties and metric, as the template from
 * which each trial gets its text. Hashes identify the subject and its trials. */
#include "hunt/subject.h"

#include <inttypes.h>
#include <string.h>

#include "config/units.h"
#include "hunt/variation.h"
#include "judge/judge.h"
#include "live/environment/environment.h"
#include "live/node/container/container.h"
#include "live/roles/start.h"
#include "live/uml/virtual_kernel.h"
#include "topo/client.h"
#include "topo/hunt.h"
#include "topo/load/inputs.h"
#include "topo/operation.h"

static const struct {
	enum gn_default_property bit;
	const char *keyword, *name;
} eventuals[GN_EVENTUALS] = {
	[GN_EVENTUALLY_INFORMED] = { GN_PROPERTY_INFORMED, "informed", "uninformed" },
	[GN_EVENTUALLY_AGREED] = { GN_PROPERTY_AGREED, "agreed", "disagreement" },
	[GN_EVENTUALLY_SERVED] = { GN_PROPERTY_SERVED, "served", "no-recovery" },
	[GN_EVENTUALLY_READY] = { GN_PROPERTY_READY, "ready", "hang" },
};

/* What no store may do, whatever it promises. */
static const struct {
	enum gn_default_property bit;
	enum gn_prerequisite needs;
	enum gn_metric_id metric;
	const char *check;
} wrongs[] = {
	{ GN_PROPERTY_INVENTED, GN_WITH_MODEL, GN_METRIC_INVENTED, "max_anomalies: 0, kind: invented" },
	{ GN_PROPERTY_REFUSED, GN_WITH_MODEL, GN_METRIC_REFUSED,
	  "max_anomalies: 0, kind: refused_but_applied" },
	{ GN_PROPERTY_ISOLATION, GN_WITH_LIST_APPEND, GN_METRIC_NOT_READ_COMMITTED,
	  "isolation: read-committed" },
	{ GN_PROPERTY_LOST, GN_WITH_VERIFY, GN_METRIC_LOST_WRITES, "max_lost_writes: 0" },
};

/* ---- the topology ---- */

static int load(const struct gn_subject *s, const char *text, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const int r = gn_topology_load_text(&s->load, text, strlen(text), gn_limits_default(), ret, &errors);

	if (!r)
		return 0;
	/* The location refers to a text that the user never sees. */
	const char *message = errors.n ? strstr(errors.lines[0], ": ") : NULL;

	return gn_fail(err, r, "%s", message ? message + 2 : strerror(-r));
}

/* Remove @root from the resolved paths of a job's topology, because the loader would add it again. */
static void strip_root(struct gn_yaml *y, const char *root)
{
	const size_t n = strlen(root);

	if (y->kind == GN_YAML_SCALAR && !strncmp(y->text, root, n) && (!y->text[n] || y->text[n] == '/'))
		y->text = y->text[n] ? y->text + n : "/";
	for (y = y->first; y; y = y->next)
		strip_root(y, root);
}

/* Select block style for each entry of a top-level list that is too long for one line. Return: the
 * approximate length of @y in flow style. */
static size_t fold(struct gn_yaml *y, int depth)
{
	size_t n = (y->key ? strlen(y->key) + 2 : 0) + (y->kind == GN_YAML_SCALAR ? strlen(y->text) : 2);

	for (struct gn_yaml *child = y->first; child; child = child->next)
		n += fold(child, depth + 1) + 2;
	y->block |= depth == 2 && y->kind == GN_YAML_MAP && !y->key && n > 110;
	return n;
}

static struct gn_yaml *take(struct gn_yaml *map, const char *key)
{
	struct gn_yaml *y = gn_yaml_get(map, key);

	if (y) {
		gn_yaml_remove(map, y);
		y->next = NULL;
	}
	return y;
}

uint32_t gn_find_eventual(const struct gn_topology *t, enum gn_eventual what)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (t->checks[i].kind->claim == GN_CLAIM_EVENTUALLY && t->checks[i].eventual == what &&
		    !t->checks[i].subject)
			return i;
	return GN_NONE;
}

static bool bounds(const struct gn_topology *t, enum gn_metric_id metric)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (t->checks[i].kind->claim == GN_CLAIM_BOUND && t->checks[i].kind->metric == metric)
			return true;
	return false;
}

static void add_check(struct gn_yaml_reader *r, struct gn_yaml *tree, uint32_t n, const char *check,
		      const char *rest)
{
	GN_CLEANUP(gn_free_p) char *set = gn_format("checks.%u={%s%s}", n, check, rest);

	if (!n)
		gn_yaml_set(r, tree, "checks=[]", 0);
	gn_yaml_set(r, tree, set, 0);
}

/* A client that stops early, such as one that loads data, cannot show a recovery. If others go on, add a
 * check for each of those. Return: whether that was the case. */
static bool check_lasting_clients(struct gn_yaml_reader *r, struct gn_yaml *tree, const struct gn_topology *t,
				  uint32_t *n)
{
	uint32_t lasting = 0;

	for (uint32_t i = 0; i < t->n_clients; i++)
		lasting += t->clients[i].until >= t->duration;
	for (const struct gn_client_plan *c = t->clients;
	     lasting < t->n_clients && c < t->clients + t->n_clients; c++) {
		GN_CLEANUP(gn_free_p) char *name = gn_format("\"%s\"", c->name);
		bool is_wanted = c->until >= t->duration;

		for (const struct gn_check *k = t->checks; k < t->checks + t->n_checks; k++)
			is_wanted &= k->eventual != GN_EVENTUALLY_SERVED || !k->subject ||
				     strcmp(k->subject, c->name);
		if (is_wanted)
			add_check(r, tree, (*n)++, "eventually: served, client: ", name);
	}
	return lasting && lasting < t->n_clients;
}

/* Add the default checks to the @tree of @t, and make the run last for its whole duration. */
static void add_defaults(struct gn_yaml_reader *r, struct gn_yaml *tree, const struct gn_topology *t)
{
	char set[64], duration[GN_UNIT_TEXT];
	uint32_t n = t->n_checks;

	gn_yaml_set(r, tree, "until=duration", 0);
	snprintf(set, sizeof(set), "duration=%s",
		 gn_unit_format(GN_QUANTITY_DURATION, t->duration, duration));
	if (t->until_done)
		gn_yaml_set(r, tree, set, 0);
	for (enum gn_eventual e = 0; e < GN_ARRAY_LEN(eventuals); e++)
		if (!(t->hunt->ignored & eventuals[e].bit) && gn_eventual_applies(t, e) &&
		    gn_find_eventual(t, e) == GN_NONE &&
		    (e != GN_EVENTUALLY_SERVED || !check_lasting_clients(r, tree, t, &n)))
			add_check(r, tree, n++, "eventually: ", eventuals[e].keyword);
	for (size_t i = 0; i < GN_ARRAY_LEN(wrongs); i++)
		if (!(t->hunt->ignored & wrongs[i].bit) && gn_topology_has(t, wrongs[i].needs, NULL) &&
		    !bounds(t, wrongs[i].metric))
			add_check(r, tree, n++, wrongs[i].check, "");
}

/* Return the entries of @schedule, which may be NULL, indented like the faults of a trial. */
static char *emit_entries(struct gn_yaml *schedule)
{
	if (!schedule || !schedule->first)
		return gn_strdup("");
	GN_CLEANUP(gn_free_p)
	char *text = gn_yaml_emit(&(struct gn_yaml){ .kind = GN_YAML_MAP, .first = schedule });
	char *entries = gn_alloc(3, strlen(text)), *end = entries;

	for (const char *c = strchr(text, '\n') + 1; *c; *end++ = *c++)
		if (c[-1] == '\n')
			end = stpcpy(end, "  ");
	return entries;
}

/* A real disk loses data in every power loss. A file that chooses its disks keeps them. */
static char *emit_with_real_disks(struct gn_yaml_reader *r, struct gn_yaml *tree, const struct gn_topology *t)
{
	const struct gn_yaml *nodes = gn_yaml_get(tree, "nodes");

	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		if (a->what == GN_ACTION_POWER_OFF && !a->loses)
			return NULL;
	for (struct gn_yaml *y = nodes ? nodes->first : NULL; y; y = y->next)
		if (gn_yaml_get(y, "disk"))
			return NULL;
	for (const struct gn_group *g = t->groups; t->nodes && g < t->groups + t->n_groups; g++) {
		const struct gn_program *program = g->count ? t->nodes[g->first].program : NULL;
		GN_CLEANUP(gn_free_p) char *set = gn_format("nodes.%s.disk=ext4", g->name);

		if (program && !*program->writable)
			gn_yaml_set(r, tree, set, 0);
	}
	return gn_yaml_emit(tree);
}

static int derive_topology(struct gn_subject *s, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	GN_CLEANUP(gn_diag_done) struct gn_diagnostics diag = { 0 };
	GN_CLEANUP(gn_free_p) char *root = s->load.root ? realpath(s->load.root, NULL) : NULL;
	struct gn_yaml_reader reader = { .arena = &arena, .diag = &diag, .limits = gn_limits_default() };
	const uint32_t source = gn_diag_add_source(&diag, s->load.file);
	const char *resolved = gn_topology_resolved(t);
	struct gn_yaml *tree = gn_yaml_parse(&reader, resolved, strlen(resolved), source, false);

	if (!tree)
		return gn_diag_first_error(&diag, err);
	if (root)
		strip_root(tree, root);
	if (s->options.observes && !gn_yaml_get(tree, "observe"))
		gn_yaml_set(&reader, tree, "observe=true", 0);
	if (!s->options.retest)
		add_defaults(&reader, tree, t);
	else if (t->until_done &&
		 !gn_yaml_get(tree, "until")) /* a trial's duration would change the default */
		gn_yaml_set(&reader, tree, "until=done", 0);
	GN_CLEANUP(gn_free_p) char *text = gn_yaml_emit(tree);
	int r = gn_diag_first_error(&diag, err);

	r = r ? r : load(s, text, &s->topology, err);
	if (r)
		return r;
	take(tree, "hunt");
	if (s->options.retest)
		take(tree, "capture");
	take(tree, "retest");
	take(tree, "seed");
	take(tree, "duration");
	struct gn_yaml *schedule = take(tree, "schedule");

	for (const struct gn_yaml *y = schedule ? schedule->first : NULL; y; y = y->next)
		s->n_entries++;
	s->entries = emit_entries(schedule);
	fold(tree, 0);
	s->head = gn_yaml_emit(tree);
	s->real_head = emit_with_real_disks(&reader, tree, t);
	return 0;
}

uint64_t gn_trial_key(const struct gn_trial *trial, uint32_t attempt)
{
	const uint64_t numbers[] = {
		trial->seed,
		trial->duration,
		trial->extension,
		trial->decisive,
		trial->probe,
		attempt | (uint64_t)trial->has_real_disks << 32 | (uint64_t)trial->variation << 33
	};

	return gn_hash_bytes(gn_hash_bytes(GN_HASH_START, numbers, sizeof(numbers)), trial->faults,
			     strlen(trial->faults));
}

#define CAPTURE "capture: {packets: 250000, bytes: 160}\n" /* about 60 MB at most */

char *gn_trial_text(const struct gn_subject *s, const struct gn_trial *trial)
{
	const char *faults = trial->faults ? trial->faults : "";
	char duration[GN_UNIT_TEXT];
	GN_CLEANUP(gn_free_p)
	char *text = gn_format(
		"%s%sseed: %" PRIu64 "\nduration: %s\n%s%s%s", trial->has_real_disks ? s->real_head : s->head,
		trial->captures && !s->topology->capture ? CAPTURE : "", trial->seed,
		gn_unit_format(GN_QUANTITY_DURATION, trial->duration + trial->extension, duration),
		*s->entries || *faults ? "schedule:\n" : "", s->entries, faults);

	return trial->variation ? gn_variation_text(s, text, trial->variation) : gn_strdup(text);
}

int gn_trial_load(const struct gn_subject *s, const struct gn_trial *trial, struct gn_topology **ret,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = gn_trial_text(s, trial);
	const int r = load(s, text, ret, err);

	if (r)
		return r;
	if ((*ret)->n_checks != s->topology->n_checks) /* the faults of a job are untrusted text */
		return gn_fail(err, -EINVAL, "the faults of the run change the topology's checks");
	return s->load.live ? gn_topology_check_live(*ret, err) : gn_topology_check_sim(*ret, err);
}

/* ---- properties ---- */

static struct gn_property property_of(const struct gn_check *c)
{
	const struct gn_metric *m = c->kind->claim == GN_CLAIM_BOUND ? &gn_metrics[c->kind->metric] : NULL;
	const char *counts = m && m->unit == GN_IN_COUNT && c->kind->phrase ? m->title : NULL;

	if (c->kind->claim == GN_CLAIM_EVENTUALLY)
		return (struct gn_property){ eventuals[c->eventual].name, c->title, .is_eventual = true };
	struct gn_property p = { c->kind->finding, c->title, gn_check_pings(c), counts,
				 .is_relative = c->percentile || (m && m->unit == GN_IN_FRACTION) };

	if (c->kind->needs == GN_WITH_VERIFY && !c->has_title && !c->subject && !c->bound)
		p.title = "no acknowledged write is lost";
	if (m && gn_check_forbids_wrong_data(c)) {
		p.is_about_lost_writes = m->needs == GN_WITH_VERIFY;
		p.is_about_reads = m->of_history;
	}
	return p;
}

static uint32_t add_property(struct gn_subject *s, struct gn_property property)
{
	s->properties[s->n_properties] = property;
	return s->n_properties++;
}

static bool has_undo(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_operations; i++)
		if (t->operations[i].has_undo)
			return true;
	return false;
}

/* Assertions come last, so that a worker of an older version gives the checks the same indexes. If the checks
 * leave no room for that property, outcome.c treats a violation like an assertion that it could not read. */
static int list_properties(struct gn_subject *s, struct gn_err *err)
{
	static const struct gn_property crash = { "crash", "no program crashes", .is_eventual = false },
					command = { "command", "every scheduled command succeeds",
						    .is_eventual = true },
					undo = { "undo", "every operation can be undone",
						 .is_eventual = true },
					assertion = { "assertion", "no assertion is violated",
						      .is_eventual = false };
	const struct gn_topology *t = s->topology;

	s->crash = s->retest.ignores_crashes ? GN_NONE : add_property(s, crash);
	s->command = t->n_commands ? add_property(s, command) : GN_NONE;
	s->undo = has_undo(t) ? add_property(s, undo) : GN_NONE;
	s->first_check = s->n_properties;
	if (s->first_check + t->n_checks > GN_PROPERTIES_MAX)
		return gn_fail(err, -EINVAL,
			       "a hunt can judge at most %d properties, but this topology has %u with the "
			       "default ones; remove some of its checks",
			       GN_PROPERTIES_MAX, s->first_check + t->n_checks);
	for (uint32_t i = 0; i < t->n_checks; i++)
		add_property(s, property_of(&t->checks[i]));
	const bool judges_assertions = gn_has_programs(t) && s->n_properties < GN_PROPERTIES_MAX;

	s->assertion = judges_assertions ? add_property(s, assertion) : GN_NONE;
	return 0;
}

const char *gn_property_label(const struct gn_subject *s, uint32_t property)
{
	return property < s->first_check || property == s->assertion
		       ? s->properties[property].name
		       : s->topology->checks[property - s->first_check].title;
}

/* A correct program may exceed a limit of time or of errors if a fault lasts longer than the file allows. */
static struct gn_retest_plan plan_retest(const struct gn_topology *t, const struct gn_subject_options *o)
{
	struct gn_retest_plan p = o->retest ? *o->retest : t->hunt->retest;

	p.time = !o->live			   ? GN_RETEST_SIMULATED
		 : gn_is_virtual_kernel(o->kernel) ? GN_RETEST_VIRTUAL
						   : GN_RETEST_REAL;
	if (!o->retest)
		p.ignores_crashes = t->hunt->ignored & GN_PROPERTY_CRASHES;
	p.lengthens &= !t->hunt->longest;
	for (const struct gn_check *c = t->checks; c < t->checks + t->n_checks; c++)
		p.lengthens &= c->kind->claim != GN_CLAIM_BOUND || gn_check_forbids_wrong_data(c);
	return p;
}

/* Look up the metric that the options of @s name. Return: 0 or -EINVAL. */
static int choose_metric(struct gn_subject *s, struct gn_err *err)
{
	const char *name = s->options.metric;
	struct gn_word_list usable = { .n = 0 };

	for (const struct gn_metric *m = gn_metrics; m < gn_metrics + GN_METRICS; m++) {
		if (!(m->uses & GN_FOR_HUNT) || !gn_topology_has(s->topology, m->needs, NULL))
			continue;
		gn_word_list_add(&usable, m->option);
		if (strcasecmp(m->option, name))
			continue;
		s->metric = m;
		s->metric_title = m->worst ? m->worst : m->title;
		s->metric_is_time = m->unit == GN_IN_NS;
		return 0;
	}
	return gn_fail(err, -EINVAL, "--maximize %s: this topology has no such metric; %s%s", name,
		       usable.n ? "use one of " : "add events, clients or states to it", usable.text);
}

/* ---- the subject ---- */

/* All trials inherit the images, even if a name refers to another image later. */
static int load_images(const struct gn_subject *s, struct gn_err *err)
{
	if (!s->options.live || !gn_first_container(s->topology))
		return 0;
	const int r = s->options.trust ? 0 : gn_live_check_trust(s->topology, err);

	return r ? r : gn_environment_load_images(s->topology, s->options.kernel, err);
}

int gn_subject_new(const struct gn_topology *t, const struct gn_subject_options *o, struct gn_subject **ret,
		   struct gn_err *err)
{
	if (t->until_done && !t->hunt->has_duration && !o->retest)
		return gn_fail(err, -EINVAL,
			       "%s: a hunt needs runs of a fixed length; add the key \"duration\", or use "
			       "--set duration=30s",
			       t->hunt->place);
	struct gn_subject *s = gn_alloc(1, sizeof(*s));

	s->options = *o;
	s->retest = plan_retest(t, o);
	/* The resolved topology already contains the effects of the other options. */
	s->load = (struct gn_load_options){ .file = o->load.file ? o->load.file : "topology.yaml",
					    .root = o->load.root,
					    .find_protocol = o->load.find_protocol,
					    .protocol_at = o->load.protocol_at,
					    .profile_dir = o->load.profile_dir,
					    .read_table = o->load.read_table,
					    .is_replay = o->load.is_replay,
					    .live = o->live };
	int r = derive_topology(s, t, err);

	if (!r)
		r = list_properties(s, err);
	if (!r && o->metric)
		r = choose_metric(s, err);
	if (!r)
		r = load_images(s, err);
	if (r)
		gn_subject_free(s);
	else
		*ret = s;
	return r;
}

struct gn_subject *gn_subject_free(struct gn_subject *s)
{
	if (!s)
		return NULL;
	gn_topology_free(s->topology);
	free(s->head);
	free(s->real_head);
	free(s->entries);
	free(s);
	return NULL;
}

int gn_subject_hash(const struct gn_subject *s, uint64_t *ret, struct gn_err *err)
{
	const struct gn_subject_options *o = &s->options;
	const char *const options[] = { o->live ? "live" : "sim", s->metric_title, o->kernel, o->shaper };
	struct gn_sha256 digest;
	const int r = gn_topology_digest(s->topology, &digest);

	if (r)
		return gn_fail(err, r, "cannot read the files of the topology: %s", strerror(-r));
	*ret = gn_hash_bytes(GN_HASH_START, &digest, sizeof(digest));
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++) {
		const char *text = options[i] ? options[i] : "auto";

		*ret = gn_hash_bytes(*ret, text, strlen(text) + 1);
	}
	return 0;
}
