/* SPDX-License-Identifier: MIT */
/* Plans the schedule's actions on nodes, such as kills, signals, rolls, power losses, file corruption and
 * connection resets: their targets, and their options `wipe`, `ip` and `expect: crash`. */
#include <signal.h>
#include <strings.h>

#include "topo/container.h"
#include "topo/disk.h"
#include "topo/new_addresses.h"
#include "topo/schedule/schedule.h"
#include "topo/schedule/selectors.h"

/* ---- targets ---- */

enum gn_region_part gn_schedule_region_part(const struct gn_schedule *s)
{
	return gn_verb_needs_process(s->verb) ? GN_REGION_PROCESSES : GN_REGION_HOSTS;
}

/* Append the nodes that @written names to @list. Each must have a process if the action needs one. Return
 * false after reporting an error. */
static bool resolve_running(struct gn_schedule *s, const struct gn_field *written, struct gn_name_list *list)
{
	struct gn_planning *p = s->p;

	if (gn_planning_expand(p, written, gn_schedule_region_part(s), list))
		return false;
	const struct gn_name *name = &list->of[list->n - 1];

	for (uint32_t v = name->first; gn_verb_needs_process(s->verb) && gn_name_includes(name, v); v++) {
		if (gn_member_of(&p->t, v) != GN_NONE || (p->t.nodes && p->t.nodes[v].program))
			continue;
		if (!p->members_invalid)
			gn_value_error(p, written->at, "%s has no gossip process or program to act on",
				       GN_NODE_NAME(&p->t, v));
		return false;
	}
	return name->count;
}

uint32_t gn_schedule_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret)
{
	const struct gn_field *names = written->items;
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	uint64_t n = 0;
	bool good = true;

	if (!written->n)
		gn_value_error(s->p, written->at,
			       "the list of nodes is empty; name at least one node for this action");
	for (uint32_t i = 0; i < written->n; i++)
		good &= resolve_running(s, &names[i], &list);
	for (size_t i = 0; i < list.n; i++)
		n += list.of[i].count;
	if (!n || !good || n > UINT32_MAX)
		return 0;
	uint32_t *ids = gn_arena_alloc(&s->p->arena, (n + 1) * sizeof(*ids)), k = 0;

	for (size_t i = 0; i < list.n; i++)
		for (uint32_t j = 0; j < list.of[i].count; j++)
			ids[k++] = list.of[i].first + j;
	*ret = ids;
	return gn_sort_unique_ids(ids, k);
}

const struct gn_field *gn_schedule_targets(const struct gn_schedule *s)
{
	return gn_has_word(gn_verbs[s->verb].needs, "node") ? &s->raw->node : &s->raw->verb[s->verb];
}

/* Report an error, and return false, if the verb cannot act on @node, which @written names. */
static bool check_target(struct gn_schedule *s, const struct gn_field *written, uint32_t node)
{
	const struct gn_verb *verb = &gn_verbs[s->verb];
	const struct gn_topology *t = &s->p->t;

	if (verb->targets == GN_ACTS_ON_HOSTS && gn_bridges(t->nodes[node].kind))
		gn_value_error(s->p, written->at,
			       "the action \"%s\" applies only to hosts and routers, and %s is neither; use "
			       "\"down\" on its links",
			       verb->name, t->nodes[node].name);
	else if (verb->targets == GN_ACTS_ON_GOSSIP && !gn_gossips(t, node))
		gn_value_error(s->p, written->at,
			       "the action \"%s\" works only on gossip processes, but %s runs a program",
			       verb->name, t->nodes[node].name);
	else
		return true;
	return false;
}

/* Like gn_schedule_nodes(), but also refuse a switch or a program if the verb cannot act on one. */
static uint32_t suitable_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret)
{
	const uint32_t n = gn_schedule_nodes(s, written, ret);

	for (uint32_t i = 0; s->p->t.nodes && i < n; i++)
		if (!check_target(s, written, (*ret)[i]))
			return 0;
	return n;
}

