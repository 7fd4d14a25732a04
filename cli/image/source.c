/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/image/source.h"

#include "base/child.h"
#include "cli/image/lookup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LENGTH "content-length:"

/* ---- a URL */

static FILE *memory_file(void)
{
	int fd = memfd_create("curl", MFD_CLOEXEC);

	return fd < 0 ? NULL : fdopen(fd, "r");
}

/* Returns 0 or errno. A server that sends nothing for a minute is given up. */
static int start_curl(const char *url, struct source *s)
{
	/* clang-format off */
	const char *const argv[] = {
		"curl", "--disable", "--silent", "--show-error", "--fail", "--globoff",
		"--location", "--max-redirs", "10", "--proto", "=http,https",
		"--connect-timeout", "30", "--speed-limit", "1", "--speed-time", "60",
		"--dump-header", "/proc/self/fd/3", "--url", url, NULL};
	/* clang-format on */
	int ends[2], error;

	s->headers = memory_file();
	s->errors = memory_file();
	if (!s->headers || !s->errors || pipe2(ends, O_CLOEXEC) != 0)
		return errno;
	s->file = fdopen(ends[0], "r");
	hv_assert(s->file);
	error = child_start(
	    argv,
	    &(struct child_files){CHILD_NOTHING, ends[1], fileno(s->errors), fileno(s->headers)},
	    &s->curl);
	close(ends[1]);
	return error;
}

/* Each redirection has headers of its own, and the last ones count. */
static uint64_t announced_bytes(FILE *headers)
{
	_cleanup_free_ char *line = NULL;
	uint64_t bytes = 0;

	for (size_t size = 0; getline(&line, &size, headers) > 0;)
		if (strncmp(line, "HTTP/", strlen("HTTP/")) == 0)
			bytes = 0;
		else if (strncasecmp(line, LENGTH, strlen(LENGTH)) == 0)
			bytes = strtoull(line + strlen(LENGTH), NULL, 10);
	return bytes <= INT64_MAX ? bytes : 0;
}

static enum hv_rc open_url(struct cli *cli, const char *url, struct source *s)
{
	int error, first;

	if (strncasecmp(url, "http:", strlen("http:")) != 0 &&
	    strncasecmp(url, "https:", strlen("https:")) != 0)
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				"a URL must begin with https:// or http://");
	error = start_curl(url, s);
	if (error)
		return cli_fail(cli, HV_FAILED, error == ENOENT ? "apt-get install curl" : NULL,
				"cannot start curl: %s", strerror(error));
	first = fgetc(s->file);
	if (first == EOF)
		return source_finish(cli, s);
	ungetc(first, s->file);
	s->bytes = announced_bytes(s->headers);
	return HV_OK;
}

static bool curl_succeeds(struct source *s)
{
	int status = -1;

	TEMP_FAILURE_RETRY(waitpid(s->curl, &status, 0));
	s->curl = 0;
	return status == 0;
}

/* The URL may have a password or a token, so it is not repeated. */
static enum hv_rc fail_download(struct cli *cli, const struct source *s)
{
	char text[256] = "";
	const char *cause;

	if (pread(fileno(s->errors), text, sizeof(text) - 1, 0) <= 0)
		snprintf(text, sizeof(text), "curl was killed");
	text[strcspn(text, "\n")] = '\0';
	cause = strstr(text, ") "); /* "curl: (22) " */
	return cli_fail(cli, HV_IO, "check the URL, and that this host can reach its server",
			"the download has failed: %s", cause ? cause + 2 : text);
}

/* ---- all sources */

enum hv_rc source_open(struct cli *cli, const char *word, struct source *ret)
{
	struct stat st;

	if (image_is_url(word))
		return open_url(cli, word, ret);
	ret->borrowed = strcmp(word, "-") == 0;
	ret->file = ret->borrowed ? cli->in : fopen(word, "re");
	if (!ret->file)
		return cli_fail(cli, errno == ENOENT ? HV_NOT_FOUND : HV_IO, NULL,
				"cannot read %s: %s", word, strerror(errno));
	if (isatty(fileno(ret->file)))
		return cli_fail(cli, HV_USAGE, "hvcluster image add - --name NAME <FILE",
				"an image cannot be read from a terminal");
	if (fstat(fileno(ret->file), &st) != 0)
		return HV_OK;
	if (S_ISREG(st.st_mode))
		ret->bytes = (uint64_t)st.st_size;
	if (ret->bytes > (uint64_t)st.st_blocks * 512)
		ret->holes = ret->bytes - (uint64_t)st.st_blocks * 512;
	return HV_OK;
}

enum hv_rc source_finish(struct cli *cli, struct source *s)
{
	if (ferror(s->file))
		return cli_fail(cli, HV_IO, NULL, "cannot read the image: %s", strerror(errno));
	return !s->curl || curl_succeeds(s) ? HV_OK : fail_download(cli, s);
}

void source_done(struct source *s)
{
	if (s->curl) {
		kill(s->curl, SIGKILL);
		curl_succeeds(s);
	}
	if (s->file && !s->borrowed)
		fclose(s->file);
	if (s->headers)
		fclose(s->headers);
	if (s->errors)
		fclose(s->errors);
}
