/* SPDX-License-Identifier: MIT */
#include "image/engine.h"

#include <fcntl.h>
#include <sha2.h>
#include <sys/stat.h>

#include "image/image.h"
#include "image/manifest.h"
#include "image/tool.h"
#include "util/log.h"
#include "util/walk.h"

#define QUERY_TIMEOUT (10 * GN_SEC)

enum { BATCH_MAX = 64 };

static struct engine {
	const char *name;
	bool hangs; /* it is not asked again */
} engines[] = { { "docker", false }, { "podman", false } };

/* The names from gn_image_expect(). Each is null until Docker is asked, and then has Docker's answer, which
 * is empty if Docker lacks the image. */
static json_t *expected;

/* Return the output of a query, which the caller frees, or NULL. *@ret_ok says whether the query succeeded.
 */
static char *ask(struct engine *e, const char *const argv[], bool *ret_ok)
{
	struct gn_tool tool = { .timeout = QUERY_TIMEOUT };
	struct gn_err why;
	const int r = e->hangs ? -ENOENT : gn_tool_run(&tool, argv, &why);

	e->hangs |= r == -ETIMEDOUT;
	if (r && r != -ENOENT)
		gn_log(e->hangs ? GN_LOG_WARNING : GN_LOG_DEBUG, "%s", why.text);
	*ret_ok = !r;
	return tool.output;
}

/* Return a line for each of the @n @names that the engine has. */
static char *inspect(struct engine *e, const char *const *names, size_t n, bool *ret_all)
{
	const char *argv[BATCH_MAX + 7] = { e->name,
					    "image",
					    "inspect",
					    "--format",
					    "{{.Id}} {{.Architecture}}{{range .RepoDigests}} {{.}}{{end}}",
					    "--" };

	memcpy(argv + 6, names, n * sizeof(*names));
	return ask(e, argv, ret_all);
}

void gn_image_expect(const struct gn_image_source *s)
{
	if (!expected)
		expected = json_object();
	if (s->transport == GN_IMAGE_NAME && s->pull != GN_PULL_ALWAYS && !strchr(s->name, '@') &&
	    json_object_size(expected) < BATCH_MAX)
		json_object_set_new(expected, s->name, json_null());
}

static void inspect_expected(void)
{
	const char *names[BATCH_MAX], *name;
	json_t *unused;
	size_t n = 0;
	bool all;

	json_object_foreach (expected, name, unused)
		names[n++] = name;
	GN_CLEANUP(gn_free_p) char *output = inspect(engines, names, n, &all);
	char *rest = output;

	/* If Docker has only some of the images, its output does not say which. */
	if (!output || (!all && output[strspn(output, "\n")]))
		json_object_clear(expected);
	for (void *i = json_object_iter(expected); i; i = json_object_iter_next(expected, i))
		json_object_iter_set_new(expected, i, json_string_nocheck(rest ? strsep(&rest, "\n") : ""));
}

static char *describe(struct engine *e, const char *name)
{
	if (e == engines && json_is_null(json_object_get(expected, name)))
		inspect_expected();
	char *answer = gn_strdup(json_string_value(json_object_get(expected, name)));

	json_object_del(expected, name);
	return answer ? answer : inspect(e, &name, 1, &(bool){ false });
}

/* Podman prints IDs without the prefix. */
static bool set_id(struct gn_engine_image *image, const char *text)
{
	const char *colon = memchr(text, ':', strnlen(text, GN_DIGEST_PREFIX_LENGTH));

	snprintf(image->id, sizeof(image->id), GN_DIGEST_PREFIX "%.64s", colon ? colon + 1 : text);
	return gn_is_digest(image->id);
}

void gn_engine_find(const struct gn_image_source *source, struct gn_engine_image *ret)
{
	for (struct engine *e = engines; e < engines + GN_ARRAY_LEN(engines); e++) {
		GN_CLEANUP(gn_free_p) char *answer = describe(e, source->name);
		struct gn_engine_image image = { .engine = e->name };
		char architecture[32];

		if (!answer || sscanf(answer, "%*s %31s %*[^@]@%71s", architecture, image.digest) < 1 ||
		    !set_id(&image, answer) ||
		    (source->platform && !gn_platform_has_architecture(source->platform, architecture)))
			continue;
		if (strchr(source->name, '@'))
			snprintf(image.digest, sizeof(image.digest), "%s", strchr(source->name, '@') + 1);
		*ret = image;
		return;
	}
}

