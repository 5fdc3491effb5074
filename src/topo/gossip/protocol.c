/* SPDX-License-Identifier: MIT */
/* Configures the protocol that `gossip:` names: finds it, decodes its parameters and the common settings such
 * as the clock and `forget`, and lets the protocol validate the result. */
#include <string.h>

#include "topo/gossip/gossip.h"

enum { SPARE_EVENTS = 1000, WORD_SIZE = 64 };

static void no_memory(const struct gn_cluster *cluster GN_UNUSED, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){ 0 };
}

const struct gn_protocol gn_programs_protocol = {
	.abi = GN_PROTOCOL_ABI,
	.name = "programs",
	.help = "the nodes' own programs spread the events",
	.sizes = no_memory,
};

static const char *next_protocol(const void *ctx, size_t i)
{
	const struct gn_load_options *o = ctx;
	const struct gn_protocol *q = o->protocol_at(i);

	return q ? q->name : NULL;
}

/* Return the configuration to suggest for a name taken from a product or a paper, or NULL. */
static const char *suggested_protocol(const char *name)
{
	if (gn_has_word("serf consul nomad hashicorp", name))
		return "memberlist, with membership: true";
	return strcmp(name, "lifeguard") ? NULL : "swim, with lifeguard: true";
}

static void unknown_protocol(struct gn_planning *p, const struct gn_yaml *y)
{
	const struct gn_load_options *o = p->options;
	struct gn_word_list list = { .n = 0 };
	size_t n = 0;

	for (; o->protocol_at(n); n++)
		gn_word_list_add(&list, o->protocol_at(n)->name);
	const char *nearest = gn_diag_suggest(p->diag, y->text, next_protocol, o, n);

	if (suggested_protocol(y->text))
		gn_value_error(p, y, "unknown protocol \"%s\"; use %s", y->text, suggested_protocol(y->text));
	else if (strchr(y->text, '.')) /* file names usually have a dot, protocol names never */
		gn_value_error(p, y, "unknown protocol \"%s\"; a plugin's path needs a slash: ./%s", y->text,
			       y->text);
	else if (*nearest)
		gn_value_error(p, y, "unknown protocol \"%s\"%s", y->text, nearest);
	else
		gn_value_error(p, y, "unknown protocol \"%s\"; expected one of %s", y->text, list.text);
}

/* Return the protocol, or NULL after reporting an error. */
static const struct gn_protocol *find_protocol(struct gn_planning *p, const struct gn_field *written)
{
	const struct gn_yaml y = { .text = written->text }, *at = written->at ? written->at : &y;
	bool is_path = strchr(written->text, '/');
	const char *name = is_path ? gn_yaml_path(p->reader, at) : written->text;
	const struct gn_protocol *found = NULL;
	struct gn_err err = { 0 };

	if (!p->options->find_protocol(name, &found, &err))
		return found;
	if (is_path)
		gn_value_error(p, at, "%s", err.text);
	else
		unknown_protocol(p, at);
	return NULL;
}

/* Return the `gossip:` key named @name, or NULL if there is none or a protocol parameter shadows it. */
static const struct gn_key *find_key(const struct gn_protocol *q, const char *name)
{
	const struct gn_key *k = gn_key_find(&gn_gossip_schema, name);

	return k && k->shadowable && gn_parameter_find(q, name) ? NULL : k;
}

/* Report an unknown key that has no close match, and list the valid keys. */
static void list_keys(struct gn_planning *p, const struct gn_protocol *q, const struct gn_yaml *y)
{
	struct gn_word_list keys = { .n = 0 }, parameters = { .n = 0 };

	for (size_t i = 0; i < gn_gossip_schema.n; i++)
		gn_word_list_add(&keys, gn_gossip_schema.keys[i].name);
	for (size_t i = 0; i < q->n_parameters; i++)
		gn_word_list_add(&parameters, q->parameters[i].name);
	gn_key_error(p, y, "unknown key \"%s\"; gossip accepts %s; protocol %s accepts %s", y->key, keys.text,
		     q->name, parameters.n ? parameters.text : "no parameters");
}

