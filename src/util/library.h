/* SPDX-License-Identifier: MIT */
/*
 * Loads shared libraries on demand with dlopen(). libmicrohttpd, libpcap and libkmod depend on 17 other
 * libraries. Linking them would slow down the start and exit of every node process, because fork() copies
 * each memory mapping and exit() removes it. Usage:
 *
 *	#define PCAP(F) F(pcap_compile) F(pcap_close)
 *	static struct { PCAP(GN_FUNCTION) } pcap;
 *	gn_library_load(GN_FILE_libpcap, PCAP(GN_FUNCTION_NAME), &pcap, err);
 *
 * The make variable LOADED lists these libraries, and the build defines the file name of each as a
 * GN_FILE_ macro.
 */
#pragma once

#include "util/err.h"

#define GN_FUNCTION(name)      __typeof__(name) *name;
#define GN_FUNCTION_NAME(name) #name "\0"

/*
 * Load the shared library @file and look up the symbols in @names, a sequence of NUL-terminated names that
 * ends with an empty one. Their addresses are stored, in order, in the struct of function pointers
 * @functions. The library is never unloaded. Return: 0 or -ELIBACC.
 */
int gn_library_load(const char *file, const char *names, void *functions, struct gn_err *err);
