// SPDX-License-Identifier: GPL-2.0
/*
 * The root file system: the host's files, read-only, without what differs between two copies of them. It
 * remembers what the guest has used, and can show a replay what its original saw, with contents that lie
 * elsewhere on the host. src/live/uml/inputs.h is the counterpart, and describes the records of both lists.
 *
 * gossipnet and debuggers belong to the present machine, and may not work with the libraries of another one.
 * They load their code through a hidden hostfs, and see everything else as the programs do.
 */
#include <linux/backing-dev.h>
#include <linux/elf.h>
#include <linux/fs_context.h>
#include <linux/fs_struct.h>
#include <linux/hashtable.h>
#include <linux/magic.h>
#include <linux/module.h>
#include <linux/mount.h>
#include <linux/pagemap.h>
#include <linux/siphash.h>
#include <linux/sort.h>
#include <linux/statfs.h>
#include <virtual_thread.h>
#include "../../../fs/hostfs/hostfs.h"

#define is_debugger() (thread_of(current)->is_debugger)
#define SURELY	      (GFP_KERNEL | __GFP_NOFAIL)

enum { WAS_SEEN = 1, WAS_READ = 2, FALLS_BACK = 4, LISTS_MACHINE = 8 }; /* as in enum gn_input_flag */

/* An input lasts as long as the guest, so that a file looks the same after its inode has been evicted. */
struct input {
	struct hlist_node link;
	unsigned int flags, mode, uid, gid;
	long long size, mtime;
	const char *path, *data, *source;
	bool is_listed;
	int fd;
};

static DEFINE_HASHTABLE(inputs, 12);
static struct path machine;

extern char *getenv(const char *name); /* of the host's C library */

/* ---- the inputs ---- */

/* The inode number, which fits into a double. */
static u64 number_of(const char *path)
{
	return siphash(path, strlen(path), &(siphash_key_t){}) >> 12;
}

static char *join(const char *dir, const char *name, int length)
{
	return kasprintf(SURELY, "%s/%.*s", dir[1] ? dir : "", length, name);
}

static struct input *find(const char *path)
{
	struct input *in;

	hash_for_each_possible(inputs, in, link, number_of(path))
	{
		if (!strcmp(in->path, path))
			return in;
	}
	return NULL;
}

static struct input *add(struct input *in)
{
	in = kmemdup(in, sizeof(*in), SURELY);
	in->fd = -1;
	hash_add(inputs, &in->link, number_of(in->path));
	return in;
}

static struct input *examine(const char *path, const char *source, unsigned int flags)
{
	static char target[PATH_MAX];
	struct hostfs_stat st = {};
	int r = stat_file(source, &st, -1);

	if (r && flags & FALLS_BACK)
		r = stat_file(source = path, &st, -1);
	if (!r && S_ISLNK(st.mode))
		r = hostfs_do_readlink((char *)source, target, sizeof(target) - 1);
	if (r < 0 && r != -ENOENT)
		return ERR_PTR(r);
	/* The programs have the user of the original, who does not own a new file in a copy. */
	if (st.mode && strcmp(path, source))
		st.mode |= (st.mode >> 6 & 5) * 011;
	return add(&(struct input){
		.flags = flags & FALLS_BACK ? FALLS_BACK | LISTS_MACHINE : 0,
		.mode = st.mode,
		.uid = st.uid,
		.gid = st.gid,
		.size = S_ISDIR(st.mode) ? 0 : st.size,
		/* Caches such as Python's need the time of a regular file. */
		.mtime = S_ISREG(st.mode) ? st.mtime.tv_sec * NSEC_PER_SEC + st.mtime.tv_nsec : 0,
		.path = kstrdup(path, SURELY),
		.data = S_ISLNK(st.mode) ? kstrdup(target, SURELY) : "",
		.source = kstrdup(source, SURELY),
	});
}

static void mark(struct input *in, unsigned int flag)
{
	if (!is_debugger())
		in->flags |= flag;
}

static char *next_field(char **text)
{
	char *field = *text;

	*text += strlen(field) + 1;
	return field;
}

