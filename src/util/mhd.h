/* SPDX-License-Identifier: MIT */
/* The functions of libmicrohttpd, once gn_mhd_load() has loaded it. */
#ifndef GN_UTIL_MHD_H
#define GN_UTIL_MHD_H

#include <microhttpd.h>

#include "util/library.h"

#define GN_MHD(F)                          \
	F(MHD_add_response_header)         \
	F(MHD_create_response_from_buffer) \
	F(MHD_create_response_from_fd64)   \
	F(MHD_destroy_response)            \
	F(MHD_get_connection_info)         \
	F(MHD_get_daemon_info)             \
	F(MHD_get_timeout)                 \
	F(MHD_lookup_connection_value)     \
	F(MHD_queue_response)              \
	F(MHD_run)                         \
	F(MHD_start_daemon)                \
	F(MHD_stop_daemon)
extern struct gn_mhd {
	GN_MHD(GN_FUNCTION)
} gn_mhd;

/* Return: 0 or -ELIBACC. */
int gn_mhd_load(struct gn_err *err);

#endif
