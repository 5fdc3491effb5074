/* SPDX-License-Identifier: MIT */
#include "remote/agent/agent_job.h"

#include <string.h>

#include "live/node/program/mounts.h"
#include "live/start.h"
#include "plugin/plugin.h"
#include "remote/job/job.h"
#include "topo/container.h"
#include "topo/load.h"
#include "topo/load_text.h"
#include "util/log.h"
#include "util/privileges.h"

#define HASH(h, ...) gn_hash_bytes(h, (uint64_t[]){ __VA_ARGS__ }, sizeof((uint64_t[]){ __VA_ARGS__ }))

/* The processes of a run refer to nodes, links, events and actions by their indexes, so all plans must agree.
 * Paths are left out, because they differ. */
static json_int_t plan_hash(const struct gn_topology *t)
{
	const struct gn_gossip *g = &t->gossip;
	uint64_t h = HASH(GN_HASH_START, t->seed, t->duration, t->n_routes, t->n_commands, t->n_checks,
			  t->n_clients, g->n_runners, gn_pair_count(t));

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++)
		h = HASH(gn_hash_bytes(h, n->name, strlen(n->name)), n->kind, n->ip, n->member);
	for (uint32_t i = 0; i < t->n_links; i++)
		h = HASH(h, t->links[i].node[0], t->links[i].node[1]);
	for (uint32_t i = 0; i < t->n_events; i++)
		h = HASH(h, t->events[i].at, t->events[i].node);
	for (uint32_t i = 0; i < t->n_actions; i++) {
		const struct gn_action *a = &t->actions[i];

		h = gn_hash_bytes(HASH(h, a->at, a->what), a->targets, a->n_targets * sizeof(*a->targets));
	}
	if (g->first_peer)
		h = gn_hash_bytes(h, g->peers, g->first_peer[g->n_members] * sizeof(*g->peers));
	return (json_int_t)(h >> 1);
}

/* ---- the coordinator ---- */

struct packer {
	json_t *inputs;
	json_t *machine_paths, *warned; /* sets of paths */
};

/* Return whether @path was not in the set @paths yet. */
static bool add_path(json_t *paths, const char *path)
{
	return !json_object_get(paths, path) && !json_object_set_new_nocheck(paths, path, json_true());
}

static void warn_about_machine_path(struct packer *p, const char *node, const char *path)
{
	if (add_path(p->warned, path))
		gn_log(GN_LOG_WARNING,
		       "node %s: %s is not sent, so the node uses that path of the machine on which it runs",
		       node, path);
}

static int add_bind_mount(struct packer *p, const char *node, const struct gn_volume *v, struct gn_err *err)
{
	if (v->of_machine) {
		add_path(p->machine_paths, v->source);
		warn_about_machine_path(p, node, v->source);
		return 0;
	}
	if (!v->read_only && add_path(p->warned, v->source))
		gn_log(GN_LOG_WARNING,
		       "node %s: each machine gets a copy of %s, and changes to it are discarded; mount it "
		       "read-only, or use a volume, which is kept in the result",
		       node, v->source);
	json_t *from = v->create && access(v->source, F_OK) ? json_null() : json_string_nocheck(v->source);

	return json_object_set_new_nocheck(p->inputs, v->source, from)
		       ? gn_fail(err, -ENOMEM, "out of memory")
		       : 0;
}

static int add_mounts(const struct gn_topology *t, json_t *description, struct gn_err *err)
{
	json_auto_t *machine_paths = json_object(), *warned = json_object();
	struct packer p = { json_object_get(description, "inputs"), machine_paths, warned };
	int r = json_object_set(json_object_get(description, "head"), "machine_paths", machine_paths)
			? gn_fail(err, -ENOMEM, "out of memory")
			: 0;

	for (const struct gn_node *n = t->nodes; !r && n < t->nodes + t->n_nodes; n++) {
		const struct gn_container *c = n->program ? n->program->container : NULL;

		for (gn_strv path = n->program ? n->program->writable : NULL; path && *path; path++)
			warn_about_machine_path(&p, n->name, *path);
		for (uint32_t i = 0; !r && c && i < c->n_volumes; i++)
			if (c->volumes[i].type == GN_VOLUME_BIND)
				r = add_bind_mount(&p, n->name, &c->volumes[i], err);
	}
	return r;
}

