/* SPDX-License-Identifier: MIT */
/* Plans how a run records the usage of its nodes: how often (`resource_interval`), and under which names it
 * lists their traffic (`port_names`). */

#include <netinet/in.h>
#include <string.h>

#include "config/scalar.h"
#include "topo/evaluation/evaluation.h"
#include "topo/usage.h"

#define INTERVAL_MIN (100 * GN_MSEC)
enum { NAME_BYTES_MAX = 63, NAMES_MAX = 1000 };

static bool parse_port(const char *text, struct gn_port_name *ret)
{
	const char *suffix = text + strspn(text, "0123456789");
	const unsigned long port = suffix > text ? strtoul(text, NULL, 10) : 0;

	ret->port = (uint16_t)port;
	ret->protocol = !strcmp(suffix, "/tcp") ? IPPROTO_TCP : !strcmp(suffix, "/udp") ? IPPROTO_UDP : 0;
	return port && port <= UINT16_MAX && (ret->protocol || !*suffix);
}

static bool overlaps_earlier(const struct gn_port_name *names, uint32_t i)
{
	const struct gn_port_name *own = &names[i];

	for (const struct gn_port_name *n = names; n < own; n++)
		if (n->port == own->port && (!n->protocol || !own->protocol || n->protocol == own->protocol))
			return true;
	return false;
}

static void plan_name(struct gn_planning *p, const struct gn_yaml *y, const struct gn_named_text *written,
		      struct gn_port_name *names, uint32_t i)
{
	const struct gn_location at = y->key ? y->key_loc : y->loc;

	names[i].name = written->text;
	if (!gn_scalar_line(y, "the name of a port", p->diag))
		return;
	if (!parse_port(written->name, &names[i]))
		gn_diag_error(p->diag, at,
			      "port_names: \"%s\" is not a port from 1 to 65535; write the port first, as in "
			      "{2380: raft} or {53/udp: names}",
			      written->name);
	else if (overlaps_earlier(names, i))
		gn_diag_error(p->diag, at, "port_names: port %u has two names; remove one", names[i].port);
	else if (!*written->text || strlen(written->text) > NAME_BYTES_MAX)
		gn_value_error(p, y, "port_names: the name of port %u must have 1 to %d bytes", names[i].port,
			       NAME_BYTES_MAX);
}

static void plan_names(struct gn_planning *p, const struct gn_field *f, struct gn_usage_plan *u)
{
	const struct gn_field *items = f->items;
	const struct gn_named_text *texts;

	if (f->n > NAMES_MAX) {
		gn_key_error(p, f->at, "port_names: %u names are too many; the limit is %d", f->n, NAMES_MAX);
		return;
	}
	struct gn_port_name *names = gn_arena_alloc(&p->arena, f->n * sizeof(*names));

	gn_planning_texts(p, f, &texts, &u->n_names);

	for (uint32_t i = 0; i < u->n_names; i++)
		plan_name(p, items[i].at, &texts[i], names, i);
	u->names = names;
	if (!u->interval)
		gn_yaml_warn(p->reader, f->at->key_loc,
			     "the key \"port_names\" has no effect with \"resource_interval: 0s\", which "
			     "records no traffic; remove one of the keys");
}

void gn_planning_usage(struct gn_planning *p)
{
	const struct gn_field *interval = &p->raw->resource_interval, *names = &p->raw->port_names;
	struct gn_usage_plan *u = gn_arena_alloc(&p->arena, sizeof(*u));

	*u = (struct gn_usage_plan){ .interval = interval->number, .interval_written = interval->at };
	p->t.usage = u;
	p->t.observes = p->raw->observe.number;
	if (interval->at && u->interval && u->interval < INTERVAL_MIN)
		gn_value_error(
			p, interval->at,
			"resource_interval: the shortest interval is 100ms; write 0s to record nothing");
	if (names->n && !names->bad)
		plan_names(p, names, u);
}
