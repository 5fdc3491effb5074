/* SPDX-License-Identifier: MIT */
#include "live/uml/vm.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/statvfs.h>

#include "live/uml/guard.h"
#include "live/uml/virtual_kernel.h"
#include "util/printable.h"
#include "util/spawn.h"

#define MIB	(UINT64_C(1) << 20)
#define MODULES "/usr/lib/uml/modules"
/* Docker mounts /dev/shm with noexec, so its option --shm-size does not help. */
#define MAKE_ROOM                                        \
	"set TMPDIR to a directory with %llu MiB free, " \
	"or start the container with --tmpfs /tmp:exec,size=%llum"

enum {
	/* Bytes of messages that may be queued while the guest boots or is busy. */
	QUEUE_MAX = 16 * 1024 * 1024,
	CONSOLE_TAIL = 16 * 1024,
};

struct gn_vm {
	struct gn_vm_guard guard;
	struct gn_channel *channel;
	int console; /* memfd that receives the kernel's console output */
	gn_time started;
	int cpu_claim; /* or -1 */
	const char *memory_dir;
	uint64_t memory_mib;
};

/* Find the guest kernel's executable. Return: 0 or -ENOENT. */
static int find_kernel(char **ret, struct gn_err *err)
{
	const char *path = getenv("PATH");
	GN_CLEANUP(gn_free_p) char *dirs = gn_format("%s:/usr/bin:/usr/local/bin", path ? path : "");
	char *rest = dirs, *dir;

	while ((dir = strsep(&rest, ":"))) {
		GN_CLEANUP(gn_free_p) char *file = gn_format("%s/linux.uml", dir);

		if (*dir == '/' && access(file, X_OK) == 0) {
			*ret = gn_steal_ptr(&file);
			return 0;
		}
	}
	return gn_fail(err, -ENOENT,
		       "the guest kernel (linux.uml) is not installed; install the package "
		       "user-mode-linux (apt-get install user-mode-linux)");
}

/* Get the kernel release by running `kernel --version`. */
static int query_release(const char *kernel, char *text, size_t size)
{
	int pipes[3];
	const struct gn_spawn_options o = { .name = kernel,
					    .stdio = (const int[]){ GN_STDIO_INHERIT, GN_STDIO_PIPE,
								    GN_STDIO_INHERIT },
					    .ret_pipes = pipes };
	const pid_t pid = gn_spawn_program(&o, (const char *const[]){ kernel, "--version", NULL }, NULL);

	if (pid < 0)
		return pid;
	const ssize_t n = TEMP_FAILURE_RETRY(read(pipes[STDOUT_FILENO], text, size - 1));

	close(pipes[STDOUT_FILENO]);
	gn_reap(pid);
	if (n <= 0)
		return -EIO;
	text[n] = 0;
	text[strcspn(text, " \n")] = 0;
	return *text ? 0 : -EIO;
}

int gn_vm_available(struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *kernel = NULL;
	char release[128];
	int r = find_kernel(&kernel, err);

	if (r < 0)
		return r;
	if (query_release(kernel, release, sizeof(release)) < 0)
		return gn_fail(err, -ENOENT,
			       "the guest kernel %s does not run on this machine; "
			       "reinstall the package user-mode-linux",
			       kernel);
	GN_CLEANUP(gn_free_p) char *modules = gn_format(MODULES "/%s", release);

	if (access(modules, R_OK | X_OK) < 0)
		return gn_fail(err, -ENOENT,
			       "the guest kernel's modules are missing in " MODULES
			       "/%s; reinstall the package user-mode-linux",
			       release);
	return 0;
}

/* Return the directory containing @path that the guest does not share with the host, or NULL. */
static const char *guest_private_dir(const char *path)
{
	/* The kernel and gn_guest_start() mount these directories. */
	static const char *const dirs[] = { "/dev", "/proc", "/sys" };

	for (size_t i = 0; i < GN_ARRAY_LEN(dirs); i++)
		if (gn_is_below(path, dirs[i]))
			return dirs[i];
	return NULL;
}

/* Return the real path of the longest existing prefix of @path. */
static char *resolve(const char *path)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	for (char *slash;; *slash = '\0') {
		char *real = realpath(*part ? part : "/", NULL);

		if (real)
			return real;
		slash = strrchr(part, '/');
		if (!slash)
			break;
	}
	return gn_strdup(path);
}

