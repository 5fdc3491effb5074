/* SPDX-License-Identifier: MIT */
#include "live/uml/inputs.h"

#include <limits.h>
#include <string.h>

enum { LIST_MAX = 64 << 20 };

static int compare_paths(const void *a, const void *b)
{
	return strcmp(((const struct gn_run_input *)a)->path, ((const struct gn_run_input *)b)->path);
}

static bool is_normal(const char *path)
{
	GN_CLEANUP(gn_free_p) char *normal = gn_path_in_root("", path);

	return !strcmp(path, normal) && strlen(path) < PATH_MAX;
}

int gn_inputs_parse(const char *text, size_t n, struct gn_inputs *ret)
{
	const char *at = gn_arena_copy(&ret->arena, text, n), *end = at + n, *fields[4];

	while (at < end) {
		for (size_t i = 0; i < GN_ARRAY_LEN(fields); i++)
			if ((at += strlen(fields[i] = at) + 1) > end)
				return -EBADMSG;
		struct gn_run_input in = { .path = fields[1], fields[2], *fields[3] ? fields[3] : fields[1] };

		if (sscanf(fields[0], "%u %o %u %u %lld %lld", &in.flags, &in.mode, &in.uid, &in.gid,
			   &in.size, &in.mtime) != 6 ||
		    in.size < 0 || (*in.path == '/' ? !is_normal(in.path) : in.mode) ||
		    (gn_has_word("project result gossipnet", in.path) && *in.data && !is_normal(in.data)))
			return -EBADMSG;
		*GN_APPEND(ret->all, ret->n, ret->cap) = in;
	}
	if (ret->n)
		qsort(ret->all, ret->n, sizeof(*ret->all), compare_paths);
	return gn_inputs_find(ret, "kernel") ? 0 : -EBADMSG;
}

int gn_inputs_read(const char *result, struct gn_inputs *ret)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_INPUTS_FILE, result), *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	size_t n;

	return !f ? -errno : gn_slurp(f, LIST_MAX, &text, &n) ?: gn_inputs_parse(text, n, ret);
}

void gn_inputs_done(struct gn_inputs *list)
{
	free(list->all);
	gn_arena_done(&list->arena);
}

int gn_inputs_write(const struct gn_inputs *list, const char *result, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_INPUTS_FILE, result);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "we");

	for (size_t i = 0; f && list && i < list->n; i++) {
		const struct gn_run_input *in = &list->all[i];

		fprintf(f, "\n%u %o %u %u %lld %lld%c%s%c%s%c%s%c", in->flags, in->mode, in->uid, in->gid,
			in->size, in->mtime, 0, in->path, 0, in->data, 0,
			strcmp(in->source, in->path) ? in->source : "", 0);
	}
	return !f || fflush(f) || ferror(f) ? gn_fail(err, -errno, "cannot write %s: %m", path) : 0;
}

struct gn_run_input *gn_inputs_find(const struct gn_inputs *list, const char *path)
{
	const struct gn_run_input key = { .path = path };

	return list && list->n ? bsearch(&key, list->all, list->n, sizeof(key), compare_paths) : NULL;
}

const char *gn_inputs_fact(const struct gn_inputs *list, const char *name)
{
	const struct gn_run_input *fact = gn_inputs_find(list, name);

	return fact ? fact->data : "";
}

void gn_inputs_set_fact(struct gn_inputs *list, const char *name, const char *value)
{
	struct gn_run_input *fact = gn_inputs_find(list, name) ?: GN_APPEND(list->all, list->n, list->cap);

	*fact = (struct gn_run_input){ .path = name, gn_arena_format(&list->arena, "%s", value), name };
	qsort(list->all, list->n, sizeof(*fact), compare_paths);
}
