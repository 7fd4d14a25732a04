/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/secrets.h"

#include "base/file.h"
#include "base/utf8.h"
#include "cli/file.h"
#include "cli/output/notice.h"

#include <ctype.h>
#include <fcntl.h>
#include <jansson.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define HINT "a file with one line, or '-' for standard input"

void target_secrets_done(struct target_secrets *s)
{
	secret_free(s->password);
	secret_free(s->secret_key);
	secret_free(s->untrimmed);
}

/* Replaces each 'x' of the pattern. The alphabet's size divides 256, so no letter is preferred. */
static char *random_text(const char *pattern, const char *alphabet)
{
	size_t len = strlen(pattern);
	char *text = hv_xcalloc(1, len + 1);

	hv_assert(getrandom(text, len, 0) == (ssize_t)len);
	for (size_t i = 0; i < len; i++)
		text[i] = (char)(pattern[i] == 'x' ? alphabet[(uint8_t)text[i] % strlen(alphabet)]
						   : pattern[i]);
	return text;
}

char *target_password_new(void)
{
	return random_text("xxxx-xxxx-xxxx-xxxx-xxxx-xxxx-xxxx",
			   "23456789abcdefghijkmnpqrstuvwxyz");
}

bool target_password_show(struct cli *cli, const char *heading, const char *password)
{
	/* With --json the document comes last and may never arrive, so the error stream has it at once. */
	const struct out *o = cli->options.json ? &cli->err : &cli->out;

	json_object_set_new(cli->json_extra, "password", json_string(password));
	out_printf(o, PLAIN, "%s\n\n", heading);
	out_printf(o, BOLD, "    %s\n\n", password);
	out_wrapped(o, 0,
		    "Keep it outside the cluster. When the hosts are lost, nobody can read the "
		    "backups without it.");
	return fflush(o->file) == 0 && !ferror(o->file);
}

char *target_writer_new(void)
{
	return random_text("xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "0123456789abcdef");
}

static enum hv_rc trim(struct cli *cli, const char *what, char *secret)
{
	size_t len = strlen(secret), skip = strspn(secret, " \t"), end = len;

	while (end > skip && strchr(" \t", secret[end - 1]))
		end--;
	memmove(secret, secret + skip, end - skip);
	explicit_bzero(secret + end - skip, len - (end - skip));
	for (const char *p = secret; *p; p++)
		if (iscntrl((unsigned char)*p))
			return cli_fail(cli, HV_BAD_INPUT, HINT,
					"the %s has a control character in it", what);
	return *secret ? HV_OK : cli_fail(cli, HV_BAD_INPUT, HINT, "the %s is empty", what);
}

static bool is_input(const char *path)
{
	return path && strcmp(path, "-") == 0;
}

static enum hv_rc read_one(struct cli *cli, const char *what, const char *path, char **ret)
{
	_cleanup_free_ char *prompt = hv_xasprintf("%s of %s: ", what, cli->args[0]);
	_cleanup_free_ char *warning = NULL, *why = NULL;
	enum hv_rc rc;

	if (!path)
		return HV_OK;
	rc = is_input(path) ? secret_from_stream(cli->in, cli->err.file, prompt, ret, &why)
			    : secret_from_file(path, ret, &warning, &why);
	/* The secret itself may have been typed in place of its file. */
	if (rc == HV_IO && !is_input(path) && access(path, F_OK) != 0)
		return cli_fail(cli, rc, HINT, "the file that is named for the %s cannot be found",
				what);
	if (rc != HV_OK)
		return cli_fail(cli, rc, HINT, "%s", why);
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	return trim(cli, what, *ret);
}

static enum hv_rc read_both(struct cli *cli, struct target_secrets *ret)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = secret_pair_from_stream(cli->in, &ret->password, &ret->secret_key, &why);

	if (rc != HV_OK)
		return cli_fail(cli, rc, "two lines: the password, then the secret key", "%s", why);
	rc = trim(cli, "password", ret->password);
	return rc == HV_OK ? trim(cli, "secret key", ret->secret_key) : rc;
}

/* Unicode's White_Space, but for the control characters of ASCII. */
static bool is_space(uint32_t c)
{
	return c == ' ' || c == 0x85 || c == 0xa0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200a) ||
	       c == 0x2028 || c == 0x2029 || c == 0x202f || c == 0x205f || c == 0x3000;
}

/* restic drops each kind of space around a password, and must open the repository with the same file. */
static void trim_as_restic(struct target_secrets *s)
{
	size_t first = 0, end = 0;

	for (size_t at = 0, len; s->password[at]; at += len) {
		uint32_t c;

		len = utf8_decode((const uint8_t *)s->password + at, &c);
		if (len && is_space(c))
			continue;
		len += !len;
		first = end ? first : at;
		end = at + len;
	}
	s->unfit |= !end;
	if (end && end - first < strlen(s->password)) {
		s->untrimmed = s->password;
		s->password = hv_xstrndup(s->untrimmed + first, end - first);
	}
}

/* Of the encodings of text_decode(), restic lacks UTF-32, and UTF-16 without a byte-order mark. */
static bool restic_decodes(struct cli *cli, const char *path)
{
	_cleanup_close_ int fd =
	    is_input(path) ? -1 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint8_t b[4];

	return pread(is_input(path) ? fileno(cli->in) : fd, b, sizeof(b), 0) != sizeof(b) ||
	       (b[0] && b[1] && (b[2] || b[3]));
}

enum hv_rc target_secrets_read(struct cli *cli, struct target_secrets *ret)
{
	const struct options *o = &cli->options;
	bool both =
	    is_input(o->password_file) && is_input(o->secret_key_file) && !isatty(fileno(cli->in));
	enum hv_rc rc = both ? read_both(cli, ret)
			     : read_one(cli, "password", o->password_file, &ret->password);

	if (rc == HV_OK && !both)
		rc = read_one(cli, "secret key", o->secret_key_file, &ret->secret_key);
	if (rc != HV_OK || !o->password_file)
		return rc;
	ret->unfit = !both && !restic_decodes(cli, o->password_file);
	trim_as_restic(ret);
	return HV_OK;
}