/* The nodes can read all copies, so under sudo an untrusted file gets only what the invoking user may read.
 */
static int read_files(const json_t *description, bool trust, struct gn_envelope_writer *ret,
		      struct gn_err *err)
{
	const struct gn_program_user user = gn_invoking_user();
	const bool is_restricted = !trust && user.uid != geteuid();

	if (is_restricted)
		gn_set_effective_user(user.uid, user.gid);
	const int r = gn_job_pack(description, ret, err);

	if (is_restricted)
		gn_restore_root();
	return r;
}

int gn_agent_job_pack(const struct gn_topology *t, gn_strv with, bool trust, struct gn_buffer *ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done) struct gn_envelope_writer envelope = { 0 };
	json_auto_t *description = NULL;
	int r = gn_job_describe_files(t, true, NULL, with, &description, err);

	if (!r &&
	    (json_object_set_new(description, "max", json_integer(GN_ANSWER_MAX)) ||
	     json_object_set_new(json_object_get(description, "head"), "plan", json_integer(plan_hash(t)))))
		r = gn_fail(err, -ENOMEM, "out of memory");
	r = r ? r : add_mounts(t, description, err);
	r = r ? r : read_files(description, trust, &envelope, err);
	if (!r && *envelope.omitted)
		gn_log(GN_LOG_WARNING,
		       "%s is not sent, because only regular files and readable directories are copied to the agents",
		       envelope.omitted);
	return r ? r : gn_envelope_finish(&envelope, ret, err);
}

/* ---- the agent ---- */

/* Loading a plugin executes its code. */
static int find_untrusted_protocol(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	if (strchr(name, '/') && geteuid() == 0)
		return gn_fail(
			err, -EPERM,
			"the agent would load the protocol plugin as root; add --trust, or start the agent as "
			"an ordinary user");
	return gn_plugin_find(name, ret, err);
}

/* With the topology in @root, every file that was sent belongs to the project. */
static int load(json_t *head, const char *root, bool trust, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	json_t *unsent = json_object_get(head, "machine_paths");
	GN_CLEANUP(gn_free_p) const char **paths = calloc(json_object_size(unsent) + 1, sizeof(*paths));
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", root);
	const char *text = gn_json_get_str(head, "topology");
	size_t n = 0;

	if (!paths || !file)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (void *i = json_object_iter(unsent); i; i = json_object_iter_next(unsent, i))
		paths[n++] = json_object_iter_key(i);
	const struct gn_load_options o = { .file = file,
					   .root = root,
					   .machine_paths = paths,
					   .live = true,
					   .find_protocol = trust ? NULL : find_untrusted_protocol };
	int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), ret, &errors);

	if (r)
		gn_fail(err, r, "%s", errors.n ? errors.lines[0] : strerror(-r));
	else if (!trust)
		r = gn_live_check_trust(*ret, err);
	/* The user has never seen the text to which a position refers. */
	const char *cause =
		r && !strncmp(err->text, file, strlen(file)) ? strstr(err->text + strlen(file), ": ") : NULL;

	if (cause)
		memmove(err->text, cause + 2, strlen(cause + 2) + 1);
	return r;
}

int gn_agent_job_load(const struct gn_buffer *job, const char *root, bool trust, struct gn_topology **ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope envelope = { 0 };
	int r = gn_envelope_open(job->text, job->n, &envelope, err);

	r = r ? r : gn_envelope_unpack(&envelope, root, err);
	r = r ? r : load(envelope.head, root, trust, ret, err);
	if (!r && plan_hash(*ret) != gn_json_get_int(envelope.head, "plan"))
		return gn_fail(err, -EPROTO,
			       "the agent and the coordinator derive different networks from the topology; "
			       "please report this bug");
	return r;
}