/* gossipnet has written the file, which is empty unless this is a replay. */
static int load(char *file)
{
	struct hostfs_stat st;
	int fd = file ? open_file(file, 1, 0, 0) : -ENOENT;

	if (fd < 0 || stat_file(file, &st, fd))
		return -ENOENT;
	char *text = kvzalloc(st.size + 4, GFP_KERNEL);

	if (!text || read_file(fd, &(unsigned long long){ 0 }, text, st.size) != st.size)
		return -EIO;
	close_file(&fd);
	for (struct input in = {}; sscanf(next_field(&text), "%u %o %u %u %lld %lld", &in.flags, &in.mode,
					  &in.uid, &in.gid, &in.size, &in.mtime) == 6;) {
		in.flags &= ~(WAS_SEEN | WAS_READ);
		in.path = next_field(&text);
		in.data = next_field(&text);
		in.source = next_field(&text);
		if (!in.mode && !*in.source) /* the host may have created it since, as it does an image */
			continue;
		in.source = *in.source ? in.source : in.path;
		add(&in);
	}
	return 0;
}

static bool write_record(int fd, const struct input *in)
{
	const size_t size = 128 + strlen(in->path) + strlen(in->data) + strlen(in->source);
	char *text __free(kvfree) = kvmalloc(size, SURELY);
	const int n = scnprintf(text, size, "\n%u %o %u %u %lld %lld%c%s%c%s%c%s%c",
				in->flags & (WAS_SEEN | WAS_READ), in->mode, in->uid, in->gid, in->size,
				in->mtime, 0, in->path, 0,
				in->flags & WAS_READ || S_ISLNK(in->mode) ? in->data : "", 0, in->source, 0);

	return os_write_file(fd, text, n) == n;
}

/* Replace the list that was loaded with what the guest has used. The last record shows that it is complete.
 */
static int save(const char *value, const struct kernel_param *parameter)
{
	const int fd = os_open_file(getenv("INPUTS"), of_trunc(of_write(OPENFLAGS())), 0);
	struct input *in, build = { .flags = WAS_READ, .path = "kernel", .data = linux_banner, .source = "" };
	bool ok = true;
	int bucket;

	if (fd < 0)
		return fd;
	hash_for_each(inputs, bucket, in, link)
	{
		ok = ok && (!(in->flags & (WAS_SEEN | WAS_READ)) || write_record(fd, in));
	}
	ok = ok && write_record(fd, &build);
	os_close_file(fd);
	return ok ? 0 : -EIO;
}
module_param_call(save, save, NULL, NULL, 0200);

/* ---- directories ---- */

/* Each entry has a letter for its type, its name and a slash. */
struct listing {
	char **entries;
	size_t n, bytes;
};

static void add_entry(struct listing *l, char type, const char *name, int length)
{
	if (!(l->n & (l->n - 1)))
		l->entries = kvrealloc(l->entries, (2 * l->n + 1) * sizeof(char *), SURELY);
	l->entries[l->n++] = kasprintf(SURELY, "%c%.*s/", type, length, name);
	l->bytes += length + 2;
}

static int add_directory(struct listing *l, const char *path)
{
	unsigned long long position, number;
	unsigned int type;
	int error, length;
	void *dir = open_dir((char *)path, &error);

	if (!dir)
		return -error;
	for (const char *name; (name = read_dir(dir, &position, &number, &length, &type));)
		add_entry(l, 'a' + type, name, length);
	close_dir(dir);
	return 0;
}

static int compare_entries(const void *a, const void *b)
{
	return strcmp(*(char **)a + 1, *(char **)b + 1);
}

/* Merge the given entries with those on the host. */
static int list(struct input *dir)
{
	struct listing l = {};
	const int r = add_directory(&l, dir->source);

	if (dir->flags & LISTS_MACHINE)
		add_directory(&l, dir->path);
	for (const char *e = dir->data, *end; *e && (end = strchr(e + 1, '/')); e = end + 1)
		add_entry(&l, *e, e + 1, end - e - 1);
	if (!l.n)
		return r;
	char *text = kvzalloc(l.bytes + 1, SURELY);

	dir->data = text;
	dir->is_listed = true;
	sort(l.entries, l.n, sizeof(char *), compare_entries, NULL);
	for (char **e = l.entries; e < l.entries + l.n; kfree(*e++)) {
		char *path __free(kfree) = join(dir->path, *e + 1, strlen(*e) - 2);
		const struct input *known = find(path);

		if ((!known || known->mode) && (e + 1 == l.entries + l.n || compare_entries(e, e + 1)))
			text += sprintf(text, "%s", *e);
	}
	kvfree(l.entries);
	return 0;
}

