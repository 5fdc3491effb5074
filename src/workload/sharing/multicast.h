/* SPDX-License-Identifier: MIT */
/*
 * The multicast protocol between the supernodes (index servers) of the file-sharing workload. Its
 * datagrams have the form "<supernode>;<code>;<text>" and go to the group 230.0.0.0:4321. The functions
 * are thread-safe.
 */
#pragma once

#include "workload/common/app.h"
#include "workload/sharing/hash.h"

enum gn_share_code { GN_SHARE_QUERY = 20, GN_SHARE_FOUND = 21, GN_SHARE_NOT_FOUND = 22 };
enum { GN_SUPERNODE_TEXT = 128, GN_SHARE_DATAGRAM_MAX = 1024 };

struct gn_share_message {
	struct sockaddr_in from;
	char bytes[GN_SHARE_DATAGRAM_MAX + 1];
	const char *supernode, *text; /* printable strings that point into @bytes */
	enum gn_share_code code;
	bool has_hash; /* false only for a reply whose location does not contain the file's hash */
	struct gn_sha256 hash;
};

/* Parse the @n received bytes in @m->bytes into the other fields of @m. Return: false if they are
 * malformed. */
bool gn_share_message_parse(struct gn_share_message *m, size_t n);

struct gn_multicast {
	const struct gn_app_options *o;
	int fd;
	pthread_mutex_t lock;
	char name[GN_SUPERNODE_TEXT];
	unsigned interfaces[IP_MAX_MEMBERSHIPS];
	size_t n_interfaces;
};

/* Open the socket over which the index servers (supernodes) of the file-sharing workload query each other,
 * and join their multicast group. The options @o must outlive @g. Return: 0 or -Exxx. */
int gn_multicast_open(struct gn_multicast *g, const struct gn_app_options *o, struct gn_err *err);

/* Join the multicast group on all current interfaces. Call this periodically, because interfaces can come
 * up later. */
void gn_multicast_join(struct gn_multicast *g);

const char *gn_multicast_name(struct gn_multicast *g, char buf[GN_SUPERNODE_TEXT]);

/* Send a file search query or reply, with the message type @code and the content @text, to the multicast
 * group on every interface. For a reply, @query is the message being answered; otherwise it is NULL. */
void gn_multicast_send(struct gn_multicast *g, enum gn_share_code code, const char *text,
		       const struct gn_share_message *query);

/* Wait until the time @until for a datagram on the file-sharing multicast socket. Return: true if a valid
 * message from another index server (supernode) arrived, which is then stored in @ret. */
bool gn_multicast_receive(struct gn_multicast *g, gn_time until, struct gn_share_message *ret);
