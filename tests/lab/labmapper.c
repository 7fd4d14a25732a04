/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * labmapper - dmsetup for lab hosts, which share one kernel that may lack the device mapper.
 *
 * It knows linear tables, and the verbs that lun-server uses. A device is a loop device on a FUSE file.
 * One process serves that file, and another holds the loop device, which thus ends with the host.
 * As with the real one, a device keeps its table whatever becomes of the volume.
 */
#define FUSE_USE_VERSION 31

#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <glob.h>
#include <linux/loop.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define STATE "/run/lab/mapper" /* has a folder for each device, in which the verbs work */
#define SECTOR 512
#define LOOP_MAJOR 7
#define LOOP_CONTROL makedev(10, 237)

static struct segment {
	off_t from, len, at;
	int fd;
} table[512];
static size_t segments;
static bool read_only;

/* ---- the file */

static bool is_read_only(void)
{
	struct stat st;

	return stat("table", &st) == 0 && !(st.st_mode & S_IWUSR);
}

static int load_table(const char *path, struct fuse_file_info *fi)
{
	FILE *in = fopen("table", "re");
	char line[PATH_MAX];

	if (!in)
		return -errno;
	while (segments)
		close(table[--segments].fd);
	while (segments < sizeof(table) / sizeof(*table) && fgets(line, sizeof(line), in)) {
		struct segment *s = &table[segments++];
		char *rest = line;

		s->from = strtoll(rest, &rest, 10) * SECTOR;
		s->len = strtoll(rest, &rest, 10) * SECTOR;
		rest += strlen(" linear ");
		s->fd = open(strsep(&rest, " "), O_RDWR | O_DIRECT);
		s->at = strtoll(rest, NULL, 10) * SECTOR;
	}
	fclose(in);
	read_only = is_read_only();
	fi->direct_io = 1;
	return 0;
}

static int describe(const char *path, struct stat *st, struct fuse_file_info *fi)
{
	*st = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1};
	for (size_t i = 0; i < segments; i++)
		st->st_size += table[i].len;
	return 0;
}

static _Alignas(4096) char aligned[1 << 20];

static int transfer(bool writes, off_t len, off_t at)
{
	for (const struct segment *s = table; s < table + segments; s++) {
		off_t from = MAX(at, s->from), n = MIN(at + len, s->from + s->len) - from;
		off_t there = s->at + from - s->from;

		if (n > 0 && n != (writes ? pwrite(s->fd, aligned + (from - at), n, there)
					  : pread(s->fd, aligned + (from - at), n, there)))
			return -EIO;
	}
	return (int)len;
}

static int read_data(const char *path, char *data, size_t len, off_t at, struct fuse_file_info *fi)
{
	int result = transfer(false, (off_t)len, at);

	memcpy(data, aligned, len);
	return result;
}

static int write_data(const char *path, const char *data, size_t len, off_t at,
		      struct fuse_file_info *fi)
{
	memcpy(aligned, data, len);
	return read_only ? -EROFS : transfer(true, (off_t)len, at);
}

/* Returns 0 in the child, which has nothing of the caller's. */
static pid_t detach(void)
{
	pid_t pid = fork();

	if (pid < 0)
		err(1, "fork");
	if (pid == 0) {
		int nothing = open("/dev/null", O_RDWR);

		setsid();
		for (int fd = 0; fd < 3; fd++)
			dup2(nothing, fd);
		close(nothing);
	}
	return pid;
}

static void serve(void)
{
	static const struct fuse_operations verbs = {
	    .getattr = describe, .open = load_table, .read = read_data, .write = write_data};
	const char *words[] = {"labmapper", "-oallow_other,attr_timeout=0"};
	struct fuse_args args = FUSE_ARGS_INIT(2, (char **)words);
	struct fuse *fuse = fuse_new(&args, &verbs, sizeof(verbs), NULL);

	if (mknod("data", S_IFREG | 0600, 0) != 0 || !fuse || fuse_mount(fuse, "data") != 0)
		err(1, "mount");
	if (detach() == 0)
		_exit(fuse_loop(fuse));
	closefrom(3);
}

/* ---- the verbs */

/* Opening it loads the table, and fstat() tells the kernel the new size. */
static int open_data(void)
{
	int fd = open("data", O_RDWR);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0)
		err(1, "data");
	return fd;
}

static void store_table(const char *from, const char *to)
{
	FILE *in = fopen(from, "re"), *out = fopen(to, "we");

	if (!in || !out)
		err(1, "%s", from);
	for (int c; (c = getc(in)) != EOF;)
		putc(c, out);
	fclose(in);
	fclose(out);
	chmod(to, read_only ? 0400 : 0600);
}

