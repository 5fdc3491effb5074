/* SPDX-License-Identifier: MIT */
/* In the place of share_*.c where one of their libraries is missing. */
#include "app/app.h"

int gn_app_node(const struct gn_app_options *o GN_UNUSED, struct gn_err *err)
{
	return gn_fail(
		err, -ENOTSUP,
		"this gossipnet was built without one of libmicrohttpd and libcurl, which sharing files needs; make deps installs them");
}

int gn_app_supernode(const struct gn_app_options *o, struct gn_err *err)
{
	return gn_app_node(o, err);
}

int gn_app_fetch(const struct gn_app_options *o, struct gn_err *err)
{
	return gn_app_node(o, err);
}
