/* SPDX-License-Identifier: MIT */
/* pull: in each round, every member asks random peers for the events that it lacks. See core/exchange.c. */
#include "gossipnet/protocol.h"

static const struct gn_exchange machine = { .directions = GN_EXCHANGE_PULL };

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

static uint32_t rounds(const struct gn_cluster *c, const struct gn_members *m, struct gn_input *in,
		       const struct gn_output *out)
{
	return gn_exchange_rounds(c, &machine, m, in, out);
}

const struct gn_protocol gn_pull = {
	.abi = GN_PROTOCOL_ABI,
	.name = "pull",
	.help = "each member asks random peers for the events that it lacks",
	.parameters = parameters,
	.n_parameters = 1,
	.fans_out = true,
	.forgets = true,
	.endless = true,
	.tagged = true,
	.sizes = sizes,
	.step = step,
	.rounds = rounds,
};
