/* SPDX-License-Identifier: MIT */
/* Determines what a container's processes start with, and stores it in the stage: the command line, user,
 * environment and limits. The settings combine with the defaults of the image by the rules of Docker. */
#include <grp.h>
#include <pwd.h>

#include "live/node/container/stage.h"
#include "live/node/shm.h"
#include "util/printable.h"

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* ---- the command line ---- */

static void write_string(const char *text, FILE *f)
{
	fwrite(text, 1, strlen(text) + 1, f);
}

void gn_container_write_command(const struct gn_topology *t, uint32_t node,
				void (*write)(const char *word, FILE *f), FILE *f)
{
	const struct gn_container *c = gn_container_of(t, node);
	const struct gn_image_config *image = &gn_container_image(t->nodes[node].program)->config;
	const bool has_arguments = c->arguments && *c->arguments;
	const struct {
		gn_strv words;
		bool expands;
	} parts[] = {
		{ c->entrypoint ? c->entrypoint : image->entrypoint, c->entrypoint && c->expands_entrypoint },
		{ has_arguments || c->entrypoint ? c->arguments : image->command,
		  has_arguments && c->expands_arguments },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++) {
		for (gn_strv word = parts[i].words; word && *word; word++) {
			struct gn_string text;

			gn_node_variables_expand(t, node, *word, strlen(*word), gn_string_begin(&text));
			GN_CLEANUP(gn_free_p) char *expanded = gn_string_finish(&text);

			write(parts[i].expands ? expanded : *word, f);
		}
	}
}

static int write_command(const struct gn_stage *s, struct gn_err *err)
{
	FILE *f = fopen("/command", "we");

	if (f)
		gn_container_write_command(s->t, s->node, write_string, f);
	const bool is_empty = f && ftell(f) == 0;

	if (!f || fclose(f))
		return gn_fail(err, -errno, "cannot store the container's command: %m");
	return is_empty ? gn_fail(err, -EINVAL, "the image %s has no command; add the key \"command\"",
				  s->container->image.text)
			: 0;
}

const char *gn_stage_working_dir(const struct gn_stage *s)
{
	const char *dir =
		s->container->working_dir ? s->container->working_dir : s->image->config.working_dir;

	return *dir ? dir : "/";
}

/* ---- the user ---- */

/* Return the entry of @user, which stays valid until the next call; or NULL. */
static const struct passwd *find_user(const char *top, const char *user)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = gn_ids_open_accounts(top, "/etc/passwd");
	const struct passwd *entry;
	uint32_t id = 0;
	const bool is_number = gn_ids_parse(user, &id);

	while (f && (entry = fgetpwent(f)))
		if (is_number ? entry->pw_uid == id : !strcmp(entry->pw_name, user))
			return entry;
	return NULL;
}

static int find_group(const char *top, const char *group, gid_t *ret, struct gn_err *err)
{
	if (gn_ids_parse(group, ret))
		return 0;
	GN_CLEANUP(gn_fclose_p) FILE *f = gn_ids_open_accounts(top, "/etc/group");

	for (const struct group *entry; f && (entry = fgetgrent(f));) {
		*ret = entry->gr_gid;
		if (!strcmp(entry->gr_name, group))
			return 0;
	}
	return gn_fail(err, -EINVAL, "the image has no group \"%s\"; use a number instead", group);
}

static void add_group(struct gn_container_process *p, gid_t gid)
{
	for (uint32_t i = 0; i < p->n_groups; i++)
		if (p->groups[i] == gid)
			return;
	if (p->n_groups < GN_CONTAINER_GROUPS_MAX)
		p->groups[p->n_groups++] = gid;
}

static void add_memberships(const char *top, const char *user, struct gn_container_process *p)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = gn_ids_open_accounts(top, "/etc/group");

	for (const struct group *entry; f && (entry = fgetgrent(f));)
		for (char **member = entry->gr_mem; *member; member++)
			if (!strcmp(*member, user))
				add_group(p, entry->gr_gid);
}

