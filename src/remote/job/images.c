/* SPDX-License-Identifier: MIT */
#include "remote/job/images.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include "image/cache.h"
#include "image/manifest.h"
#include "live/node/container/container.h"

enum { PIECE_SIZE = 1 << 20, PACKET_SIZE = 32 << 10 };

/* The reply is @size bytes. */
struct request {
	char digest[GN_DIGEST_PREFIX_LENGTH + sizeof(struct gn_sha256)];
	uint64_t size;
};

static char *name_of_slot(const struct gn_topology *t, uint32_t slot)
{
	return slot < t->n_nodes ? gn_strdup(t->nodes[slot].name)
				 : gn_format("roll %u", t->actions[slot - t->n_nodes].entry);
}

/* ---- the submitter ---- */

static int add_layers(const struct gn_image *image, json_t *sizes, json_t *paths, struct gn_err *err)
{
	for (const struct gn_image_layer *l = image->layers; l < image->layers + image->n_layers; l++) {
		struct stat st;

		if (stat(l->path, &st))
			return gn_fail(err, -errno, "cannot read %s: %m", l->path);
		gn_json_add(sizes, l->diff_id, json_integer(st.st_size));
		gn_json_add(paths, l->diff_id, json_string_nocheck(l->path));
	}
	return 0;
}

int gn_job_offer_images(const struct gn_topology *t, json_t *head, json_t *paths, struct gn_err *err)
{
	json_t *offers = json_object(), *sizes = json_object();
	struct utsname machine;
	int r = gn_containers_load(t, err);

	uname(&machine);
	gn_json_add(head, "architecture", json_string(machine.machine));
	gn_json_add(head, "images", offers);
	gn_json_add(head, "layers", sizes);
	for (uint32_t v = 0; !r && v < gn_program_slots(t); v++) {
		const struct gn_image *image = gn_container_image(gn_program_in_slot(t, v));

		if (!image || (v && gn_program_in_slot(t, v - 1) == gn_program_in_slot(t, v)))
			continue;
		GN_CLEANUP(gn_free_p) char *offer = gn_write_to_string(gn_image_write_offer, image);
		GN_CLEANUP(gn_free_p) char *name = name_of_slot(t, v);

		gn_json_add(offers, name, json_string(offer));
		r = add_layers(image, sizes, paths, err);
	}
	return r;
}

int gn_job_read_layer(const char *path, uint64_t at, struct gn_buffer *ret, struct gn_err *err)
{
	*ret = (struct gn_buffer){ .text = gn_alloc(PIECE_SIZE, 1), .cap = PIECE_SIZE };
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t n = fd < 0 ? -1 : pread(fd, ret->text, PIECE_SIZE, (off_t)at);

	ret->n = (size_t)GN_MAX(n, 0);
	return n < 0 ? gn_fail(err, -errno, "cannot read %s: %m", path) : 0;
}

/* ---- the job's process ---- */

struct receiver {
	json_t *sizes;
	int parent;
};

static int download(void *context, uint32_t layer GN_UNUSED, const char *digest, FILE *f, struct gn_err *err)
{
	const struct receiver *c = context;
	struct request q = { .size = (uint64_t)gn_json_get_int(c->sizes, digest) };
	char block[PACKET_SIZE];

	snprintf(q.digest, sizeof(q.digest), "%s", digest);
	ssize_t n = send(c->parent, &q, sizeof(q), MSG_NOSIGNAL);

	for (; n > 0 && q.size && (n = read(c->parent, block, GN_MIN(sizeof(block), q.size))) > 0;
	     q.size -= (size_t)n)
		if (fwrite(block, (size_t)n, 1, f) != 1)
			return gn_fail(err, -EIO, "cannot write to the image cache: %m");
	return n > 0 ? 0 : gn_fail(err, -EBADMSG, "its layer %s is incomplete", digest);
}

static int check_size(json_t *sizes, struct gn_err *err)
{
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache cache = { .dir = -1 };
	const int r = gn_image_cache_open(&cache, false, err);
	double total = 0;

	for (void *i = json_object_iter(sizes); i; i = json_object_iter_next(sizes, i))
		total += (double)(uint64_t)gn_json_get_int(sizes, json_object_iter_key(i));
	if (r || total <= (double)cache.limit)
		return r;
	return gn_fail(err, -EFBIG,
		       "the job's images have %.1f MB, more than the %.1f MB of the image cache; "
		       "raise " GN_IMAGE_CACHE_VARIABLE " on that machine",
		       total / 1e6, (double)cache.limit / 1e6);
}

int gn_job_receive_images(const struct gn_topology *t, const json_t *head, int parent, struct gn_err *err)
{
	struct receiver c = { json_object_get(head, "layers"), parent };
	int r = check_size(c.sizes, err);

	for (uint32_t v = 0; !r && v < gn_program_slots(t); v++) {
		GN_CLEANUP(gn_free_p) char *name = name_of_slot(t, v);
		const char *offer = gn_json_get_str(json_object_get(head, "images"), name);

		if (*offer && gn_image_source_of(gn_program_in_slot(t, v)))
			r = gn_containers_receive(gn_program_in_slot(t, v),
						  &(struct gn_image_sender){ offer, download, &c }, err);
	}
	return r == -EDQUOT ? -EFBIG : r; /* the limit of the cache, not a full disk */
}

/* ---- its parent ---- */

static bool forward(int child, const char *bytes, size_t n)
{
	for (size_t at = 0; at < n; at += PACKET_SIZE)
		if (send(child, bytes + at, GN_MIN(n - at, (size_t)PACKET_SIZE), MSG_NOSIGNAL) < 0)
			return false;
	return n > 0;
}

/* If the transfer breaks off, the job's process reports why. */
int gn_job_serve_layers(const struct gn_layer_source *source, int child, const struct gn_cancel_check *cancel,
			struct gn_err *err)
{
	struct request q = { .size = 0 };

	for (uint64_t at = 0; !cancel || gn_keep_waiting(cancel);) {
		if (at < q.size) {
			GN_CLEANUP(gn_buffer_done) struct gn_buffer piece = { 0 };
			const int r = source->read(source->context, q.digest, at, &piece, err);

			if (r || !forward(child, piece.text, GN_MIN(piece.n, q.size - at)))
				return r;
			at += piece.n;
		} else if (gn_wait_for(child, POLLIN, gn_now() + 200 * GN_MSEC)) {
			if (read(child, &q, sizeof(q)) != sizeof(q) || q.digest[sizeof(q.digest) - 1] ||
			    !gn_is_digest(q.digest))
				return 0;
			at = 0;
		}
	}
	return -ECANCELED;
}
