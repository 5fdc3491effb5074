/* SPDX-License-Identifier: MIT */
/* Sends and receives fixed-size messages on a Unix socket, optionally with a file descriptor (SCM_RIGHTS). */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Send a message, with @fd attached unless @fd is negative; the caller keeps @fd. Return: true, or false
 * with errno set. */
bool gn_send_with_fd(int socket, const void *data, size_t size, int fd);

/* Receive a message. @ret_fd receives the attached descriptor, which the caller must close, or -1. Return:
 * true if a message of exactly @size bytes was received. */
bool gn_receive_with_fd(int socket, void *data, size_t size, int *ret_fd);
