/* SPDX-License-Identifier: MIT */
/* Chooses the mapping of user and group IDs with which containers run, from their settings and the
 * accounts in their images, and has the images loaded with it. It must cover every ID that a container
 * will use, because a user namespace cannot get further IDs later. */
#include <grp.h>
#include <linux/magic.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "live/node/container/stage.h"
#include "util/log.h"

enum { ACCOUNTS_MAX = 16 << 20 }; /* bytes */

FILE *gn_ids_open_accounts(const char *top, const char *path)
{
	GN_CLEANUP(gn_close_p) int root = open(top, O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int fd = gn_root_open(root, path, O_RDONLY | O_NONBLOCK);
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size < ACCOUNTS_MAX
		       ? fdopen(gn_steal_fd(&fd), "r")
		       : NULL;
}

bool gn_ids_parse(const char *text, uint32_t *ret)
{
	const size_t digits = strspn(text, "0123456789");
	const unsigned long long id = strtoull(text, NULL, 10);
	const bool is_number = digits && digits == strcspn(text, ":") && id < GN_NO_ID;

	if (is_number)
		*ret = (uint32_t)id;
	return is_number;
}

static uint32_t id_in(const char *text)
{
	uint32_t id;

	return gn_ids_parse(text, &id) ? id : GN_NO_ID;
}

static FILE *open_in_image(const struct gn_program *p, const char *path)
{
	const struct gn_image *image = gn_container_image(p);
	FILE *f = NULL;

	for (uint32_t i = image->n_layers; !f && i--;)
		f = gn_ids_open_accounts(image->layers[i].path, path);
	return f;
}

static const char *user_of(const struct gn_program *p)
{
	return p->container->user ? p->container->user : gn_container_image(p)->config.user;
}

/* Entry scripts take the IDs to switch to from variables such as PUID and GROUP_ID. */
static uint32_t id_in_variable(const struct gn_named_text *v, bool of_group)
{
	return gn_ends_with(v->name, of_group ? "GID" : "UID") ||
			       gn_ends_with(v->name, of_group ? "GROUP_ID" : "USER_ID")
		       ? id_in(v->text)
		       : GN_NO_ID;
}

static void add(struct gn_container_ids *ids, uint32_t uid, uint32_t gid)
{
	gn_id_add(&ids->users, uid);
	gn_id_add(&ids->groups, gid);
}

/* Add the IDs that the container @p is known to use to @ids, as far as there is room. */
static void add_used(const struct gn_program *p, struct gn_container_ids *ids)
{
	const struct gn_container *c = p->container;
	const char *colon = strchr(user_of(p), ':');
	GN_CLEANUP(gn_fclose_p) FILE *users = open_in_image(p, "/etc/passwd");
	GN_CLEANUP(gn_fclose_p) FILE *groups = open_in_image(p, "/etc/group");
	struct stat st;

	add(ids, id_in(user_of(p)), colon ? id_in(colon + 1) : GN_NO_ID);
	for (gn_strv group = c->groups; group && *group; group++)
		add(ids, GN_NO_ID, id_in(*group));
	for (uint32_t i = 0; i < c->n_volumes; i++) {
		const struct gn_volume *v = &c->volumes[i];

		add(ids, v->uid, v->gid);
		if (v->type == GN_VOLUME_BIND && !geteuid() && stat(v->source, &st) == 0)
			add(ids, st.st_uid, st.st_gid);
	}
	for (uint32_t i = 0; i < p->n_environment; i++)
		add(ids, id_in_variable(&p->environment[i], false), id_in_variable(&p->environment[i], true));
	for (const struct passwd *entry; users && (entry = fgetpwent(users));)
		add(ids, entry->pw_uid, entry->pw_gid);
	for (const struct group *entry; groups && (entry = fgetgrent(groups));)
		add(ids, GN_NO_ID, entry->gr_gid);
}

/* ---- the ID of an ordinary user ---- */

enum use { UNUSED, HAS_ACCOUNT, REQUESTED };

static enum use use_of(const struct gn_program *p, uid_t uid)
{
	GN_CLEANUP(gn_fclose_p) FILE *users = open_in_image(p, "/etc/passwd");
	GN_CLEANUP(gn_free_p) char *user = gn_strndup(user_of(p), strcspn(user_of(p), ":"));

	if (id_in(user) == uid)
		return REQUESTED;
	for (uint32_t i = 0; i < p->n_environment; i++)
		if (id_in_variable(&p->environment[i], false) == uid)
			return REQUESTED;
	for (const struct passwd *entry; users && (entry = fgetpwent(users));) {
		if (entry->pw_uid == uid && !strcmp(entry->pw_name, user))
			return REQUESTED;
		if (entry->pw_uid == uid && strcmp(entry->pw_name, "nobody")) /* every image has that one */
			return HAS_ACCOUNT;
	}
	return UNUSED;
}

/* Capabilities apply neither on NFS nor to a file whose group the container lacks. */
static bool root_must_be_owner(const char *path)
{
	struct statfs fs;
	struct stat st;

	return (statfs(path, &fs) == 0 && fs.f_type == NFS_SUPER_MAGIC) ||
	       (stat(path, &st) == 0 && st.st_uid == geteuid() && st.st_gid != getegid());
}

/* Return whether the container @p may use a bind mount under the number of the caller's user ID. */
static bool needs_own(const struct gn_program *p)
{
	bool needs_owner = false, excludes_root = false;
	struct stat st;

	for (uint32_t i = 0; i < p->container->n_volumes; i++) {
		const struct gn_volume *v = &p->container->volumes[i];

		if (v->type != GN_VOLUME_BIND)
			continue;
		needs_owner |= !v->read_only || (stat(v->source, &st) == 0 && !(st.st_mode & S_IROTH));
		excludes_root |= root_must_be_owner(v->source);
	}
	return needs_owner && use_of(p, geteuid()) >= (excludes_root ? REQUESTED : HAS_ACCOUNT);
}

/* ---- the mapping of the run ---- */

static struct {
	struct gn_container_ids ids, of_run; /* only the latter has the large IDs of the current run */
	bool has_ids, has_warned;
} mapping;

const struct gn_container_ids *gn_ids_of_layers(void)
{
	return &mapping.ids;
}

const struct gn_container_ids *gn_containers_ids(void)
{
	return mapping.has_ids ? &mapping.of_run : NULL;
}

const struct gn_container_ids *gn_containers_complete_ids(const struct gn_topology *t)
{
	mapping.of_run = mapping.ids;
	for (uint32_t v = 0; v < gn_program_slots(t); v++)
		if (gn_container_image(gn_program_in_slot(t, v)))
			add_used(gn_program_in_slot(t, v), &mapping.of_run);
	return &mapping.of_run;
}

void gn_ids_find(void)
{
	struct gn_err why;

	if (mapping.has_ids)
		return;
	if (gn_container_ids_find(&mapping.ids, &why) < 0)
		gn_log(GN_LOG_WARNING,
		       "containers have only one user ID, so changes of users and file owners are only emulated: %s",
		       why.text);
	mapping.of_run = mapping.ids;
	mapping.has_ids = true;
}

void gn_ids_use_all(void)
{
	mapping.ids.users = mapping.ids.groups = (struct gn_id_range){ .first = 1, .count = GN_ALL_IDS };
	mapping.has_ids = true;
}

/* An ordinary user cannot create ID-mapped mounts. For the user's files to keep their owner in a bind mount,
 * the containers need another mapping, and so their own copy of the layers. */
static int keep_own_id(const struct gn_topology *t, struct gn_err *err)
{
	const struct gn_container_ids usual = mapping.ids;

	if (gn_images_are_received())
		return gn_fail(err, -ENOTSUP, "the image came from another machine");
	const int r = gn_id_keep_own(&mapping.ids.users) && gn_id_keep_own(&mapping.ids.groups)
			      ? gn_images_load(t, err)
			      : gn_fail(err, -ERANGE, "the user has too few subordinate IDs");

	if (r < 0)
		mapping.ids = usual;
	return r;
}

int gn_containers_load(const struct gn_topology *t, struct gn_err *err)
{
	mapping.ids.users.n_moved = mapping.ids.groups.n_moved = 0;
	int r = gn_images_load(t, err);
	uint32_t v = 0;

	if (r < 0 || !geteuid() || !mapping.ids.users.count)
		return r;
	while (v < t->n_nodes && !(gn_container_image(t->nodes[v].program) && needs_own(t->nodes[v].program)))
		v++;
	r = v < t->n_nodes ? keep_own_id(t, err) : 0;
	if (r == 0 && v < t->n_nodes && !mapping.has_warned)
		gn_log(GN_LOG_INFO,
		       "node %s uses your user ID, so the files of the containers' root belong to a subordinate ID",
		       t->nodes[v].name);
	mapping.has_warned |= r == 0 && v < t->n_nodes;
	if (r == 0 || r == -EINTR)
		return r;
	if (!mapping.has_warned)
		gn_log(GN_LOG_WARNING,
		       "node %s: your files in bind mounts belong to root in the container, not to the user %u (%s); "
		       "grant access with chmod, or use a named volume",
		       t->nodes[v].name, geteuid(), err->text);
	mapping.has_warned = true;
	return 0;
}