int gn_vm_check_path(const char *absolute_path, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *real = resolve(absolute_path);

	/* The guest resolves symbolic links itself, and those in /proc have other targets there. */
	const char *own = guest_private_dir(real) ?: guest_private_dir(absolute_path);

	return own ? gn_fail(err, -EINVAL,
			     "%s is not accessible from the guest kernel, which has "
			     "its own %s; choose another directory",
			     absolute_path, own)
		   : 0;
}

/* Return the free bytes in @dir, or 0 if it cannot hold the guest's memory file. @ret_why receives the
 * reason to report if the directory is rejected. */
static uint64_t free_space(const char *dir, const char **ret_why)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/gossipnet-XXXXXX", dir);
	GN_CLEANUP(gn_close_p) int fd = mkostemp(path, O_CLOEXEC); /* a container's root may lack O_TMPFILE */
	long page = sysconf(_SC_PAGESIZE);
	struct statvfs s;

	*ret_why = "is not writable";
	if (fd < 0 || unlink(path) < 0 || ftruncate(fd, page) < 0 || fstatvfs(fd, &s) < 0)
		return 0;
	void *memory = mmap(NULL, (size_t)page, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_SHARED, fd, 0);

	*ret_why = "is mounted noexec";
	if (memory == MAP_FAILED)
		return 0;
	munmap(memory, (size_t)page);
	*ret_why = "is too full";
	return (uint64_t)s.f_bavail * s.f_frsize;
}

/* Memory per user program. A program whose code is evicted from the page cache starts ten times more
 * slowly. */
#define PROGRAM_MIB UINT64_C(64)

/* In virtual time, the memory also holds the nodes' files. Programs can see its size, so it depends on
 * nothing but the nodes, not even on a capture, and is too large rather than too small. */
static uint64_t virtual_time_mib(const struct gn_vm_options *o)
{
	return GN_MIN(1024 + o->nodes * UINT64_C(4) + o->programs * UINT64_C(384) + o->limits / MIB,
		      UINT64_C(32768));
}

/* Choose the guest's memory size, and the directory for the unlinked file that backs it. The file is
 * sparse, so only touched pages use space. Take the first directory with enough room, or else the largest. */
static int choose_memory(const struct gn_vm_options *o, uint64_t *ret_mib, const char **ret_dir,
			 struct gn_err *err)
{
	const char *dirs[] = { "/dev/shm", getenv("TMPDIR"), "/tmp", "/var/tmp" }, *why[4];
	uint64_t host = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t min_bytes = 192 * MIB + o->nodes * MIB / 2 + o->own_memory;
	uint64_t max_mib = host / MIB * 8 / 10;
	uint64_t mib = GN_MIN(256 + o->nodes * UINT64_C(2) + o->programs * PROGRAM_MIB +
				      o->own_memory / MIB * 5 / 4 + o->limits / MIB,
			      max_mib);

	if (min_bytes / MIB > max_mib)
		return gn_fail(err, -ENOMEM,
			       "%u nodes and their state need at least %llu MiB of memory, but this machine "
			       "has %llu MiB; use fewer nodes, or fewer or smaller events",
			       o->nodes, (unsigned long long)(min_bytes / MIB),
			       (unsigned long long)(host / MIB));
	*ret_mib = o->has_virtual_time ? virtual_time_mib(o) : mib;
	/* A large guest touches little of its memory, and should not leave a usual /dev/shm for a disk. */
	const uint64_t enough = GN_MAX(min_bytes, GN_MIN(*ret_mib * MIB, dirs[1] ? UINT64_MAX : host / 3));
	uint64_t most = 0;

	for (size_t i = 0; most < enough && i < GN_ARRAY_LEN(dirs); i++) {
		const uint64_t room = dirs[i] ? free_space(dirs[i], &why[i]) : 0;

		*ret_dir = room > most ? dirs[i] : *ret_dir;
		most = GN_MAX(most, room);
	}
	if (most < min_bytes)
		return gn_fail(
			err, -ENOSPC,
			"no space for the guest kernel's memory file: /dev/shm %s, /tmp %s%s%s; " MAKE_ROOM,
			why[0], why[2], dirs[1] ? ", TMPDIR " : "", dirs[1] ? why[1] : "",
			(unsigned long long)*ret_mib, (unsigned long long)*ret_mib);
	if (!o->has_virtual_time)
		*ret_mib = GN_MIN(mib, most / MIB);
	return 0;
}

