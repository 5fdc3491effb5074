/* SPDX-License-Identifier: MIT */
/* A message through a local socket, with a descriptor or without. */
#ifndef GN_UTIL_PASS_H
#define GN_UTIL_PASS_H

#include <stdbool.h>
#include <stddef.h>

/* @fd: borrowed; negative: none. Return: whether it is sent; else errno says why. */
bool gn_pass_send(int socket, const void *data, size_t size, int fd);

/* @ret_fd: the caller's, or -1. Return: whether a message of this size has come. */
bool gn_pass_receive(int socket, void *data, size_t size, int *ret_fd);

#endif
