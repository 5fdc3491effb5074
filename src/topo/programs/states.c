/* SPDX-License-Identifier: MIT */
/* Plans the key `state`: which nodes report a state such as "leader", and how it is read from their output or
 * polled. */
#include <string.h>

#include "topo/programs/programs.h"
#include "topo/states.h"

/* A reply has several lines, which may end in CR LF. */
#define REPLY_OPTIONS "(*ANYCRLF)(?m)"
#define FIRST_LINE    "\\S.*"

static bool check_keys(struct gn_planning *p, const struct gn_raw_node_state *s)
{
	const struct gn_yaml *polling[] = { s->every.at, s->timeout.at, s->match.at, s->otherwise.at };

	if (!!s->output.at + !!s->exchange.of[GN_EXCHANGE_COMMAND].at +
		    !!s->exchange.of[GN_EXCHANGE_HTTP].at !=
	    1) {
		gn_diag_error(p->diag, s->raw.loc,
			      "a state needs exactly one of the keys \"output\", \"command\" and \"http\"");
		return false;
	}
	for (size_t i = 0; s->output.at && i < GN_ARRAY_LEN(polling); i++)
		if (polling[i])
			gn_key_error(p, polling[i],
				     "the key \"%s\" applies only to a state that is polled with "
				     "\"command\" or \"http\"; remove it",
				     polling[i]->key);
	return true;
}

static void check_template(struct gn_planning *p, const struct gn_field *as, uint32_t groups)
{
	for (const char *s = as->at ? strchr(as->text, '$') : NULL; s; s = strchr(s + 1, '$')) {
		if (s[1] < '0' || s[1] > '9' || (uint32_t)(s[1] - '0') <= groups)
			continue;
		gn_value_error(p, as->at,
			       "\"as\" uses $%c, but the regular expression has %u group%s; put the "
			       "wanted part in parentheses",
			       s[1], groups, groups == 1 ? "" : "s");
		return;
	}
}

static void plan_pattern(struct gn_planning *p, const struct gn_raw_node_state *s, struct gn_state_plan *ret)
{
	const struct gn_field *written = s->output.at ? &s->output : &s->match;
	const struct gn_location at = gn_location_of(written, &s->raw);

	ret->pattern = gn_arena_format(&p->arena, "%s%s", s->output.at ? "" : REPLY_OPTIONS,
				       written->at ? written->text : FIRST_LINE);
	if (strstr(ret->pattern, "$EVENT")) {
		gn_diag_error(p->diag, at,
			      "a state's regular expression cannot use $EVENT; write event-\\d+");
		return;
	}
	const int groups = gn_planning_pattern(p, ret->pattern, s->output.at ? "output" : "match", at);

	if (groups >= 0)
		check_template(p, &s->as, (uint32_t)groups);
}

static void plan_values(struct gn_planning *p, const struct gn_raw_node_state *s, struct gn_state_plan *ret)
{
	bool is_role = s->leader.at || s->leaders.at;

	gn_planning_texts(p, &s->rename, &ret->renames, &ret->n_renames);
	for (uint32_t i = 0; i < ret->n_renames; i++) {
		const size_t n = strlen(ret->renames[i].text);

		is_role |= !strcmp(ret->renames[i].text, ret->leader);
		if (!n || n > GN_STATE_VALUE_MAX)
			gn_value_error(p, s->rename.at, "rename: each new value must have 1 to %d bytes",
				       GN_STATE_VALUE_MAX);
	}
	ret->leaders = is_role ? (uint32_t)s->leaders.number : 0;
}

static const struct gn_raw_node_state *find_state(const struct gn_raw_node *n, const char *name)
{
	const struct gn_raw_node_state *states = n->state.items;

	for (uint32_t i = 0; states && i < n->state.n; i++)
		if (!states[i].raw.bad && !strcmp(states[i].name.text, name))
			return &states[i];
	return NULL;
}

/* Compare the state @s of the entry @n with the first state of the same name in the file. */
static void check_same_name(struct gn_planning *p, const struct gn_raw_node *n,
			    const struct gn_raw_node_state *s)
{
	const struct gn_raw_node *other = p->raw->nodes.items;
	const struct gn_raw_node_state *first;

	while (!(first = find_state(other, s->name.text))) /* ends at @n at the latest */
		other++;
	if (first == s || other->raw.bad)
		return;
	if (other == n)
		gn_diag_error(p->diag, s->raw.loc,
			      "the node has two states called \"%s\"; give each its own \"name\"",
			      s->name.text);
	else if (strcmp(first->leader.text, s->leader.text) || first->leaders.number != s->leaders.number)
		gn_diag_error(p->diag, s->raw.loc,
			      "%s has a state called \"%s\" with another \"leader\" or \"leaders\"; use the "
			      "same values, or give each state its own \"name\"",
			      other->name.text, s->name.text);
	else if (!s->name.at && (n->count.at || other->count.at))
		gn_yaml_warn(
			p->reader, s->raw.loc,
			"%s and %s count as one cluster, because their states have the same name; give the "
			"states different names to separate them, or write the same \"name\" in both",
			other->name.text, n->name.text);
}

static void plan_state(struct gn_planning *p, const struct gn_raw_node_state *s, struct gn_state_plan *ret)
{
	*ret = (struct gn_state_plan){
		.name = s->name.text,
		.every = s->every.number,
		.timeout = s->timeout.number,
		.as = s->as.text,
		.otherwise = s->otherwise.text,
		.leader = s->leader.text,
	};
	if (!check_keys(p, s))
		return;
	plan_values(p, s, ret);
	plan_pattern(p, s, ret);

	gn_planning_exchange(p, &s->exchange, "", &ret->poll);
}

static void plan_entry(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_raw_node_state *written = n->state.items;

	if (n->state.n > GN_STATES_MAX) {
		gn_value_error(p, n->state.at, "a node can have at most %d states", GN_STATES_MAX);
		return;
	}
	struct gn_state_plan *states = gn_arena_alloc(&p->arena, n->state.n * sizeof(*states));

	ret->states = states;
	for (uint32_t i = 0; i < n->state.n; i++) {
		if (written[i].raw.bad)
			continue;
		check_same_name(p, n, &written[i]);
		plan_state(p, &written[i], &states[ret->n_states++]);
	}
}

void gn_planning_states(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;

	for (uint32_t i = 0; p->nodes && i < p->raw->nodes.n; i++) {
		const struct gn_raw_node *n = &entries[i];
		struct gn_name name;

		if (n->raw.bad || !n->state.n || !gn_names_resolve(&p->names, n->name.text, &name))
			continue;
		if (p->nodes[name.first].program)
			plan_entry(p, n, (struct gn_program *)p->nodes[name.first].program);
	}
}

bool gn_reports_states(const struct gn_topology *t, uint32_t node, const char *value)
{
	const struct gn_program *program = t->nodes ? t->nodes[node].program : NULL;

	return program && (program->n_states || (program->healthcheck && value && gn_is_health_name(value)));
}
