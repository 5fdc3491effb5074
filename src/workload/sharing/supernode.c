/* SPDX-License-Identifier: MIT */
/*
 * The workload "supernode": an index of shared files that serves nodes over HTTP and other supernodes by
 * multicast. Nodes that fail their health checks are removed.
 *
 * To find a file, a supernode multicasts a query with its hash. Datagrams can be lost, so it repeats the
 * query until a "found" reply arrives or the timeout expires. That reply has only a URL and no field that
 * identifies the query. This implementation puts the hash into its URLs, but others may not. A reply without
 * a hash is therefore kept as a possible answer to every pending query, until the same supernode replies "not
 * found" to that query.
 */
#include <jansson.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/resource.h>

#include "workload/sharing/client.h"
#include "workload/sharing/multicast.h"
#include "workload/sharing/server.h"

/* ---- the thread-safe registry of nodes and their files ---- */

enum { LOCATIONS_MAX = 16 }; /* URLs that one supernode returns for a file */

struct registry {
	gn_dur interval, timeout; /* for the health checks */
	pthread_mutex_t lock;
	LIST_HEAD(node_list, registry_node) nodes;
	size_t n_nodes, n_hashes;
};

enum { NODES_MAX = 1000, HASHES_MAX = 2000000, MAX_MISSED_CHECKS = 2 };

struct registry_node {
	LIST_ENTRY(registry_node) entry;
	struct registry *registry;
	struct gn_authority at;
	struct gn_sha256 *hashes; /* sorted */
	size_t n;
};

static void remove_node(struct registry_node *node)
{
	struct registry *r = node->registry;
	GN_LOCK_GUARD(&r->lock);

	gn_app_log("removed node %s after %d missed health checks", node->at.text, MAX_MISSED_CHECKS);
	LIST_REMOVE(node, entry);
	r->n_nodes--;
	r->n_hashes -= node->n;
	free(node->hashes);
	free(node);
}

/* Each node is checked by its own thread, so that an unresponsive node does not delay the other checks. */
static void *check_health(void *context)
{
	struct registry_node *node = context;
	const struct registry *r = node->registry;
	const struct gn_share_client_request call = { &node->at, "/node/health", .timeout = r->timeout };
	gn_time due = gn_now();

	for (int missed = 0; missed < MAX_MISSED_CHECKS;) {
		due = gn_app_next_deadline(due + r->interval);
		gn_app_wait(-1, due);
		missed = gn_share_request_json(&call, NULL, NULL) ? missed + 1 : 0;
	}
	remove_node(node);
	return NULL;
}

static struct registry_node *add(struct registry *r, const struct gn_authority *at)
{
	pthread_t thread;

	if (r->n_nodes >= NODES_MAX)
		return NULL;
	struct registry_node *node =
		gn_memdup(&(struct registry_node){ .registry = r, .at = *at }, sizeof(*node));

	if (pthread_create(&thread, NULL, check_health, node)) {
		free(node);
		return NULL;
	}
	pthread_detach(thread);
	LIST_INSERT_HEAD(&r->nodes, node, entry);
	r->n_nodes++;
	return node;
}

static json_t *describe(const struct registry_node *node)
{
	return json_pack("{sssI}", "node", node->at.text, "resources", (json_int_t)node->n);
}

/* Register the node at @at, replacing its previous files. The registry takes ownership of the @n @hashes.
 * Return: a JSON description of the node, or NULL if the registry is full. */
static json_t *registry_put(struct registry *r, const struct gn_authority *at, struct gn_sha256 *hashes,
			    size_t n)
{
	qsort(hashes, n, sizeof(*hashes), gn_sha256_compare);
	GN_LOCK_GUARD(&r->lock);
	struct registry_node *node = LIST_FIRST(&r->nodes);

	while (node && strcmp(node->at.text, at->text))
		node = LIST_NEXT(node, entry);
	const size_t total = r->n_hashes - (node ? node->n : 0) + n;

	if (total > HASHES_MAX || (!node && !(node = add(r, at)))) {
		free(hashes);
		return NULL;
	}
	free(node->hashes);
	node->hashes = hashes;
	node->n = n;
	r->n_hashes = total;
	gn_app_log("%s has registered, files: %zu", at->text, n);
	return describe(node);
}