/* Convert a Go-style name such as ProbeInterval to probe_interval. */
static void snake_case(const char *word, char ret[WORD_SIZE])
{
	size_t n = 0;

	for (const char *c = word; *c && n + 2 < WORD_SIZE; c++) {
		if (*c >= 'A' && *c <= 'Z' && n && ret[n - 1] != '_')
			ret[n++] = '_';
		ret[n++] = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : *c;
	}
	ret[n] = '\0';
}

/* Report a key that belongs to another protocol or is a synonym of a `gossip:` key. Return whether it was
 * reported. */
static bool report_misplaced_key(struct gn_planning *p, const struct gn_protocol *q, const struct gn_yaml *y,
				 const char *name)
{
	const struct gn_key *meant = gn_key_find_synonym(&gn_gossip_schema, name);
	const struct gn_cluster cluster = gn_cluster_of(&p->t);
	const bool keeps = gn_tracks_membership(q, &cluster);
	struct gn_word_list owners = { .n = 0 };
	const struct gn_protocol *other;

	for (size_t i = 0; (other = p->options->protocol_at(i)); i++) {
		const struct gn_parameter *k = gn_parameter_find(other, name);

		if (k)
			gn_word_list_add(&owners, other->name);
		if (k && keeps && other->membership_parameter == k - other->parameters &&
		    gn_is_membership_param(other, other->membership_parameter)) {
			gn_key_error(p, y, "protocol %s always tracks membership; remove the key \"%s\"",
				     q->name, y->key);
			return true;
		}
	}
	if (meant && (keeps || !owners.n))
		gn_key_error(p, y, GN_SYNONYM_FORMAT, y->key, meant->name, meant->help);
	else if (owners.n)
		gn_key_error(p, y, "protocol %s has no parameter \"%s\"; it is a parameter of %s", q->name,
			     y->key, owners.text);
	return meant || owners.n;
}

static void unknown_key(struct gn_planning *p, const struct gn_protocol *q, const struct gn_yaml *y)
{
	char name[WORD_SIZE];

	snake_case(y->key, name);
	if (!gn_parameter_find(q, name) && report_misplaced_key(p, q, y, name))
		return;
	const char *last = strrchr(name, '_');

	if (last && gn_parameter_find(q, last + 1)) /* suggest "nodes" for GossipNodes */
		memmove(name, last + 1, strlen(last));
	const char *key = GN_SUGGEST(p->diag, name, gn_gossip_schema.keys, gn_gossip_schema.n, name);
	const char *parameter = GN_SUGGEST(p->diag, name, q->parameters, q->n_parameters, name);

	if (*key)
		gn_key_error(p, y, "unknown key \"%s\"%s", y->key, key);
	else if (*parameter)
		gn_key_error(p, y, "protocol %s has no parameter \"%s\"%s", q->name, y->key, parameter);
	else
		list_keys(p, q, y);
}

/* Decode a protocol parameter. Unlike other numbers in a topology, a parameter can be negative. */
static void decode_parameter(struct gn_planning *p, const struct gn_parameter *k, const struct gn_yaml *y,
			     int64_t *ret)
{
	static const enum gn_type type_of[] = {
		[GN_PARAMETER_WHOLE] = GN_TYPE_UINT,	    [GN_PARAMETER_DECIMAL] = GN_TYPE_DECIMAL,
		[GN_PARAMETER_DURATION] = GN_TYPE_DURATION, [GN_PARAMETER_CHOICE] = GN_TYPE_CHOICE,
		[GN_PARAMETER_SWITCH] = GN_TYPE_BOOL,	    [GN_PARAMETER_MESSAGE] = GN_TYPE_UINT,
	};
	const struct gn_key key = { .name = k->name,
				    .help = k->help,
				    .type = type_of[k->type],
				    .max = UINT64_MAX,
				    .choices = k->choices };
	bool negative = k->min < 0 && y->kind == GN_YAML_SCALAR && *y->text == '-';
	struct gn_yaml size = *y;
	struct gn_field f = { 0 };
	char min[GN_PARAMETER_TEXT], max[GN_PARAMETER_TEXT];

	if (negative)
		size.text++;
	if (!gn_schema_decode(&key, &size, &f, p->diag))
		return;
	int64_t value = negative ? (int64_t)-f.number : (int64_t)f.number;
	bool fits = negative ? f.number <= (uint64_t)INT64_MAX + 1 : f.number <= INT64_MAX;
	bool is_number = k->type != GN_PARAMETER_CHOICE && k->type != GN_PARAMETER_SWITCH;

	if (fits && (!is_number || (value >= k->min && value <= k->max)))
		*ret = value;
	else
		gn_value_error(p, y, "%s must be from %s to %s, not %s", k->name,
			       gn_parameter_text(k, k->min, min), gn_parameter_text(k, k->max, max), y->text);
}

