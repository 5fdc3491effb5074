/* SPDX-License-Identifier: MIT */
#include "net/supply.h"

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include "net/namespace.h"
#include "topo/ethernet.h"

struct gn_supply {
	const struct gn_topology *t;
	int *namespaces;
	pthread_t thread;
	int nice; /* the builder's, who waits for it */
	atomic_bool enough;
	sem_t made;	/* once for each node, the one that fails included */
	uint32_t taken; /* from that */
	atomic_int failure;
	struct gn_err why;
};

static enum gn_netns_use use_of(const struct gn_topology *t, uint32_t node)
{
	if (t->ethernet)
		return t->ethernet->setups[node].forwards ? GN_NETNS_ETHERNET_ROUTER : GN_NETNS_ETHERNET_HOST;
	return gn_forwards(t->nodes[node].kind) ? GN_NETNS_ROUTER : GN_NETNS_HOST;
}

static void *make_all(void *supply)
{
	struct gn_supply *s = supply;
	GN_CLEANUP(gn_netns_settings_done)
	struct gn_netns_settings settings = { .proc = -1,
					      .untuned = s->t->ethernet && s->t->ethernet->untuned };

	setpriority(PRIO_PROCESS, 0, s->nice);
	for (uint32_t i = 0; i < s->t->n_nodes && !s->enough && !s->failure; i++) {
		const struct gn_node *n = &s->t->nodes[i];
		const enum gn_netns_use use = use_of(s->t, i);
		const int r =
			gn_bridges(n->kind) ? 0 : gn_netns_new(use, &settings, &s->namespaces[i], &s->why);

		if (r)
			s->failure = gn_wrap(&s->why, r, "node %s", n->name);
		sem_post(&s->made);
	}
	return NULL;
}

/* A table of descriptors that two threads share waits for RCU each time that it grows. */
static void make_room(uint32_t descriptors)
{
	int first = eventfd(0, EFD_CLOEXEC), last = fcntl(first, F_DUPFD_CLOEXEC, first + (int)descriptors);

	gn_close_p(&first);
	gn_close_p(&last);
}

int gn_supply_new(const struct gn_topology *t, int *namespaces, struct gn_supply **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_supply *s = malloc(sizeof(*s));

	if (!s)
		return gn_fail(err, -ENOMEM, "no memory to make namespaces");
	*s = (struct gn_supply){ .t = t, .namespaces = namespaces, .nice = getpriority(PRIO_PROCESS, 0) };
	sem_init(&s->made, 0, 0);
	make_room(t->n_nodes + 16);
	const int code = pthread_create(&s->thread, NULL, make_all, s);

	if (code)
		return gn_fail(err, -code, "cannot start a thread to make namespaces: %s", strerror(code));
	*ret = gn_steal_ptr(&s);
	return 0;
}

int gn_supply_wait(struct gn_supply *s, uint32_t node, gn_dur patience, struct gn_err *err)
{
	const struct timespec until = gn_timespec(gn_now() + patience);

	for (; s->taken <= node && !s->failure; s->taken++)
		if (sem_clockwait(&s->made, CLOCK_MONOTONIC, &until))
			return 1;
	return s->failure ? gn_fail(err, s->failure, "%s", s->why.text) : 0;
}

struct gn_supply *gn_supply_free(struct gn_supply *s)
{
	if (!s)
		return NULL;
	s->enough = true;
	pthread_join(s->thread, NULL);
	sem_destroy(&s->made);
	free(s);
	return NULL;
}