/* Build the init= argument for the kernel command line, with the program's path in double quotes. */
static int program_path(const struct gn_vm_options *o, char **ret, struct gn_err *err)
{
	/* The kernel command line is limited to 4096 bytes. */
	enum { LONGEST = 3000 };
	GN_CLEANUP(gn_free_p)
	char *path = o->inputs && o->program ? gn_strdup(o->program)
					     : realpath(o->program ?: "/proc/self/exe", NULL);

	if (!path)
		return gn_fail(err, -errno, "cannot find the gossipnet executable: %m");
	if (strpbrk(path, "\"\n") || strlen(path) > LONGEST)
		return gn_fail(err, -EINVAL,
			       "the guest kernel cannot start %s: the path is too long, or contains a quote "
			       "or a newline; copy the executable to another directory",
			       path);
	int r = gn_vm_check_path(path, err);

	if (r < 0)
		return gn_wrap(err, r, "gossipnet executable");
	*ret = gn_format("init=\"%s\"", path);
	return 0;
}

/* Open the file that becomes the kernel's descriptor 4, if there is one. */
static int open_file(const struct gn_vm_options *o, int *ret, struct gn_err *err)
{
	if (!o->has_virtual_time && o->disk_dir)
		*ret = gn_guest_disk_create(o->disk_dir);
	if (o->trace && (*ret = open(o->trace, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644)) < 0)
		return gn_fail(err, -errno, "cannot create %s: %m", o->trace);
	return 0;
}

/* Return the part of the command line in which the two kernels differ. The kernel splits it into words, but
 * UML's own options need an argument each. The descriptors are those of struct gn_vm_guard_job. */
static char *own_arguments(const struct gn_vm_options *o, bool has_file)
{
	if (o->has_virtual_time)
		return gn_format(
			"rootfstype=inputfs "
			"fb_tunnels=none time-travel=inf-cpu time-travel-start=%lld000000000 virtual_time.seed=%llu "
			"virtual_time.trace=%d virtual_time.limit=%u",
			(long long)o->start_date, (unsigned long long)o->seed, has_file ? 4 : 0,
			(unsigned)(o->limit / GN_SEC));
	/* Skip the slowest steps of the boot: 512 BSD terminals, and a benchmark for Btrfs. */
	return gn_format(
		"rootfstype=hostfs rootflags=/ "
		"pty.legacy_count=0 initcall_blacklist=raid6_select_algo,init_btrfs_fs ssl=null ssl0=fd:3%s",
		has_file ? " ubd0=/proc/self/fd/4" : "");
}

static int start_kernel(const struct gn_vm_options *o, int channel, struct gn_vm *vm, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *kernel = NULL;
	GN_CLEANUP(gn_free_p) char *init = NULL;
	GN_CLEANUP(gn_close_p) int file = -1;
	int r = o->has_virtual_time ? gn_virtual_kernel_find(o->release, &kernel, err)
				    : find_kernel(&kernel, err);

	r = r < 0 ? r : program_path(o, &init, err);
	r = r < 0 ? r : choose_memory(o, &vm->memory_mib, &vm->memory_dir, err);
	r = r < 0 ? r : open_file(o, &file, err);
	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *memory = gn_format("mem=%lluM", (unsigned long long)vm->memory_mib);
	GN_CLEANUP(gn_free_p) char *tmpdir = gn_format("TMPDIR=%s", vm->memory_dir);
	GN_CLEANUP(gn_free_p) char *own = own_arguments(o, file >= 0);
	const char *const command[] = {
		kernel, memory, init, "root=/dev/root", "rw", "quiet",
		/* Keep UML from creating files in ~/.uml; nothing can be created in /proc. */
		"uml_dir=/proc/", "con=null", "con0=null,fd:1", "console=tty0", own,
		o->has_virtual_time ? "seccomp=on" : "rw", /* a repeated "rw" has no effect */
		/* Init's arguments follow "--". UML itself interprets noreboot, at any position. */
		"--", o->argument, "noreboot", NULL
	};
	GN_CLEANUP(gn_free_p) char *inputs = gn_format("INPUTS=%s", o->inputs ?: "");
	char *environment[] = { inputs, tmpdir, NULL };

	const struct gn_vm_guard_job job = {
		.command = (char *const *)command,
		.environment = environment,
		.channel = channel,
		.console = vm->console,
		.file = file,
		.cpu = o->has_virtual_time ? gn_virtual_kernel_choose_cpu(&vm->cpu_claim) : -1,
		.uid = o->uid,
		.gid = o->gid,
		.plain = o->plain,
	};

	return gn_vm_guard_start(&job, &vm->guard, err);
}

