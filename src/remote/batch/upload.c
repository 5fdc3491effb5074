/* SPDX-License-Identifier: MIT */
#include "remote/batch/upload.h"

#include <dlfcn.h>
#include <limits.h>
#include <link.h>
#include <string.h>
#include <sys/utsname.h>

#include "util/version.h"

void gn_upload_add(struct gn_upload *u, const char *name, unsigned mode, const char *bytes, size_t n)
{
	gn_script_add(&u->unpack, "take %zu %zu %o %s\n", u->bytes.n + 1, n, mode,
		      gn_script_path(&u->unpack, name));
	if (!gn_buffer_add(&u->bytes, bytes, n, SIZE_MAX))
		gn_out_of_memory();
}

int gn_upload_add_file(struct gn_upload *u, const char *name, unsigned mode, const char *path,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer file = { 0 };
	const int r = gn_job_read_file(path, &file, err);

	if (r == 0)
		gn_upload_add(u, name, mode, file.text, file.n);
	return r;
}

/* The data goes through a temporary file, because head(1) may consume more of a pipe than it prints. */
void gn_upload_attach(const struct gn_upload *u, struct gn_shell_call *c)
{
	gn_script_add(
		&c->script,
		"take() { tail -c +$1 all.$$ | head -c $2 >one.$$ && chmod $3 one.$$ && mv one.$$ \"$4\" || exit; }\n"
		"umask 077; cat >all.$$ && [ $(wc -c <all.$$) = %zu ] || exit\n%srm all.$$\n",
		u->bytes.n, u->unpack.text.n ? u->unpack.text.text : "");
	c->input = u->bytes.text;
	c->n_input = u->bytes.n;
}

void gn_upload_done(struct gn_upload *u)
{
	gn_buffer_done(&u->bytes);
	gn_script_done(&u->unpack);
}

/* ---- the running executable ---- */

/* Space that is reserved for the patched paths, so that nothing in the ELF file has to move. */
static const struct paths {
	char loader[PATH_MAX], libraries[PATH_MAX];
} reserved = { "-", "-" };

struct packing {
	struct gn_upload *upload;
	const char *directory;
	struct gn_err *err;
};

/* DT_RPATH takes precedence over LD_LIBRARY_PATH and also applies to indirect dependencies. It replaces
 * DT_DEBUG, which only debuggers need. */
static void set_search_path(ElfW(Dyn) * dynamic, uintptr_t path)
{
	uintptr_t strings = 0;

	for (const ElfW(Dyn) *d = dynamic; d->d_tag != DT_NULL; d++) {
		if (d->d_tag == DT_STRTAB)
			strings = d->d_un.d_ptr;
	}
	for (ElfW(Dyn) *d = dynamic; d->d_tag != DT_NULL; d++) {
		if (d->d_tag == DT_DEBUG || d->d_tag == DT_RPATH || d->d_tag == DT_RUNPATH)
			*d = (ElfW(Dyn)){ DT_RPATH, { path - strings } };
	}
}

/* Patch the ELF image @file. @address is the link-time address of the reserved paths. Return: the size of
 * the image without its symbols and section headers. */
static size_t patch_paths(char *file, uintptr_t address, const char *directory)
{
	ElfW(Ehdr) *head = (void *)file;
	ElfW(Phdr) *first = (void *)(file + head->e_phoff), *loader = NULL;
	size_t offset = 0, end = 0;

	for (ElfW(Phdr) *s = first; s < first + head->e_phnum; s++) {
		if (s->p_type == PT_LOAD && address - s->p_vaddr < s->p_filesz)
			offset = address - s->p_vaddr + s->p_offset;
		if (s->p_type == PT_INTERP)
			loader = s;
		if (s->p_type == PT_DYNAMIC && loader)
			set_search_path((void *)(file + s->p_offset),
					address + offsetof(struct paths, libraries));
		end = GN_MAX(end, s->p_offset + s->p_filesz);
	}
	if (loader) {
		struct paths *paths = (void *)(file + offset);

		snprintf(paths->libraries, PATH_MAX, "%s/lib", directory);
		snprintf(paths->loader, PATH_MAX, "%s/lib/%s", directory, basename(file + loader->p_offset));
		loader->p_offset = offset;
		loader->p_vaddr = loader->p_paddr = address;
		loader->p_filesz = loader->p_memsz = strlen(paths->loader) + 1;
	}
	head->e_shoff = head->e_shnum = head->e_shstrndx = 0;
	return end;
}

