/* SPDX-License-Identifier: MIT */
/* The workload "node": serves the regular files of a directory tree over HTTP, and keeps them registered with
 * a supernode. It skips hidden files and follows no symbolic link. */
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "util/printable.h"
#include "util/walk.h"
#include "workload/sharing/client.h"
#include "workload/sharing/server.h"

/* ---- the index of files ---- */

struct resource {
	char *name; /* path relative to the shared directory */
	struct gn_sha256 hash;
	struct stat seen; /* file status at the time of hashing */
	/* hashed in the second of its last change, so the timestamp may miss another change */
	bool fresh;
};

struct resources {
	struct resource *all; /* sorted by name */
	size_t n, cap;
};

/* If a file was replaced after the scan, opening it with these flags neither blocks nor follows a symlink. */
#define OPEN_FLAGS (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct resource *)a)->name, ((const struct resource *)b)->name);
}

static bool is_same(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static bool is_unchanged(int fd, const struct stat *seen)
{
	struct stat now;

	return fstat(fd, &now) == 0 && is_same(&now, seen);
}

static bool find_hash(const struct resources *before, int dir, const char *entry, struct resource *r)
{
	const struct resource *old =
		before->n ? bsearch(r, before->all, before->n, sizeof(*r), by_name) : NULL;

	if (old && !old->fresh && is_same(&old->seen, &r->seen)) {
		r->hash = old->hash;
		return true;
	}
	GN_CLEANUP(gn_close_p) int fd = openat(dir, entry, OPEN_FLAGS);

	r->fresh = time(NULL) == r->seen.st_ctime;
	return fd >= 0 && gn_sha256_of_file(fd, r->seen.st_size, &r->hash) == 0 && is_unchanged(fd, &r->seen);
}

static int scan(int directory, const struct resources *before, struct resources *now)
{
	GN_WALK (w, directory, ".", false) {
		struct resource r = { .name = w.path + 1, .seen = w.st };

		if (w.error == -ESTALE)
			return w.error;
		w.skip = w.depth && (*w.name == '.' || strlen(r.name) >= PATH_MAX);
		if (w.skip || !S_ISREG(w.st.st_mode) || !find_hash(before, w.dir, w.name, &r))
			continue;
		if (now->n == GN_SHARED_MAX)
			return -E2BIG;
		r.name = gn_strdup(r.name);
		*GN_APPEND(now->all, now->n, now->cap) = r;
	}
	return 0;
}

static void resources_done(struct resources *r)
{
	for (size_t i = 0; i < r->n; i++)
		free(r->all[i].name);
	free(r->all);
	*r = (struct resources){ .n = 0 };
}

/**
 * resources_scan() - list and hash the files of a shared directory.
 * @before: the result of the previous scan; only files that have changed since are hashed again.
 * @ret: must be zeroed. Release it with resources_done(), even after a failure.
 *
 * Files that are unreadable or are being written are skipped.
 *
 * Return: 0, -E2BIG if there are more than GN_SHARED_MAX files, or another -Exxx.
 */
static int resources_scan(const char *directory, const struct resources *before, struct resources *ret,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = fd < 0 ? -errno : 0;

	while (fd >= 0 && (r = scan(fd, before, ret)) == -ESTALE) /* a subdirectory was moved meanwhile */
		resources_done(ret);
	if (ret->n)
		qsort(ret->all, ret->n, sizeof(*ret->all), by_name);
	if (r == -E2BIG)
		return gn_fail(err, r, "directory %s has too many files; a node shares at most %d", directory,
			       GN_SHARED_MAX);
	return r < 0 ? gn_fail(err, r, "cannot read directory %s: %s", directory, strerror(-r)) : 0;
}

/* Open a shared file for reading. Return: a file descriptor, or -1 if the file has changed since the scan. */
static int resource_open(const char *directory, const struct resource *r)
{
	GN_CLEANUP(gn_close_p) int dir = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int fd = openat(dir, r->name, OPEN_FLAGS);

	return fd >= 0 && is_unchanged(fd, &r->seen) ? gn_steal_fd(&fd) : -1;
}

struct node {
	const struct gn_app_options *o;
	struct gn_authority supernodes[GN_AUTHORITIES_MAX];
	int n_supernodes;
	atomic_int current; /* index into @supernodes */

	pthread_mutex_t lock;
	struct resources resources; /* modified only by the main thread */

	json_t *registered, *receipt; /* the last registration and the supernode's response to it */
};

/* ---- routes ---- */

static json_t *describe(const struct resource *r)
{
	GN_CLEANUP(gn_free_p) char *name = gn_strdup(r->name);

	gn_make_printable(name);
	return json_pack("{sssssI}", "hash", r->hash.text, "name", name, "size", (json_int_t)r->seen.st_size);
}

static struct gn_share_response get_resources(void *context, const struct gn_share_request *q GN_UNUSED)
{
	struct node *n = context;
	json_t *list = json_array();
	GN_LOCK_GUARD(&n->lock);

	for (size_t i = 0; i < n->resources.n; i++)
		json_array_append_new(list, describe(&n->resources.all[i]));
	return gn_share_ok(list);
}

/* Respond with the first unchanged file that has this hash: with its content or with its metadata. */
static struct gn_share_response respond_with_file(struct node *n, const struct gn_sha256 *hash, bool content)
{
	GN_LOCK_GUARD(&n->lock);

	for (size_t i = 0; i < n->resources.n; i++) {
		const struct resource *r = &n->resources.all[i];
		const int fd = gn_sha256_compare(&r->hash, hash) ? -1 : resource_open(n->o->dir, r);

		if (fd < 0)
			continue;
		if (content)
			return (struct gn_share_response){ 200, .is_file = true, .fd = fd,
							   .size = (uint64_t)r->seen.st_size };
		close(fd);
		return gn_share_ok(describe(r));
	}
	return gn_share_error(404, "this node has no such file");
}

static struct gn_share_response get_resource(void *context, const struct gn_share_request *q)
{
	return respond_with_file(context, q->hashes, false);
}

static struct gn_share_response get_content(void *context, const struct gn_share_request *q)
{
	return respond_with_file(context, q->hashes, true);
}

static struct gn_share_response find(void *context, const struct gn_share_request *q)
{
	struct node *n = context;
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("/supernode/search?hash_ids=%s%s", q->hash_ids, q->all ? "&all=true" : "");
	struct gn_err failure = { "the supernode's response is not JSON" };
	json_t *found = NULL;

	for (int i = 0, first = n->current; !found && i < n->n_supernodes; i++) {
		const struct gn_share_client_request call = { &n->supernodes[(first + i) % n->n_supernodes],
							      path, .timeout = n->o->timeout };

		gn_share_request_json(&call, &found, &failure);
	}
	return found ? gn_share_ok(found) : gn_share_error(502, failure.text);
}

static struct gn_share_response get_health(void *context GN_UNUSED,
					   const struct gn_share_request *q GN_UNUSED)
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

/* ---- scanning and registration ---- */

static int rescan(struct node *n, struct gn_err *err)
{
	struct resources now = { .n = 0 };
	const int r = resources_scan(n->o->dir, &n->resources, &now, err);
	GN_LOCK_GUARD(&n->lock);

	resources_done(&n->resources);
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
	return gn_share_request_json(
		&(struct gn_share_client_request){ &n->supernodes[n->current], path, post, n->o->timeout },
		ret, err);
}

/* Test whether the supernode still lists this node; it may have dropped the node or restarted. Return: 1,
 * 0 or -Exxx. */
static int is_registered(const struct node *n, struct gn_err *err)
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
	int r = json_equal(now, n->registered) ? is_registered(n, err) : 0;

	if (r > 0)
		return 0;
	json_decrefp(&n->registered);
	json_decrefp(&n->receipt);
	if (r == 0)
		r = ask_supernode(n, "/supernode/register", now, &n->receipt, err);
	if (r < 0) {
		n->current = (n->current + 1) % n->n_supernodes;
		return gn_wrap(err, r, "this node is not registered with a supernode");
	}
	n->registered = json_incref(now);
	gn_app_log("registered with %s, files: %zu", n->supernodes[n->current].text, n->resources.n);
	return 0;
}

