/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/new_file.h"

#include "base/clock.h"
#include "base/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define HIDDEN ".hvcluster-unfinished-"
#define ABANDONED_S 600 /* a mount may keep its locks from other hosts, so the age counts too */

static const int endings[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
static const char *volatile unfinished;

static void remove_unfinished(int number)
{
	if (unfinished)
		unlink(unfinished);
	signal(number, SIG_DFL);
	raise(number);
}

static int open_hidden(struct new_file *f)
{
	_cleanup_free_ char *name = hv_xasprintf("%s/" HIDDEN "XXXXXX", f->folder);
	int fd = mkostemp(name, O_CLOEXEC);

	if (fd < 0)
		return fd;
	unfinished = f->hidden = steal_ptr(name);
	for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
		if (signal(endings[i], remove_unfinished) == SIG_IGN)
			signal(endings[i], SIG_IGN);
	flock(fd, LOCK_EX | LOCK_NB);
	return fd;
}

static bool is_abandoned(int folder, const char *name)
{
	int fd = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	bool abandoned = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
			 st.st_mtime < (time_t)(wall_ms() / 1000) - ABANDONED_S &&
			 flock(fd, LOCK_SH | LOCK_NB) == 0;

	if (fd >= 0)
		close(fd);
	return abandoned;
}

static void remove_abandoned(const char *folder)
{
	DIR *dir = opendir(folder);

	if (!dir)
		return;
	for (const struct dirent *entry; (entry = readdir(dir));)
		if (strncmp(entry->d_name, HIDDEN, strlen(HIDDEN)) == 0 &&
		    is_abandoned(dirfd(dir), entry->d_name))
			unlinkat(dirfd(dir), entry->d_name, 0);
	closedir(dir);
}

bool new_file_open(struct new_file *f, const char *folder)
{
	int fd;

	remove_abandoned(folder);
	f->folder = hv_xstrdup(folder);
	fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (fd < 0)
		fd = open_hidden(f);
	f->file = fd < 0 ? NULL : fdopen(fd, "w");
	return f->file != NULL;
}

/* link() never replaces a file, also on NFS. FAT has no links, but can rename without replacing. */
static bool give_name(struct new_file *f, const char *path, bool overwrite)
{
	_cleanup_free_ char *self = hv_xasprintf("/proc/self/fd/%d", fileno(f->file));

	if (linkat(AT_FDCWD, f->hidden ? f->hidden : self, AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0)
		return true;
	if (!f->hidden && errno == EEXIST && overwrite) {
		int fd = open_hidden(f);

		if (fd < 0 || close(fd) != 0 || unlink(f->hidden) != 0 ||
		    linkat(AT_FDCWD, self, AT_FDCWD, f->hidden, AT_SYMLINK_FOLLOW) != 0)
			return false;
	}
	if (!f->hidden || (errno == EEXIST && !overwrite))
		return false;
	return file_rename(f->hidden, path, FILE_VOLATILE | (overwrite ? 0 : FILE_NEW));
}

bool new_file_finish(struct new_file *f, const char *path, bool overwrite)
{
	return fflush(f->file) == 0 && fsync(fileno(f->file)) == 0 &&
	       give_name(f, path, overwrite) && sync_folder_of(path);
}

void new_file_done(struct new_file *f)
{
	if (f->file)
		fclose(f->file);
	if (f->hidden)
		unlink(f->hidden);
	unfinished = NULL;
	free(f->hidden);
	free(f->folder);
	*f = (struct new_file){0};
}
