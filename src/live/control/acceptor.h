/* SPDX-License-Identifier: MIT */
/* Admits only trusted users to a control socket. Inside a user namespace, all users that are not mapped have
 * the same ID, that of nobody. A rootless run therefore leaves a process outside, the acceptor, which checks
 * each peer and passes the connection on. */
#pragma once

#include <sys/socket.h>

#include "util/spawn.h"

/* Return the peer of the connection @fd, which is no user and no process after an error. */
struct ucred gn_socket_peer(int fd);

/* Accept a connection without blocking. Return: the connection if the peer belongs to the test command or,
 * unless the listener is @in_node, is root or the same user as this process; otherwise -1. */
int gn_accept_trusted(int listener, pid_t test_guard, bool in_node);

/*
 * Start the acceptor for the listening socket *@listener, and replace that socket by one from which
 * gn_receive_with_fd() reads one byte with each connection. Return: the acceptor's PID, or -Exxx.
 */
pid_t gn_acceptor_start(int *listener, pid_t test_guard, struct gn_err *err);
