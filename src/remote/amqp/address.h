/* SPDX-License-Identifier: MIT */
/* Reads a broker's addresses, amqp[s]://[USER[:PASSWORD]@]HOST[:PORT][/VHOST] as in RabbitMQ's URI
 * specification, and its password, which it hides from other processes. */
#pragma once

#include "util/arena.h"
#include "util/err.h"

/* Get the broker's password from @file, or else from @given, or else from the environment, and unset
 * GOSSIPNET_PASSWORD. @ret receives a string that the caller frees, or NULL if there is no password. */
int gn_password_read(const char *file, const char *given, char **ret, struct gn_err *err);

struct gn_amqp_address {
	const char *name;	     /* the address as written, without the password */
	const char *user, *password; /* NULL if absent */
	const char *host, *virtual_host;
	uint16_t port;
	bool tls;
	struct gn_amqp_address *next;
};

/*
 * Parse @text, a comma-separated list of AMQP broker URIs, into a linked list allocated in @arena. If
 * @text is part of the process's arguments or environment, its passwords are overwritten to hide them from
 * ps(1). Error messages never quote the input, because it may contain a password. Return: 0 or -EINVAL.
 */
int gn_amqp_addresses_read(struct gn_arena *arena, const char *text, struct gn_amqp_address **ret,
			   struct gn_err *err);
