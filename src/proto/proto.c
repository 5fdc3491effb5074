/* SPDX-License-Identifier: MIT */
#include "proto/proto.h"

#include <string.h>

#include "proto/core/send_message.h"
#include "proto/membership/membership.h"

/* Each protocol is defined in a file of its own. */
extern const struct gn_protocol gn_push, gn_pull, gn_push_pull, gn_power_law, gn_median_counter,
	gn_memberlist, gn_swim, gn_plumtree, gn_tree, gn_haeupler_malkhi, gn_flood, gn_gossipsub;

const struct gn_protocol *gn_protocol_at(size_t i)
{
	static const struct gn_protocol *const all[] = {
		&gn_push,	&gn_pull,      &gn_push_pull, &gn_power_law, &gn_median_counter,
		&gn_memberlist, &gn_swim,      &gn_plumtree,  &gn_tree,	     &gn_haeupler_malkhi,
		&gn_flood,	&gn_gossipsub,
	};

	return i < sizeof(all) / sizeof(all[0]) ? all[i] : NULL;
}

const struct gn_protocol *gn_protocol_find(const char *name)
{
	const struct gn_protocol *p;

	for (size_t i = 0; (p = gn_protocol_at(i)); i++) {
		if (strcmp(p->name, name) == 0)
			return p;
	}
	return NULL;
}

/* A plugin cannot have this name. */
bool gn_dials_all_peers(const struct gn_protocol *p)
{
	return !strcmp(p->name, gn_gossipsub.name);
}

bool gn_calls_are_plain(const struct gn_protocol *p, const struct gn_cluster *c, size_t payload,
			struct gn_plain_calls *ret)
{
	const bool pushes = p == &gn_push || p == &gn_push_pull, pulls = p == &gn_pull || p == &gn_push_pull;
	const size_t record = GN_WIRE_RECORD_HEADER + payload;

	if ((!pushes && !pulls) || c->max_events != 1 || c->avoid_last)
		return false;
	ret->call[GN_UNINFORMED] = pulls ? GN_WIRE_HEADER + GN_WIRE_DIGEST_HEADER : 0;
	ret->call[GN_SPREADING] =
		GN_WIRE_HEADER + (pulls ? GN_WIRE_DIGEST_HEADER + 1 : 0) + (pushes ? record : 0);
	ret->call[GN_STOPPED] = pulls ? GN_WIRE_HEADER + GN_WIRE_DIGEST_HEADER + 1 : 0;
	ret->reply = pulls ? GN_WIRE_HEADER + record : 0;
	ret->pushes = pushes;
	return true;
}

uint64_t gn_plain_calls_forget(const struct gn_cluster *c, uint32_t first, uint64_t callers, uint32_t *rounds)
{
	uint64_t stopping = 0;

	for (; callers; callers &= callers - 1) {
		const uint32_t i = (uint32_t)__builtin_ctzll(callers);

		stopping |= (uint64_t)stops_forwarding(c, 0, first + i, rounds[first + i]++) << i;
	}
	return stopping;
}

/* Plugins cannot use the names of built-in protocols, except swim, which is therefore compared by address. */
bool gn_piggyback(const struct gn_protocol *p, const struct gn_cluster *c, void *head, void *body,
		  const struct gn_input *in, const struct gn_output *out)
{
	static const struct {
		const char *name;
		struct gn_exchange machine;
	} exchanges[] = {
		{ "push", { .directions = GN_EXCHANGE_PUSH } },
		{ "pull", { .directions = GN_EXCHANGE_PULL } },
		{ "push-pull", { .directions = GN_EXCHANGE_PUSH | GN_EXCHANGE_PULL } },
	};

	for (size_t i = 0; i < sizeof(exchanges) / sizeof(exchanges[0]); i++) {
		if (strcmp(exchanges[i].name, p->name) != 0)
			continue;
		gn_exchange_piggyback(c, &exchanges[i].machine, head, body, in, out);
		return true;
	}
	if (!strcmp(p->name, "memberlist"))
		gn_memberlist_piggyback(c, head, body, in, out);
	else if (p == &gn_swim)
		gn_swim_piggyback(c, head, body, in, out);
	else
		return false;
	return true;
}
