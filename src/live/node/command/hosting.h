/* SPDX-License-Identifier: MIT */
/*
 * The socket between a node's command runner and the supervisor of its program.
 *
 * No process can enter a PID namespace beside its own, so the runner asks the program's supervisor to host
 * each command that is not isolated. It connects, and sends the command's index with the output pipe, and
 * later the numbers of signals. The supervisor replies with one of the following values, and finally with the
 * wait() status. If the supervisor is absent or does not start the command, the runner does. In either case,
 * the runner owns the output, the timeouts and the result.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { GN_HOSTED_STARTED = -1, GN_HOSTED_REFUSED = -2 };

/* Open the socket of @node's supervisor, or connect to it. Return: a descriptor, or -1 with errno set. */
int gn_hosting_socket(uint32_t node, bool listens);

/* Return whether the peer of the socket @fd has the caller's user, and is outside its PID namespace. */
bool gn_hosting_is_trusted(int fd);
