/* SPDX-License-Identifier: MIT */
#include "live/node/exchange/lookup.h"

#include <netdb.h>
#include <pthread.h>
#include <string.h>

#include "util/ip.h"
#include "util/util.h"

enum { STACK_SIZE = 512 << 10 };

bool gn_host_is_static(const char *host)
{
	struct gn_ip ip;

	if (gn_ip_parse(host, &ip))
		return true;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/etc/hosts", "re");
	GN_CLEANUP(gn_free_p) char *line = NULL;

	for (size_t size = 0; f && getline(&line, &size, f) > 0;) {
		line[strcspn(line, "#")] = '\0';
		for (char *rest = line, *word; (word = strsep(&rest, " \t\n"));)
			if (!strcasecmp(word, host))
				return true;
	}
	return false;
}

static void add_family(struct gn_host_addresses *all, const struct addrinfo *a, int family)
{
	for (; a && all->n < GN_ARRAY_LEN(all->of); a = a->ai_next)
		if (a->ai_family == family)
			memcpy(&all->of[all->n++], a->ai_addr, a->ai_addrlen);
}

void gn_host_lookup(const char *host, uint16_t port, struct gn_host_addresses *ret)
{
	struct addrinfo *found;
	char service[8];

	snprintf(service, sizeof(service), "%u", port);
	*ret = (struct gn_host_addresses){
		.error = getaddrinfo(host, service, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &found)
	};
	if (ret->error)
		return;
	add_family(ret, found, AF_INET);
	add_family(ret, found, AF_INET6);
	freeaddrinfo(found);
}

unsigned gn_host_address_index(const struct gn_host_addresses *all, unsigned first, unsigned i)
{
	unsigned n = 0;

	while (n < all->n && all->of[n].any.sa_family == all->of[0].any.sa_family)
		n++;
	return i < n ? (first + i) % n : i;
}

struct query {
	int socket;
	uint16_t port;
	char host[];
};

static void *answer(void *argument)
{
	struct query *q = argument;
	struct gn_host_addresses found;

	gn_host_lookup(q->host, q->port, &found);
	send(q->socket, &found, sizeof(found), MSG_NOSIGNAL);
	close(q->socket);
	free(q);
	return NULL;
}

int gn_host_lookup_start(const char *host, uint16_t port)
{
	pthread_attr_t attributes;
	pthread_t thread;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	struct query *q = gn_alloc(1, sizeof(*q) + strlen(host) + 1);

	q->socket = ends[1];
	q->port = port;
	strcpy(q->host, host);
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	const int error = pthread_create(&thread, &attributes, answer, q);

	pthread_attr_destroy(&attributes);
	if (error == EINVAL) { /* old kernels allow no threads after unshare(CLONE_NEWTIME) */
		answer(q);
	} else if (error) {
		close(ends[0]);
		close(ends[1]);
		free(q);
		return -error;
	}
	return ends[0];
}
