/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/file_call.h"

#include "proto/child.h"

#include <errno.h>
#include <limits.h>

static const struct {
	const char *word;
	uint32_t seconds;
} calls[] = {
#define X(NAME, word, seconds) {word, seconds},
    FILE_CALLS(X)
#undef X
};

/* Returns 0 or an errno. */
static int ask(enum file_call call, const char *path, uint64_t *ret)
{
	_cleanup_free_ char *probe = child_program("storage-probe");
	const char *const argv[] = {probe, "--call", calls[call].word, path, NULL};
	char said[64], *rest;
	int status = child_ask(argv, calls[call].seconds * 1000, said, sizeof(said)), error;

	if (status != 0)
		return status == CHILD_HANGS ? ETIMEDOUT : ECHILD;
	error = (int)strtol(said, &rest, 10);
	if (!error && ret)
		*ret = strtoull(rest, NULL, 10);
	return error;
}

bool file_call(enum file_call call, const char *path, uint64_t *ret)
{
	/* Deleting a large file takes long, so a quick call finds out first whether the storage hangs. */
	bool hangs = call == FILE_DELETE && ask(FILE_LINK_MODE, path, NULL) == ETIMEDOUT;

	errno = hangs ? ETIMEDOUT : ask(call, path, ret);
	return errno == 0;
}

char *file_real_path(const char *path)
{
	_cleanup_free_ char *probe = child_program("storage-probe");
	const char *const argv[] = {probe, "--resolve", path, NULL};
	char real[PATH_MAX];
	int status = child_ask(argv, calls[FILE_MODE].seconds * 1000, real, sizeof(real));

	return status == CHILD_HANGS ? NULL : hv_xstrdup(status == 0 ? real : path);
}
