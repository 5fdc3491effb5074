/* SPDX-License-Identifier: MIT */
#include "remote/job/job.h"

#include <string.h>
#include <sys/utsname.h>

#include "live/node/mounts.h"
#include "store/capture/capture.h"
#include "topo/container.h"
#include "topo/load/inputs.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/version.h"

enum { LOGS_MAX = 4 << 20 /* bytes */ };

/* File names are checked for valid UTF-8 later, when the files are packed. */
static int record_input(void *inputs, const char *path, const char *from)
{
	return json_object_set_new_nocheck(inputs, path, from ? json_string_nocheck(from) : json_null())
		       ? -ENOMEM
		       : 0;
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

static int add_bind_mount(json_t *description, const char *recipient, const char *node,
			  const struct gn_volume *v)
{
	if (v->of_machine) {
		warn_about_machine_path(node, v->source);
		return record_input(json_object_get(json_object_get(description, "head"), "machine_paths"),
				    v->source, NULL);
	}
	if (!v->read_only && is_first_warning(v->source))
		gn_log(GN_LOG_WARNING,
		       "node %s: each %s gets a copy of %s, and changes to it are discarded; mount it "
		       "read-only, or use a volume",
		       node, recipient, v->source);
	return record_input(json_object_get(description, "inputs"), v->source,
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
			if (c->volumes[i].type == GN_VOLUME_BIND &&
			    add_bind_mount(description, recipient, n->name, &c->volumes[i]))
				gn_out_of_memory();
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

void gn_job_strip_root(const char *root, char *text)
{
	while (root && (text = strstr(text, root)))
		memmove(text, text + strlen(root), strlen(text) - strlen(root) + 1);
}

/* The files of a result directory that are sent back. The receiver has the topology and generates the HTML
 * report itself. */
static const char *const result_files[] = { "run.db",	     "run.db-wal", "log",
					    GN_CAPTURE_FILE, "nodes",	   "SHA256SUMS" };

int gn_job_add_result(struct gn_envelope_writer *p, const char *directory, struct gn_err *err)
{
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(result_files); i++) {
		GN_CLEANUP(gn_free_p) char *from = gn_format("%s/%s", directory, result_files[i]);

		if (i == 0 || !access(from, F_OK))
			r = gn_envelope_add_tree(p, result_files[i], from, err);
	}
	if (!r && strlen(p->omitted) > strlen(directory))
		json_object_set_new(p->head, "omitted", json_string(p->omitted + strlen(directory) + 1));
	return r;
}

int gn_job_pack_result(const char *directory, int status, const char *why, struct gn_buffer *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done)
	struct gn_envelope_writer p = {
		.head = json_pack("{si so*}", "status", status, "why", json_string(why)), .max = GN_ANSWER_MAX
	};
	const int r = gn_job_add_result(&p, directory, err);

	return r ? r : gn_envelope_finish(&p, ret, err);
}

/* Add the logs, and skip those that do not fit. Return: true if none was skipped. */
static bool add_logs(struct gn_envelope_writer *p, const char *directory)
{
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", directory);
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", directory);
	const bool has_log = !gn_envelope_add(p, "log", log, NULL);

	p->skip_large_files = true;
	return (access(nodes, F_OK) || !gn_envelope_add_tree(p, "nodes", nodes, NULL)) && has_log &&
	       !p->n_skipped;
}

void gn_job_pack_logs(const char *directory, struct gn_buffer *ret)
{
	GN_CLEANUP(gn_envelope_writer_done)
	struct gn_envelope_writer p = { .head = json_object(), .max = LOGS_MAX };
	const bool complete = add_logs(&p, directory);

	if (!p.contents.n || json_object_set_new(p.head, "incomplete", json_boolean(!complete)))
		return;
	p.max *= 2; /* leaves room for the header */
	gn_envelope_finish(&p, ret, NULL);
}

static bool is_result_file(const char *path)
{
	GN_CLEANUP(gn_free_p) char *normalized = gn_path_in_root("", path);

	for (size_t i = 0; i < GN_ARRAY_LEN(result_files); i++)
		if (!strcmp(normalized + 1, result_files[i]))
			return true;
	return !strncmp(normalized, "/nodes/", strlen("/nodes/"));
}

int gn_job_unpack_result(const struct gn_envelope *answer, const char *directory, struct gn_err *err)
{
	json_t *files = json_object_get(answer->head, "files");

	for (void *i = json_object_iter(files); i; i = json_object_iter_next(files, i))
		if (!is_result_file(json_object_iter_key(i)))
			return gn_fail(err, -EBADMSG, "the worker's result contains the unexpected file %s",
				       json_object_iter_key(i));
	if (gn_json_get_bool(answer->head, "incomplete"))
		gn_log(GN_LOG_WARNING,
		       "the worker left out some files of the failed run, because it sends at most %d MiB",
		       LOGS_MAX >> 20);
	if (json_is_string(json_object_get(answer->head, "omitted")))
		gn_log(GN_LOG_WARNING,
		       "the result lacks %.200s, because a worker returns only regular files and directories",
		       gn_json_get_str(answer->head, "omitted"));
	return gn_envelope_unpack(answer, directory, err);
}

int gn_job_unpack_into(const struct gn_envelope *answer, const struct gn_result_dir *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", f->path);

	if (json_object_get(json_object_get(answer->head, "files"), "/log"))
		unlink(log);
	const int r = gn_job_unpack_result(answer, f->path, err);

	gn_result_dir_chown(f);
	return r;
}
