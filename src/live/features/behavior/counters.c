/* SPDX-License-Identifier: MIT */
#include "live/features/behavior/counters.h"

#include <elf.h>
#include <string.h>

enum { SECTIONS_MAX = 256, SECTION_BYTES = 64 << 20 };

/* Return the contents of @s and a NUL, to be freed. If they cannot be read, @s becomes empty. */
static void *load(int fd, Elf64_Shdr *s)
{
	char *bytes = gn_alloc(s->sh_size > SECTION_BYTES ? 1 : s->sh_size + 1, 1);

	if (s->sh_size > SECTION_BYTES ||
	    pread(fd, bytes, s->sh_size, (off_t)s->sh_offset) != (ssize_t)s->sh_size)
		s->sh_size = 0;
	return bytes;
}

static struct gn_counter_array array_at(uint64_t offset, uint64_t size, size_t width)
{
	return (struct gn_counter_array){ offset, size / width > GN_ARRAY_COUNTERS_MAX ? 0 : size / width,
					  width };
}

/* The settings of the build remain in a stripped program. */
static struct gn_counter_array find_in_go(int fd, uint64_t entry, Elf64_Shdr build, Elf64_Shdr table,
					  Elf64_Shdr strings)
{
	static const char setting[] = "\nbuild\t-cover=true\n";
	GN_CLEANUP(gn_free_p) char *settings = load(fd, &build);
	uint64_t first = 0, end = 0;

	if (!memmem(settings, build.sh_size, setting, strlen(setting)))
		return (struct gn_counter_array){ 0 };
	GN_CLEANUP(gn_free_p) Elf64_Sym *symbols = load(fd, &table);
	GN_CLEANUP(gn_free_p) char *names = load(fd, &strings);

	for (size_t i = 0; i < table.sh_size / sizeof(*symbols); i++) {
		const char *name = symbols[i].st_name < strings.sh_size ? names + symbols[i].st_name : "";

		first = strcmp(name, "runtime.covctrs") ? first : symbols[i].st_value;
		end = strcmp(name, "runtime.ecovctrs") ? end : symbols[i].st_value;
	}
	return array_at(first - entry, end - first, sizeof(uint32_t));
}

struct gn_counter_array gn_counter_array_find(int fd)
{
	Elf64_Shdr all[SECTIONS_MAX] = { 0 }, build = { 0 }, symbols = { 0 };
	Elf64_Ehdr h;

	if (pread(fd, &h, sizeof(h), 0) != sizeof(h) || h.e_ident[EI_CLASS] != ELFCLASS64 ||
	    h.e_shnum > SECTIONS_MAX || h.e_shstrndx >= h.e_shnum ||
	    pread(fd, all, h.e_shnum * sizeof(*all), (off_t)h.e_shoff) < 0)
		return (struct gn_counter_array){ 0 };
	GN_CLEANUP(gn_free_p) char *names = load(fd, &all[h.e_shstrndx]);

	for (const Elf64_Shdr *s = all; s < all + h.e_shnum; s++) {
		const char *name = s->sh_name < all[h.e_shstrndx].sh_size ? names + s->sh_name : "";

		if (!strcmp(name, "__sancov_cntrs"))
			return array_at(s->sh_addr - h.e_entry, s->sh_size, 1);
		if (!strcmp(name, ".go.buildinfo"))
			build = *s;
		if (s->sh_type == SHT_SYMTAB && s->sh_link < h.e_shnum)
			symbols = *s;
	}
	return find_in_go(fd, h.e_entry, build, symbols, all[symbols.sh_link]);
}
