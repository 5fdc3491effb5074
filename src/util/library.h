/* SPDX-License-Identifier: MIT */
/*
 * Libraries that are loaded when they are needed. libmicrohttpd, libpcap and libkmod bring 17 others along,
 * and each node would pay for all of them: fork() copies every mapping, and its end removes every one.
 *
 *	#define PCAP(F) F(pcap_compile) F(pcap_close)
 *	static struct { PCAP(GN_FUNCTION) } pcap;
 *	gn_library_load(GN_FILE_libpcap, PCAP(GN_FUNCTION_NAME), &pcap, err);
 *
 * The Makefile's LOADED names them, and gives each a GN_FILE_.
 */
#ifndef GN_UTIL_LIBRARY_H
#define GN_UTIL_LIBRARY_H

#include "util/err.h"

#define GN_FUNCTION(name)      __typeof__(name) *name;
#define GN_FUNCTION_NAME(name) #name "\0"

/* Fill the pointers in @functions, one for each of @names. The library stays. Return: 0 or -ELIBACC. */
int gn_library_load(const char *file, const char *names, void *functions, struct gn_err *err);

#endif
