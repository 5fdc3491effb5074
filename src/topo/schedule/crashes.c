/* SPDX-License-Identifier: MIT */
#include "topo/schedule/crashes.h"

#include <signal.h>
#include <string.h>
#include <strings.h>

#include "topo/ethernet/ethernet.h"

static const char *verb_name(const struct gn_schedule *s)
{
	return gn_schema_action()->keys[s->verb].name;
}

/* Check that all targets of @a have a program. @what is the key or action that needs one. */
static bool check_programs(struct gn_schedule *s, const struct gn_action *a, const char *what,
			   struct gn_location place)
{
	const struct gn_topology *t = &s->p->t;
	char text[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < a->n_targets; i++) {
		if (t->nodes && t->nodes[a->targets[i]].program)
			continue;
		gn_diag_error(s->p->diag, place,
			      "\"%s\" applies only to a program, but %s has no \"command\"", what,
			      gn_node_name(t, a->targets[i], text));
		return false;
	}
	return true;
}

/* Like gn_schedule_nodes(), but refuse switches and hubs. */
static int find_hosts(struct gn_schedule *s, const struct gn_field *f, const uint32_t **ret, uint32_t *ret_n)
{
	const struct gn_node *nodes = s->p->t.nodes;
	const int r = gn_schedule_nodes(s, f, ret, ret_n);

	for (uint32_t i = 0; r == 0 && nodes && i < *ret_n; i++) {
		if (!gn_bridges(nodes[(*ret)[i]].kind))
			continue;
		gn_diag_error(s->p->diag, f->at->loc,
			      "the action \"%s\" applies only to hosts and routers, and %s is neither; use "
			      "\"down\" on its links",
			      verb_name(s), nodes[(*ret)[i]].name);
		*ret_n = 0;
	}
	return r;
}

/* ---- power ---- */

/* Return what would keep its state in @node through a power loss, or NULL. */
static const char *lasting_state(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *setup = t->ethernet && t->ethernet->setups ? &t->ethernet->setups[node] : NULL;

	if (setup && setup->forwards && t->ethernet->routing == GN_ROUTING_OSPF)
		return "OSPF daemon";
	for (uint32_t i = 0; setup && i < setup->n_interfaces; i++) {
		if (setup->interfaces[i].dhcp)
			return "DHCP server";
		if (setup->interfaces[i].masquerade || setup->interfaces[i].n_forwards)
			return "NAT";
	}
	return NULL;
}

static bool check_stateless(struct gn_planning *p, const struct gn_action *a, struct gn_location place)
{
	for (uint32_t i = 0; a->what == GN_ACTION_POWER_OFF && i < a->n_targets; i++) {
		const char *state = lasting_state(&p->t, a->targets[i]);

		if (!state)
			continue;
		gn_diag_error(
			p->diag, place,
			"cannot power off %s, because its %s would keep its state; use \"down\" on its links",
			p->t.nodes[a->targets[i]].name, state);
		return false;
	}
	return true;
}

int gn_planning_power(struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (const struct gn_action *a = p->t.actions; a < p->t.actions + p->t.n_actions; a++)
		if (a->entry && !check_stateless(p, a, entries[a->entry - 1].shape.raw.loc))
			break;
	return 0;
}

int gn_schedule_power(struct gn_schedule *s)
{
	const struct gn_field *f = &s->raw->verb[s->verb];
	struct gn_action a = { .what = s->verb == GN_VERB_POWER_OFF ? GN_ACTION_POWER_OFF
								    : GN_ACTION_POWER_ON,
			       .target = gn_schedule_text(s, f->at),
			       .detail = "" };
	const int r = find_hosts(s, f, &a.targets, &a.n_targets);

	if (r || !a.n_targets)
		return r;
	check_stateless(s->p, &a,
			f->at->loc); /* a file's services are planned later; see gn_planning_power() */
	struct gn_action end = a;

	end.what = GN_ACTION_POWER_ON;
	return gn_schedule_add_fault(s, a, end);
}

/* ---- connections ---- */

int gn_schedule_reset_connections(struct gn_schedule *s)
{
	const struct gn_field *f = &s->raw->verb[s->verb], *peer = &s->raw->peer, *port = &s->raw->port;
	const char *peers = peer->at ? gn_schedule_text(s, peer->at) : "";
	struct gn_action a = { .at = s->raw->at.number,
			       .what = GN_ACTION_RESET_CONNECTIONS,
			       .value = port->at ? port->number : 0,
			       .target = gn_schedule_text(s, f->at) };
	int r = peers ? find_hosts(s, f, &a.targets, &a.n_targets) : -ENOMEM;

	if (r == 0 && peer->at)
		r = find_hosts(s, peer, &a.peers, &a.n_peers);
	if (r || !a.n_targets || (peer->at && !a.n_peers))
		return r;
	a.detail = gn_arena_format(&s->p->arena, "%s%s%s%s%s", peer->at ? "peer " : "", peers,
				   peer->at && port->at ? ", " : "", port->at ? "port " : "",
				   port->at ? port->at->text : "");
	return gn_schedule_add(s, &a);
}

