/* SPDX-License-Identifier: MIT */
/* Completes the inputs that the guest kernel has listed with what only the host knows. */
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>

#include "live/node/user.h"
#include "live/uml/inputs.h"
#include "store/cache.h"
#include "store/directory.h"
#include "topo/load/load.h"
#include "util/proc.h"

enum { CACHE_SLOTS = 16384, CACHED_SIZE_MIN = 16384 };

/* ---- digests ---- */

static int open_cache(void)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_cache_dir(), *path = dir ? gn_format("%s/digests", dir) : NULL;

	return !path || gn_mkdir_above(path, &(unsigned){ 0 }, NULL)
		       ? -1
		       : open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
}

/* The cache is a hash table of fixed size. The check of a slot covers its key and its value, so concurrent
 * runs need no lock. */
struct gn_sha256 gn_input_digest(const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct {
		uint64_t check;
		struct gn_sha256 digest;
	} slot = { 0 };
	struct stat st;

	if (fd < 0 || fstat(fd, &st))
		return slot.digest;
	const int64_t state[] = { (int64_t)st.st_dev,  (int64_t)st.st_ino, st.st_size,
				  gn_input_mtime(&st), st.st_ctim.tv_sec,  st.st_ctim.tv_nsec };
	const uint64_t key = gn_hash_bytes(GN_HASH_START, state, sizeof(state));
	const off_t at = (off_t)((key >> 24) % CACHE_SLOTS * sizeof(slot));
	/* A file that has just changed can change again without getting a new time. */
	GN_CLEANUP(gn_close_p)
	int cache = st.st_size >= CACHED_SIZE_MIN && st.st_ctime + 1 < time(NULL) ? open_cache() : -1;

	if (pread(cache, &slot, sizeof(slot), at) > 0 &&
	    slot.check == gn_hash_bytes(key, &slot.digest, sizeof(slot.digest)))
		return slot.digest;
	if (gn_sha256_of_file(fd, st.st_size, &slot.digest))
		return (struct gn_sha256){ "" };
	slot.check = gn_hash_bytes(key, &slot.digest, sizeof(slot.digest));
	pwrite(cache, &slot, sizeof(slot), at);
	return slot.digest;
}

/* ---- the end of a run ---- */

/* Return the working directory that lies closest to @result, or else the directory of a file, or "". */
static char *project_of(const struct gn_topology *t, const char *result)
{
	const char *best = NULL, *file = gn_topology_file(t, 0);
	size_t most = 0;

	for (uint32_t v = 0; v <= t->n_nodes; v++) {
		const struct gn_program *p = v < t->n_nodes ? t->nodes[v].program : t->default_program;
		size_t n = 0;

		while (p && !p->container && p->directory[1] && result[n] && p->directory[n] == result[n])
			n++;
		if (n > most) {
			best = p->directory;
			most = n;
		}
	}
	return best || !file ? gn_strdup(best ?: "") : gn_strndup(file, (size_t)(strrchr(file, '/') - file));
}

/* Return the hash of the topology as text, without the keys that a retest and a replay add. */
static char *hash_topology(const struct gn_topology *t)
{
	GN_CLEANUP(gn_free_p) char *text = gn_strdup(gn_topology_resolved(t));
	uint64_t hash = GN_HASH_START;
	bool counts = true;

	for (char *rest = text, *line, key[16]; (line = strsep(&rest, "\n"));) {
		if (sscanf(line, "%15[a-z_]", key) == 1)
			counts = !gn_has_word("retest capture", key);
		if (counts)
			hash = gn_hash_bytes(hash, line, strlen(line));
	}
	return gn_format("%016" PRIx64, hash);
}

static void add_facts(struct gn_inputs *list, const struct gn_topology *t, const struct gn_inputs *given,
		      const char *result)
{
	const struct gn_program_user u = gn_invoking_user();
	GN_CLEANUP(gn_free_p) char *self = realpath("/proc/self/exe", NULL), *project = project_of(t, result);
	GN_CLEANUP(gn_free_p) char *user = gn_format("%u:%u", u.uid, u.gid), *hash = hash_topology(t);
	const struct gn_sha256 origin = gn_input_digest(gn_topology_origin(t));
	const char *const facts[][2] = { { "user", user },
					 { "gossipnet", self },
					 { "project", project },
					 { "result", result },
					 { "origin", gn_topology_origin(t) },
					 { "origin_digest", origin.text },
					 { "archive" } };
	char text[1024] = "", model[128] = "", system[128] = "";

	for (size_t i = 0; i < GN_ARRAY_LEN(facts); i++)
		gn_inputs_set_fact(list, facts[i][0], given ? gn_inputs_fact(given, facts[i][0]) : facts[i][1] ?: "");
	gn_inputs_set_fact(list, "topology", hash);
	gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/cpuinfo");
	sscanf(strstr(text, "model name") ?: "", "model name : %127[^\n]", model);
	gn_inputs_set_fact(list, "processor", model);
	gn_proc_read(text, sizeof(text), AT_FDCWD, "/etc/os-release");
	sscanf(strstr(text, "PRETTY_NAME") ?: "", "PRETTY_NAME=\"%127[^\"]", system);
	gn_inputs_set_fact(list, "system", system);
}

int gn_inputs_complete(const struct gn_topology *t, const struct gn_inputs *given, const char *result,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_inputs_done) struct gn_inputs list = { 0 };
	const int r = gn_inputs_read(result, &list);
	struct stat st;

	if (r)
		return gn_fail(err, -EIO, "the guest kernel could not list the files that it read in %s: %s",
			       result, strerror(-r));
	add_facts(&list, t, given, result);
	for (struct gn_run_input *in = list.all; in < list.all + list.n; in++) {
		/* Python reads the cache of a module, but a developer needs its source. */
		if (S_ISREG(in->mode) && gn_ends_with(in->path, ".py") && !access(in->source, R_OK)) {
			in->flags |= GN_INPUT_READ;
			in->data = gn_inputs_fact(given, in->path);
		}
		if (!strcmp(in->path, gn_inputs_fact(&list, "gossipnet")))
			in->flags = GN_INPUT_SEEN;
		if (!gn_input_has_contents(in) || *in->data)
			continue;
		const struct gn_sha256 digest = gn_input_digest(in->source);

		/* Nobody knows what the programs have read of a file that has changed during the run. */
		if (!stat(in->source, &st) && st.st_size == in->size && gn_input_mtime(&st) == in->mtime)
			in->data = gn_arena_format(&list.arena, "%s", digest.text);
	}
	return gn_inputs_write(&list, result, err);
}
