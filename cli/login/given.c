/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/login/given.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/file.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "resource/state/login.h"

#include <unistd.h>

void given_text(char **field, const char *value, const char *nothing)
{
	if (value)
		message_set(field, strcmp(value, nothing) == 0 ? "" : value);
}

static char *help_hint(const struct cli *cli)
{
	_cleanup_free_ char *title = command_title(cli->command);

	return hv_xasprintf("hvcluster help %s", title);
}

static bool shares_input(const struct cli *cli, const struct given_secret *secret)
{
	const char *ca = cli->options.ca_file;

	return ca && secret->path && strcmp(ca, "-") == 0 && strcmp(secret->path, "-") == 0;
}

enum hv_rc given_ca(struct cli *cli, char **field, const struct given_secret *secret)
{
	_cleanup_free_ char *why = NULL, *hint = help_hint(cli);
	const char *path = cli->options.ca_file;
	char *text = NULL, *ca;
	enum hv_rc rc;
	size_t len;

	if (!path)
		return HV_OK;
	message_set(field, "");
	if (strcmp(path, "none") == 0)
		return HV_OK;
	rc = file_read(path, cli->in, LOGIN_CA_MAX, &text, &len, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, hint, OPT("--ca-file") ": %s", why);
	ca = text;
	if (shares_input(cli, secret))
		message_set(secret->field, strsep(&ca, "\r\n"));
	message_set(field, ca ? ca : "");
	secret_free(text);
	return **field ? HV_OK : cli_fail(cli, HV_BAD_INPUT, hint, "the CA's file is empty");
}

enum hv_rc given_secret(struct cli *cli, const struct given_secret *secret)
{
	_cleanup_free_ char *warning = NULL, *why = NULL, *hint = help_hint(cli);
	char *text = NULL;
	enum hv_rc rc;

	if (!secret->path || shares_input(cli, secret))
		return HV_OK;
	if (strcmp(secret->path, "-") == 0)
		rc = secret_from_stream(cli->in, cli->err.file, secret->prompt, &text, &why);
	else if (access(secret->path, F_OK) == 0)
		rc = secret_from_file(secret->path, &text, &warning, &why);
	else /* the word may be the secret itself */
		return cli_fail(cli, HV_IO, hint, "the file of %s cannot be found", secret->option);
	if (rc != HV_OK)
		return cli_fail(cli, rc, hint, "%s: %s", secret->option, why);
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	message_set(secret->field, text);
	secret_free(text);
	return HV_OK;
}
