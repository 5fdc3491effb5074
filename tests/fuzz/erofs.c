/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the packing of layers into an EROFS file, and read that file as Linux does. A fuzzer cannot guess a
 * tar checksum, so each line of the input is an entry: its type flag, path, target or contents, and pax
 * records such as uid=1. An empty line ends a layer. WORD*N repeats a word's last character, and +N a record.
 */
#include <assert.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>

#include "image/packed.h"
#include "store/tree.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { BLOCK = GN_EROFS_BLOCK, TAR_BLOCK = 512, REPEATS_MAX = 70000, LAYER_MAX = 1 << 20, ENTRY = 12 };

/* ---- a cache without a directory ---- */

int gn_work_dir_create(const struct gn_image_cache *c GN_UNUSED, struct gn_work_dir *ret GN_UNUSED,
		       struct gn_err *err GN_UNUSED)
{
	return -EROFS;
}

void gn_work_dir_remove(struct gn_work_dir *w GN_UNUSED)
{
}

int gn_image_cache_add_layer(const struct gn_image_cache *c GN_UNUSED, struct gn_work_dir *w GN_UNUSED,
			     const char *key GN_UNUSED, uint64_t bytes GN_UNUSED,
			     struct gn_err *err GN_UNUSED)
{
	return 0;
}

void gn_tree_remove(const char *path GN_UNUSED)
{
	abort();
}

/* ---- writing layers ---- */

/* Cut @word at @sign. Return: the number after it, or 0. */
static size_t take_count(char *word, char sign)
{
	char *at = strrchr(word, sign);

	if (!at || at == word)
		return 0;
	*at = '\0';
	return strtoul(at + 1, NULL, 10) % REPEATS_MAX;
}

static char *next_word(struct gn_arena *arena, char **line)
{
	char *word = *line ? strsep(line, " ") : gn_arena_alloc(arena, 1);
	const size_t more = take_count(word, '*'), n = strlen(word);
	char *all = gn_arena_alloc(arena, n + more + 1);

	memset(mempcpy(all, word, n), n ? word[n - 1] : 0, more);
	return all;
}

static void put_member(int tar, char type, const char *data, size_t size)
{
	char header[TAR_BLOCK] = "name";
	unsigned sum = 8 * ' ';

	sprintf(header + 124, "%011zo", size);
	header[156] = type;
	header[157] = *data; /* a record replaces this target, unless it is empty */
	memcpy(header + 257, "ustar\00000", 8);
	for (size_t i = 0; i < sizeof(header); i++)
		sum += (uint8_t)header[i];
	sprintf(header + 148, "%07o", sum);
	gn_write_all(tar, header, sizeof(header));
	gn_write_all(tar, data, size);
	gn_write_all(tar, (char[TAR_BLOCK]){ 0 }, -size % TAR_BLOCK);
}

static void put_record(FILE *f, const char *key, const char *value)
{
	fprintf(f, "%06zu %s%s\n", 8 + strlen(key) + strlen(value), key, value);
}

static void put_entry(int tar, char *line)
{
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	GN_CLEANUP(gn_free_p) char *records = NULL;
	size_t size;
	FILE *f = open_memstream(&records, &size);
	const char type = *next_word(&arena, &line);
	const char *path = next_word(&arena, &line), *contents = next_word(&arena, &line);
	const bool is_link = type == '1' || type == '2';

	put_record(f, "path=", path);
	if (is_link)
		put_record(f, "linkpath=", contents);
	while (line) {
		char *record = next_word(&arena, &line);

		for (size_t n = take_count(record, '+') ?: 1; n-- && ftell(f) < LAYER_MAX;)
			put_record(f, "", record);
	}
	fclose(f);
	put_member(tar, 'x', records, size);
	put_member(tar, type, contents, is_link ? 0 : strlen(contents));
}

/* ---- reading the file system ---- */

static const char *image;
static uint64_t image_size, inodes;

static uint64_t get(uint64_t at, size_t size)
{
	uint64_t value = 0;

	assert(at + size <= image_size);
	memcpy(&value, image + at, size);
	return value;
}

