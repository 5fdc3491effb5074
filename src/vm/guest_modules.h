/* SPDX-License-Identifier: MIT */
/* The modules of the guest's kernel that networks need. */
#ifndef GN_VM_GUEST_MODULES_H
#define GN_VM_GUEST_MODULES_H

#include "topo/topology.h"

/* Those that most networks need; and the others that this one does. */
int gn_guest_load_modules(struct gn_err *err);
int gn_guest_load_modules_for(const struct gn_topology *t, struct gn_err *err);

#endif
