/* SPDX-License-Identifier: MIT */
#include "job/job.h"

#include <string.h>
#include <sys/utsname.h>

#include "store/capture.h"
#include "topo/inputs.h"
#include "topo/load.h"
#include "util/version.h"

/* Whether the names can be sent is seen when they are packed. */
static int note_input(void *inputs, const char *path, const char *from)
{
	return json_object_set_new_nocheck(inputs, path, from ? json_string_nocheck(from) : json_null())
		       ? -ENOMEM
		       : 0;
}

/* Under the name that it has here, also if that is a link's. */
static int note_further(json_t *inputs, const char *given)
{
	GN_CLEANUP(gn_free_p) char *here = *given == '/' ? gn_strdup("") : realpath(".", NULL);
	GN_CLEANUP(gn_free_p) char *path = here ? gn_format("%s/%s", here, given) : NULL;

	return path ? note_input(inputs, path, given) : -ENOMEM;
}

int gn_job_describe(const struct gn_topology *t, bool live, const char *const *with, json_t **ret,
		    struct gn_err *err)
{
	const bool plugin = gn_topology_has_plugin(t);
	json_auto_t *inputs = json_object();
	int r = gn_topology_inputs(t, &(struct gn_input_taker){ note_input, inputs });
	struct utsname machine;

	for (; !r && with && *with; with++)
		r = note_further(inputs, *with);
	uname(&machine);
	*ret = r ? NULL
		 : json_pack("{s{ss ss ss sb ss*} sO}", "head", "version", gn_exact_version, "name", t->name,
			     "topology", gn_topology_resolved(t), "live", live, "plugin",
			     plugin ? machine.machine : NULL, "inputs", inputs);
	return *ret ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}

int gn_job_pack(const json_t *description, struct gn_packing *ret, struct gn_err *err)
{
	json_t *inputs = json_object_get(description, "inputs");
	int r = 0;

	*ret = (struct gn_packing){ .head = json_copy(json_object_get(description, "head")),
				    .max = GN_JOB_MAX };
	for (void *i = json_object_iter(inputs); !r && i; i = json_object_iter_next(inputs, i)) {
		const char *path = json_object_iter_key(i),
			   *from = json_string_value(json_object_iter_value(i));

		r = from ? gn_packing_add_tree(ret, path, from, err) : gn_packing_add(ret, path, NULL, err);
	}
	return r == -EFBIG || r == -ENOENT ? -EINVAL : r;
}

/* Of a result. Who fetches it has the topology, and makes the page. */
static const char *const parts[] = { "run.db", "run.db-wal", "log", GN_CAPTURE_FILE, "nodes" };

int gn_job_pack_result(const char *folder, int status, const char *why, struct gn_buffer *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_packing_done)
	struct gn_packing p = { .head = json_pack("{si so*}", "status", status, "why", json_string(why)),
				.max = GN_ANSWER_MAX };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(parts); i++) {
		GN_CLEANUP(gn_free_p) char *from = gn_format("%s/%s", folder, parts[i]);

		if (!from)
			r = gn_fail(err, -ENOMEM, "out of memory");
		else if (i == 0 || !access(from, F_OK))
			r = gn_packing_add_tree(&p, parts[i], from, err);
	}
	return r ? r : gn_packing_close(&p, ret, err);
}

static bool is_part(const char *path)
{
	GN_CLEANUP(gn_free_p) char *plain = gn_path_below("", path);

	for (size_t i = 0; plain && i < GN_ARRAY_LEN(parts); i++)
		if (!strcmp(plain + 1, parts[i]))
			return true;
	return plain && !strncmp(plain, "/nodes/", strlen("/nodes/"));
}

int gn_job_unpack_result(const struct gn_parcel *answer, const char *folder, struct gn_err *err)
{
	json_t *files = json_object_get(answer->head, "files");

	for (void *i = json_object_iter(files); i; i = json_object_iter_next(files, i))
		if (!is_part(json_object_iter_key(i)))
			return gn_fail(err, -EBADMSG, "%s is no part of a result", json_object_iter_key(i));
	return gn_parcel_unpack(answer, folder, err);
}
