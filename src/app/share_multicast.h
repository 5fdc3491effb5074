/* SPDX-License-Identifier: MIT */
/* The datagrams between supernodes, "<supernode>;<code>;<text>", and their group 230.0.0.0:4321. For any
 * thread. */
#ifndef GN_APP_SHARE_MULTICAST_H
#define GN_APP_SHARE_MULTICAST_H

#include "app/app.h"
#include "app/share_hash.h"
#include "app/share_lock.h"

enum gn_share_code { GN_WHO_HAS = 20, GN_I_DO = 21, GN_I_DO_NOT = 22 };
enum { GN_SUPERNODE_TEXT = 128, GN_SHARE_DATAGRAM_MAX = 1024 };

struct gn_share_message {
	struct sockaddr_in from;
	char bytes[GN_SHARE_DATAGRAM_MAX + 1];
	const char *supernode, *text; /* within them, printable */
	enum gn_share_code code;
	bool has_hash; /* all have but a location that does not name its file */
	struct gn_sha256 hash;
};

/* Work out the rest from the @n bytes that have come. Return: whether they are a message. */
bool gn_share_message_parse(struct gn_share_message *m, size_t n);

struct gn_multicast {
	const struct gn_app_options *o;
	int fd;
	pthread_mutex_t lock;
	char name[GN_SUPERNODE_TEXT];
	unsigned interfaces[IP_MAX_MEMBERSHIPS];
	size_t n_interfaces;
};

/* @o: stays. Return: 0 or -Exxx. */
int gn_multicast_open(struct gn_multicast *g, const struct gn_app_options *o, struct gn_err *err);

/* Again and again, as interfaces come up and get addresses. */
void gn_multicast_join(struct gn_multicast *g);

const char *gn_multicast_name(struct gn_multicast *g, char buf[GN_SUPERNODE_TEXT]);

/* @question: that this answers, or NULL. */
void gn_multicast_send(struct gn_multicast *g, enum gn_share_code code, const char *text,
		       const struct gn_share_message *question);

/* Wait for a datagram. Return: whether one came, and is another supernode's message. */
bool gn_multicast_receive(struct gn_multicast *g, gn_time until, struct gn_share_message *ret);

#endif
