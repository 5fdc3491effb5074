/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "net/builder.h"
#include "net/hooks.h"
#include "net/request.h"
#include "net/rstp.h"
#include "net/shortcut.h"

/* Does this end of the link lead to where a switch's members share their rate? */
static bool shares(const struct builder *b, uint32_t link, int end)
{
	return b->t->nodes[b->t->links[link].node[end]].shared && !gn_build_is_switch(b, link, !end);
}

static bool has_filters(const struct builder *b, uint32_t link, int end)
{
	return !b->t->links[link].blocked && (b->net->cut || shares(b, link, end));
}

void gn_build_queue_hooks(struct builder *b, uint32_t link, int end)
{
	char what[GN_NL_WHAT_MAX], name[GN_LINK_NAME_MAX];

	if (!has_filters(b, link, end))
		return;
	gn_build_link_name(b, link, name);
	snprintf(what, sizeof(what), "%s: cannot make hooks for filters", name);
	gn_hooks_queue(b->batch, b->t->n_links, gn_plan_index(link, end), what);
}

static void queue_redirect(struct builder *b, const char *name, uint32_t index, bool ingress, uint32_t to)
{
	struct nlmsghdr *m = gn_nl_request(b->batch, "%s: cannot lead it to where the rate is shared", name);

	gn_msg_redirect(m, index, ingress, to);
	gn_hooks_end(b->batch, b->t->n_links, m);
}

static void queue_shortcut(struct builder *b, const char *name, uint32_t index, int program)
{
	struct nlmsghdr *m =
		gn_nl_request(b->batch, "%s: cannot attach the shortcut through its switch", name);

	gn_msg_shortcut(m, index, program);
	gn_hooks_end(b->batch, b->t->n_links, m);
}

/* @shortcut: the program of the switch there, or -1. */
static void queue_filters(struct builder *b, uint32_t link, int end, int shortcut)
{
	const uint32_t index = gn_plan_index(link, end), node = b->t->links[link].node[end];
	char what[GN_NL_WHAT_MAX], name[GN_LINK_NAME_MAX];

	if (!has_filters(b, link, end))
		return;
	gn_build_link_name(b, link, name);
	snprintf(what, sizeof(what), "%s: cannot attach what can cut it", name);
	if (b->net->cut)
		gn_cut_queue(b->batch, b->net->cut, index, gn_rstp_serves(b->t, node), what);
	if (shortcut >= 0)
		queue_shortcut(b, name, index, shortcut);
	if (!shares(b, link, end))
		return;
	queue_redirect(b, name, index, true, gn_plan_shared_index(node, GN_TO_SWITCH));
	queue_redirect(b, name, index, false, gn_plan_shared_index(node, GN_FROM_SWITCH));
}

static int attach_at(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	GN_CLEANUP(gn_close_p) int shortcut = -1;
	int r = gn_netns_open(gn_network_netns(b->net, node), &socket, err);

	if (!r && b->net->cut && gn_plan_is_split(b->t, n) && !n->shared)
		r = gn_shortcut_load(b->t, &b->plan, node, &shortcut, err);
	if (r)
		return gn_wrap(err, r, "node %s", n->name);
	gn_nl_use(b->batch, socket);
	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++)
		queue_filters(b, b->t->ports[k].link, b->t->ports[k].end, shortcut);
	r = gn_nl_flush(b->batch, err);
	return r ? r : gn_build_report(b, err);
}

int gn_build_filters(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < b->t->n_nodes; i++)
		r = attach_at(b, i, err);
	return r;
}