const struct gn_yaml *gn_gossip_written(const struct gn_planning *p, const char *key)
{
	const struct gn_yaml *gossip = p->raw->gossip.at;

	return gossip && gossip->kind == GN_YAML_MAP ? gn_yaml_get(gossip, key) : NULL;
}

static bool applies(const struct gn_planning *p, const struct gn_protocol *q, const struct gn_preset *preset,
		    const int64_t *values)
{
	const struct gn_parameter *k = preset->parameter ? gn_parameter_find(q, preset->parameter) : NULL;

	return !preset->parameter ||
	       (k && gn_gossip_written(p, k->name) && values[k - q->parameters] == preset->is);
}

/* Apply the protocol's presets to the settings that the topology does not specify. */
static void apply_presets(struct gn_planning *p, const struct gn_protocol *q, int64_t *values)
{
	for (uint32_t i = 0; q->abi >= GN_ABI_MEMBERSHIP && i < q->n_presets; i++) {
		const struct gn_preset *preset = &q->presets[i];
		const struct gn_parameter *k = gn_parameter_find(q, preset->key);

		if (gn_gossip_written(p, preset->key) || !applies(p, q, preset, values))
			continue;
		if (k)
			values[k - q->parameters] = preset->value;
		else
			p->t.gossip.period = (gn_dur)preset->value;
	}
}

/* Plan and validate the keys that apply only with membership tracking. */
static void plan_membership(struct gn_planning *p, const struct gn_raw_gossip *g, const struct gn_protocol *q)
{
	const struct gn_cluster cluster = gn_cluster_of(&p->t);
	const bool keeps = gn_tracks_membership(q, &cluster);
	const struct gn_key *join = g->join.at ? find_key(q, "join") : NULL;

	for (uint32_t i = 0; !keeps && i < q->n_parameters; i++) {
		const struct gn_yaml *y = gn_gossip_written(p, q->parameters[i].name);

		if (y && gn_is_membership_param(q, i) && i != q->membership_parameter)
			gn_key_error(p, y, "the protocol parameter \"%s\" requires \"%s: true\"", y->key,
				     q->parameters[q->membership_parameter].name);
	}
	if (join && !keeps)
		gn_key_error(p, g->join.at,
			     "protocol %s does not support the key \"join\"; use the "
			     "protocol swim, or memberlist with \"membership: true\"",
			     q->name);
	else if (join && !p->members_invalid)
		gn_planning_join(p, join, g->join.at);
}

/* Decode the protocol's parameters: all keys under `gossip:` that gossipnet itself does not define. */
static void plan_parameters(struct gn_planning *p, const struct gn_protocol *q)
{
	const struct gn_yaml *gossip = p->raw->gossip.at;
	const struct gn_raw_gossip *raw = p->raw->gossip.items;
	int64_t *values = gn_arena_alloc(&p->arena, (q->n_parameters + 1u) * sizeof(*values));

	p->t.gossip.parameters = values;
	for (uint32_t i = 0; i < q->n_parameters; i++) {
		values[i] = q->parameters[i].value;
		if (find_key(q, q->parameters[i].name))
			gn_diag_error(p->diag, gn_location_of(&raw->protocol, &raw->raw),
				      "the parameter of protocol %s named \"%s\" clashes "
				      "with a gossip key; rename it",
				      q->name, q->parameters[i].name);
	}
	for (const struct gn_yaml *y = gossip && gossip->kind == GN_YAML_MAP ? gossip->first : NULL; y;
	     y = y->next) {
		const struct gn_parameter *k = gn_parameter_find(q, y->key);

		if (find_key(q, y->key))
			continue;
		if (k)
			decode_parameter(p, k, y, &values[k - q->parameters]);
		else
			unknown_key(p, q, y);
	}
	apply_presets(p, q, values);
	plan_membership(p, raw, q);
}