/* A host and its sidecars have one power supply. The hosts come first, because they have the links. */
static void add_shared_power(struct gn_schedule *s, struct gn_action *a)
{
	const struct gn_topology *t = &s->p->t;
	GN_CLEANUP(gn_free_p) bool *is_hit = gn_alloc(t->n_nodes, sizeof(*is_hit));
	uint32_t n = 0;

	for (uint32_t i = 0; i < a->n_targets; i++)
		is_hit[gn_network_owner(t, a->targets[i])] = true;
	for (uint32_t v = 0; v < t->n_nodes; v++)
		n += is_hit[gn_network_owner(t, v)];
	uint32_t *ids = gn_arena_alloc(&s->p->arena, (n + 1) * sizeof(*ids));

	a->targets = ids;
	a->n_targets = n;
	for (int sidecars = 0; sidecars < 2; sidecars++)
		for (uint32_t v = 0; v < t->n_nodes; v++)
			if (is_hit[gn_network_owner(t, v)] && gn_is_sidecar(t, v) == sidecars)
				*ids++ = v;
}

/* Initialize @ret as the action of the entry's verb on the nodes that it names. Return false after reporting
 * an error. */
static bool begin_action(struct gn_schedule *s, struct gn_action *ret)
{
	const struct gn_field *written = gn_schedule_targets(s);

	*ret = (struct gn_action){ .at = s->raw->at.number,
				   .what = s->verb,
				   .target = gn_schedule_text(s, written->at),
				   .detail = "" };
	ret->n_targets = suitable_nodes(s, written, &ret->targets);
	if (gn_verbs[s->verb].switches_power && s->p->t.nodes)
		add_shared_power(s, ret);
	return ret->n_targets;
}

/* Check that all targets of @a have a program. @what is the key or action that needs one. */
static bool check_programs(struct gn_schedule *s, const struct gn_action *a, const char *what,
			   struct gn_location place)
{
	const struct gn_topology *t = &s->p->t;

	for (uint32_t i = 0; i < a->n_targets; i++) {
		if (t->nodes && t->nodes[a->targets[i]].program)
			continue;
		gn_diag_error(s->p->diag, place,
			      "\"%s\" applies only to a program, but %s has no \"command\"", what,
			      GN_NODE_NAME(t, a->targets[i]));
		return false;
	}
	return true;
}

/* Plan a verb on nodes that has no planner of its own, and the action that ends its fault after `for:`. The
 * operand of such a verb is a number, and a limit if the fault lasts. */
void gn_schedule_on_nodes(struct gn_schedule *s)
{
	const struct gn_field *operand = &s->raw->verb[s->verb];
	struct gn_action a;

	if (!begin_action(s, &a))
		return;
	struct gn_action end = a;

	if (gn_verbs[s->verb].targets == GN_ACTS_ON_PROGRAMS &&
	    !check_programs(s, &a, gn_action_name(s->verb), gn_schedule_targets(s)->at->loc))
		return;
	if (operand != gn_schedule_targets(s)) {
		a.value = operand->number;
		a.detail = gn_schedule_text(s, operand->at);
		end.detail = "no limit";
	}
	gn_schedule_add_fault(s, a, end);
}

/* ---- rolls ---- */

static bool check_upgrade(struct gn_schedule *s, const struct gn_node *n)
{
	const struct gn_raw_action *raw = s->raw;

	if (raw->image.at && !n->program->container)
		gn_key_error(
			s->p, raw->image.at,
			"%s is not a container, so it cannot get an image; change its \"command\" instead",
			n->name);
	else if (raw->command.at && !n->program->container != !s->upgrade->container)
		gn_key_error(
			s->p, raw->command.at,
			"containers and programs of this machine cannot get the same command; roll them separately");
	else
		return true;
	return false;
}

