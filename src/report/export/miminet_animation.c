/* SPDX-License-Identifier: MIT */
/* Export of captured packets in Miminet's animation format: a list of frames, each with the packets that
 * are in flight at the same time. */
#include <inttypes.h>
#include <string.h>

#include "report/export/export.h"
#include "report/export/miminet_label.h"
#include "report/json.h"
#include "report/past.h"
#include "store/capture/pcapng.h"
#include "store/directory.h"
#include "topo/load/load.h"
#include "util/save.h"

#define FRAME (14 * GN_MSEC) /* slightly less than the delay of a Miminet edge, so one hop per frame */

struct packet {
	uint64_t t;
	uint32_t direction, number;
	const char *label;
};

struct animation {
	struct gn_topology *topology;
	uint32_t *directions, n_directions; /* link direction of each capture interface */
	struct packet *packets;
	size_t n, cap;
	struct gn_arena arena;
};

static void animation_done(struct animation *a)
{
	gn_topology_free(a->topology);
	free(a->packets);
	gn_arena_done(&a->arena);
}

static int add_packet(void *context, const struct gn_pcapng_packet *p)
{
	struct animation *a = context;
	char label[GN_MIMINET_LABEL];

	if (p->interface >= a->n_directions)
		return -EBADMSG;
	if (!gn_miminet_label(p->data, p->captured, label))
		return 0;
	const char *kept = gn_arena_copy(&a->arena, label, strlen(label));

	if (gn_grow(&a->packets, a->n, &a->cap, sizeof(*a->packets)))
		return -ENOMEM;
	a->packets[a->n] = (struct packet){ p->t, a->directions[p->interface], (uint32_t)a->n, kept };
	a->n++;
	return 0;
}

static int compare_packets(const void *pa, const void *pb)
{
	const struct packet *a = pa, *b = pb;

	return a->t != b->t ? (a->t < b->t ? -1 : 1) : (a->number > b->number) - (a->number < b->number);
}

static int read_packets(struct animation *a, const char *path)
{
	const struct gn_topology *t = a->topology;

	a->directions = gn_arena_alloc(&a->arena, (2 * (size_t)t->n_links + 1) * sizeof(*a->directions));
	for (uint32_t d = 0; d < 2 * t->n_links; d++) {
		if (t->capture->links[d / 2])
			a->directions[a->n_directions++] = d;
	}
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	const int r = f ? gn_pcapng_read(f, add_packet, a) : -errno;

	if (a->n)
		qsort(a->packets, a->n, sizeof(*a->packets), compare_packets);
	return r;
}

static void write_packet(struct gn_json *j, const struct gn_topology *t, const struct packet *p)
{
	const struct gn_link *l = &t->links[p->direction / 2];
	const uint32_t from = p->direction % 2;
	char id[24], edge[24], microseconds[24];

	snprintf(id, sizeof(id), "pkt_%08X", p->number);
	snprintf(edge, sizeof(edge), "edge_%u", p->direction / 2 + 1);
	snprintf(microseconds, sizeof(microseconds), "%" PRIu64, p->t / GN_USEC);
	gn_json_open(j, NULL, '{');
	gn_json_open(j, "data", '{');
	gn_json_text(j, "id", id);
	gn_json_text(j, "label", p->label);
	gn_json_text(j, "type", "packet");
	gn_json_close(j, '}');
	gn_json_open(j, "config", '{');
	gn_json_text(j, "type", p->label);
	gn_json_text(j, "path", l->label ? l->label : edge);
	gn_json_text(j, "source", t->nodes[l->node[from]].name);
	gn_json_text(j, "target", t->nodes[l->node[!from]].name);
	gn_json_real(j, "loss_percentage", l->shape[from].loss_ppm / 1e4);
	gn_json_real(j, "duplicate_percentage", l->shape[from].duplicate_ppm / 1e4);
	gn_json_close(j, '}');
	gn_json_text(j, "timestamp", microseconds);
	gn_json_close(j, '}');
}

/* Write one animation frame per line. */
static int write_frames(const void *context, FILE *f, struct gn_err *err GN_UNUSED)
{
	const struct animation *a = context;

	putc('[', f);
	for (size_t i = 0; i < a->n;) {
		const uint64_t begin = a->packets[i].t;
		struct gn_json j = { .f = f, .standalone = true };

		fputs(i ? ",\n" : "", f);
		gn_json_open(&j, NULL, '[');
		for (; i < a->n && a->packets[i].t - begin <= FRAME; i++)
			write_packet(&j, a->topology, &a->packets[i]);
		gn_json_close(&j, ']');
	}
	fputs("]\n", f);
	return 0;
}

int gn_export_miminet(const char *directory, const char *path, struct gn_err *err)
{
	GN_CLEANUP(animation_done) struct animation a = { .n = 0 };
	GN_CLEANUP(gn_free_p) char *capture = gn_format("%s/" GN_CAPTURE_FILE, directory);
	int r = gn_past_topology(directory, true, &a.topology, err);

	if (r)
		return r;
	if (!a.topology->capture)
		return gn_fail(err, -ENODATA,
			       "%s has no packet capture; repeat the run with --set capture=true", directory);
	r = read_packets(&a, capture);
	if (r)
		return gn_fail(err, r, "cannot read %s: %s", capture,
			       r == -EBADMSG ? "the packet capture file is corrupt or belongs to another run"
					     : strerror(-r));
	return gn_save(path, write_frames, &a, err);
}
