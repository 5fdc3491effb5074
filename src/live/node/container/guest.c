/* SPDX-License-Identifier: MIT */
/*
 * Brings the images and bind mounts of containers into the guest kernel, as packed files (image/packed.h).
 * The host names them in the file GN_IMAGES_FILE of the result, from which the guest and each replay take
 * them. Its member "images" has the records of the images, and "bind_mounts" has the key of one copy of all
 * sources. The guest mounts an overlay on that copy, so the machine's files stay unchanged.
 */
#include <sys/stat.h>

#include "image/manifest.h"
#include "image/packed.h"
#include "live/node/container/stage.h"
#include "store/directory.h"
#include "util/json_fields.h"
#include "util/log.h"

#define PACKED "/dev/packed"	  /* has the mount points in the guest */
#define BINDS  PACKED "/writable" /* the overlay */
#define WRITES "@bind-mounts"	  /* among the shared volumes, none of which can have this name */

enum { NAME_SIZE = 17 }; /* of a list of sources: a 64-bit hash in hexadecimal */

static struct {
	/* The key of the copy for each list of sources. Like the images, the copies stay in the cache until
	 * the process exits, and all runs of a hunt inherit them. */
	json_t *copies;
	json_t *adopted; /* the list of an archive, whose packed files are not in the cache; or NULL */
	bool is_inside;
} guest;

/* The guest has its own devices, /proc and /sys. */
static bool is_copied(const char *source)
{
	return gn_is_below(source, "/dev/shm") ||
	       !(gn_is_below(source, "/dev") || gn_is_below(source, "/proc") || gn_is_below(source, "/sys"));
}

/* Return the NULL-terminated sources to copy, which the caller frees. @ret_name identifies the list. */
static const char **list_sources(const struct gn_topology *t, char ret_name[NAME_SIZE])
{
	const char **all = NULL;
	size_t n = 0, cap = 0;
	uint64_t hash = GN_HASH_START;

	for (uint32_t node = 0; node < t->n_nodes; node++) {
		const struct gn_container *c = gn_container_of(t, node);

		for (const struct gn_volume *v = c ? c->volumes : NULL; v && v < c->volumes + c->n_volumes;
		     v++) {
			bool is_new = v->type == GN_VOLUME_BIND && is_copied(v->source);

			for (size_t i = 0; is_new && i < n; i++)
				is_new = strcmp(all[i], v->source);
			if (is_new) {
				*GN_APPEND(all, n, cap) = v->source;
				hash = gn_hash_bytes(hash, v->source, strlen(v->source) + 1);
			}
		}
	}
	*GN_APPEND(all, n, cap) = NULL;
	snprintf(ret_name, NAME_SIZE, "%llx", (unsigned long long)hash);
	return all;
}

static struct gn_sha256 name_of(const struct gn_image_source *source)
{
	GN_CLEANUP(gn_free_p) char *text = gn_write_to_string(gn_image_describe, source);

	return gn_sha256_of(text, strlen(text));
}

static json_t *read_list(const char *result)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_IMAGES_FILE, result);

	return json_load_file(path, 0, NULL);
}

/* ---- on the host ---- */

static int write_list(const json_t *list, const char *result, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_IMAGES_FILE, result);

	return json_dump_file(list, path, JSON_INDENT(1)) ? gn_fail(err, -EIO, "cannot write %s: %m", path)
							  : 0;
}

