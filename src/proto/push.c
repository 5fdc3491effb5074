/* SPDX-License-Identifier: MIT */
/* push: in each round, every informed member sends its events to random peers. See core/exchange.c. */
#include "gossipnet/protocol.h"

static const struct gn_exchange machine = { .directions = GN_EXCHANGE_PUSH };

static const struct gn_parameter parameters[] = { GN_MESSAGE_PARAMETER };

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	gn_exchange_sizes(c, &machine, ret);
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	return gn_exchange_step(c, &machine, head, body, in, out, deadline);
}

const struct gn_protocol gn_push = {
	.abi = GN_PROTOCOL_ABI,
	.name = "push",
	.help = "each informed member sends its events to random peers",
	.parameters = parameters,
	.n_parameters = 1,
	.fans_out = true,
	.forgets = true,
	.endless = true,
	.tagged = true,
	.sizes = sizes,
	.step = step,
};