/* Return the part of @text between a prefix and a suffix, copied to the arena, or NULL if they do not
 * match. */
static const char *between(struct gn_planning *p, const char *text, const char *prefix, const char *suffix)
{
	size_t n = strlen(text), b = strlen(prefix), e = strlen(suffix);

	if (n < b + e || strncmp(text, prefix, b) || strcmp(text + n - e, suffix))
		return NULL;
	return gn_arena_copy(&p->arena, text + b, n - b - e);
}

/* Parse the text form of `forget:`, such as "after 3 rounds", into the map form. Return false after
 * reporting an error. */
static bool read_rule(struct gn_planning *p, const struct gn_field *forget, struct gn_raw_forget *ret)
{
	const struct gn_schema *s = &gn_forget_schema;
	struct gn_field *const fields[] = { &ret->after, &ret->lost_interest };
	const char *number[] = {
		between(p, forget->text, "after ", " rounds"),
		between(p, forget->text, "lost interest with probability ", ""),
	};

	if (!number[0])
		number[0] = between(p, forget->text, "after ", " round");
	for (size_t i = 0; i < GN_ARRAY_LEN(fields); i++) {
		struct gn_yaml y = *forget->at;

		if (!number[i])
			continue;
		y.text = number[i];
		fields[i]->at = forget->at;
		return gn_schema_decode(&s->keys[i], &y, fields[i], p->diag);
	}
	if (!strcmp(forget->text, "never"))
		return true;
	gn_value_error(p, forget->at,
		       "\"forget\" must be \"never\", \"after N rounds\" or "
		       "\"lost interest with probability P\", not \"%s\"",
		       forget->text);
	return false;
}

static bool forgets(const struct gn_protocol *q)
{
	return q->forgets;
}

static bool fans_out(const struct gn_protocol *q)
{
	return q->fans_out;
}

/* Report a key that protocol @q does not support, and list the protocols for which @supports returns true. */
static void report_unsupported_key(struct gn_planning *p, const struct gn_protocol *q,
				   const struct gn_yaml *y, bool (*supports)(const struct gn_protocol *q))
{
	const struct gn_protocol *other;
	struct gn_word_list list = { .n = 0 };

	for (size_t i = 0; (other = p->options->protocol_at(i)); i++) {
		if (supports(other))
			gn_word_list_add(&list, other->name);
	}
	gn_key_error(p, y, "protocol %s does not support the key \"%s\"; use one of %s", q->name, y->key,
		     list.text);
}

static void plan_forget(struct gn_planning *p, const struct gn_raw_gossip *g, const struct gn_protocol *q)
{
	const struct gn_yaml *y = g->forget.at;
	struct gn_raw_forget rule = { 0 };

	if (!y || g->forget.bad)
		return;
	if (y->kind == GN_YAML_MAP)
		rule = *(const struct gn_raw_forget *)g->forget.items;
	else if (!read_rule(p, &g->forget, &rule))
		return;
	if (rule.raw.bad)
		return;
	if (y->kind == GN_YAML_MAP && !rule.after.at == !rule.lost_interest.at)
		gn_value_error(p, y, "\"forget\" needs one of the keys \"after\" and \"lost_interest\"%s",
			       rule.after.at ? ", not both" : "");
	else if ((rule.after.at || rule.lost_interest.at) && q && !q->forgets)
		report_unsupported_key(p, q, y, forgets);
	p->t.gossip.forget_after = (uint32_t)rule.after.number;
	p->t.gossip.lost_interest_ppm = (uint32_t)rule.lost_interest.number;
}

/* Validate the memory sizes that a protocol requests, and return an error message or NULL. The limit
 * prevents overflow when the sizes are added up. */
static const char *check_sizes(const struct gn_protocol *q, const struct gn_sizes *sizes)
{
	if (sizes->head > GN_SIZE_MAX || sizes->body > GN_SIZE_MAX || sizes->shared > GN_SIZE_MAX)
		return "sizes() requests more than GN_SIZE_MAX bytes (1 TiB)";
	return q->tagged && !sizes->head ? "the protocol is tagged, but sizes() requests no head for the tag"
					 : NULL;
}

