/* SPDX-License-Identifier: MIT */
#include "live/net/namespace_pool.h"

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include "live/netlink/namespace.h"
#include "topo/ethernet.h"

struct gn_netns_pool {
	const struct gn_topology *t;
	const int *given;
	int *namespaces;
	uint32_t first; /* the node whose namespace is created first; the others follow cyclically */
	pthread_t thread;
	int nice; /* nice value of the builder, which waits for the thread */
	atomic_bool stop;
	sem_t created;	   /* posted once per node, including a node that fails */
	uint32_t consumed; /* number of posts consumed */
	atomic_int failure;
	struct gn_err error;
};

static enum gn_netns_use use_of(const struct gn_topology *t, uint32_t node)
{
	if (t->ethernet)
		return t->ethernet->setups[node].forwards ? GN_NETNS_ETHERNET_ROUTER : GN_NETNS_ETHERNET_HOST;
	return gn_forwards(t->nodes[node].kind) ? GN_NETNS_ROUTER : GN_NETNS_HOST;
}

static void *create_all(void *pool)
{
	struct gn_netns_pool *s = pool;
	GN_CLEANUP(gn_netns_settings_done)
	struct gn_netns_settings settings = { .proc = -1,
					      .untuned = s->t->ethernet && s->t->ethernet->untuned };
	/* A namespace with another owner has other sysctls. */
	GN_CLEANUP(gn_netns_settings_done) struct gn_netns_settings of_given = settings;

	setpriority(PRIO_PROCESS, 0, s->nice);
	for (uint32_t k = 0; k < s->t->n_nodes && !s->stop && !s->failure; k++) {
		const uint32_t i = (s->first + k) % s->t->n_nodes;
		const struct gn_node *n = &s->t->nodes[i];
		const enum gn_netns_use use = use_of(s->t, i);
		const int r =
			gn_bridges(n->kind) || !gn_is_local(s->t, i) ? 0
			: s->given && s->given[i] >= 0
				? gn_netns_adopt(s->given[i], use, &of_given, &s->namespaces[i], &s->error)
				: gn_netns_new(use, &settings, &s->namespaces[i], &s->error);

		if (r)
			s->failure = gn_wrap(&s->error, r, "node %s", n->name);
		sem_post(&s->created);
	}
	return NULL;
}

/* Grow the file descriptor table now: once two threads share it, each growth waits for an RCU grace
 * period. */
static void reserve_fds(uint32_t descriptors)
{
	int first = eventfd(0, EFD_CLOEXEC), last = fcntl(first, F_DUPFD_CLOEXEC, first + (int)descriptors);

	gn_close_p(&first);
	gn_close_p(&last);
}

/* Generated routers are the last nodes, but the builder needs them for the link of the first host. */
static uint32_t first_node(const struct gn_topology *t)
{
	uint32_t v = t->n_nodes;

	while (v && t->nodes[v - 1].kind == GN_ROUTER)
		v--;
	return v;
}

int gn_netns_pool_new(const struct gn_topology *t, const int *given, int *namespaces,
		      struct gn_netns_pool **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_netns_pool *s = gn_alloc(1, sizeof(*s));

	*s = (struct gn_netns_pool){ .t = t,
				     .given = given,
				     .namespaces = namespaces,
				     .first = first_node(t),
				     .nice = getpriority(PRIO_PROCESS, 0) };
	sem_init(&s->created, 0, 0);
	reserve_fds(t->n_nodes + 16);
	const int code = pthread_create(&s->thread, NULL, create_all, s);

	if (code)
		return gn_fail(err, -code, "cannot start a thread to create network namespaces: %s",
			       strerror(code));
	*ret = gn_steal_ptr(&s);
	return 0;
}

int gn_netns_pool_wait(struct gn_netns_pool *s, uint32_t node, gn_dur timeout, struct gn_err *err)
{
	const struct timespec until = gn_timespec(gn_now() + timeout);
	const uint32_t position = (node + s->t->n_nodes - s->first) % s->t->n_nodes;

	for (; s->consumed <= position && !s->failure; s->consumed++)
		if (sem_clockwait(&s->created, CLOCK_MONOTONIC, &until))
			return 1;
	return s->failure ? gn_fail(err, s->failure, "%s", s->error.text) : 0;
}

struct gn_netns_pool *gn_netns_pool_free(struct gn_netns_pool *s)
{
	if (!s)
		return NULL;
	s->stop = true;
	pthread_join(s->thread, NULL);
	sem_destroy(&s->created);
	free(s);
	return NULL;
}
