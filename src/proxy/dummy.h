/* SPDX-License-Identifier: MIT */
/* A machine for trying clients: it gives the answers of mproxy's dummy, and touches nothing. */
#ifndef GN_PROXY_DUMMY_H
#define GN_PROXY_DUMMY_H

#include "proxy/methods.h"

/* Zeros at first. */
struct gn_dummy {
	uint8_t states[100000]; /* enum gn_scheduled_state of Q00000 to Q99999, which are used in turn */
	unsigned last;
};

/* Return: the result, the caller's; NULL without memory. */
json_t *gn_dummy_call(struct gn_dummy *d, enum gn_rpc_method_id method, const json_t *arguments);

#endif