/* Return a new JSON array with one entry for each file-sharing node in the registry. */
static json_t *registry_list(struct registry *r)
{
	json_t *list = json_array();
	GN_LOCK_GUARD(&r->lock);

	for (const struct registry_node *node = LIST_FIRST(&r->nodes); node; node = LIST_NEXT(node, entry))
		json_array_append_new(list, describe(node));
	return list;
}

/* Return a new JSON array of the URLs at which registered nodes offer the file with the SHA-256 @hash. */
static json_t *registry_locate(struct registry *r, const struct gn_sha256 *hash)
{
	json_t *list = json_array();
	GN_LOCK_GUARD(&r->lock);

	for (const struct registry_node *node = LIST_FIRST(&r->nodes); node; node = LIST_NEXT(node, entry))
		if (json_array_size(list) < LOCATIONS_MAX &&
		    bsearch(hash, node->hashes, node->n, sizeof(*hash), gn_sha256_compare))
			json_array_append_new(list, json_sprintf("http://%s/node/resources/%s/content",
								 node->at.text, hash->text));
	return list;
}

/* ---- searches by multicast ---- */

struct searches {
	struct gn_multicast *group;
	gn_dur timeout;
	pthread_mutex_t lock;
	pthread_cond_t answered;
	LIST_HEAD(query_list, query) open;
};

enum {
	ROUNDS = 10,	       /* transmissions of a query within the timeout */
	RETRACTION_ROUNDS = 2, /* rounds during which a guess can be retracted */
	MAX_REPLIES = 64,      /* limit on the locations, guesses and denials of a query */
};

struct query {
	LIST_ENTRY(query) entry;
	const struct gn_sha256 *hash;
	bool all;
	json_t *locations;
	json_t *guesses; /* {location: supernode} */
	json_t *denials; /* {supernode: true} */
	gn_time guessed; /* time of the oldest guess that is not retracted */
};

static void add_location(struct query *q, const char *location)
{
	const size_t n = json_array_size(q->locations);

	for (size_t i = 0; i < n; i++)
		if (!strcmp(json_string_value(json_array_get(q->locations, i)), location))
			return;
	if (n < MAX_REPLIES)
		json_array_append_new(q->locations, json_string(location));
}

static void add_guess(struct query *q, const struct gn_share_message *m)
{
	if (json_object_get(q->denials, m->supernode) || json_object_size(q->guesses) == MAX_REPLIES)
		return;
	if (!json_object_size(q->guesses))
		q->guessed = gn_now();
	json_object_set_new(q->guesses, m->text, json_string(m->supernode));
}

static void add_denial(struct query *q, const char *supernode)
{
	const char *location;
	json_t *by;
	void *next;

	if (json_object_size(q->denials) < MAX_REPLIES)
		json_object_set_new(q->denials, supernode, json_true());
	json_object_foreach_safe (q->guesses, next, location, by) {
		if (!strcmp(json_string_value(by), supernode))
			json_object_del(q->guesses, location);
	}
}

/* Deliver @m to the search_group() calls that are waiting for replies in other threads. */
static void deliver_reply(struct searches *s, const struct gn_share_message *m)
{
	GN_LOCK_GUARD(&s->lock);

	for (struct query *q = LIST_FIRST(&s->open); q; q = LIST_NEXT(q, entry)) {
		if (!m->has_hash)
			add_guess(q, m);
		else if (gn_sha256_compare(q->hash, &m->hash))
			continue;
		else if (m->code == GN_SHARE_FOUND)
			add_location(q, m->text);
		else
			add_denial(q, m->supernode);
	}
	if (m->code == GN_SHARE_FOUND)
		pthread_cond_broadcast(&s->answered);
}

static bool is_settled(const struct searches *s, const struct query *q, gn_time now)
{
	const bool guess_accepted =
		json_object_size(q->guesses) && now >= q->guessed + RETRACTION_ROUNDS * s->timeout / ROUNDS;

	return !q->all && (json_array_size(q->locations) || guess_accepted);
}

