/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/command.h"

#include "base/child.h"
#include "proto/ids.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define RUN_MS 90000 /* systemd itself gives up on a service after 90 s */
#define ASK_MS 10000
#define SAID_MAX 4096

/* The program's status; `said` gets the end of what it wrote to standard output, and to standard
 * error if `complaints`. */
static int run(const char *const argv[], bool complaints, unsigned ms, char said[SAID_MAX])
{
	int fd = memfd_create("said", MFD_CLOEXEC), status;
	const struct child_spec spec = {.argv = argv,
					.in = CHILD_NOTHING,
					.out = fd,
					.err = complaints ? fd : CHILD_NOTHING,
					.timeout_ms = ms};
	ssize_t n;
	off_t end;

	*said = '\0';
	if (fd < 0)
		return -errno;
	status = child_run(&spec);
	end = lseek(fd, 0, SEEK_END);
	n = pread(fd, said, SAID_MAX - 1, end < SAID_MAX ? 0 : end - (SAID_MAX - 1));
	said[n > 0 ? n : 0] = '\0';
	close(fd);
	return status;
}

static void drop_line_ends(char *text)
{
	size_t len = strlen(text);

	while (len && text[len - 1] == '\n')
		text[--len] = '\0';
}

static char *words(const char *const argv[])
{
	char *text = hv_xstrdup(argv[0]);

	for (size_t i = 1; argv[i]; i++) {
		char *longer = hv_xasprintf("%s %s", text, argv[i]);

		free(text);
		text = longer;
	}
	return text;
}

enum hv_rc command_run(const char *const argv[], char **ret_why)
{
	_cleanup_free_ char *said = hv_xcalloc(1, SAID_MAX), *line = words(argv);
	int status = run(argv, true, RUN_MS, said);
	char *last;

	if (status == 0)
		return HV_OK;
	drop_line_ends(said);
	last = strrchr(said, '\n');
	last = last ? last + 1 : said;
	hv_text_flatten(last);
	if (status < 0)
		*ret_why = hv_xasprintf("'%s' cannot be run: %s", line, strerror(-status));
	else
		*ret_why = hv_xasprintf("'%s' failed (status %d)%s%.300s", line, status,
					*last ? ": " : "", last);
	return HV_FAILED;
}

bool command_ask(const char *const argv[], char *ret, size_t size)
{
	_cleanup_free_ char *said = hv_xcalloc(1, SAID_MAX);
	int status = run(argv, false, ASK_MS, said);

	drop_line_ends(said);
	snprintf(ret, size, "%s", said);
	return status == 0;
}

bool unit_is(const char *state, const char *unit)
{
	_cleanup_free_ char *question = hv_xasprintf("is-%s", state);
	char answer[64];

	return command_ask(ARGV("systemctl", question, unit), answer, sizeof(answer));
}
