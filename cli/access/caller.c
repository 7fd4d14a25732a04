/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/caller.h"

#include "base/file.h"
#include "base/text.h"
#include "cli/file.h"

#include <jansson.h>

/* ---- what a document names */

static enum hv_rc read_with(struct cli *cli, char *(*fetch)(void *, const char *, int),
			    const char *name, size_t max, char **ret_data, size_t *ret_len,
			    char **ret_why)
{
	_cleanup_close_ int fd = file_in_memory("caller", "", 0);
	_cleanup_free_ char *why = NULL;

	if (!fetch)
		why = hv_xstrdup("the caller has none");
	else if (fd >= 0)
		why = fetch(cli->caller->user, name, fd);
	if (!why && lseek(fd, 0, SEEK_SET) == 0 && (*ret_data = fd_load(fd, max, ret_len)))
		return HV_OK;
	*ret_why = hv_xasprintf("%s cannot be read: %s", name, why ? why : strerror(errno));
	return HV_BAD_INPUT;
}

enum hv_rc caller_read_file(struct cli *cli, const char *name, size_t max, char **ret_data,
			    size_t *ret_len, char **ret_why)
{
	if (!cli->caller)
		return file_read_bytes(name, cli->in, max, ret_data, ret_len, ret_why);
	return read_with(cli, cli->caller->read_file, name, max, ret_data, ret_len, ret_why);
}

enum hv_rc caller_read_variable(struct cli *cli, const char *name, size_t max, char **ret_data,
				size_t *ret_len, char **ret_why)
{
	const char *value;

	if (cli->caller)
		return read_with(cli, cli->caller->read_variable, name, max, ret_data, ret_len,
				 ret_why);
	value = getenv(name);
	if (!value || strlen(value) > max) {
		*ret_why =
		    hv_xasprintf("the variable %s is %s", name, value ? "too long" : "not set");
		return value ? HV_TOO_LARGE : HV_BAD_INPUT;
	}
	*ret_data = hv_xstrdup(value);
	*ret_len = strlen(value);
	return HV_OK;
}

/* ---- running a line */

char *given_file_read(const struct inner_line *line, const char *name, int fd)
{
	for (size_t i = 0; i < line->n_files; i++)
		if (strcmp(line->files[i].name, name) == 0)
			return fd_write_all(fd, line->files[i].data, line->files[i].len)
				   ? NULL
				   : hv_xstrdup(strerror(errno));
	return hv_xstrdup("the request has the contents of files, and no names");
}

int caller_run_words(struct cli *cli, const char *const *words, enum hv_rc *ret_rc)
{
	_cleanup_free_ char **argv = NULL;
	size_t n = 0;

	while (words[n])
		n++;
	argv = hv_xcalloc(n + 2, sizeof(*argv)); /* getopt reorders it */
	argv[0] = (char *)"hvcluster";
	memcpy((void *)(argv + 1), (const void *)words, n * sizeof(*argv));
	return cli_execute(cli, (int)n + 1, argv, ret_rc);
}

json_t *last_document(const char *text, size_t len, size_t *ret_count)
{
	json_t *last = NULL, *next;
	json_error_t error;
	size_t count = 0;

	for (size_t at = 0;
	     (next = json_loadb(text + at, len - at, JSON_DISABLE_EOF_CHECK, &error)); count++) {
		json_decref(last);
		last = next;
		at += (size_t)error.position;
	}
	if (ret_count)
		*ret_count = count;
	return last;
}

static char *read_given(void *line, const char *name, int fd)
{
	return given_file_read(line, name, fd);
}

enum hv_rc caller_run(struct cli *outer, const struct inner_line *line, json_t **ret_document)
{
	/* clusterd still judges each request of a local user. */
	const struct caller caller = {.role = outer->caller ? outer->caller->role : ADMIN,
				      .granted = outer->caller ? outer->caller->granted : NO_ROLE,
				      .inner = true,
				      .only_judged = line->only_judged,
				      .guest_admin = outer->caller && outer->caller->guest_admin,
				      .read_file = read_given,
				      .user = (void *)line};
	_cleanup_fclose_ FILE *nothing = fopen("/dev/null", "r+e");
	_cleanup_free_ char *text = NULL;
	size_t len = 0;
	FILE *kept = ret_document ? open_memstream(&text, &len) : NULL;
	struct cli cli = {.service = outer->service,
			  .caller = &caller,
			  .in = nothing,
			  .out.file = kept	  ? kept
				      : line->out ? line->out
						  : nothing,
			  .err.file = line->err ? line->err : nothing};
	enum hv_rc rc;

	hv_assert(nothing && (kept || !ret_document));
	caller_run_words(&cli, line->words, &rc);
	if (kept) {
		fclose(kept);
		*ret_document = last_document(text, len, NULL);
	}
	return rc;
}