/* ---- signals ---- */

static const struct named_signal {
	const char *name;
	int number;
	const char *verb; /* the action to use instead, or NULL */
} signals[] = {
	{ "HUP", SIGHUP, NULL },       { "INT", SIGINT, NULL },	     { "QUIT", SIGQUIT, NULL },
	{ "ABRT", SIGABRT, NULL },     { "BUS", SIGBUS, NULL },	     { "SEGV", SIGSEGV, NULL },
	{ "USR1", SIGUSR1, NULL },     { "USR2", SIGUSR2, NULL },    { "PIPE", SIGPIPE, NULL },
	{ "ALRM", SIGALRM, NULL },     { "TERM", SIGTERM, NULL },    { "WINCH", SIGWINCH, NULL },
	{ "KILL", SIGKILL, "kill" },   { "STOP", SIGSTOP, "pause" }, { "TSTP", SIGTSTP, "pause" },
	{ "CONT", SIGCONT, "resume" },
};

/* Return the signal that @f names, with or without the prefix SIG, or NULL after reporting an error. */
static const struct named_signal *find_signal(struct gn_schedule *s, const struct gn_field *f)
{
	const char *name = f->text + (strncasecmp(f->text, "SIG", 3) ? 0 : 3);
	struct gn_word_list names = { .n = 0 };

	for (const struct named_signal *k = signals; k < signals + GN_ARRAY_LEN(signals); k++) {
		if (!k->verb)
			gn_word_list_add(&names, k->name);
		if (strcasecmp(name, k->name))
			continue;
		if (k->verb)
			gn_diag_error(s->p->diag, f->at->loc,
				      "use the action \"%s\" instead of the signal %s", k->verb, k->name);
		return k->verb ? NULL : k;
	}
	gn_diag_error(s->p->diag, f->at->loc, "cannot send the signal \"%s\"; use one of %s", f->text,
		      names.text);
	return NULL;
}

int gn_schedule_signal(struct gn_schedule *s)
{
	const struct named_signal *signal = find_signal(s, &s->raw->verb[s->verb]);
	const struct gn_field *node = &s->raw->node;
	struct gn_action a = { .at = s->raw->at.number,
			       .what = GN_ACTION_SIGNAL,
			       .target = gn_schedule_text(s, node->at) };
	const int r = gn_schedule_nodes(s, node, &a.targets, &a.n_targets);

	if (r || !signal || !a.n_targets || !check_programs(s, &a, "signal", node->at->loc))
		return r;
	a.value = (uint64_t)signal->number;
	a.detail = signal->name;
	return gn_schedule_add(s, &a);
}

/* ---- wipe, and expect: crash ---- */

/* The options of these actions apply to the start after `for:`. */
static bool stops_program(enum gn_verb verb)
{
	return verb == GN_VERB_KILL || verb == GN_VERB_LEAVE || verb == GN_VERB_POWER_OFF;
}

static bool expects_crash(const struct gn_raw_action *raw)
{
	return raw->expect.at && !raw->expect.items && raw->expect.number == GN_EXPECTED_CRASH;
}

void gn_schedule_set_crash_options(const struct gn_schedule *s, struct gn_action *a)
{
	if (a->ends != stops_program(s->verb))
		return;
	a->wipes = s->raw->wipe.number;
	a->expects_crash = expects_crash(s->raw);
	if (a->wipes)
		a->detail = "wipe";
}

static void check_option(struct gn_schedule *s, size_t first, const struct gn_field *f, const char *what)
{
	if (first == s->n || !check_programs(s, &s->drafts[first].action, what, f->at->key_loc))
		return;
	if (stops_program(s->verb) && (first + 1 == s->n || !s->drafts[first + 1].action.ends))
		gn_diag_error(s->p->diag, f->at->key_loc,
			      "with the action \"%s\", \"%s\" applies when the program starts again; %s",
			      verb_name(s), what,
			      s->raw->lasting.at ? "make \"for\" end before the run does"
						 : "add the key \"for\"");
}

void gn_schedule_check_crash_options(struct gn_schedule *s, size_t first)
{
	const struct gn_raw_action *raw = s->raw;

	if (raw->wipe.number)
		check_option(s, first, &raw->wipe, "wipe");
	if (raw->expect.at && s->verb == GN_VERB_RUN && expects_crash(raw))
		gn_diag_error(s->p->diag, raw->expect.at->loc,
			      "\"expect: crash\" applies to faults; for a command, write \"expect: fail\"");
	else if (raw->expect.at && s->verb != GN_VERB_RUN && !expects_crash(raw))
		gn_diag_error(s->p->diag, raw->expect.at->loc,
			      "with the action \"%s\", the key \"expect\" accepts only the value crash",
			      verb_name(s));
	else if (expects_crash(raw))
		check_option(s, first, &raw->expect, "expect: crash");
}