static int check_ids(const struct gn_container_process *p, struct gn_err *err)
{
	const struct gn_container_ids *ids = gn_containers_ids();
	uint32_t missing = gn_id_on_machine(&ids->users, p->uid) == GN_NO_ID ? p->uid : 0;

	for (uint32_t i = 0; i < p->n_groups; i++)
		if (gn_id_on_machine(&ids->groups, p->groups[i]) == GN_NO_ID)
			missing = p->groups[i];
	if (p->n_groups == GN_CONTAINER_GROUPS_MAX)
		return gn_fail(err, -EINVAL, "the container's user must have fewer than %d groups",
			       GN_CONTAINER_GROUPS_MAX);
	if (p->has_one_id || !missing)
		return 0;
	return gn_fail(
		err, -EINVAL,
		"the container needs the user or group ID %u, but its IDs end at %u; choose a lower one with the "
		"key \"user\"",
		missing, GN_MIN(ids->users.count, ids->groups.count));
}

/* Resolve the container's user in the tree at @top. @ret_home receives its home directory. */
static int resolve_user(struct gn_stage *s, const char *top, struct gn_container_process *p,
			const char **ret_home, struct gn_err *err)
{
	char *rest = gn_arena_format(&s->arena, "%s",
				     s->container->user ? s->container->user : s->image->config.user);
	const char *written = strsep(&rest, ":"), *user = *written ? written : "0";
	const struct passwd *entry = find_user(top, user);
	const bool has_group = rest && *rest;

	p->uid = entry ? entry->pw_uid : 0;
	p->gid = entry ? entry->pw_gid : 0;
	*ret_home = entry && *entry->pw_dir ? entry->pw_dir : "/";
	if (!entry && !gn_ids_parse(user, &p->uid))
		return gn_fail(err, -EINVAL, "the image has no user \"%s\"; use a number instead", user);
	int r = has_group ? find_group(top, rest, &p->gid, err) : 0;

	add_group(p, p->gid);
	if (entry && !has_group)
		add_memberships(top, entry->pw_name, p);
	for (gn_strv group = s->container->groups; r == 0 && *group; group++) {
		gid_t gid = 0;

		r = find_group(top, *group, &gid, err);
		add_group(p, gid);
	}
	return r < 0 ? r : check_ids(p, err);
}

uid_t gn_settings_guess_user(struct gn_stage *s)
{
	struct gn_container_process p = { .uid = 0 };
	const char *home;

	resolve_user(s, "/overlay", &p, &home, NULL);
	return p.uid;
}

/* ---- the environment ---- */

static void write_variable(void *f, const char *name, const char *value)
{
	fprintf(f, "%s=%s%c", name, value, '\0');
}

/* A later value of a variable replaces an earlier one. */
static int write_environment(const struct gn_stage *s, const char *path, bool has_variables,
			     bool has_terminal, const char *host_name, const char *home)
{
	const struct gn_program *program = s->t->nodes[s->node].program;
	struct gn_node_variables own;
	FILE *f = fopen(path, "we");

	if (!f)
		return -errno;
	write_variable(f, "PATH", DEFAULT_PATH);
	write_variable(f, "HOSTNAME", host_name);
	write_variable(f, "HOME", home);
	write_variable(f, "ANTITHESIS_OUTPUT_DIR", GN_CONTAINER_INBOX);
	write_variable(f, "ANTITHESIS_SDK_LOCAL_OUTPUT", GN_CONTAINER_INBOX "/" GN_INBOX_SDK_FILE);
	if (has_terminal)
		write_variable(f, "TERM", "xterm");
	for (gn_strv variable = s->image->config.environment; *variable; variable++)
		write_string(*variable, f);
	if (has_variables) {
		gn_node_variables(s->t, s->node, &own);
		for (size_t i = 0; i < GN_ARRAY_LEN(own.all); i++)
			write_variable(f, own.all[i].name, own.all[i].text);
		write_variable(f, GN_API_VARIABLE, GN_CONTAINER_API_SOCKET);
		gn_group_variables(s->t, s->node, write_variable, f);
	}
	for (uint32_t i = 0; i < program->n_environment; i++)
		write_variable(f, program->environment[i].name, program->environment[i].text);
	return fclose(f) ? -errno : 0;
}

/* ---- all settings ---- */

const struct gn_ulimit *gn_settings_raise_limits(const struct gn_container *c)
{
	const struct gn_ulimit *failed = NULL;

	for (uint32_t i = 0; i < c->n_ulimits; i++) {
		const struct gn_ulimit *u = &c->ulimits[i];
		struct rlimit now;

		if (getrlimit(u->resource, &now) == 0 && now.rlim_max < u->limit.rlim_max &&
		    setrlimit(u->resource, &(struct rlimit){ now.rlim_cur, u->limit.rlim_max }) < 0)
			failed = u;
	}
	return failed;
}

