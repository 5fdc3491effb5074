/* SPDX-License-Identifier: MIT */
/* Lists the effective settings of `gossip:`, with defaults, as in a topology file. */
#include <string.h>

#include "topo/gossip/gossip.h"

static void add(struct gn_planning *p, const char *key, const char *value)
{
	struct gn_gossip *g = &p->t.gossip;
	struct gn_gossip_setting *c = &p->configured[g->n_configured++];

	*c = (struct gn_gossip_setting){ .key = key,
					 .value = gn_arena_copy(&p->arena, value, strlen(value)),
					 .written = gn_gossip_written(p, key) != NULL };
}

static const char *forget_text(const struct gn_gossip *g, char buf[GN_PARAMETER_TEXT])
{
	if (g->forget_after)
		snprintf(buf, GN_PARAMETER_TEXT, "after %u rounds", g->forget_after);
	else if (g->lost_interest_ppm)
		snprintf(buf, GN_PARAMETER_TEXT, "lost interest with probability %s",
			 GN_AS_DECIMAL(g->lost_interest_ppm));
	else
		return "never";
	return buf;
}

/* Return the value of a key as text. Return NULL if the protocol or overlay does not use the key, or if
 * the key does not affect how members gossip. */
static const char *value_of(const struct gn_planning *p, const struct gn_key *k, char buf[GN_PARAMETER_TEXT])
{
	const struct gn_gossip *g = &p->t.gossip;
	const struct gn_field *f = gn_field_of(p->raw->gossip.items, k);

	if (k->type == GN_TYPE_REFERENCES || gn_has_word("port spare_events processes", k->name) ||
	    (k->overlays && !(k->overlays >> g->overlay & 1)) ||
	    (!strcmp(k->name, "fanout") && !g->protocol->fans_out))
		return NULL;
	if (!strcmp(k->name, "congestion_control"))
		return gn_cluster_of(&p->t).streams && !gn_parameter_find(g->protocol, k->name)
			       ? k->choices[g->congestion_control]
			       : NULL;
	if (k->type == GN_TYPE_FORGET)
		return g->protocol->forgets ? forget_text(g, buf) : NULL;
	if (k->type == GN_TYPE_PROTOCOL || k->type == GN_TYPE_STRING)
		return k->type == GN_TYPE_PROTOCOL ? g->protocol->name : f->text;
	if (!strcmp(k->name, "period"))
		return gn_key_text(k, g->period, buf);
	const uint64_t value = f->at || k->value ? f->number : gn_overlay_default(p, k->name);

	return value || f->at || k->value ? gn_key_text(k, value, buf) : NULL;
}

/* Return whether to list a parameter. Membership parameters are listed only if membership is enabled or
 * the file sets them. */
static bool is_relevant(const struct gn_planning *p, uint32_t parameter)
{
	const struct gn_protocol *q = p->t.gossip.protocol;
	const struct gn_cluster cluster = gn_cluster_of(&p->t);

	return !gn_is_membership_param(q, parameter) || gn_tracks_membership(q, &cluster) ||
	       gn_gossip_written(p, q->parameters[parameter].name);
}

void gn_planning_configured(struct gn_planning *p)
{
	const struct gn_schema *keys = &gn_gossip_schema;
	const struct gn_protocol *q = p->t.gossip.protocol;
	char buf[GN_PARAMETER_TEXT];

	p->t.gossip.configured = p->configured =
		gn_planning_array(p, keys->n + q->n_parameters, sizeof(*p->configured));
	for (size_t i = 0; q != &gn_programs_protocol && i < keys->n; i++) {
		const char *value = value_of(p, &keys->keys[i], buf);

		if (value)
			add(p, keys->keys[i].name, value);
	}
	for (uint32_t i = 0; i < q->n_parameters; i++)
		if (is_relevant(p, i))
			add(p, q->parameters[i].name,
			    gn_parameter_text(&q->parameters[i], p->t.gossip.parameters[i], buf));
}