/* The times only keep the steps in order; live/faults/rolls.c decides when each is due. */
static void add_step(struct gn_schedule *s, struct gn_action a, const uint32_t *node, uint32_t step)
{
	const struct gn_container *c = s->upgrade->container;
	const char *image = c ? c->image.text : NULL;
	const uint32_t steps = a.n_targets;

	a.at += 2 * (gn_dur)step;
	a.targets = node;
	a.n_targets = 1;
	a.target = s->p->t.nodes[*node].name;
	struct gn_action end = a;

	a.upgrade = s->upgrade;
	a.value = s->raw->settle.number;
	a.detail = gn_arena_format(&s->p->arena, "step %u of %u%s%s", step + 1, steps, image ? ", " : "",
				   image ? basename(image) : "");
	gn_schedule_add(s, &a);
	end.at++;
	end.what = GN_ACTION_RESTART;
	gn_schedule_add_end(s, end);
}

/* The nodes keep the order in which the entry first names them. */
void gn_schedule_roll(struct gn_schedule *s)
{
	const struct gn_field *written = gn_schedule_targets(s);
	struct gn_field one = *written;
	struct gn_action all;

	if (!begin_action(s, &all) || !check_programs(s, &all, "roll", written->at->loc))
		return;
	GN_CLEANUP(gn_free_p) bool *has_step = gn_alloc(s->p->t.n_nodes, sizeof(*has_step));

	one.n = 1;
	for (uint32_t i = 0, step = 0; i < written->n; i++) {
		const uint32_t *node = NULL;

		one.items = (struct gn_field *)written->items + i;
		for (uint32_t n = gn_schedule_nodes(s, &one, &node); n; n--, node++) {
			if (!check_upgrade(s, &s->p->t.nodes[*node]))
				return;
			if (!has_step[*node])
				add_step(s, all, node, step++);
			has_step[*node] = true;
		}
	}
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

void gn_planning_power(struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (const struct gn_action *a = p->t.actions; a < p->t.actions + p->t.n_actions; a++)
		if (a->entry && !check_stateless(p, a, entries[a->entry - 1].shape.raw.loc))
			break;
}

/* The host of a sidecar needs no program. If @a has sidecars, return it with only the targets that have one.
 */
static struct gn_action without_bare_hosts(struct gn_schedule *s, struct gn_action a)
{
	const struct gn_topology *t = &s->p->t;

	if (!gn_is_sidecar(t, a.targets[a.n_targets - 1]))
		return a;
	uint32_t *ids = gn_arena_alloc(&s->p->arena, a.n_targets * sizeof(*ids)), n = 0;

	for (uint32_t i = 0; i < a.n_targets; i++)
		if (t->nodes[a.targets[i]].program)
			ids[n++] = a.targets[i];
	a.targets = ids;
	a.n_targets = n;
	return a;
}

static void check_real_disks(struct gn_schedule *s, const struct gn_action *a)
{
	for (const uint32_t *v = a->targets; v < a->targets + a->n_targets; v++) {
		const struct gn_node *n = gn_has_real_disk(&s->p->t, *v) ? &s->p->t.nodes[*v] : NULL;

		if (n && s->raw->lose.at && !a->loses)
			gn_value_error(
				s->p, s->raw->lose.at,
				"%s has a real disk, which always loses its unsynced data; remove \"lose\", or use \"kill\"",
				n->name);
		else if (n && *n->program->writable)
			gn_value_error(
				s->p, s->raw->verb[s->verb].at,
				"a power loss would spare %s, which is not on the real disk of %s; remove \"writable\", and keep those files in /var/lib",
				*n->program->writable, n->name);
		else
			continue;
		return;
	}
}

void gn_schedule_power_off(struct gn_schedule *s)
{
	struct gn_action a;

	if (!begin_action(s, &a))
		return;
	/* A file's services are planned later; see gn_planning_power(). */
	check_stateless(s->p, &a, s->raw->verb[s->verb].at->loc);
	const struct gn_action end = a;

	a.loses = (enum gn_data_loss)s->raw->lose.number;
	check_real_disks(s, &a);
	const struct gn_action disks = a.loses ? without_bare_hosts(s, a) : a;

	if (a.loses && check_programs(s, &disks, "lose", s->raw->lose.at->key_loc)) {
		gn_schedule_prepare(s, &disks, "power");
		a.detail = gn_arena_format(&s->p->arena, "lose %s", s->raw->lose.text);
	}
	gn_schedule_add_fault(s, a, end);
}

/* ---- files ---- */

void gn_schedule_corruption(struct gn_schedule *s)
{
	struct gn_action a;

	if (!begin_action(s, &a) || !check_programs(s, &a, gn_action_name(s->verb), s->raw->node.at->loc))
		return;
	gn_schedule_set_corruption(s, &a);
	gn_schedule_add(s, &a);
}

/* ---- connections ---- */

void gn_schedule_reset_connections(struct gn_schedule *s)
{
	const struct gn_field *peer = &s->raw->peer, *port = &s->raw->port;
	const char *peers = peer->at ? gn_schedule_text(s, peer->at) : "";
	struct gn_action a;

	begin_action(s, &a);
	a.value = port->at ? port->number : 0;
	if (peer->at)
		a.n_peers = suitable_nodes(s, peer, &a.peers);
	if (!a.n_targets || (peer->at && !a.n_peers))
		return;
	a.detail = gn_arena_format(&s->p->arena, "%s%s%s%s%s", peer->at ? "peer " : "", peers,
				   peer->at && port->at ? ", " : "", port->at ? "port " : "",
				   port->at ? port->at->text : "");
	gn_schedule_add(s, &a);
}

/* ---- signals ---- */

static const struct named_signal {
	const char *name;
	int number;
	const char *verb; /* the action to use instead for a whole program, or NULL */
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
		const bool is_allowed = !k->verb || s->raw->process.at;

		if (is_allowed)
			gn_word_list_add(&names, k->name);
		if (strcasecmp(name, k->name))
			continue;
		if (!is_allowed)
			gn_value_error(
				s->p, f->at,
				"use the action \"%s\" instead of the signal %s, or name a \"process\"",
				k->verb, k->name);
		return is_allowed ? k : NULL;
	}
	gn_value_error(s->p, f->at, "cannot send the signal \"%s\"; use one of %s", f->text, names.text);
	return NULL;
}

