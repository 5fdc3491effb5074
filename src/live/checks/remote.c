/* SPDX-License-Identifier: MIT */
/* An answer has a u32 mask of the pings that got a reply, and then a series of struct gn_held_address. */
#include "live/checks/remote.h"

#include <string.h>

#define TAP_LAG (100 * GN_MSEC) /* an agent reports the records of its taps at least this often */

struct exchange {
	uint32_t replies;
	struct gn_held_addresses *addresses;
	bool has_answered[GN_MACHINES_MAX];
};

static int on_answer(void *context, uint32_t from, const struct gn_channel_message *m, struct gn_err *err)
{
	struct exchange *x = context;
	struct gn_held_addresses *h = x->addresses;
	struct gn_unpack u = gn_message_payload(m);

	x->has_answered[from] = true;
	x->replies |= gn_unpack_u32(&u);
	while (h && u.left && !u.bad) {
		if (gn_grow(&h->all, h->n, &h->cap, sizeof(*h->all)))
			return gn_fail(err, -ENOMEM, "out of memory");
		gn_unpack_bytes(&u, &h->all[h->n++], sizeof(*h->all));
	}
	return u.bad ? -EBADMSG : 0;
}

static int ask(const struct gn_checks_options *o, const struct gn_check_request *request, struct exchange *x,
	       const struct gn_cancel_check *cancel, struct gn_err *err)
{
	int r = 0;

	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, on_answer, x);
	gn_dispatcher_send(o->dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_CHECK, request, sizeof(*request));
	for (uint32_t i = 0; i < gn_dispatcher_count(o->dispatcher); i++)
		while (r == 0 && !x->has_answered[i])
			r = gn_keep_waiting(cancel) ? gn_dispatcher_check(o->dispatcher, err) : -EINTR;
	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, NULL, NULL);
	return r;
}

int gn_remote_addresses_read(const struct gn_checks_options *o, uint32_t node, struct gn_held_addresses *ret,
			     struct gn_err *err)
{
	return ask(o, &(struct gn_check_request){ .node = node }, &(struct exchange){ .addresses = ret },
		   o->cancel, err);
}

int gn_remote_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first, uint32_t n,
			 const struct gn_cancel_check *while_waiting, struct gn_err *err)
{
	struct gn_check_request request = { .node = GN_NONE, .first = first, .n = n };
	struct exchange x = { .replies = 0 };

	memcpy(request.pings, pings, n * sizeof(*pings));
	int r = ask(o, &request, &x, while_waiting, err);

	for (uint32_t i = 0; i < n; i++)
		pings[i].got_answer = x.replies >> i & 1;
	for (const gn_time until = gn_now() + TAP_LAG; r == 0 && gn_now() < until;)
		r = gn_keep_waiting(while_waiting) ? 0 : -EINTR;
	/* The answers to an empty request follow the reports that the agents have sent by now. */
	request.n = 0;
	return r < 0 ? r : ask(o, &request, &(struct exchange){ .replies = 0 }, while_waiting, err);
}

int gn_check_request_answer(const struct gn_checks_options *o, struct gn_check_request *request,
			    struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_held_addresses held = { .n = 0 };
	uint32_t replies = 0;
	struct gn_pack p;
	int r = request->n ? gn_pings_send(o, request->pings, request->first, request->n, err) : 0;

	if (r == 0 && request->node < t->n_nodes && gn_is_local(t, request->node))
		r = gn_held_addresses_read(t, o->network, request->node, &held, err);
	for (uint32_t i = 0; i < request->n; i++)
		replies |= (uint32_t)request->pings[i].got_answer << i;
	gn_pack_init(&p);
	gn_pack_u32(&p, replies);
	for (size_t i = 0; i < held.n; i++)
		gn_pack_bytes(&p, &held.all[i], sizeof(*held.all));
	free(held.all);
	if (r == 0)
		gn_dispatcher_send_pack(o->dispatcher, 0, GN_MESSAGE_CHECK, &p);
	return r;
}