static unsigned sector_of_lun(void)
{
	struct fuse_file_info unused;
	unsigned bytes = SECTOR;

	if (load_table(NULL, &unused) == 0 && segments)
		ioctl(table[0].fd, BLKSSZGET, &bytes);
	while (segments)
		close(table[--segments].fd);
	return bytes;
}

static void attach(void)
{
	const struct loop_config config = {
	    .fd = open_data(), .block_size = sector_of_lun(), .info.lo_flags = LO_FLAGS_AUTOCLEAR};
	char text[16];
	int control, loop = -1;
	pid_t holder;

	mknod("control", S_IFCHR | 0600, LOOP_CONTROL);
	control = open("control", O_RDWR);
	/* Another host may take the same free device. */
	for (int tries = 0; ioctl(loop, LOOP_CONFIGURE, &config) != 0; tries++) {
		if (tries == 100)
			err(1, "loop device");
		close(loop);
		unlink("loop");
		mknod("loop", S_IFBLK | 0600,
		      makedev(LOOP_MAJOR, ioctl(control, LOOP_CTL_GET_FREE)));
		loop = open("loop", O_RDWR);
	}
	holder = detach();
	if (holder == 0)
		_exit(pause());
	snprintf(text, sizeof(text), "%d", holder);
	if (symlink(text, "holder") != 0)
		err(1, "holder");
}

/* Beside the holder. The kernel's cached answer is enough, and cannot hang. */
static int open_count(dev_t device)
{
	int count = -1;
	glob_t fds;

	glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &fds);
	for (size_t i = 0; i < fds.gl_pathc; i++) {
		struct statx st;

		count +=
		    statx(AT_FDCWD, fds.gl_pathv[i], AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
		    S_ISBLK(st.stx_mode) && makedev(st.stx_rdev_major, st.stx_rdev_minor) == device;
	}
	globfree(&fds);
	return count;
}

static void print_info(const char *name)
{
	struct stat st;

	if (chdir(STATE) == 0 && chdir(name) == 0 && stat("loop", &st) == 0)
		printf("%s %u %u %d L--%c\n", name, major(st.st_rdev), minor(st.st_rdev),
		       open_count(st.st_rdev), is_read_only() ? 'r' : 'w');
}

static void remove_device(const char *name)
{
	static const char *const files[] = {"loop", "control", "data", "table", "next", "holder"};
	char holder[16] = "";
	struct stat st;

	if (stat("loop", &st) != 0 || open_count(st.st_rdev) > 0 ||
	    readlink("holder", holder, sizeof(holder) - 1) <= 0)
		errx(1, "remove ioctl on %s failed: Device or resource busy", name);
	fsync(open("loop", O_RDONLY));
	kill((pid_t)strtol(holder, NULL, 10), SIGKILL);
	umount2("data", MNT_DETACH);
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++)
		unlink(files[i]);
	if (chdir(STATE) != 0 || rmdir(name) != 0)
		err(1, "%s", name);
}

static void run(const char *verb, const char *name, const char *file)
{
	if ((strcmp(verb, "create") == 0 && mkdir(name, 0700) != 0) || chdir(name) != 0)
		err(1, "%s", name);
	if (strcmp(verb, "create") == 0) {
		store_table(file, "table");
		serve();
		attach();
	} else if (strcmp(verb, "reload") == 0) {
		store_table(file, "next");
	} else if (strcmp(verb, "resume") == 0) {
		rename("next", "table");
		close(open_data());
		if (ioctl(open("loop", O_RDWR), LOOP_SET_CAPACITY) != 0)
			err(1, "%s", name);
	} else if (strcmp(verb, "remove") == 0) {
		remove_device(name);
	} else {
		print_info(name);
	}
}

int main(int argc, char **argv)
{
	const char *words[] = {"", "", ""};
	struct dirent **all;
	size_t n = 0;

	for (int i = 1; i < argc; i++) {
		read_only |= strcmp(argv[i], "--readonly") == 0;
		if (*argv[i] != '-' && n < 3)
			words[n++] = argv[i];
	}
	mkdir(STATE, 0700);
	if (chdir(STATE) != 0)
		err(1, STATE);
	if (n > 1)
		run(words[0], words[1], words[2]);
	else
		for (int i = scandir(STATE, &all, NULL, NULL); i-- > 0;)
			print_info(all[i]->d_name);
	fflush(stdout);
	_exit(0); /* libfuse's objects belong to the child now */
}
