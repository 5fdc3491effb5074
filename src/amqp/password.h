/* SPDX-License-Identifier: MIT */
/* Where a broker's password comes from, and where it must not stay. */
#ifndef GN_AMQP_PASSWORD_H
#define GN_AMQP_PASSWORD_H

#include "amqp/broker.h"

/* Overwrite @n bytes if they are of the arguments or environment of the process, which ps(1) shows. */
void gn_password_hide(const char *password, size_t n);

/* What @o says, else the environment, which loses it. @ret: the caller's; NULL: there is none. */
int gn_password_take(const struct gn_broker_options *o, char **ret, struct gn_err *err);

#endif
