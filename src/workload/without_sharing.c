/* SPDX-License-Identifier: MIT */
/* Replaces the files in sharing/ in a build without libmicrohttpd or libcurl. */
#include "workload/common/app.h"

int gn_app_node(const struct gn_app_options *o GN_UNUSED, struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "this gossipnet was built without one of libmicrohttpd and libcurl, which "
		       "file sharing needs; run \"make deps\" and rebuild");
}

int gn_app_supernode(const struct gn_app_options *o, struct gn_err *err)
{
	return gn_app_node(o, err);
}

int gn_app_fetch(const struct gn_app_options *o, struct gn_err *err)
{
	return gn_app_node(o, err);
}
