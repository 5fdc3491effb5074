/* SPDX-License-Identifier: MIT */
/*
 * Validates, forwards and caches events, and handles IHAVE, IWANT and IDONTWANT.
 *
 * Every validation takes the same time, so events enter the cache in the order of their arrival. The cache
 * is therefore the end of the validated part of gn_gossipsub.seen, and needs no work at a heartbeat.
 */
#include "proto/gossipsub/gossipsub.h"

/* The limits of go-libp2p-pubsub. Its limit of 5000 event numbers per peer and heartbeat needs no check,
 * because IHAVES_MAX messages hold fewer. */
enum {
	IHAVES_MAX = 10,       /* per peer and heartbeat */
	IDONTWANTS_MAX = 1000, /* per peer and heartbeat */
	IDONTWANT_HEARTBEATS = 3,
	ANSWERS_MAX = 3, /* to the IWANTs of one peer for one event */
};

static struct gn_gossipsub_event *event_at(const struct gn_gossipsub *g, uint32_t event)
{
	return gn_rumors_extra(g->rumors, event);
}

/* Return true if @event is in one of the newest @windows of the cache. */
static bool is_cached(const struct gn_gossipsub *g, uint32_t event, uint32_t windows)
{
	const struct gn_gossipsub_event *e = event_at(g, event);

	return e->validated && g->head->heartbeats - e->window < windows;
}

static bool is_unwanted(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p, uint32_t event)
{
	return g->head->heartbeats < marks_of(g, p)[event].unwanted_until;
}

/* ---- events ---- */

/* Start to validate a new event with a payload of @size bytes. @source is NULL for the member's own event. */
static void validate(const struct gn_gossipsub *g, uint32_t event, size_t size,
		     const struct gn_gossipsub_peer *source)
{
	const uint64_t delay = (uint64_t)g->cluster->parameters[VALIDATION];

	event_at(g, event)->valid_at = delay ? g->in->now + delay : gn_soon(g->cluster, g->in->now);
	g->seen[g->head->n_seen++] = event;
	if (!setting(g, USE_IDONTWANT) || size < setting(g, IDONTWANT_SIZE))
		return;
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		if (g->peers[i].in_mesh && &g->peers[i] != source)
			gn_gossipsub_send(g, &g->peers[i], IDONTWANT, &event, 1);
	}
}

int gn_gossipsub_publish(const struct gn_gossipsub *g)
{
	const struct gn_input *in = g->in;
	const bool is_new = in->event < g->cluster->max_events && !gn_rumors_knows(g->rumors, in->event);

	if (gn_take_publish(g->rumors, in, g->out))
		return -1;
	if (is_new)
		validate(g, in->event, in->size + in->length, NULL);
	return 0;
}

void gn_gossipsub_on_message(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p,
			     const struct gn_gossipsub_rpc *rpc)
{
	marks_of(g, p)[rpc->record.event].has = true;
	if (gn_take_record(g->rumors, g->in, g->out, &rpc->header, &rpc->record))
		validate(g, rpc->record.event, rpc->record.size + g->in->length, p);
}

uint64_t gn_gossipsub_next_valid(const struct gn_gossipsub *g)
{
	const struct gn_gossipsub_head *h = g->head;

	return h->n_validated < h->n_seen ? event_at(g, g->seen[h->n_validated])->valid_at : GN_NO_DEADLINE;
}

static void forward(const struct gn_gossipsub *g, uint32_t event)
{
	const struct gn_rumor *rumor = gn_rumors_at(g->rumors, event);
	const bool floods = !rumor->hop && setting(g, FLOOD_PUBLISH);

	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		const struct gn_gossipsub_peer *p = &g->peers[i];

		if ((floods ? p->subscribed : p->in_mesh) && p->member != rumor->origin &&
		    !marks_of(g, p)[event].has && !is_unwanted(g, p, event))
			gn_gossipsub_send_event(g, p, event);
	}
}

void gn_gossipsub_forward(const struct gn_gossipsub *g)
{
	while (gn_gossipsub_next_valid(g) <= g->in->now) {
		const uint32_t event = g->seen[g->head->n_validated++];

		event_at(g, event)->validated = true;
		event_at(g, event)->window = g->head->heartbeats;
		forward(g, event);
	}
}

void gn_gossipsub_on_idontwant(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p, uint32_t event)
{
	if (p->idontwants == IDONTWANTS_MAX)
		return;
	p->idontwants++;
	marks_of(g, p)[event].unwanted_until = g->head->heartbeats + IDONTWANT_HEARTBEATS;
	if (setting(g, CANCEL_QUEUED))
		g->out->cancel(g->out->host, p->member, event);
}

/* ---- gossip ---- */

/* Return true if the last of the first @n events that the member has seen is in a gossip window. */
static bool is_gossip(const struct gn_gossipsub *g, uint32_t n)
{
	return n && is_cached(g, g->seen[n - 1], setting(g, GOSSIP_WINDOWS));
}

void gn_gossipsub_announce(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	uint32_t first = g->head->n_validated;

	for (unsigned sent = 0; sent < IHAVES_MAX && is_gossip(g, first); sent++) {
		const uint32_t end = first;

		while (end - first < RPC_WORDS_MAX && is_gossip(g, first))
			first--;
		gn_gossipsub_send(g, p, IHAVE, &g->seen[first], end - first);
	}
}

static bool is_outside_mesh(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->subscribed && !p->in_mesh;
}

void gn_gossipsub_gossip(const struct gn_gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		g->peers[i].ihaves = 0;
		g->peers[i].idontwants = 0;
	}
	if (!is_gossip(g, g->head->n_validated))
		return;
	const uint64_t outside = gn_gossipsub_count(g, is_outside_mesh);
	const uint32_t share = (uint32_t)(outside * setting(g, GOSSIP_FACTOR) / 1000000);
	const uint32_t least = setting(g, GOSSIP_DEGREE);

	gn_gossipsub_sample(g, share > least ? share : least, is_outside_mesh, gn_gossipsub_announce);
}

/* Like go-libp2p-pubsub, a member asks every peer that announces an event until a copy has arrived. */
void gn_gossipsub_on_ihave(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p,
			   const struct gn_gossipsub_rpc *rpc)
{
	uint32_t wanted[RPC_WORDS_MAX], n = 0;

	if (p->ihaves == IHAVES_MAX)
		return;
	p->ihaves++;
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		if (!gn_rumors_knows(g->rumors, rpc->words[i]))
			wanted[n++] = rpc->words[i];
	}
	if (n)
		gn_gossipsub_send(g, p, IWANT, wanted, n);
}

void gn_gossipsub_on_iwant(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p,
			   const struct gn_gossipsub_rpc *rpc)
{
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		const uint32_t event = rpc->words[i];
		struct gn_gossipsub_mark *mark = &marks_of(g, p)[event];

		if (is_cached(g, event, setting(g, CACHE_WINDOWS)) && !is_unwanted(g, p, event) &&
		    mark->answers < ANSWERS_MAX) {
			mark->answers++;
			gn_gossipsub_send_event(g, p, event);
		}
	}
}
