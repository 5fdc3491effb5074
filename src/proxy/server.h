/* SPDX-License-Identifier: MIT */
/* The requests to one machine, one after the other. */
#ifndef GN_PROXY_SERVER_H
#define GN_PROXY_SERVER_H

#include "proxy/config.h"

/* Connect @broker, and answer until @stop_fd is readable or hung up. Failed requests are logged.
 * Return: 0, or -Exxx if the broker refuses. */
int gn_proxy_serve(struct gn_broker *broker, const struct gn_proxy_machine *m, int stop_fd,
		   struct gn_err *err);

#endif
