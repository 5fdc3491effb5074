/* SPDX-License-Identifier: MIT */
/* The functions of libmicrohttpd, once gn_http_open() has loaded it. */
#ifndef GN_LIVE_MHD_H
#define GN_LIVE_MHD_H

#include <microhttpd.h>

#include "util/library.h"

#define GN_MHD(F)                          \
	F(MHD_add_response_header)         \
	F(MHD_create_response_from_buffer) \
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

#endif
