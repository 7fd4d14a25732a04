/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/output_file.h"

#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECTOR 512
#define QCOW2 "QFI\xfb"

/* The name of a link says nothing about the file. */
static bool has_suffix(const char *path, const struct output_kind *kind)
{
	const char *dot = strrchr(path, '.');
	struct stat st;

	if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode) || st.st_nlink > 1)
		return false;
	for (size_t i = 0; dot && i < ARRAY_SIZE(kind->suffixes); i++)
		if (kind->suffixes[i] && strcasecmp(dot, kind->suffixes[i]) == 0)
			return true;
	return false;
}

static bool has_beginning(const char *start, const struct output_kind *kind)
{
	for (size_t i = 0; i < ARRAY_SIZE(kind->beginnings); i++)
		if (kind->beginnings[i] &&
		    strncmp(start, kind->beginnings[i], strlen(kind->beginnings[i])) == 0)
			return true;
	return false;
}

static bool is_null(const struct stat *st)
{
	struct stat null;

	return stat("/dev/null", &null) == 0 && st->st_rdev == null.st_rdev;
}

static bool may_replace(const char *path, const struct stat *st, const struct output_kind *kind)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	char start[SECTOR] = "";
	ssize_t len = fd >= 0 && S_ISREG(st->st_mode) ? read(fd, start, sizeof(start) - 1) : 0;
	/* A raw disk may have any name, but it has whole sectors, and mostly zeros in the first. */
	bool like_text = len > 0 && st->st_size % SECTOR && strlen(start) == (size_t)len;
	bool may;

	if (S_ISCHR(st->st_mode))
		may = is_null(st) || (fd >= 0 && isatty(fd));
	else if (strncmp(start, QCOW2, strlen(QCOW2)) == 0)
		may = false;
	else
		may = !st->st_size || has_beginning(start, kind) ||
		      (like_text && has_suffix(path, kind));
	if (fd >= 0)
		close(fd);
	return may;
}

enum hv_rc output_file_check(struct cli *cli, const char *path, const struct output_kind *kind)
{
	struct stat st;

	if (stat(path, &st) != 0 || S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) ||
	    S_ISDIR(st.st_mode))
		return HV_OK; /* if it cannot be written, the writer says why */
	if (!S_ISBLK(st.st_mode) && may_replace(path, &st, kind))
		return HV_OK;
	if (!S_ISREG(st.st_mode))
		return cli_fail(cli, HV_BAD_INPUT, "the name of a new file",
				TYPED("%s") " is a device, and %s would be written over its data",
				path, kind->name);
	return cli_fail(cli, HV_EXISTS, "the name of a new file",
			TYPED("%s") " exists and is not %s, so it is not replaced", path,
			kind->name);
}
