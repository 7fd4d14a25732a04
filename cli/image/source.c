/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/image/source.h"

#include "base/child.h"
#include "cli/image/lookup.h"
#include "cli/proxy/way.h"
#include "proto/message.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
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
	static const char write_out[] = "%{stderr}\n" PROXY_WRITE_OUT;
	/* clang-format off */
	const char *const argv[] = {
		"curl", "--disable", "--config", "-", "--silent", "--show-error", "--fail", "--globoff",
		"--location", "--max-redirs", "10", "--proto", "=http,https",
		"--connect-timeout", "30", "--speed-limit", "1", "--speed-time", "60",
		"--write-out", write_out, "--dump-header", "/proc/self/fd/3", "--url", url, NULL};
	/* clang-format on */
	_cleanup_free_ char *config = proxy_curl_config(s->proxy, NULL);
	int ends[2];

	s->headers = memory_file();
	if (!s->headers || pipe2(ends, O_CLOEXEC) != 0)
		return errno;
	s->file = fdopen(ends[0], "r");
	hv_assert(s->file);
	s->curl = child_start(&(struct child_spec){.argv = argv,
						   .input = config,
						   .input_len = strlen(config),
						   .out = ends[1],
						   .err = CHILD_KEEP,
						   .fd3 = fileno(s->headers)});
	close(ends[1]);
	return child_start_error(s->curl);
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
	_cleanup_message_ Hv__ProxyAccess *way = NULL;
	int error, first;

	if (strncasecmp(url, "http:", strlen("http:")) != 0 &&
	    strncasecmp(url, "https:", strlen("https:")) != 0)
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				"a URL must begin with https:// or http://");
	way = proxy_way(cli);
	s->proxy = way ? steal_ptr(way->proxy) : NULL;
	error = start_curl(url, s);
	if (error)
		return cli_fail(cli, HV_FAILED,
				error == ENOENT ? SHELL_CMD("apt-get install curl") : NULL,
				"cannot start curl: %s", strerror(error));
	first = fgetc(s->file);
	if (first == EOF)
		return source_finish(cli, s);
	ungetc(first, s->file);
	s->bytes = announced_bytes(s->headers);
	return HV_OK;
}

/* The URL may have a password or a token, so it is not repeated. */
static enum hv_rc fail_download(struct cli *cli, const struct source *s,
				const struct child_result *r)
{
	const char *cause, *errors = r->errors, *last_line = strrchr(errors, '\n');
	_cleanup_free_ char *url = NULL, *of_proxy = NULL;
	struct proxy_outcome outcome =
	    proxy_curl_outcome(last_line ? last_line + 1 : "", r->status, &url);
	char text[256] = "";

	of_proxy = *url && proxy_takes(s->proxy, url) ? proxy_failure(s->proxy, outcome) : NULL;
	if (of_proxy)
		return cli_fail(cli, HV_IO, "hvcluster proxy test URL",
				"the download has failed: %s", of_proxy);
	snprintf(text, sizeof(text), "%s", *errors ? errors : "curl was killed");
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
				"cannot read " TYPED("%s") ": %s", word, strerror(errno));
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
	const struct child_result *r;

	if (ferror(s->file))
		return cli_fail(cli, HV_IO, NULL, "cannot read the image: %s", strerror(errno));
	r = s->curl ? child_wait(s->curl, CHILD_FOREVER) : NULL;
	return r && r->status ? fail_download(cli, s, r) : HV_OK;
}

void source_done(struct source *s)
{
	child_free(s->curl);
	message_freep(&s->proxy);
	if (s->file && !s->borrowed)
		fclose(s->file);
	if (s->headers)
		fclose(s->headers);
}
