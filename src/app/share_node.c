/* SPDX-License-Identifier: MIT */
/* A node: serves the files of its folder, and sees to it that a supernode knows of them. */
#include <stdatomic.h>
#include <string.h>

#include "app/share_client.h"
#include "app/share_folder.h"
#include "app/share_lock.h"
#include "app/share_server.h"
#include "util/printable.h"

struct node {
	const struct gn_app_options *o;
	struct gn_authority supernodes[GN_AUTHORITIES_MAX];
	int n_supernodes;
	atomic_int current; /* of those */

	pthread_mutex_t lock;
	struct gn_resources resources; /* the main thread alone changes them */

	json_t *told, *receipt; /* the last registration, and the supernode's answer */
};

/* ---- routes ---- */

static json_t *describe(const struct gn_resource *r)
{
	GN_CLEANUP(gn_free_p) char *name = gn_strdup(r->name);

	if (name)
		gn_make_printable(name);
	return json_pack("{sssssI}", "hash", r->hash.text, "name", name, "size", (json_int_t)r->seen.st_size);
}

static struct gn_share_answer get_resources(void *context, const struct gn_share_request *q GN_UNUSED)
{
	struct node *n = context;
	json_t *list = json_array();
	GN_HOLD(&n->lock);

	for (size_t i = 0; i < n->resources.n; i++)
		json_array_append_new(list, describe(&n->resources.all[i]));
	return gn_share_ok(list);
}

/* With the first file that still has this hash. */
static struct gn_share_answer answer_for(struct node *n, const struct gn_sha256 *hash, bool content)
{
	GN_HOLD(&n->lock);

	for (size_t i = 0; i < n->resources.n; i++) {
		const struct gn_resource *r = &n->resources.all[i];
		const int fd = gn_sha256_compare(&r->hash, hash) ? -1 : gn_resource_open(n->o->folder, r);

		if (fd < 0)
			continue;
		if (content)
			return (struct gn_share_answer){ 200, .is_file = true, .fd = fd,
							 .size = (uint64_t)r->seen.st_size };
		close(fd);
		return gn_share_ok(describe(r));
	}
	return gn_share_refuse(404, "this node has no such file");
}

static struct gn_share_answer get_resource(void *context, const struct gn_share_request *q)
{
	return answer_for(context, q->hashes, false);
}

static struct gn_share_answer get_content(void *context, const struct gn_share_request *q)
{
	return answer_for(context, q->hashes, true);
}

static struct gn_share_answer find(void *context, const struct gn_share_request *q)
{
	struct node *n = context;
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("/supernode/search?hash_ids=%s%s", q->hash_ids, q->all ? "&all=true" : "");
	struct gn_err why = { "the supernode's answer is no JSON" };
	json_t *found = NULL;

	for (int i = 0, first = n->current; path && !found && i < n->n_supernodes; i++) {
		const struct gn_share_call call = { &n->supernodes[(first + i) % n->n_supernodes], path,
						    .timeout = n->o->timeout };

		gn_share_ask(&call, &found, &why);
	}
	return found ? gn_share_ok(found) : gn_share_refuse(502, why.text);
}

static struct gn_share_answer get_health(void *context GN_UNUSED, const struct gn_share_request *q GN_UNUSED)
{
	return gn_share_ok(json_pack("{ss}", "status", "ok"));
}

static const struct gn_share_route routes[] = {
	{ "GET", "/node/resources", .answer = get_resources },
	{ "GET", "/node/resources/find", .answer = find, .needs_hash_ids = true },
	{ "GET", "/node/resources/*", .answer = get_resource },
	{ "GET", "/node/resources/*/content", .answer = get_content },
	{ "GET", "/node/health", .answer = get_health },
	{ 0 },
};

/* ---- folder and supernode ---- */

static int look_at_folder(struct node *n, struct gn_err *err)
{
	struct gn_resources now = { .n = 0 };
	const int r = gn_resources_scan(n->o->folder, &n->resources, &now, err);
	GN_HOLD(&n->lock);

	gn_resources_done(&n->resources);
	n->resources = now;
	return r;
}

static json_t *registration(const struct node *n)
{
	json_t *hashes = json_array();

	for (size_t i = 0; i < n->resources.n; i++)
		json_array_append_new(hashes, json_string(n->resources.all[i].hash.text));
	return json_pack("{siso}", "port", (int)n->o->port, "hash_ids", hashes);
}

static int ask_supernode(const struct node *n, const char *path, const json_t *post, json_t **ret,
			 struct gn_err *err)
{
	return gn_share_ask(&(struct gn_share_call){ &n->supernodes[n->current], path, post, n->o->timeout },
			    ret, err);
}

/* The supernode may have forgotten us, or have been started anew. Return: 1, 0 or -Exxx. */
static int is_known(const struct node *n, struct gn_err *err)
{
	json_auto_t *alive = NULL;
	const int r = ask_supernode(n, "/supernode/alive", NULL, &alive, err);
	const json_t *nodes = json_object_get(alive, "nodes");

	for (size_t i = 0; i < json_array_size(nodes); i++)
		if (json_equal(json_array_get(nodes, i), n->receipt))
			return 1;
	return r;
}

static int stay_registered(struct node *n, struct gn_err *err)
{
	json_auto_t *now = registration(n);
	int r = json_equal(now, n->told) ? is_known(n, err) : 0;

	if (r > 0)
		return 0;
	json_decrefp(&n->told);
	json_decrefp(&n->receipt);
	if (r == 0)
		r = ask_supernode(n, "/supernode/register", now, &n->receipt, err);
	if (r < 0) {
		n->current = (n->current + 1) % n->n_supernodes;
		return gn_wrap(err, r, "not registered");
	}
	n->told = json_incref(now);
	gn_app_say("registered with %s, files: %zu", n->supernodes[n->current].text, n->resources.n);
	return 0;
}

/* Only when it begins to fail. */
static void complain(int r, const struct gn_err *why, bool *failing)
{
	if (r < 0 && !*failing)
		gn_app_say("%s", why->text);
	*failing = r < 0;
}

int gn_app_node(const struct gn_app_options *o, struct gn_err *err)
{
	struct node n = { .o = o, .lock = PTHREAD_MUTEX_INITIALIZER };
	struct gn_share_server server = { routes, &n };
	bool lonely = false, unreadable = false;
	struct gn_err why;

	if (!o->folder)
		return gn_fail(err, -EINVAL,
			       "app node needs a folder to share: gossipnet app node %s folder=files",
			       o->server);
	n.n_supernodes = gn_authority_parse_list(o->server, n.supernodes, err);
	if (n.n_supernodes < 0)
		return n.n_supernodes;
	if (gn_share_client_load(err))
		return -ELIBACC;
	const int r = look_at_folder(&n, err) ? -EINVAL : gn_share_serve(&server, o, err);

	while (r == 0) {
		complain(stay_registered(&n, &why), &why, &lonely);
		gn_app_wait(-1, gn_now() + o->interval);
		complain(look_at_folder(&n, &why), &why, &unreadable);
	}
	gn_resources_done(&n.resources);
	return r;
}