static int iterate(struct file *file, struct dir_context *context)
{
	struct input *dir = file_inode(file)->i_private;
	const int r = dir->is_listed ? 0 : list(dir);

	if (r || context->pos > strlen(dir->data))
		return r;
	mark(dir, WAS_READ);
	for (const char *e = dir->data + context->pos, *end; *e && (end = strchr(e + 1, '/')); e = end + 1) {
		char *path __free(kfree) = join(dir->path, e + 1, end - e - 1);
		const u64 number = !strncmp(e + 1, "./", 2)    ? number_of(dir->path)
				   : !strncmp(e + 1, "../", 3) ? d_parent_ino(file_dentry(file))
							       : number_of(path);

		if (!dir_emit(context, e + 1, end - e - 1, number, (*e - 'a') & S_DT_MASK))
			break;
		context->pos = end + 1 - dir->data;
	}
	return 0;
}

static struct inode *inode_of(struct super_block *sb, struct input *in);

static struct dentry *lookup(struct inode *parent, struct dentry *dentry, unsigned int flags)
{
	const struct input *dir = parent->i_private;
	const struct qstr *name = &dentry->d_name;

	if (name->len > NAME_MAX || strlen(dir->source) + name->len >= PATH_MAX)
		return ERR_PTR(-ENAMETOOLONG);
	char *path __free(kfree) = join(dir->path, name->name, name->len);
	char *source __free(kfree) = join(dir->source, name->name, name->len);

	return d_splice_alias(inode_of(parent->i_sb, find(path) ?: examine(path, source, dir->flags)),
			      dentry);
}

/* ---- files ---- */

static int open_regular(struct inode *inode, struct file *file)
{
	struct input *in = inode->i_private;
	struct hostfs_stat st;

	if (in->fd < 0) {
		in->fd = open_file((char *)in->source, 1, 0, 0);
		if (in->fd < 0)
			return in->fd;
		/* Of a file that the original has not read, the host may have another version. */
		if (!*in->data && !stat_file("", &st, in->fd)) {
			i_size_write(inode, in->size = st.size);
			in->mtime = st.mtime.tv_sec * NSEC_PER_SEC + st.mtime.tv_nsec;
		}
	}
	mark(in, WAS_READ);
	return 0;
}

static int read_folio(struct file *file, struct folio *folio)
{
	const struct input *in = folio->mapping->host->i_private;
	const int n =
		read_file(in->fd, &(unsigned long long){ folio_pos(folio) }, folio_address(folio), PAGE_SIZE);

	if (n >= 0)
		folio_zero_segment(folio, n, PAGE_SIZE);
	folio_end_read(folio, n >= 0);
	return min(n, 0);
}

static const struct inode_operations directory_inode = { .lookup = lookup };
static const struct address_space_operations contents = { .read_folio = read_folio };

static const struct file_operations directory_file = {
	.llseek = generic_file_llseek,
	.iterate_shared = iterate,
	.read = generic_read_dir,
	.fsync = noop_fsync,
};

static const struct file_operations regular_file = {
	.llseek = generic_file_llseek,
	.splice_read = filemap_splice_read,
	.read_iter = generic_file_read_iter,
	.mmap_prepare = generic_file_readonly_mmap_prepare,
	.open = open_regular,
	.fsync = noop_fsync,
};

/* Return: NULL for a missing file, or the error in @in. */
static struct inode *inode_of(struct super_block *sb, struct input *in)
{
	if (IS_ERR(in))
		return ERR_CAST(in);
	mark(in, WAS_SEEN);
	if (!in->mode)
		return NULL;
	struct inode *inode = iget_locked(sb, number_of(in->path));
	const struct timespec64 time = ns_to_timespec64(in->mtime);

	if (!inode || !(inode_state_read_once(inode) & I_NEW))
		return inode ?: ERR_PTR(-ENOMEM);
	inode->i_private = in;
	inode->i_mode = in->mode;
	inode->i_size = in->size;
	inode->i_blocks = DIV_ROUND_UP(in->size, 512);
	i_uid_write(inode, in->uid);
	i_gid_write(inode, in->gid);
	inode_set_atime_to_ts(inode, inode_set_mtime_to_ts(inode, inode_set_ctime_to_ts(inode, time)));
	if (S_ISDIR(in->mode)) {
		inode->i_op = &directory_inode;
		inode->i_fop = &directory_file;
	} else if (S_ISLNK(in->mode)) {
		inode->i_op = &simple_symlink_inode_operations;
		inode->i_link = (char *)in->data;
	} else if (S_ISREG(in->mode)) {
		inode->i_fop = &regular_file;
		inode->i_mapping->a_ops = &contents;
	} else {
		init_special_inode(inode, in->mode, 0);
	}
	unlock_new_inode(inode);
	return inode;
}

