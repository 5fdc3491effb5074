/* SPDX-License-Identifier: MIT */
/* Detects by their hashes whether a study's inputs change while it runs or before it resumes. */
#include <string.h>

#include "study/planning.h"

/* Return: 0 or -errno. */
static int hash_file(const char *path, uint64_t *ret)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char buf[1 << 16];
	size_t n;

	if (!f)
		return -errno;
	*ret = GN_HASH_START;
	while ((n = fread(buf, 1, sizeof(buf), f)))
		*ret = gn_hash_bytes(*ret, buf, n);
	return ferror(f) ? -EIO : 0;
}

static const struct gn_study_file *find_file(const struct gn_study_file *files, uint32_t n, const char *path)
{
	for (uint32_t i = 0; i < n; i++) {
		if (!strcmp(files[i].path, path))
			return &files[i];
	}
	return NULL;
}

static void add_file(struct gn_study_planning *p, const char *path, struct gn_location place)
{
	struct gn_study_file f = { .path = gn_arena_copy(&p->arena, path, strlen(path)) };
	const int r = hash_file(path, &f.hash);

	if (r)
		gn_diag_error(p->diag, place, "cannot read \"%s\": %s", path, strerror(-r));
	*GN_APPEND(p->files, p->p.n_files, p->cap_files) = f;
}

void gn_study_hash_inputs(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t,
			  struct gn_location place)
{
	uint64_t *hash = &p->points[point].topology;
	const char *path;

	*hash = gn_topology_hash(t);
	p->p.topologies = gn_hash_bytes(p->p.topologies, hash, sizeof(*hash));
	for (size_t i = 0; (path = gn_topology_file(t, i)); i++)
		if (!find_file(p->files, p->p.n_files, path))
			add_file(p, path, place);
}

int gn_study_fail_changed(const char *what, struct gn_err *err)
{
	return gn_fail(err, -EINVAL,
		       "%s has changed since the study started; undo the change, "
		       "or start over in another directory",
		       what);
}

/* Check that the topology @t of @run and its input files are unchanged since the plan was loaded. Return:
 * 0; -EINVAL if something has changed; -Exxx. */
static int check_unchanged(const struct gn_study_plan *p, uint32_t run, const struct gn_topology *t,
			   struct gn_err *err)
{
	uint64_t hash;
	const char *path;

	if (gn_topology_hash(t) != p->points[gn_study_point_of(p, run)].topology)
		return gn_study_fail_changed("the topology", err);
	for (size_t i = 0; (path = gn_topology_file(t, i)); i++) {
		const struct gn_study_file *f = find_file(p->files, p->n_files, path);
		int r = f ? hash_file(path, &hash) : 0;

		if (r)
			return gn_fail(err, r, "cannot read \"%s\": %s", path, strerror(-r));
		if (!f || hash != f->hash)
			return gn_study_fail_changed(path, err);
	}
	return 0;
}

int gn_study_load_checked(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines diags = { 0 };
	const int r = gn_study_load_run(p, run, ret, &diags);

	if (r)
		return gn_fail(err, r, "%s", diags.n ? diags.lines[0] : strerror(-r));
	return check_unchanged(p, run, *ret, err);
}
