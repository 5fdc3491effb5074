/* SPDX-License-Identifier: MIT */
/*
 * A static program could load no protocols. One that is started by way of the loader has that as its
 * /proc/self/exe, which live runs execute. So the copy names the loader and the libraries that go with it.
 */
#include "batch/self.h"

#include <dlfcn.h>
#include <limits.h>
#include <link.h>
#include <string.h>

/* In the copy these are filled in, so nothing in its file has to move. */
static const struct paths {
	char loader[PATH_MAX], libraries[PATH_MAX];
} room = { "-", "-" };

struct packing {
	struct gn_upload *upload;
	const char *folder;
	struct gn_err *err;
};

/* DT_RPATH comes before LD_LIBRARY_PATH and also holds for libraries' needs. Only debuggers miss DT_DEBUG. */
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

/* @address: of the room, as the file counts. Return: the bytes that are needed: symbols stay at home. */
static size_t redirect(char *file, uintptr_t address, const char *folder)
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

		snprintf(paths->libraries, PATH_MAX, "%s/lib", folder);
		snprintf(paths->loader, PATH_MAX, "%s/lib/%s", folder, basename(file + loader->p_offset));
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
	const int r = gn_batch_read("/proc/self/exe", &file, p->err);

	if (r == 0)
		gn_upload_add(p->upload, GN_BATCH_PROGRAM, 0755, file.text,
			      redirect(file.text, (uintptr_t)&room - base, p->folder));
	return r;
}

/* The program has no name, and the kernel's vDSO no path. */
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

/* One that is missing is named by the run that needs it. */
static void load(char *names)
{
	while (names)
		dlopen(strsep(&names, " "), RTLD_LAZY);
}

int gn_upload_add_self(struct gn_upload *u, const char *folder, bool live, struct gn_err *err)
{
	/* The machine's NSS modules may ask for these, and its own do not fit our libc. */
	char parts_of_libc[] = "libpthread.so.0 libdl.so.2 librt.so.1 libresolv.so.2",
	     optional[] = GN_FILES_LOADED;

	if (strchr(folder, ':'))
		return gn_fail(err, -EINVAL,
			       "%s: libraries are not found in a path with a colon; name another folder",
			       folder);
	load(parts_of_libc);
	if (live)
		load(optional);
	return dl_iterate_phdr(add_object, &(struct packing){ u, folder, err });
}