/* Print an error only when an operation starts to fail. */
static void report_new_failure(int r, const struct gn_err *failure, bool *failing)
{
	if (r < 0 && !*failing)
		gn_app_log("%s", failure->text);
	*failing = r < 0;
}

int gn_app_node(const struct gn_app_options *o, struct gn_err *err)
{
	struct node n = { .o = o, .lock = PTHREAD_MUTEX_INITIALIZER };
	struct gn_share_server server = { .routes = routes, .context = &n };
	bool unregistered = false, unreadable = false;
	struct gn_err failure;

	if (!o->dir)
		return gn_fail(err, -EINVAL,
			       "app node needs a directory to share, for example: "
			       "gossipnet app node %s folder=files",
			       o->server);
	n.n_supernodes = gn_authority_parse_list(o->server, n.supernodes, err);
	if (n.n_supernodes < 0)
		return n.n_supernodes;
	if (gn_share_client_load(err))
		return -ELIBACC;
	const int r = rescan(&n, err) ? -EINVAL : gn_share_serve(&server, o, err);

	while (r == 0) {
		report_new_failure(stay_registered(&n, &failure), &failure, &unregistered);
		gn_app_wait(-1, gn_now() + o->interval);
		report_new_failure(rescan(&n, &failure), &failure, &unreadable);
	}
	resources_done(&n.resources);
	return r;
}
