/* SPDX-License-Identifier: MIT */
/* The modules of the guest's kernel that networks need. */
#ifndef GN_VM_GUEST_MODULES_H
#define GN_VM_GUEST_MODULES_H

#include "util/err.h"

int gn_guest_load_modules(struct gn_err *err);

#endif
