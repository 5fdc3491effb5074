/* SPDX-License-Identifier: MIT */
/* Packs a topology and the files that it needs into a job for another machine. */
#include "remote/job/job.h"

#include <sys/utsname.h>

#include "live/node/mounts.h"
#include "topo/container.h"
#include "topo/load/inputs.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/version.h"

/* File names are checked for valid UTF-8 later, when the files are packed. */
static int record_input(void *inputs, const char *path, const char *from)
{
	gn_json_add(inputs, path, from ? json_string_nocheck(from) : json_null());
	return 0;
}

/* Record a --with path under its absolute name, without resolving symbolic links in @given. */
static int record_extra_input(json_t *inputs, const char *given)
{
	GN_CLEANUP(gn_free_p) char *cwd = *given == '/' ? gn_strdup("") : realpath(".", NULL);
	GN_CLEANUP(gn_free_p) char *path = cwd ? gn_format("%s/%s", cwd, given) : NULL;

	return path ? record_input(inputs, path, given) : -ENOMEM;
}

int gn_job_describe(const struct gn_topology *t, bool live, const char *shaper, const char *const *with,
		    json_t **ret, struct gn_err *err)
{
	const bool plugin = gn_topology_has_plugin(t);
	json_auto_t *inputs = json_object();
	int r = gn_topology_inputs(t, &(struct gn_input_visitor){ record_input, inputs });
	struct utsname machine;

	for (; !r && with && *with; with++)
		r = record_extra_input(inputs, *with);
	uname(&machine);
	*ret = r ? NULL
		 : json_pack("{s{ss ss ss sb ss* ss*} sO}", "head", "version", gn_exact_version, "name",
			     t->name, "topology", gn_topology_resolved(t), "live", live, "shaper",
			     live ? shaper : NULL, "plugin", plugin ? machine.machine : NULL, "inputs",
			     inputs);
	return *ret ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}

/* A study describes a job for each point, and a hunt for each batch. */
static bool is_first_warning(const char *path)
{
	static json_t *warned;

	warned = warned ? warned : json_object();
	return !json_object_get(warned, path) && !json_object_set_new_nocheck(warned, path, json_true());
}

static void warn_about_machine_path(const char *node, const char *path)
{
	if (is_first_warning(path))
		gn_log(GN_LOG_WARNING,
		       "node %s: %s is not sent, so the node uses that path of the machine on which it runs",
		       node, path);
}

static void add_bind_mount(json_t *description, const char *recipient, const char *node,
			   const struct gn_volume *v)
{
	if (v->of_machine) {
		warn_about_machine_path(node, v->source);
		gn_json_add(json_object_get(json_object_get(description, "head"), "machine_paths"), v->source,
			    json_null());
		return;
	}
	if (!v->read_only && is_first_warning(v->source))
		gn_log(GN_LOG_WARNING,
		       "node %s: each %s gets a copy of %s, and changes to it are discarded; mount it "
		       "read-only, or use a volume",
		       node, recipient, v->source);
	record_input(json_object_get(description, "inputs"), v->source,
		     v->create && access(v->source, F_OK) ? NULL : v->source);
}

void gn_job_add_mounts(const struct gn_topology *t, const char *recipient, bool trust, json_t *description)
{
	gn_json_add(json_object_get(description, "head"), "machine_paths", json_object());
	gn_json_add(description, "untrusted", json_boolean(!trust));
	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++) {
		const struct gn_container *c = n->program ? n->program->container : NULL;

		for (gn_strv path = n->program ? n->program->writable : NULL; path && *path; path++)
			warn_about_machine_path(n->name, *path);
		for (uint32_t i = 0; c && i < c->n_volumes; i++)
			if (c->volumes[i].type == GN_VOLUME_BIND)
				add_bind_mount(description, recipient, n->name, &c->volumes[i]);
	}
}

/* The nodes can read all copies, so under sudo an untrusted file gets only what the invoking user may read.
 */
int gn_job_pack(const json_t *description, struct gn_envelope_writer *ret, struct gn_err *err)
{
	json_t *inputs = json_object_get(description, "inputs");
	const size_t max = (size_t)gn_json_get_int(description, "max");
	const struct gn_program_user user = gn_invoking_user();
	const bool is_restricted = gn_json_get_bool(description, "untrusted") && user.uid != geteuid();
	int r = 0;

	*ret = (struct gn_envelope_writer){ .head = json_copy(json_object_get(description, "head")),
					    .max = max ? max : GN_JOB_MAX,
					    .excluded = json_string_value(
						    json_object_get(description, "excluded")) };
	if (is_restricted)
		gn_set_effective_user(user.uid, user.gid);
	for (void *i = json_object_iter(inputs); !r && i; i = json_object_iter_next(inputs, i)) {
		const char *path = json_object_iter_key(i),
			   *from = json_string_value(json_object_iter_value(i));

		r = from ? gn_envelope_add_tree(ret, path, from, err) : gn_envelope_add(ret, path, NULL, err);
	}
	if (is_restricted)
		gn_restore_root();
	if (!r && *ret->omitted && is_first_warning(ret->omitted))
		gn_log(GN_LOG_WARNING,
		       "%s is not sent, because only regular files and readable directories are copied to other machines",
		       ret->omitted);
	return r == -EFBIG || r == -ENOENT ? -EINVAL : r;
}
