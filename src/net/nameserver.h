/* SPDX-License-Identifier: MIT */
/*
 * Whom a node of an ethernet asks for names. DHCP may change that, and whoever enters a node has no more than
 * its namespace: so it is noted there, as the alias of `lo`.
 */
#ifndef GN_NET_NAMESERVER_H
#define GN_NET_NAMESERVER_H

#include "net/netlink.h"
#include "util/ip.h"

/* Queue the note. @server: of family 0: nobody. */
void gn_nameserver_note(struct gn_nl_batch *b, const struct gn_ip *server);

/* Of the present namespace. Return: whether it has a note. */
bool gn_nameserver_read(struct gn_ip *ret);

#endif