static int check_types(const char *const *sources, struct gn_err *err)
{
	for (struct stat st; *sources; sources++)
		if (!stat(*sources, &st) && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
			return gn_fail(
				err, -EINVAL,
				"%s is a socket, a pipe or a device, which the guest kernel cannot reach; "
				"remove that volume",
				*sources);
	return 0;
}

/* Use the copy @wanted if the cache has it, and otherwise one of the present files. @wanted may be NULL. */
static int copy_sources(const struct gn_topology *t, const char *wanted, struct gn_err *err)
{
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache cache = { .dir = -1 };
	struct gn_sha256 key = { "" };
	char name[NAME_SIZE];
	GN_CLEANUP(gn_free_p) const char **sources = list_sources(t, name);

	guest.copies = guest.copies ?: json_object();
	if (!*sources || json_object_get(guest.copies, name))
		return 0;
	int r = gn_image_cache_open(&cache, true, err) ?: check_types(sources, err);

	if (r == 0)
		r = gn_packed_scan(NULL, &cache, sources, &key, err);
	const bool is_kept = wanted && gn_image_cache_hold(&cache, wanted) >= 0;

	if (wanted && strcmp(wanted, key.text) && (is_kept || r == 0))
		gn_log(is_kept ? GN_LOG_INFO : GN_LOG_WARNING, "the files of bind mounts have changed; %s",
		       is_kept ? "the replay reads them as they were at the start of the original"
			       : "the image cache has lost the earlier ones, so the replay may differ");
	if (!is_kept && !r && gn_image_cache_hold(&cache, key.text) < 0) {
		GN_CLEANUP(gn_packed_done) struct gn_packed p;

		r = gn_packed_init(&p, &cache, err) ?: gn_packed_scan(&p, &cache, sources, &key, err)
			    ?: gn_packed_finish(&p, key.text, err);
		gn_image_cache_trim(&cache, cache.limit);
	}
	if (!is_kept && r < 0)
		return r;
	gn_json_add(guest.copies, name, json_string(is_kept ? wanted : key.text));
	return 0;
}

static int pack(const struct gn_topology *t, const char *copy, struct gn_err *err)
{
	gn_containers_set_use(GN_IMAGES_PACKED);
	int r = gn_images_load(t, err);

	if (r == 0 && (r = copy_sources(t, copy, err)) < 0)
		gn_wrap(err, r, "bind mounts");
	return r;
}

int gn_containers_pack(const struct gn_topology *t, struct gn_err *err)
{
	return guest.adopted ? 0 : pack(t, NULL, err);
}

void gn_containers_adopt(const char *result)
{
	json_decref(guest.adopted);
	guest.adopted = result ? read_list(result) ?: json_object() : NULL;
}

int gn_containers_recall(const struct gn_topology *t, const char *result, bool trust, struct gn_err *err)
{
	json_auto_t *list = read_list(result);
	const json_t *images = json_object_get(list, "images");

	for (uint32_t v = 0; v < gn_program_slots(t); v++) {
		const struct gn_program *p = gn_program_in_slot(t, v);
		const struct gn_image_source *s = gn_image_source_of(p);

		if (s && !gn_images_restore(p, json_object_get(images, name_of(s).text), NULL) && !trust &&
		    s->transport == GN_IMAGE_BUILD)
			return gn_fail(err, -EINVAL,
				       "the cache has lost the image %s, and its build would read %s; "
				       "add --trust if you trust this result",
				       s->text, s->path);
	}
	const int r = pack(t, json_string_value(json_object_get(list, "bind_mounts")), err);

	for (uint32_t v = 0; r == 0 && v < gn_program_slots(t); v++) {
		const struct gn_program *p = gn_program_in_slot(t, v);
		const struct gn_image_source *s = gn_image_source_of(p);
		const char *id = s ? gn_json_get_str(json_object_get(images, name_of(s).text), "id") : "";

		if (gn_is_digest(id) && strcmp(id, gn_container_image(p)->id))
			return gn_fail(
				err, -ESTALE,
				"%s names another image now, and the cache has lost the original %s; give "
				"that image its name again, or make a new run",
				s->text, id);
	}
	return r;
}

int gn_containers_hand_over(const struct gn_topology *t, const char *result,
			    int (*check_path)(const char *path, struct gn_err *err), struct gn_err *err)
{
	char name[NAME_SIZE];

	if (guest.adopted)
		return write_list(guest.adopted, result, err);
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache cache = { .dir = -1 };
	const int r = gn_image_cache_open(&cache, true, err) ?: check_path(cache.path, err);

	if (r < 0)
		return gn_wrap(err, r, "the image cache (XDG_CACHE_HOME)");
	free(list_sources(t, name));
	json_auto_t *list = json_pack("{ss s{} sO*}", "cache", cache.path, "images", "bind_mounts",
				      json_object_get(guest.copies, name));

	if (!list)
		return gn_fail(err, -EINVAL,
			       "the path of the image cache is not UTF-8; change XDG_CACHE_HOME");
	for (uint32_t v = 0; v < gn_program_slots(t); v++) {
		const struct gn_program *p = gn_program_in_slot(t, v);

		if (gn_image_source_of(p))
			gn_json_add(json_object_get(list, "images"), name_of(gn_image_source_of(p)).text,
				    json_incref(gn_image_record(gn_container_image(p))));
	}
	return write_list(list, result, err);
}

/* ---- in the guest ---- */

/* Programs can read the table of mounts, so the source is a descriptor rather than a path with the key. */
static int mount_packed(const char *cache, const char *key, const char *at, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/layers/%s/" GN_PACKED_FILE, cache, key);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *source = gn_format("/proc/self/fd/%d", fd);

	mkdir(PACKED, 0700);
	if (fd < 0 ||
	    (mkdir(at, 0755) < 0 ? errno != EEXIST : mount(source, at, "erofs", MS_RDONLY, NULL) < 0))
		return gn_fail(err, -errno,
			       "cannot mount %s in the guest kernel: %m; run `gossipnet cache clear`", path);
	return 0;
}

/* The shared volumes belong on the disk of the nodes, whose space the run watches. */
static int mount_writable(const char *result, bool has_binds, struct gn_err *err)
{
	static const char options[] =
		"redirect_dir=on,lowerdir=" PACKED "/binds,upperdir=volumes/" WRITES ",workdir=work";
	int r = chdir(result) || mkdir("volumes", 0700) || mkdir(GN_GUEST_SCRATCH, 0700) ||
		chdir(GN_GUEST_SCRATCH) || mkdir("volumes", 0700) ||
		mount("volumes", "../../volumes", NULL, MS_BIND, NULL);

	if (!r && has_binds)
		r = mkdir("volumes/" WRITES, 0755) || mkdir("work", 0700) || mkdir(BINDS, 0755) ||
		    mount("overlay", BINDS, "overlay", 0, options);
	return r || chdir("/") ? gn_fail(err, -errno, "cannot mount the volumes in the guest kernel: %m") : 0;
}

int gn_containers_enter_guest(const struct gn_topology *t, const char *result, struct gn_err *err)
{
	json_auto_t *list = read_list(result);
	const char *cache = gn_json_get_str(list, "cache");
	const char *copy = json_string_value(json_object_get(list, "bind_mounts"));
	int r = copy ? mount_packed(cache, copy, PACKED "/binds", err) : 0;

	guest.is_inside = true;
	gn_ids_use_all();
	for (uint32_t v = 0; r == 0 && v < gn_program_slots(t); v++) {
		const struct gn_program *p = gn_program_in_slot(t, v);
		const struct gn_image_source *s = gn_image_source_of(p);

		if (!s)
			continue;
		json_t *record = json_object_get(json_object_get(list, "images"), name_of(s).text);
		const char *key =
			gn_json_get_str(json_array_get(json_object_get(record, "layers"), 0), "key");
		GN_CLEANUP(gn_free_p) char *at = gn_format(PACKED "/%s", key);

		r = gn_images_restore(p, record, at)
			    ? mount_packed(cache, key, at, err)
			    : gn_fail(err, -EBADMSG, "the guest kernel has not received the image %s",
				      s->text);
	}
	gn_containers_set_use(GN_IMAGES_RECEIVED);
	return r ?: mount_writable(result, copy, err);
}

bool gn_containers_are_in_guest(void)
{
	return guest.is_inside;
}

char *gn_bind_mount_path(const char *source)
{
	return gn_format("%s%s", guest.is_inside && is_copied(source) ? BINDS : "", source);
}