/* Format the value of the parameter that the message @why mentions, such as " (probe_timeout is 500ms)".
 * The value may be a default that the user has never seen. */
static const char *mentioned_value(const struct gn_planning *p, const char *why, char ret[2 * WORD_SIZE])
{
	const struct gn_protocol *q = p->t.gossip.protocol;
	char value[GN_PARAMETER_TEXT];

	*ret = '\0';
	for (uint32_t i = 0; i < q->n_parameters && !*ret; i++) {
		const struct gn_parameter *k = &q->parameters[i];
		const char *at = strstr(why, k->name);

		if (at && at[strlen(k->name)] == ' ')
			snprintf(ret, 2 * WORD_SIZE, " (%s is %s)", k->name,
				 gn_parameter_text(k, p->t.gossip.parameters[i], value));
	}
	return ret;
}

int gn_planning_prepare(struct gn_planning *p)
{
	char value[2 * WORD_SIZE];
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_protocol *q = p->t.gossip.protocol;
	const struct gn_cluster cluster = gn_cluster_of(&p->t);
	struct gn_sizes sizes = { 0 };

	q->sizes(&cluster, &sizes);
	const char *why = check_sizes(q, &sizes);

	if (!why && q->prepare) {
		GN_CLEANUP(gn_free_p) void *shared = calloc(1, sizes.shared + 1); /* aligned to 16 */

		if (!shared)
			return -ENOMEM;
		why = q->prepare(&cluster, shared);
	}
	if (why)
		gn_diag_error(p->diag, gn_location_of(&g->protocol, &g->raw), "%s: %s%s", q->name, why,
			      mentioned_value(p, why, value));
	return 0;
}

/* Return the value of a key that a protocol parameter can shadow. A shadowed or unset key has its default
 * value. */
static uint64_t number_of(struct gn_planning *p, const struct gn_protocol *q, const char *name,
			  const struct gn_field *written)
{
	const struct gn_key *k = written->at ? find_key(q, name) : NULL;
	struct gn_field f = { 0 };

	return k && gn_schema_decode(k, written->at, &f, p->diag) ? f.number : written->number;
}

/* Return the number of spare events. The default for a plugin is 0, because a plugin may do work for every
 * possible event. */
static uint32_t spare_events(struct gn_planning *p, const struct gn_protocol *q,
			     const struct gn_field *written)
{
	if (written->at && find_key(q, "spare_events"))
		return (uint32_t)number_of(p, q, "spare_events", written);
	for (size_t i = 0; p->options->protocol_at(i); i++)
		if (p->options->protocol_at(i) == q)
			return SPARE_EVENTS;
	return q == &gn_programs_protocol ? SPARE_EVENTS : 0;
}

int gn_planning_gossip(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const bool programs = p->t.gossip.by_programs || !p->t.gossip.n_members;
	const struct gn_protocol *q = programs		? &gn_programs_protocol
				      : g->protocol.bad ? NULL
							: find_protocol(p, &g->protocol);

	p->t.gossip.protocol = q;
	p->t.gossip.fanout = (uint32_t)g->fanout.number;
	p->t.gossip.period = g->period.number;
	p->t.gossip.clock = (enum gn_clock)g->clock.number;
	p->t.gossip.avoid_last = g->memory.number;
	if (programs) { /* keys.c has already rejected the keys that do not apply */
		p->t.gossip.port = (uint16_t)g->port.number;
		p->t.gossip.spare_events = spare_events(p, q, &g->spare_events);
		return 0;
	}
	if (q && !q->fans_out && g->fanout.at && !g->fanout.bad && g->fanout.number != 1)
		report_unsupported_key(p, q, g->fanout.at, fans_out);
	plan_forget(p, g, q);
	/* The parameters cannot be validated without the protocol. */
	if (!q)
		return 0;
	p->t.gossip.port = (uint16_t)number_of(p, q, "port", &g->port);
	p->t.gossip.congestion_control =
		(enum gn_congestion_control)number_of(p, q, "congestion_control", &g->congestion_control);
	p->t.gossip.shares_processes = number_of(p, q, "processes", &g->processes);
	p->t.gossip.spare_events = spare_events(p, q, &g->spare_events);
	plan_parameters(p, q);
	return 0;
}
