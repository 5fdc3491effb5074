/* SPDX-License-Identifier: MIT */
/* Replaces postgres.c in a build without libpq. */
#include "live/node/exchange/transport.h"

static int load(struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "this gossipnet was built without libpq, which the key \"sql\" needs; "
		       "run \"make deps\" and rebuild");
}

const struct gn_transport gn_postgres_transport = { .limits = GN_SOCKET_LIMITS, .load = load };
