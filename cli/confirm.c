/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/confirm.h"

#include "cli/format.h"

#include <stdarg.h>
#include <string.h>
#include <unistd.h>

void loss_add(struct loss *loss, const char *fmt, ...)
{
	_cleanup_free_ char *before = loss->text, *raw = NULL, *line = NULL;
	va_list ap;

	va_start(ap, fmt);
	raw = hv_xvasprintf(fmt, ap);
	va_end(ap);
	line = format_clean(raw, false);
	loss->text = hv_xasprintf("%s%s\n", before ? before : "", line);
}

/* With the error stream redirected, the command would wait for a question that nobody sees. */
bool confirm_is_possible(const struct cli *cli)
{
	return !cli->options.yes && !cli->options.json && !cli->options.dry_run &&
	       isatty(fileno(cli->in)) && cli->err.terminal;
}

static bool is_agreed(struct cli *cli, const char *word)
{
	_cleanup_free_ char *line = NULL;
	size_t size = 0;

	if (word)
		out_printf(&cli->err, PLAIN, "Type '%s' to go on: ", word);
	else
		out_printf(&cli->err, PLAIN, "Go on? [y/N] ");
	fflush(cli->err.file);
	if (getline(&line, &size, cli->in) < 0) {
		fputc('\n', cli->err.file);
		return false;
	}
	line[strcspn(line, "\n")] = '\0';
	if (word)
		return strcmp(line, word) == 0;
	return strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0;
}

enum hv_rc confirm_ask(struct cli *cli, struct loss *loss)
{
	_cleanup_free_ char *text = steal_ptr(loss->text);

	if (!text || !confirm_is_possible(cli))
		return HV_OK;
	out_text(&cli->err, RED, text);
	cli->agreed = is_agreed(cli, loss->word);
	return cli->agreed ? HV_OK : cli_fail(cli, HV_CANCELLED, NULL, "nothing was changed");
}

enum hv_rc confirm_or_refuse(struct cli *cli, struct loss *loss)
{
	_cleanup_free_ char *text = NULL;

	if (!loss->text || cli->options.yes || confirm_is_possible(cli))
		return confirm_ask(cli, loss);
	text = steal_ptr(loss->text);
	hv_text_flatten(text);
	return cli_fail(cli, HV_USAGE, "the same command with --yes",
			"there is no terminal to ask on; nothing was changed. %s", text);
}

enum hv_rc confirm_loss(struct cli *cli)
{
	struct loss loss = {0};
	enum hv_rc rc;

	if (!cli->command->loses || !confirm_is_possible(cli))
		return HV_OK;
	rc = cli->command->loses(cli, &loss);
	if (rc == HV_OK)
		rc = confirm_ask(cli, &loss);
	free(loss.text);
	return rc;
}

enum hv_rc confirm_script(struct cli *cli)
{
	struct loss loss = {0};
	enum hv_rc rc;

	if (!cli->command->loses || cli->options.yes || cli->agreed || confirm_is_possible(cli))
		return HV_OK;
	rc = cli->command->loses(cli, &loss);
	if (rc == HV_OK)
		rc = confirm_or_refuse(cli, &loss);
	free(loss.text);
	return rc;
}