static void plan_signal(struct gn_schedule *s, const struct named_signal *signal, const char *key)
{
	const struct gn_field *node = gn_schedule_targets(s), *process = &s->raw->process;
	struct gn_action a;

	if (!begin_action(s, &a) || !signal || !check_programs(s, &a, key, node->at->loc))
		return;
	a.value = (uint64_t)signal->number;
	a.what = GN_ACTION_SIGNAL;
	a.process = process->at ? process->text : NULL;
	a.detail =
		a.process ? gn_arena_format(&s->p->arena, "%s to %s", signal->name, a.process) : signal->name;
	if (a.process && !*a.process)
		gn_value_error(s->p, process->at, "the key \"process\" is empty; give the name of a process");
	gn_schedule_add(s, &a);
}

void gn_schedule_signal(struct gn_schedule *s)
{
	plan_signal(s, find_signal(s, &s->raw->verb[s->verb]), "signal");
}

void gn_schedule_kill(struct gn_schedule *s)
{
	const struct gn_yaml *of_restart = s->raw->lasting.at ?: s->raw->wipe.at ?: s->raw->ip.at;

	if (!s->raw->process.at)
		gn_schedule_on_nodes(s);
	else if (of_restart)
		gn_key_error(
			s->p, of_restart,
			"gossipnet cannot start a single process again; remove the key \"%s\" or \"process\"",
			of_restart->key);
	else
		plan_signal(s, &(struct named_signal){ "KILL", SIGKILL, NULL }, "process");
}

/* ---- wipe, ip, and expect: crash ---- */