static int add_program(const struct packing *p, uintptr_t base)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer file = { 0 };
	const int r = gn_job_read_file("/proc/self/exe", &file, p->err);

	if (r == 0)
		gn_upload_add(p->upload, GN_BATCH_PROGRAM, 0755, file.text,
			      patch_paths(file.text, (uintptr_t)&reserved - base, p->directory));
	return r;
}

/* The executable has an empty name, and the kernel's vDSO has no path. */
static int add_object(struct dl_phdr_info *object, size_t size GN_UNUSED, void *context)
{
	const struct packing *p = context;
	char name[PATH_MAX];

	if (!*object->dlpi_name)
		return add_program(p, object->dlpi_addr);
	if (!strchr(object->dlpi_name, '/'))
		return 0;
	snprintf(name, sizeof(name), "lib/%s", basename(object->dlpi_name));
	return gn_upload_add_file(p->upload, name, 0755, object->dlpi_name, p->err);
}

/* A missing library is ignored here; the run that needs it reports the error. */
static void load(char *names)
{
	while (names)
		dlopen(strsep(&names, " "), RTLD_LAZY);
}

static int add_self(struct gn_upload *u, const char *directory, bool live, struct gn_err *err)
{
	/* The remote machine's NSS modules may load these libraries, and its own copies do not match the
	 * uploaded libc. */
	char parts_of_libc[] = "libpthread.so.0 libdl.so.2 librt.so.1 libresolv.so.2",
	     optional[] = GN_FILES_LOADED;

	if (strchr(directory, ':'))
		return gn_fail(err, -EINVAL,
			       "the remote directory %s contains a colon, which a library search "
			       "path cannot have; choose another directory",
			       directory);
	load(parts_of_libc);
	if (live)
		load(optional);
	return dl_iterate_phdr(add_object, &(struct packing){ u, directory, err });
}

/* Few clusters have dpkg, so fall back to ar and tar. */
static const char unpack_package[] =
	"mkdir -p package || exit\n"
	"if command -v dpkg-deb >/dev/null; then dpkg-deb -x package.deb package\n"
	"else (cd package && ar x ../package.deb && tar -xf data.tar*); fi || exit\n"
	"chmod 755 package && ln -sf ../package/usr/bin/gossipnet " GN_BATCH_PROGRAM;

static bool is_package(const struct gn_hpc_cluster *c)
{
	return c->send && gn_ends_with(c->send, ".deb");
}

const char *gn_upload_unpack_program(const struct gn_hpc_cluster *c)
{
	return is_package(c) ? unpack_package : ":";
}

int gn_upload_add_program(struct gn_upload *u, const struct gn_hpc_cluster *c, const char *directory,
			  const char *architecture, bool live, struct gn_err *err)
{
	struct utsname local;

	if (c->send)
		return gn_upload_add_file(u, is_package(c) ? "package.deb" : GN_BATCH_PROGRAM, 0755, c->send,
					  err);
	uname(&local);
	if (strcmp(local.machine, architecture))
		return gn_fail(err, -ENOEXEC,
			       "%s: the machine's architecture is %s, but this gossipnet is built "
			       "for %s; set the key \"send\" or \"installed\" to a matching build",
			       c->machine.name, architecture, local.machine);
	return add_self(u, directory, live, err);
}

int gn_check_remote_version(const struct gn_hpc_cluster *c, char *output, struct gn_err *err)
{
	const char *version = gn_shell_one_line(output);

	if (strcmp(version, gn_exact_version))
		return gn_fail(err, -ENOEXEC,
			       "%s: the remote gossipnet is version %s, but the local "
			       "one is %s; set the key \"send\" or \"installed\" to a "
			       "build of the same version, or remove the key",
			       c->machine.name, version, gn_exact_version);
	return 0;
}
