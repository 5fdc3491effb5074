/* SPDX-License-Identifier: MIT */
/* Reads coverage counters from the memory of running processes, which would write them only at their exit. */
#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "live/features/behavior/behavior.h"
#include "live/features/behavior/counters.h"
#include "live/node/faults/intercept/calls.h"
#include "util/printable.h"
#include "util/proc.h"

enum { CACHED = 1024, EXECUTABLES_PER_NODE = 16, ROW_BYTES = 4 << 20 };

struct gn_executable {
	uint64_t identity;
	struct gn_counter_array array;
};

struct visit {
	struct gn_behavior *b;
	uint32_t node;
	bool has_counters;
};

static uint64_t identify(int dir, const char *path)
{
	struct stat st = { 0 };

	fstatat(dir, path, &st, AT_EMPTY_PATH);
	const uint64_t parts[] = { st.st_dev, st.st_ino, (uint64_t)st.st_size, (uint64_t)st.st_mtime };

	return gn_hash_bytes(GN_HASH_START, parts, sizeof(parts));
}

static struct gn_executable look_up(struct gn_behavior *b, const char *path)
{
	const uint64_t identity = identify(AT_FDCWD, path);

	b->executables = b->executables ?: gn_alloc(CACHED, sizeof(*b->executables));
	for (size_t i = 0; i < GN_MIN(b->n_executables, CACHED); i++)
		if (b->executables[i].identity == identity)
			return b->executables[i];
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return b->executables[b->n_executables++ % CACHED] =
		       (struct gn_executable){ identify(fd, ""), gn_counter_array_find(fd) };
}

/* Return 0 during execve() and after the exit. */
static uint64_t entry_point(pid_t pid)
{
	Elf64_auxv_t all[64];

	gn_proc_read((char *)all, sizeof(all), AT_FDCWD, "/proc/%d/auxv", (int)pid);
	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++)
		if (all[i].a_type == AT_ENTRY)
			return all[i].a_un.a_val;
	return 0;
}

/* Return: false if the node has too many executables. */
static bool record(const struct visit *v, const char *name, struct gn_counter_array a, const char *counters)
{
	struct gn_observed_node *n = &v->b->nodes[v->node];
	struct gn_string list;
	size_t k = 0;
	int length = 0;

	while (k < n->n_reached && (n->reached[k].total != a.n || strcmp(n->reached[k].executable, name)))
		k++;
	if (k == EXECUTABLES_PER_NODE)
		return false;
	if (k == n->n_reached)
		*GN_APPEND(n->reached, n->n_reached, n->reached_cap) =
			(struct gn_reached){ gn_strdup(name), gn_alloc(a.n, sizeof(bool)), a.n };
	gn_string_begin(&list);
	for (size_t at = 0; at < a.n * a.width && length < ROW_BYTES; at++) {
		if (!counters[at] || n->reached[k].counters[at / a.width])
			continue;
		n->reached[k].counters[at / a.width] = true;
		length += fprintf(list.f, "%c%zu", length ? ',' : '[', at / a.width);
	}
	fputc(']', list.f);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&list);

	if (length)
		gn_behavior_add(v->b, GN_TABLE_CODE_COVERAGE, v->node,
				GN_ROW(gn_text(name), gn_integer((int64_t)a.n), gn_text(text)));
	return true;
}

static void read_counters(struct visit *v, pid_t pid, const char *link, struct gn_executable x)
{
	GN_CLEANUP(gn_free_p) char *counters = gn_alloc(x.array.n, x.array.width);
	GN_CLEANUP(gn_free_p) char *path = gn_alloc(PATH_MAX + 1, 1);
	const uint64_t entry = entry_point(pid);
	const int r = gn_thread_read(pid, entry + x.array.offset, counters, x.array.n * x.array.width);

	v->has_counters |= x.array.n > 0;
	if (!entry || readlink(link, path, PATH_MAX) < 0 || identify(AT_FDCWD, link) != x.identity)
		return; /* the process has exited, or executes another program */
	gn_make_printable(path);
	if (!x.array.n || r < 0 || !record(v, basename(path), x.array, counters))
		gn_behavior_miss(v->b, GN_GAP_UNOBSERVED, v->node,
				 "has unreadable coverage counters, as in a stripped Go program");
}

static int visit(void *context, pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/%d/exe", (int)pid);
	const struct gn_executable x = look_up(((struct visit *)context)->b, link);

	if (x.array.width)
		read_counters(context, pid, link, x);
	gn_proc_visit_children(pid, visit, context);
	return 0;
}

bool gn_coverage_sample(struct gn_behavior *b, uint32_t node)
{
	struct visit v = { b, node, false };

	if (b->e->t->nodes[node].program && gn_is_local(b->e->t, node))
		gn_proc_visit_children(gn_nodes_program(&b->e->nodes, node)->pid, visit, &v);
	return v.has_counters;
}