/* Return the address in the key `ip`, or 0 if that is missing or invalid. */
static uint32_t new_address(const struct gn_raw_action *raw)
{
	struct gn_ip ip;

	return raw->ip.text && !strchr(raw->ip.text, '/') && gn_ip_parse(raw->ip.text, &ip) &&
			       ip.family == AF_INET
		       ? gn_ip_to_u32(&ip)
		       : 0;
}

static bool expects_crash(const struct gn_raw_action *raw)
{
	return raw->expect.at && !raw->expect.items && raw->expect.number == GN_EXPECTED_CRASH;
}

static bool stops_program(const struct gn_schedule *s)
{
	return gn_verb_stops_processes(s->verb) && !s->raw->process.at;
}

/* The options of a verb that stops a program apply to the start after `for:`. */
void gn_schedule_set_crash_options(const struct gn_schedule *s, struct gn_action *a)
{
	if (a->ends != stops_program(s))
		return;
	a->wipes = s->raw->wipe.number;
	a->expects_crash = expects_crash(s->raw);
	if (a->wipes)
		a->detail = "wipe";
	if ((a->ip = new_address(s->raw)))
		a->detail =
			gn_arena_format(&s->p->arena, "%sip %s", a->wipes ? "wipe, " : "", s->raw->ip.text);
}

static void check_option(struct gn_schedule *s, size_t first, const struct gn_field *f, const char *what)
{
	if (first == s->n || !check_programs(s, &s->drafts[first].action, what, f->at->key_loc))
		return;
	if (stops_program(s) && (first + 1 == s->n || !s->drafts[first + 1].action.ends))
		gn_key_error(s->p, f->at,
			     "with the action \"%s\", \"%s\" applies when the program starts again; %s",
			     gn_action_name(s->verb), what,
			     s->raw->lasting.at ? "make \"for\" end before the run does"
						: "add the key \"for\"");
}

/* The network is planned later, and gn_planning_new_addresses() checks the rest. */
static void check_new_address(struct gn_schedule *s, size_t first)
{
	const struct gn_action *a = &s->drafts[first].action;
	const struct gn_topology *t = &s->p->t;
	const struct gn_yaml *y = s->raw->ip.at;
	const char *name = GN_NODE_NAME(t, a->targets[0]);

	if (!new_address(s->raw))
		gn_value_error(
			s->p, y,
			"the key \"ip\" needs an IPv4 address without a prefix length, such as 10.1.0.77");
	else if (a->n_targets > 1 || (a->selection && a->selection->n))
		gn_key_error(
			s->p, y,
			"an address belongs to one node; name a single node without sidecars, and use no selector");
	else if (gn_member_of(t, a->targets[0]) != GN_NONE && (!t->gossip.by_programs || t->gossip.maelstrom))
		gn_key_error(
			s->p, y,
			"%s cannot change its address, because its gossip peers identify it by the planned one; remove \"ip\", or leave the node out of \"gossip.on\"",
			name);
	else if (!s->p->raw && !gn_may_have_address(t, a->targets[0], new_address(s->raw)))
		gn_value_error(
			s->p, y,
			"the network is not prepared for this address of %s; use one that an entry of the schedule gives it",
			name);
	else
		check_option(s, first, &s->raw->ip, "ip");
}

void gn_schedule_check_crash_options(struct gn_schedule *s, size_t first)
{
	const struct gn_raw_action *raw = s->raw;

	if (raw->wipe.number)
		check_option(s, first, &raw->wipe, "wipe");
	if (raw->ip.at && first < s->n)
		check_new_address(s, first);
	if (raw->expect.at && s->verb == GN_ACTION_RUN && expects_crash(raw))
		gn_value_error(s->p, raw->expect.at,
			       "\"expect: crash\" applies to faults; for a command, write \"expect: fail\"");
	else if (raw->expect.at && s->verb != GN_ACTION_RUN && !expects_crash(raw))
		gn_value_error(s->p, raw->expect.at,
			       "with the action \"%s\", the key \"expect\" accepts only the value crash",
			       gn_action_name(s->verb));
	else if (expects_crash(raw))
		check_option(s, first, &raw->expect, "expect: crash");
}