int gn_engine_save(const struct gn_engine_image *image, const char *path, uint64_t limit, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	struct gn_tool tool = { .output_fd = fd, .file_limit = limit + 1 };

	if (fd < 0)
		return gn_fail(err, -errno, "cannot create %s: %m", path);
	const int r = gn_tool_run(&tool, (const char *[]){ image->engine, "save", image->id, NULL }, err);

	free(tool.output);
	return r && (uint64_t)lseek(fd, 0, SEEK_END) > limit ? -EDQUOT : r;
}

/* ---- building ---- */

static const char **add_option(const char **end, const char *option, const char *value)
{
	if (value) {
		*end++ = option;
		*end++ = value;
	}
	return end;
}

static const char **build_command(const char *engine, const struct gn_image_source *s, const char *id_file,
				  struct gn_arena *arena)
{
	const char **argv = gn_arena_alloc(arena, (16 + 2 * (size_t)s->n_args) * sizeof(*argv)), **end = argv;

	end = add_option(end, engine, "build");
	end = add_option(end, "--iidfile", id_file);
	/* Podman's default format drops the instructions HEALTHCHECK and SHELL. */
	end = add_option(end, "--format", strcmp(engine, "podman") ? NULL : "docker");
	end = add_option(end, "--file", s->dockerfile);
	end = add_option(end, "--target", s->target);
	end = add_option(end, "--platform", s->platform);
	end = add_option(end, "--tag", s->name);
	for (const struct gn_named_text *a = s->args; a && a < s->args + s->n_args; a++)
		end = add_option(end, "--build-arg", gn_arena_format(arena, "%s=%s", a->name, a->text));
	*end = s->path;
	return argv;
}

static const char *reachable_engine(void)
{
	for (struct engine *e = engines; e < engines + GN_ARRAY_LEN(engines); e++) {
		bool ok;

		free(ask(e, (const char *[]){ e->name, "version", NULL }, &ok));
		if (ok)
			return e->name;
	}
	return NULL;
}

int gn_engine_build(const struct gn_image_source *source, const char *directory, struct gn_engine_image *ret,
		    struct gn_err *err)
{
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	struct gn_engine_image image = { .engine = reachable_engine() };
	struct gn_tool tool = { 0 };
	char id[80] = "";

	if (!image.engine)
		return gn_fail(
			err, -ENOTCONN,
			"building needs Docker or Podman, and neither is reachable; start one of them, or "
			"build the image elsewhere and use the archive of `docker save`");
	const char *id_file = gn_arena_format(&arena, "%s/id", directory);

	gn_log(GN_LOG_INFO, "building %s with %s", source->text, image.engine);
	const int r = gn_tool_run(&tool, build_command(image.engine, source, id_file, &arena), err);

	free(tool.output);
	if (r)
		return gn_wrap(err, r, "the build failed (`%s build` shows all its output)", image.engine);
	GN_CLEANUP(gn_close_p) int fd = open(id_file, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || read(fd, id, sizeof(id) - 1) < 0 || !set_id(&image, id))
		return gn_fail(err, -EIO, "%s build reported no image ID", image.engine);
	*ret = image;
	return 0;
}

/* "results" is skipped so that a run that writes its result into the context does not cause a new build. */
void gn_engine_hash_inputs(const struct gn_image_source *source, struct gn_sha256 *ret)
{
	const char *const roots[] = { source->path, source->dockerfile };
	SHA2_CTX hash;

	SHA256Init(&hash);
	for (size_t i = 0; i < GN_ARRAY_LEN(roots) && roots[i]; i++) {
		GN_WALK (w, AT_FDCWD, roots[i], true) {
			const int64_t facts[] = { w.st.st_size, w.st.st_ctim.tv_sec, w.st.st_ctim.tv_nsec };

			if ((w.skip = w.depth == 1 && gn_has_word("results .git", w.name)))
				continue;
			SHA256Update(&hash, (const uint8_t *)roots[i], strlen(roots[i]));
			SHA256Update(&hash, (const uint8_t *)w.path, strlen(w.path) + 1);
			if (S_ISREG(w.st.st_mode) || S_ISLNK(w.st.st_mode))
				SHA256Update(&hash, (const uint8_t *)facts, sizeof(facts));
		}
	}
	SHA256End(&hash, ret->text);
}
