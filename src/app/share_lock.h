/* SPDX-License-Identifier: MIT */
#ifndef GN_APP_SHARE_LOCK_H
#define GN_APP_SHARE_LOCK_H

#include <pthread.h>

#include "util/util.h"

static inline void gn_unlock_p(pthread_mutex_t **m)
{
	pthread_mutex_unlock(*m);
}

/* Hold a mutex up to the end of the block. */
#define GN_HOLD(m)                        \
	GN_UNUSED GN_CLEANUP(gn_unlock_p) \
	pthread_mutex_t *held = (pthread_mutex_lock(m), (m))

#endif