static void check_file(uint64_t nid, uint64_t parent, const struct gn_erofs_file *f);

/* Linux searches the names by bisection. */
static void check_directory(uint64_t nid, uint64_t parent, const struct gn_erofs_file *dir, uint64_t at,
			    uint64_t end)
{
	const struct gn_erofs_entry *e = dir->entries;
	uint64_t links = 0;

	for (; at < end; at += BLOCK) {
		for (uint64_t k = at, names = at + get(at + 8, 2); k < names; k += ENTRY, e++) {
			const uint64_t child = get(k, 8), from = get(k + 8, 2);
			const char *name = image + at + from;
			const size_t n = k + ENTRY < names ? get(k + ENTRY + 8, 2) - from
							   : strnlen(name, BLOCK - from);

			assert(e < dir->entries + dir->n_entries);
			assert(n && n <= NAME_MAX && !memchr(name, '/', n));
			assert(n == strlen(e->name) && !memcmp(name, e->name, n));
			assert(e == dir->entries || strcmp(e[-1].name, e->name) < 0);
			assert(get(k + 10, 1)); /* the type is known */
			links += S_ISDIR(e->file->mode);
			if (n <= 2 && !memcmp(name, "..", n))
				assert(child == (n == 1 ? nid : parent));
			else
				check_file(child, nid, e->file);
		}
	}
	assert(e == dir->entries + dir->n_entries && links == get(inodes + 32 * nid + 44, 4));
}

static void check_file(uint64_t nid, uint64_t parent, const struct gn_erofs_file *f)
{
	const uint64_t inode = inodes + 32 * nid, words = get(inode + 2, 2), mode = get(inode + 4, 2);
	const uint64_t size = get(inode + 8, 8), at = get(inode + 16, 4) * BLOCK;
	uint64_t xattr = inode + 76;
	const uint64_t end = xattr + 4 * (words ? words - 1 : 0);

	assert(get(inode, 2) == 1 && mode == f->mode && get(inode + 40, 4) < 1000000000 &&
	       get(inode + 44, 4));
	assert(!size || (at && at < inodes && size <= inodes - at));
	while (xattr < end)
		xattr += (4 + get(xattr, 1) + get(xattr + 2, 2) + 3) / 4 * 4;
	assert(xattr == end);
	if (S_ISLNK(mode))
		assert(size && size < PATH_MAX && !memcmp(image + at, f->target, size));
	if (S_ISDIR(mode))
		check_directory(nid, parent, f, at, at + size);
}

static void check_image(const struct gn_packed *p)
{
	image_size = (uint64_t)lseek(p->fd, 0, SEEK_END);
	image = mmap(NULL, image_size, PROT_READ, MAP_SHARED, p->fd, 0);
	if (image == MAP_FAILED) /* a sparse file can exceed the address space */
		return;
	assert(get(1024, 4) == 0xe0f5e1e2 && get(1024 + 36, 4) * BLOCK == image_size);
	inodes = get(1024 + 40, 4) * BLOCK;
	check_file(get(1024 + 14, 2), get(1024 + 14, 2), p->root);
	munmap((void *)image, image_size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct gn_image_cache cache = { .dir = -1, .limit = 16 * LAYER_MAX };
	GN_CLEANUP(gn_free_p) char *input = strndup((const char *)data, size);
	GN_CLEANUP(gn_packed_done) struct gn_packed p;
	struct gn_err err;

	if (gn_tar_load(&err))
		abort();
	gn_packed_init(&p, &cache, &err);
	p.fd = memfd_create("erofs", 0);
	for (char *rest = input, *line; rest;) {
		GN_CLEANUP(gn_close_p) int tar = memfd_create("layer", 0);
		off_t end;

		while ((end = lseek(tar, 0, SEEK_CUR)) < LAYER_MAX && (line = strsep(&rest, "\n")) && *line)
			put_entry(tar, line);
		if (gn_packed_add_layer(&p, (struct gn_blob){ tar, 0, (uint64_t)end }, NULL, &err))
			return 0;
	}
	if (gn_packed_finish(&p, "", &err))
		abort();
	check_image(&p);
	return 0;
}
