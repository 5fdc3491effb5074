/* SPDX-License-Identifier: MIT */
/* The proxy: a process and a connection for each machine, so that none waits for another. */
#ifndef GN_PROXY_PROXY_H
#define GN_PROXY_PROXY_H

#include "proxy/config.h"

/* Serve until a signal asks for the end. Return: 0 then; -Exxx: there is no broker at the start, or one of
 * the machines cannot be served. */
int gn_proxy_run(const struct gn_proxy_config *c, struct gn_err *err);

#endif
