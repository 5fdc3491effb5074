/* SPDX-License-Identifier: MIT */
/* A method's arguments as people type them. */
#ifndef GN_PROXY_WORDS_H
#define GN_PROXY_WORDS_H

#include "proxy/methods.h"

/* The body of a request, of one JSON object or of words KEY=VALUE. It is checked here, because a proxy does
 * not tell its reasons. @ret: the caller's. Return: 0, -EINVAL, -ENOMEM. */
int gn_rpc_body_of_words(const struct gn_rpc_method *m, char *const *words, size_t n, char **ret,
			 struct gn_err *err);

#endif