static void evict(struct inode *inode)
{
	struct input *in = inode->i_private;

	truncate_inode_pages_final(&inode->i_data);
	clear_inode(inode);
	if (in->fd >= 0)
		close_file(&in->fd);
	in->fd = -1;
}

/* ---- the file system ---- */

static int get_space(struct dentry *dentry, struct kstatfs *ret)
{
	*ret = (struct kstatfs){ .f_type = HOSTFS_SUPER_MAGIC, .f_bsize = PAGE_SIZE, .f_namelen = NAME_MAX };
	ret->f_blocks = ret->f_files = 1 << 26;
	ret->f_bfree = ret->f_bavail = ret->f_ffree = 1 << 25;
	return 0;
}

static const struct super_operations super = { .evict_inode = evict, .statfs = get_space };

static int fill_super(struct super_block *sb, struct fs_context *context)
{
	const int r = load(getenv("INPUTS")) ?: super_setup_bdi(sb);

	machine.mnt = r ? ERR_PTR(r) : kern_mount(get_fs_type("hostfs"));
	if (IS_ERR(machine.mnt))
		return PTR_ERR(machine.mnt);
	machine.dentry = machine.mnt->mnt_root;
	sb->s_flags |= SB_RDONLY;
	sb->s_blocksize = PAGE_SIZE;
	sb->s_blocksize_bits = PAGE_SHIFT;
	sb->s_magic = HOSTFS_SUPER_MAGIC;
	sb->s_maxbytes = MAX_LFS_FILESIZE;
	sb->s_op = &super;
	struct inode *root = inode_of(sb, find("/") ?: examine("/", "/", 0));

	sb->s_root = IS_ERR(root) ? NULL : d_make_root(root);
	return sb->s_root ? 0 : -ENOENT;
}

static int get_tree(struct fs_context *context)
{
	return get_tree_nodev(context, fill_super);
}

static int reconfigure(struct fs_context *context)
{
	return context->sb_flags & SB_RDONLY ? 0 : -EROFS;
}

static int init_context(struct fs_context *context)
{
	static const struct fs_context_operations operations = { .get_tree = get_tree,
								 .reconfigure = reconfigure };

	context->ops = &operations;
	return machine.dentry && context->purpose == FS_CONTEXT_FOR_MOUNT ? -EBUSY : 0;
}

static int __init inputfs_init(void)
{
	static struct file_system_type type = { .name = "inputfs",
						.init_fs_context = init_context,
						.kill_sb = kill_anon_super };

	return register_filesystem(&type);
}
fs_initcall(inputfs_init);

/* ---- the code of observers ---- */

static bool is_in_dynamic_loader(void)
{
	struct mm_struct *mm = current->mm;
	const unsigned long *value = mm->saved_auxv;

	while (*value && *value != AT_BASE)
		value += 2;
	guard(mmap_read_lock)(mm);
	const struct vm_area_struct *loader = vma_lookup(mm, value[1]);
	const struct vm_area_struct *caller = vma_lookup(mm, PT_REGS_IP(&current->thread.regs));

	return loader && caller && loader->vm_file == caller->vm_file;
}

/* Return the root in which to try first to open @name with these @flags, or NULL. */
const struct path *virtual_time_root_for(const char *name, int flags);
const struct path *virtual_time_root_for(const char *name, int flags)
{
	static const char *const system[] = { "/bin/",	  "/etc/ld.so.",    "/lib",
					      "/sbin/",	  "/usr/bin/",	    "/usr/local/bin/",
					      "/usr/lib", "/usr/local/lib", "/usr/sbin/" };

	if (!current->self_exec_id) /* the kernel starts init, whose own path is among the inputs */
		return machine.dentry && strstarts(kbasename(name), "ld-") ? &machine : NULL;
	if (!is_observer() || current->fs->root.dentry->d_sb->s_op != &super)
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(system); i++)
		if (strstarts(name, system[i]))
			return (flags & __FMODE_EXEC ? is_debugger() : is_in_dynamic_loader()) ? &machine
											       : NULL;
	return NULL;
}
