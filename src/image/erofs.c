/* SPDX-License-Identifier: MIT */
#include "image/erofs.h"

#include <dirent.h>
#include <string.h>

/* All numbers are little-endian, like the only machines on which virtual time runs. */
enum {
	BLOCK_BITS = 12,
	BLOCK = GN_EROFS_BLOCK,
	SUPER_OFFSET = 1024,
	NID_UNIT = 32, /* a file's nid is the offset of its inode in these units, and its inode number */
	ROOT_NID = 2,
	XATTR_HEADER = 12,
	XATTRS_MAX = 1 << 17,
};

struct super_block {
	uint32_t magic, checksum, features;
	uint8_t block_bits, extra_slots;
	uint16_t root_nid;
	uint64_t inodes, time;
	uint32_t time_ns, blocks, inode_block, xattr_block;
};

/* The extended form, with the contents in consecutive blocks. */
struct inode {
	uint16_t is_extended, xattr_count, mode, unused;
	uint64_t size;
	uint32_t block, number, uid, gid;
	int64_t mtime;
	uint32_t mtime_ns, links, reserved[4];
};

struct __attribute__((packed)) directory_entry {
	uint64_t nid;
	uint16_t name_offset;
	uint8_t type, reserved;
};

static size_t round_up(size_t n, size_t unit)
{
	return (n + unit - 1) / unit * unit;
}

uint32_t gn_erofs_next_block(int fd)
{
	const off_t end = lseek(fd, 0, SEEK_END);

	return (uint32_t)(lseek(fd, (off_t)round_up((size_t)GN_MAX(end, 1), BLOCK), SEEK_SET) / BLOCK);
}

int gn_erofs_add_xattr(struct gn_arena *arena, struct gn_erofs_file *f, const char *name, const void *value,
		       size_t size)
{
	enum { USER = 1, SECURITY = 6 };
	const char *rest = strchr(name, '.') + 1;
	const size_t n = strlen(rest), at = f->xattrs_size ?: XATTR_HEADER;
	const uint8_t head[] = { (uint8_t)n, *name == 'u' ? USER : SECURITY, (uint8_t)size,
				 (uint8_t)(size >> 8) };
	const size_t end = round_up(at + sizeof(head) + n + size, sizeof(head));

	if (n > UINT8_MAX || size > UINT16_MAX || end > XATTRS_MAX)
		return -E2BIG;
	if (end > f->xattrs_cap)
		f->xattrs = memcpy(gn_arena_alloc(arena, f->xattrs_cap = 2 * end), f->xattrs ?: "",
				   f->xattrs_size);
	f->xattrs_size = end;
	memcpy(mempcpy(mempcpy(f->xattrs + at, head, sizeof(head)), rest, n), size ? value : "", size);
	return 0;
}

/* Each block has its entries, and then their names. */
static int write_directory(int fd, struct gn_erofs_file *dir)
{
	static const uint8_t types[16] = { [DT_REG] = 1,  [DT_DIR] = 2,	 [DT_CHR] = 3, [DT_BLK] = 4,
					   [DT_FIFO] = 5, [DT_SOCK] = 6, [DT_LNK] = 7 };
	int r = 0;

	dir->block = gn_erofs_next_block(fd);
	for (const struct gn_erofs_entry *e = dir->entries, *end = e + dir->n_entries; !r && e < end;) {
		char block[BLOCK] = "";
		struct directory_entry *out = (struct directory_entry *)block;
		size_t n = 0, used = 0;

		while (e + n < end && (used += sizeof(*out) + strlen(e[n].name)) <= BLOCK)
			n++;
		for (char *name = (char *)(out + n); n--; e++) {
			*out++ = (struct directory_entry){ e->file->nid, (uint16_t)(name - block),
							   .type = types[IFTODT(e->file->mode)] };
			name = mempcpy(name, e->name, strlen(e->name));
		}
		dir->size += BLOCK;
		r = gn_write_all(fd, block, BLOCK);
	}
	return r;
}

static size_t inode_size(const struct gn_erofs_file *f)
{
	return round_up(sizeof(struct inode) + f->xattrs_size, sizeof(struct inode));
}

static void put_inode(char *table, const struct gn_erofs_file *f)
{
	const struct inode inode = {
		.is_extended = true,
		.xattr_count = f->xattrs_size ? (uint16_t)((f->xattrs_size - XATTR_HEADER) / 4 + 1) : 0,
		.mode = (uint16_t)f->mode,
		.size = f->size,
		.block = f->block,
		.uid = f->uid,
		.gid = f->gid,
		.mtime = f->mtime.tv_sec,
		.mtime_ns = (uint32_t)f->mtime.tv_nsec,
		.links = f->links,
	};

	memcpy(mempcpy(table + f->nid * NID_UNIT, &inode, sizeof(inode)), f->xattrs ?: "", f->xattrs_size);
}

int gn_erofs_finish(int fd, struct gn_erofs_file *root)
{
	GN_CLEANUP(gn_free_p) struct gn_erofs_file **all = NULL;
	size_t n = 0, cap = 0, size = ROOT_NID * NID_UNIT + inode_size(root);
	int r = 0;

	root->nid = ROOT_NID;
	*GN_APPEND(all, n, cap) = root;
	for (size_t i = 0; !r && i < n; i++) {
		for (size_t k = 0; k < all[i]->n_entries; k++) {
			struct gn_erofs_file *f = all[i]->entries[k].file;

			f->links++;
			if (f->nid)
				continue;
			f->nid = size / NID_UNIT;
			size += inode_size(f);
			*GN_APPEND(all, n, cap) = f;
		}
		r = S_ISDIR(all[i]->mode) ? write_directory(fd, all[i]) : 0;
	}
	size = round_up(size, BLOCK);
	GN_CLEANUP(gn_free_p) char *table = gn_alloc(1, size);
	const uint32_t first = gn_erofs_next_block(fd);
	const struct super_block super = { .magic = 0xe0f5e1e2,
					   .block_bits = BLOCK_BITS,
					   .root_nid = ROOT_NID,
					   .inodes = n,
					   .blocks = first + (uint32_t)(size / BLOCK),
					   .inode_block = first };

	for (size_t i = 0; i < n; i++)
		put_inode(table, all[i]);
	r = r ?: gn_write_all(fd, table, size);
	return !r && pwrite(fd, &super, sizeof(super), SUPER_OFFSET) < 0 ? -errno : r;
}