/* Through a socket in a shared mount, a container can receive the open files of another container. */
static bool reaches_machine(const struct gn_stage *s)
{
	bool shares = false;

	for (uint32_t i = 0; i < s->container->n_volumes; i++) {
		const struct gn_volume *v = &s->container->volumes[i];

		shares |= v->type == GN_VOLUME_BIND || (v->type == GN_VOLUME_MANAGED && v->source);
	}
	for (uint32_t v = 0; shares && v < s->t->n_nodes; v++) {
		const struct gn_container *c = gn_container_of(s->t, v);

		for (uint32_t i = 0; c && i < c->n_volumes; i++)
			if (c->volumes[i].type == GN_VOLUME_BIND && !c->volumes[i].read_only)
				return true;
	}
	return false;
}

static void describe_process(const struct gn_stage *s, struct gn_container_process *ret)
{
	const struct gn_container *c = s->container;

	*ret = (struct gn_container_process){
		.capabilities = c->capabilities,
		.limited = 1u << RLIMIT_NOFILE,
		.limits[RLIMIT_NOFILE] = { 1 << 20, 1 << 20 }, /* the usual limit under Docker */
		.no_new_privileges = c->no_new_privileges,
		.seccomp = c->seccomp && !c->privileged,
		.privileged = c->privileged,
		.has_init = c->init,
		.has_one_id = !gn_containers_ids()->users.count,
	};
	snprintf(ret->working_dir, sizeof(ret->working_dir), "%s", gn_stage_working_dir(s));
	for (uint32_t i = 0; i < c->n_ulimits; i++) {
		ret->limited |= 1u << c->ulimits[i].resource;
		ret->limits[c->ulimits[i].resource] = c->ulimits[i].limit;
	}
	/* In the guest kernel, bind mounts are copies, and the guest itself could write to the executable. */
	ret->hides_executable = !gn_containers_are_in_guest();
	ret->guards_machine = !gn_containers_are_in_guest() && ret->seccomp && reaches_machine(s);
}

static int map_only_user(pid_t pid, const void *context, struct gn_err *err)
{
	const struct gn_container_process *p = context;
	const struct gn_container_ids ids = { .users = { .n_moved = 1, .moved[0].id = p->uid },
					      .groups = { .n_moved = 1, .moved[0].id = p->gid } };

	return gn_user_namespace_map(pid, &ids, false, err);
}

/* In a nested user namespace, the only ID has the number of the container's user, who thus owns all files.
 * Without that namespace, the user is merely emulated. */
static void rename_only_id(const struct gn_container_process *p)
{
	GN_CLEANUP(gn_close_p) int userns = gn_user_namespace_new(map_only_user, p, NULL);
	GN_CLEANUP(gn_free_p) char *file = gn_format("../fd/%d", userns);

	if (userns >= 0)
		gn_stage_keep_namespace(file, "user");
}

int gn_settings_write_variables(struct gn_stage *s, const char *host_name, struct gn_err *err)
{
	const struct gn_container *c = s->container;
	const char *home = "/";

	resolve_user(s, "/root", &(struct gn_container_process){ .uid = 0 }, &home, NULL);
	const int r = write_environment(s, "/environment", c->has_variables, c->tty, host_name, home)
			      ?: write_environment(s, "/variables", true, false, host_name, home);

	return r < 0 ? gn_fail(err, r, "cannot store the container's variables: %s", strerror(-r))
		     : write_command(s, err);
}

int gn_settings_write(struct gn_stage *s, const char *host_name, struct gn_err *err)
{
	struct gn_container_process p;
	const char *home = "/";

	describe_process(s, &p);
	int r = resolve_user(s, "/root", &p, &home, err);

	if (r < 0) {
		gn_make_printable(err->text);
		return r;
	}
	unlink("/ns/user");
	if (p.has_one_id && p.uid)
		rename_only_id(&p);
	r = gn_stage_write("/process", &p, sizeof(p), 0644);
	return r < 0 ? gn_fail(err, r, "cannot store the container's settings: %s", strerror(-r))
		     : gn_settings_write_variables(s, host_name, err);
}
