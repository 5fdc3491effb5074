/* SPDX-License-Identifier: MIT */
/* Tells the clients with a target such as {state: leader} which nodes are in that state, and records a gap
 * if none ever was. In a distributed run, the coordinator knows the states, and the agents have the
 * clients. */
#include <string.h>

#include "live/features/clients/clients.h"
#include "live/collector/states.h"
#include "store/gaps.h"

/* The last announcement to a client, and the payload of GN_MESSAGE_TARGETS. */
struct gn_announced_targets {
	uint32_t client;
	uint32_t changes;
	struct gn_target_set in_state;
};

static void announce(struct gn_clients *clients, uint32_t client)
{
	const struct emulation *e = clients->e;
	const struct gn_client_plan *c = &e->t->clients[client];
	struct gn_announced_targets *last = &clients->announced[client],
				    now = { .client = client, .changes = last->changes + 1 };

	for (uint32_t i = 0; i < c->n_targets; i++)
		now.in_state.bits[i / 8] |= gn_live_states_has(e->collector.states, c->targets[i], c->state)
					    << i % 8;
	if (!memcmp(&now.in_state, &last->in_state, sizeof(now.in_state)))
		return;
	*last = now;
	if (e->o->dispatcher)
		gn_dispatcher_send(e->o->dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_TARGETS, &now, sizeof(now));
	else
		gn_clients_follow(clients, client, &now.in_state);
}

void gn_clients_announce_targets(struct gn_feature *f)
{
	struct gn_clients *clients = f->state;
	const struct emulation *e = f->e;

	for (uint32_t i = 0, n = 0; e->collector.states && i < e->t->n_clients; i++) {
		if (!e->t->clients[i].state)
			continue;
		if (!clients->announced)
			clients->announced = gn_alloc(e->t->n_clients, sizeof(*clients->announced));
		if (!n++)
			gn_live_states_refresh(e->collector.states);
		announce(clients, i);
	}
}

int gn_clients_on_targets(void *clients, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
			  struct gn_err *err GN_UNUSED)
{
	struct gn_announced_targets now;

	if (m->len != sizeof(now))
		return -EBADMSG;
	memcpy(&now, m->data, sizeof(now));
	gn_clients_follow(clients, now.client, &now.in_state);
	return 0;
}

void gn_clients_record_unseen_targets(const struct gn_clients *clients)
{
	const struct emulation *e = clients->e;
	struct gn_err text;

	for (uint32_t i = 0; clients->announced && i < e->t->n_clients; i++) {
		const struct gn_client_plan *c = &e->t->clients[i];

		if (!c->state || clients->announced[i].changes)
			continue;
		GN_CLEANUP(gn_free_p) char *subject = gn_format("no target of the client %s", c->name);

		gn_fail(&text, 0, "was ever in the state \"%s\", so it used any of them", c->state);
		gn_store_gap(e->store, (struct gn_gap){ GN_GAP_UNSEEN_TARGET, GN_GAP_UNTIMED, *c->nodes,
							subject, .problem = text.text });
	}
}
