/* SPDX-License-Identifier: MIT */
#include "util/mhd.h"

struct gn_mhd gn_mhd;

int gn_mhd_load(struct gn_err *err)
{
	return gn_library_load(GN_FILE_libmicrohttpd, GN_MHD(GN_FUNCTION_NAME), &gn_mhd, err);
}
