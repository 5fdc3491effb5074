/* SPDX-License-Identifier: MIT */
/* Plans the action `load`. The clients read it from the plan, so its time must be known in advance. The
 * fault injector only records it, as an action on the clients' nodes. */
#include "topo/client.h"
#include "topo/schedule/schedule.h"

/* Return, by client, whether the entry applies to it. */
static const bool *select_clients(struct gn_schedule *s)
{
	const struct gn_topology *t = &s->p->t;
	const struct gn_field *written = &s->raw->client, *names = written->items;
	bool *applies = gn_planning_array(s->p, t->n_clients, sizeof(*applies)), pads = false;

	for (uint32_t k = 0; k < written->n; k++) {
		uint32_t i = 0;

		while (i < t->n_clients && strcmp(t->clients[i].name ?: "", names[k].text))
			i++;
		if (i < t->n_clients && t->clients[i].exchange.kind)
			applies[i] = true;
		else
			gn_value_error(
				s->p, names[k].at,
				"\"%s\" is not a built-in client; name an entry of \"clients\" without \"api\"",
				names[k].text);
	}
	for (uint32_t i = 0; i < t->n_clients; i++) {
		applies[i] |= !written->at && t->clients[i].exchange.kind;
		pads |= applies[i] && gn_client_pads(&t->clients[i]);
	}
	if (written->at && !written->n)
		gn_value_error(s->p, written->at,
			       "the list of clients is empty; name one, or remove the key");
	else if (s->raw->value_size.at && !pads)
		gn_key_error(
			s->p, s->raw->value_size.at,
			"\"value_size\" sets the length of $PADDING, which none of these clients sends; add it to a request");
	return applies;
}

static void list_nodes(struct gn_planning *p, struct gn_action *a)
{
	uint32_t *nodes = gn_planning_array(p, gn_client_instances(&p->t) + 1, sizeof(*nodes)), n = 0;

	for (uint32_t i = 0; i < p->t.n_clients; i++)
		for (uint32_t k = 0; a->load->applies[i] && k < p->t.clients[i].n_nodes; k++)
			nodes[n++] = p->t.clients[i].nodes[k];
	a->targets = nodes;
	a->n_targets = gn_sort_unique_ids(nodes, n);
}

void gn_schedule_load(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_field *amount = &raw->verb[GN_ACTION_LOAD];
	const char *error = !s->p->raw	   ? "is allowed only in a topology file's schedule"
			    : s->selection ? "needs a time that is known in advance; remove the key \"when\""
			    : !gn_has_variable_load(&s->p->t)
				    ? "needs a built-in client; add one under \"clients\""
				    : NULL;

	if (error)
		gn_key_error(s->p, amount->at, "the action \"load\" %s", error);
	if (gn_diag_count(s->p->diag)) /* the clients may be incomplete */
		return;
	struct gn_load *load = gn_arena_alloc(&s->p->arena, sizeof(*load));
	struct gn_action a = { .what = GN_ACTION_LOAD,
			       .load = load,
			       .target = raw->client.at ? gn_schedule_text(s, raw->client.at) : "clients",
			       .detail = gn_schedule_describe(s, amount->at->text, &raw->value_size) };

	*load = (struct gn_load){ .ppm = (uint32_t)amount->number,
				  .padding = (uint32_t)(raw->value_size.number + 3) / 4 * 4,
				  .until = raw->lasting.at ? raw->at.number + raw->lasting.number : GN_NEVER,
				  .applies = select_clients(s) };
	list_nodes(s->p, &a);
	struct gn_action end = a;

	end.load = NULL;
	end.detail = gn_arena_format(&s->p->arena, "end of %s", a.detail);
	gn_schedule_add_fault(s, a, end);
}
