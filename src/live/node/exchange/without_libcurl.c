/* SPDX-License-Identifier: MIT */
/* Replaces http.c in a build without libcurl. */
#include "live/node/exchange/transport.h"

int gn_http_transport_load(struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "this gossipnet was built without libcurl, which the key \"http\" needs; "
		       "run \"make deps\" and rebuild");
}

static int refuse(struct gn_exchanger *x GN_UNUSED, struct gn_err *err)
{
	return gn_http_transport_load(err);
}

const struct gn_transport gn_http_transport = { .open = refuse };
