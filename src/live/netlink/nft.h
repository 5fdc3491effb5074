/* SPDX-License-Identifier: MIT */
/*
 * The nf_tables rules that gossipnet installs. One redirects a local port. The other lets switches deliver
 * frames without ARP, and serves all bridges of a namespace.
 *
 * A host sends every frame for its LAN to the MAC address gn_mac_of(GN_LAN_MAC_IP). When the frame enters
 * a switch, the rule
 *
 *	ether daddr 02:00:ff:ff:ff:ff ether type ip @ll,16,32 set ip daddr
 *
 * copies the IPv4 destination over the last four bytes of the destination MAC address. The result is the
 * MAC address of the destination node, for which the bridge has a static forwarding entry.
 */
#pragma once

#include "live/netlink/netlink.h"

/* Queue the rule for switches. @b must have a NETLINK_NETFILTER socket in their namespace. */
void gn_nft_queue(struct gn_nl_batch *b);

/* Install that rule in the current network namespace. The empty batch @b is left without a socket. */
int gn_nft_install(struct gn_nl_batch *b, struct gn_err *err);

/*
 * Queue the transaction that lets a server at the local IPv4 address @ip listen on the UDP and TCP port @to,
 * while its clients in the same namespace use the port @from. The rules rewrite each packet, which recent
 * kernels refuse in a user namespace. With @with_nat, they use NAT instead, which makes the kernel track all
 * connections of the namespace.
 */
void gn_nft_queue_redirect(struct gn_nl_batch *b, uint32_t ip, uint16_t from, uint16_t to, bool with_nat);

/* ---- the parts of a transaction, for rules that are defined elsewhere ---- */

/* Queue NFNL_MSG_BATCH_BEGIN or NFNL_MSG_BATCH_END. @error begins the message if the request fails. */
void gn_nft_queue_marker(struct gn_nl_batch *b, uint16_t type, const char *error);
/* Begin a request that creates an object, such as NFT_MSG_NEWRULE. */
struct nlmsghdr *gn_nft_request(struct gn_nl_batch *b, uint8_t family, uint16_t message, const char *error);
/* Begin an expression of a rule, which gn_msg_end_nests() ends. */
struct gn_msg_nests gn_nft_begin_expression(struct nlmsghdr *m, const char *name);

/* Append the attribute @type, whose value is @bytes. */
void gn_nft_put_data(struct nlmsghdr *m, uint16_t type, const void *bytes, size_t len);
