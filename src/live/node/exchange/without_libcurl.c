/* SPDX-License-Identifier: MIT */
/* Replaces http.c in a build without libcurl. */
#include "live/node/exchange/transport.h"

static int load(struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "this gossipnet was built without libcurl, which the key \"http\" needs; "
		       "run \"make deps\" and rebuild");
}

const struct gn_transport gn_http_transport = { .limits = GN_SOCKET_LIMITS, .load = load };