int gn_vm_start(const struct gn_vm_options *o, struct gn_vm **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int console = memfd_create("gossipnet-console", MFD_CLOEXEC);
	int ends[2];

	if (console < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "cannot create the guest kernel's console and channel: %m");
	GN_CLEANUP(gn_close_p) int guest_end = ends[1];
	struct gn_vm *vm = gn_alloc(1, sizeof(*vm));

	*vm = (struct gn_vm){ .console = gn_steal_fd(&console), .cpu_claim = -1 };
	int r = gn_channel_new(ends[0], QUEUE_MAX, &vm->channel, err);

	if (r == 0) {
		gn_channel_set_serial(vm->channel, GN_SERIAL_HOST);
		r = start_kernel(o, guest_end, vm, err);
	}
	if (r < 0) {
		gn_vm_free(vm);
		return gn_wrap(err, r, "guest");
	}
	vm->started = gn_now();
	*ret = vm;
	return 0;
}

struct gn_channel *gn_vm_channel(const struct gn_vm *vm)
{
	return vm->channel;
}

pid_t gn_vm_pid(const struct gn_vm *vm)
{
	return vm->guard.pid;
}

/* Return whether this console line may explain why the kernel died. */
static bool is_relevant(const char *line)
{
	static const char *const noise[] = {
		/* Printed at every boot. */
		"Core dump limits", "\tsoft - ", "\thard - ", "Checking ", "Adding ", " [<",
		"Stack:", "Call Trace:", "CPU: ", "Modules linked in", "---[", "reboot:",
		/* Caused by uml_dir=/proc/. */
		"make_umid", "remove_umid_dir", "Failed to initialize umid", "epollctl add err"
	};

	if (!line[strspn(line, " \t\r")])
		return false;
	for (size_t i = 0; i < GN_ARRAY_LEN(noise); i++)
		if (strncmp(line, noise[i], strlen(noise[i])) == 0)
			return false;
	return true;
}

/* Get the last two relevant console lines, ending with the panic message if there is one. */
static void console_summary(int console, char *text, size_t size)
{
	char tail[CONSOLE_TAIL + 1];
	char *rest = tail, *line;
	const char *last[2] = { "", "" };
	off_t end = lseek(console, 0, SEEK_END);
	ssize_t n = pread(console, tail, CONSOLE_TAIL, end > CONSOLE_TAIL ? end - CONSOLE_TAIL : 0);

	tail[n > 0 ? n : 0] = 0;
	for (bool panic = false; !panic && (line = strsep(&rest, "\n"));) {
		line[strcspn(line, "\r")] = 0;
		if (!is_relevant(line))
			continue;
		last[0] = last[1];
		last[1] = line;
		panic = strstr(line, "Kernel panic") != NULL;
	}
	snprintf(text, size, "%s%s%s", last[0], *last[0] ? "; " : "", last[1]);
}

static int out_of_space(const struct gn_vm *vm, struct gn_err *err)
{
	const unsigned long long mib = vm->memory_mib;

	return gn_fail(err, -ENOSPC, "the guest kernel's memory file has run out of space in %s; " MAKE_ROOM,
		       vm->memory_dir, mib, mib);
}

int gn_vm_check_space(const struct gn_vm *vm, struct gn_err *err)
{
	struct statvfs s;

	return !statvfs(vm->memory_dir, &s) && !s.f_bavail ? out_of_space(vm, err) : 0;
}

int gn_vm_fail(struct gn_vm *vm, struct gn_err *err)
{
	/* A dying kernel closes its serial line shortly before its guard exits. */
	enum { DYING_MS = 500 };
	unsigned seconds = (unsigned)((gn_now() - vm->started) / GN_SEC);
	bool alive = vm->guard.pid > 0 && !gn_vm_guard_wait(&vm->guard, DYING_MS);
	char text[512], what[64] = "died";

	gn_vm_guard_stop(&vm->guard);
	console_summary(vm->console, text, sizeof(text));
	if (strstr(text, "Kernel mode signal 7")) /* SIGBUS; the kernel's exit has freed the space again */
		return out_of_space(vm, err);
	gn_make_printable(text);
	if (alive && gn_channel_guest_started(vm->channel))
		snprintf(what, sizeof(what), "has stopped responding");
	else if (alive)
		snprintf(what, sizeof(what), "did not boot within %u s", seconds);
	return gn_fail(err, -EIO, "the guest kernel %s; %s%s", what,
		       *text ? "last console output: " : "its console is empty", text);
}

struct gn_vm *gn_vm_free(struct gn_vm *vm)
{
	if (!vm)
		return NULL;
	gn_vm_guard_stop(&vm->guard);
	gn_channel_free(vm->channel);
	gn_close_p(&vm->console);
	gn_close_p(&vm->cpu_claim);
	free(vm);
	return NULL;
}
