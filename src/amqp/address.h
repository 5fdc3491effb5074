/* SPDX-License-Identifier: MIT */
/* Where brokers are: amqp[s]://[USER[:PASSWORD]@]HOST[:PORT][/VHOST], as in RabbitMQ's URI specification. */
#ifndef GN_AMQP_ADDRESS_H
#define GN_AMQP_ADDRESS_H

#include "util/arena.h"
#include "util/err.h"

struct gn_amqp_address {
	const char *name;	     /* as it was written, but for the password */
	const char *user, *password; /* or NULL */
	const char *host, *virtual_host;
	uint16_t port;
	bool tls;
	struct gn_amqp_address *next;
};

/* A list with commas. Passwords in @text are overwritten if others can see them: gn_password_hide(). A
 * sentence quotes nothing, for any part of a malformed address may be one. Return: 0, -EINVAL, -ENOMEM. */
int gn_amqp_addresses_read(struct gn_arena *arena, const char *text, struct gn_amqp_address **ret,
			   struct gn_err *err);

#endif