/* The caller holds the lock, which is released while this function waits. */
static void run_queries(struct searches *s, struct query *queries, size_t n, gn_time until)
{
	for (size_t i = 0; i < n; i++)
		LIST_INSERT_HEAD(&s->open, &queries[i], entry);
	for (gn_time now = gn_now(), again = now; now < until; now = gn_now()) {
		bool waits = false;

		for (size_t i = 0; i < n; i++) {
			if (is_settled(s, &queries[i], now))
				continue;
			waits = true;
			if (now >= again)
				gn_multicast_send(s->group, GN_SHARE_QUERY, queries[i].hash->text, NULL);
		}
		if (!waits)
			break;
		if (now >= again)
			again = now + s->timeout / ROUNDS;
		const struct timespec then = gn_timespec(GN_MIN(again, until));

		pthread_cond_clockwait(&s->answered, &s->lock, CLOCK_MONOTONIC, &then);
	}
	for (size_t i = 0; i < n; i++)
		LIST_REMOVE(&queries[i], entry);
}

/* Repeat a query on its own, to find out which of the ambiguous replies belong to it. */
static void run_query_alone(struct searches *s, struct query *q, gn_time until)
{
	json_auto_t *before = q->guesses;

	q->guesses = json_object();
	q->all = false;
	run_queries(s, q, 1, until);
	if (!json_object_size(q->guesses))
		json_object_update(q->guesses, before);
}

static void conclude(struct query *q)
{
	const char *location;
	json_t *by;

	if (q->all || !json_array_size(q->locations)) {
		json_object_foreach (q->guesses, location, by) {
			add_location(q, location);
		}
	}
	json_decref(q->guesses);
	json_decref(q->denials);
}

/*
 * Ask the other supernodes for @n files, at most GN_SEARCH_MAX, and append the URLs of each to its array in
 * @locations. With @all, collect replies until the timeout, instead of stopping at the first location of each
 * file. This takes at most twice @s->timeout.
 */
static void search_group(struct searches *s, const struct gn_sha256 *hashes, size_t n, bool all,
			 json_t **locations)
{
	struct query queries[GN_SEARCH_MAX];
	const gn_time start = gn_now();
	GN_LOCK_GUARD(&s->lock);

	for (size_t i = 0; i < n; i++)
		queries[i] = (struct query){ .hash = &hashes[i],
					     .all = all,
					     .locations = locations[i],
					     .guesses = json_object(),
					     .denials = json_object() };
	run_queries(s, queries, n, start + s->timeout);
	for (struct query *q = queries; q < queries + n; q++) {
		if (n > 1 && json_object_size(q->guesses) > 1 && !json_array_size(q->locations))
			run_query_alone(s, q, start + 2 * s->timeout);
		conclude(q);
	}
}

/* ---- serving ---- */

struct supernode {
	struct registry registry;
	struct gn_multicast group;
	struct searches searches;
};

/* Return an array that the caller frees, or NULL if @list is not a list of hashes. */
static struct gn_sha256 *read_hashes(const json_t *list)
{
	const size_t n = json_array_size(list);
	GN_CLEANUP(gn_free_p) struct gn_sha256 *hashes = NULL;

	if (json_is_array(list) && n <= GN_SHARED_MAX)
		hashes = calloc(n + 1, sizeof(*hashes));
	for (size_t i = 0; hashes && i < n; i++) {
		const json_t *text = json_array_get(list, i);

		if (!gn_sha256_parse(json_string_value(text), json_string_length(text), &hashes[i]))
			return NULL;
	}
	return gn_steal_ptr(&hashes);
}

/* A node is registered under the source address of its request, so that a client cannot register another
 * host or direct health checks at one. */
static struct gn_share_response post_register(void *context, const struct gn_share_request *q)
{
	struct supernode *s = context;
	const json_int_t port = json_integer_value(json_object_get(q->body, "port"));
	const json_t *list = json_object_get(q->body, "hash_ids");
	struct gn_sha256 *hashes = port >= 1 && port <= UINT16_MAX ? read_hashes(list) : NULL;
	struct gn_authority at;

