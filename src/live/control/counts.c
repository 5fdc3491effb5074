/* SPDX-License-Identifier: MIT */
#include "live/control/counts.h"

#include <string.h>

#include "config/keys.h"
#include "live/control/client.h"

static int set_keys(struct gn_counts *c, char **keys)
{
	size_t n = 0;

	while (keys && keys[n])
		n++;
	if (c->keys && n != c->n_keys) /* the keys must not change between replies */
		n = 0;
	gn_strings_free(c->keys);
	c->keys = keys;
	c->n_keys = n;
	return n ? 0 : -EBADMSG;
}

/* Decode one chunk of counters. @ret_next: first process of the next chunk. Return: 0 or a negative errno. */
static int parse_chunk(struct gn_counts *c, struct gn_unpack *u, uint32_t *ret_next)
{
	*ret_next = gn_unpack_u32(u);
	c->t_ns = (int64_t)gn_unpack_u64(u);
	int r = set_keys(c, gn_unpack_strings(u));
	const size_t rows = r ? 0 : u->left / (sizeof(uint32_t) + c->n_keys * sizeof(uint64_t));

	if (c->n + rows > c->cap) {
		c->cap = c->n + rows;
		c->nodes = gn_resize(c->nodes, c->cap, sizeof(*c->nodes));
		c->values = gn_resize(c->values, c->cap, c->n_keys * sizeof(*c->values));
	}
	for (size_t i = 0; r == 0 && i < rows; i++, c->n++) {
		c->nodes[c->n] = gn_unpack_u32(u);
		for (size_t k = 0; k < c->n_keys; k++)
			c->values[c->n * c->n_keys + k] = (int64_t)gn_unpack_u64(u);
	}
	return r;
}

int gn_counts_fetch(struct gn_channel *c, struct gn_counts *ret, struct gn_err *err)
{
	uint32_t next = 0;

	ret->n = 0;
	do {
		const uint32_t requested = next;
		struct gn_unpack u;
		int r = gn_channel_send_u32s(c, GN_MESSAGE_COUNT, GN_U32S(GN_CLIENT_SESSION, requested), err);

		if (r == 0)
			r = gn_control_wait_reply(c, GN_MESSAGE_COUNTED, &u, err);
		if (r < 0)
			return r;
		r = parse_chunk(ret, &u, &next);
		/* The server may be untrusted. */
		if (r == 0 &&
		    ((next && next <= requested) || next > 2 * GN_NODES_MAX || ret->n > GN_NODES_MAX))
			r = -EBADMSG;
		if (r < 0)
			return gn_fail(err, r, "cannot read the counters of the running network: %s",
				       strerror(-r));
	} while (next);
	return 0;
}

void gn_counts_done(struct gn_counts *c)
{
	gn_strings_free(c->keys);
	free(c->nodes);
	free(c->values);
	*c = (struct gn_counts){ 0 };
}

size_t gn_counts_key(const struct gn_counts *c, const char *key)
{
	size_t i = 0;

	while (i < c->n_keys && strcmp(c->keys[i], key))
		i++;
	return i;
}
