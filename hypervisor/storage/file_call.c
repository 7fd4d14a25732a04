/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/file_call.h"

#include "base/child.h"
#include "base/clock.h"
#include "hypervisor/job/job_program.h"

#include <errno.h>
#include <limits.h>

#define LOOK_MS 500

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

static int await_deletion(const char *path, struct job *j)
{
	_cleanup_free_ char *probe = child_program("storage-probe");
	const char *const argv[] = {probe, "--call", calls[FILE_DELETE].word, path, NULL};
	_cleanup_program_ struct program *p = program_start(argv, NULL, 0);

	while (!program_wait(p, LOOK_MS)) {
		if (j)
			program_follow(p, j);
		if (mono_us() > program_progress_us(p) + calls[FILE_DELETE].seconds * HV_US_PER_S)
			return ETIMEDOUT;
	}
	return program_error(p) ? ECHILD : (int)strtol(program_output(p), NULL, 10);
}

bool file_call_delete(const char *path, struct job *j, enum deletion reason)
{
	/* Deleting a large file takes long, so a quick call finds out first whether the storage hangs. */
	errno = ask(FILE_LINK_MODE, path, NULL) == ETIMEDOUT ? ETIMEDOUT : await_deletion(path, j);
	return errno == 0;
}

bool file_call(enum file_call call, const char *path, uint64_t *ret)
{
	hv_assert(call != FILE_DELETE);
	errno = ask(call, path, ret);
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
