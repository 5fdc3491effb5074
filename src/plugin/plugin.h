/* SPDX-License-Identifier: MIT */
/* Resolves a protocol name from a topology file to a built-in protocol or to a plugin (a shared object). */
#pragma once

#include "gossipnet/protocol.h"
#include "util/err.h"

/* The ABI versions that appended fields to struct gn_protocol. The structure of an older plugin ends before
 * those fields, so test .abi before reading them, and never copy the structure. */
enum { GN_ABI_MEMBERSHIP = 5, GN_ABI_STREAMS = 6 };

/**
 * gn_plugin_find() - return in @ret the built-in protocol called @name, or load the plugin at that path.
 *
 * A name that contains a slash is the path of a plugin. The plugin's code runs with the privileges of this
 * process. It is never unloaded, because pointers into it are kept in many places. This function
 * implements gn_load_options.find_protocol.
 */
int gn_plugin_find(const char *name, const struct gn_protocol **ret, struct gn_err *err);

/**
 * gn_plugin_check() - validate a protocol's descriptor.
 * @where: names the protocol in the error message.
 *
 * Return: 0, or -EINVAL for an unsupported ABI version, a missing function, or an invalid table of
 * parameters, presets or message kinds.
 */
int gn_plugin_check(const struct gn_protocol *p, const char *where, struct gn_err *err);