	if (!hashes)
		return gn_share_error(400, "expected {\"port\": 1 to 65535, \"hash_ids\": [up to "
					   "100000 hashes]} as the registration; " GN_HASH_SYNTAX);
	snprintf(at.text, sizeof(at.text), q->from.family == AF_INET6 ? "[%s]:%d" : "%s:%d", GN_IP(&q->from),
		 (int)port);
	json_t *receipt = registry_put(&s->registry, &at, hashes, json_array_size(list));

	return receipt ? gn_share_ok(receipt)
		       : gn_share_error(503, "this supernode is full; register with another one");
}

static struct gn_share_response search_many(void *context, const struct gn_share_request *q)
{
	struct supernode *s = context;
	json_t *locations[GN_SEARCH_MAX], *found = json_array();

	for (size_t i = 0; i < q->n_hashes; i++)
		locations[i] = registry_locate(&s->registry, &q->hashes[i]);
	search_group(&s->searches, q->hashes, q->n_hashes, q->all, locations);
	for (size_t i = 0; i < q->n_hashes; i++)
		json_array_append_new(
			found, json_pack("{ssso}", "hash", q->hashes[i].text, "locations", locations[i]));
	return gn_share_ok(found);
}

static struct gn_share_response search_one(void *context, const struct gn_share_request *q)
{
	json_auto_t *found = search_many(context, q).json;
	json_t *one = json_array_get(found, 0);

	if (!json_array_size(json_object_get(one, "locations")))
		return gn_share_error(404, "no registered node has this file");
	return gn_share_ok(json_incref(one));
}

static struct gn_share_response get_alive(void *context, const struct gn_share_request *q GN_UNUSED)
{
	struct supernode *s = context;
	char name[GN_SUPERNODE_TEXT];

	return gn_share_ok(json_pack("{ssso}", "supernode", gn_multicast_name(&s->group, name), "nodes",
				     registry_list(&s->registry)));
}

static const struct gn_share_route routes[] = {
	{ "POST", "/supernode/register", .answer = post_register },
	{ "GET", "/supernode/search", .answer = search_many, .needs_hash_ids = true },
	{ "GET", "/supernode/search/*", .answer = search_one },
	{ "GET", "/supernode/alive", .answer = get_alive },
	{ 0 },
};

static void reply_to_query(struct supernode *s, const struct gn_share_message *m)
{
	json_auto_t *locations = registry_locate(&s->registry, &m->hash);

	for (size_t i = 0; i < json_array_size(locations); i++)
		gn_multicast_send(&s->group, GN_SHARE_FOUND, json_string_value(json_array_get(locations, i)),
				  m);
	if (!json_array_size(locations))
		gn_multicast_send(&s->group, GN_SHARE_NOT_FOUND, m->text, m);
}

static void serve_multicast(struct supernode *s, gn_time until)
{
	struct gn_share_message m;

	while (gn_now() < until) {
		if (!gn_multicast_receive(&s->group, until, &m))
			continue;
		if (m.code == GN_SHARE_QUERY)
			reply_to_query(s, &m);
		else
			deliver_reply(&s->searches, &m);
	}
}

/* All nodes may be checked at the same time, and a health check that gets no socket would count as missed. */
static void raise_fd_limit(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) == 0)
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){ l.rlim_max, l.rlim_max });
}

int gn_app_supernode(const struct gn_app_options *o, struct gn_err *err)
{
	struct supernode s = {
		.registry = { o->interval, o->timeout, .lock = PTHREAD_MUTEX_INITIALIZER },
		.searches = { &s.group, o->timeout, .lock = PTHREAD_MUTEX_INITIALIZER,
			      .answered = PTHREAD_COND_INITIALIZER },
	};
	struct gn_share_server server = { .routes = routes, .context = &s };
	int r = gn_multicast_open(&s.group, o, err);

	raise_fd_limit();
	if (r == 0)
		r = gn_share_client_load(err);
	if (r == 0)
		r = gn_share_serve(&server, o, err);
	if (r < 0)
		return r;
	gn_app_log("supernode %s is listening", s.group.name);
	for (;;) {
		serve_multicast(&s, gn_now() + GN_SEC);
		gn_multicast_join(&s.group);
	}
}
