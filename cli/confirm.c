/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/confirm.h"

#include "cli/dry_run.h"
#include "cli/output/format.h"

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
static bool has_person(const struct cli *cli)
{
	return !cli->options.json && isatty(fileno(cli->in)) && cli->err.terminal;
}

bool confirm_is_possible(const struct cli *cli)
{
	return !cli->options.yes && !cli->options.dry_run && !dry_run_is_on() && has_person(cli);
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

/* NULL: clusterd does not tell. */
static Hv__ControlResponse *list_vms(struct cli *cli)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	Hv__ControlResponse *list = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &list) ==
	    HV_OK)
		return list;
	response_freep(&list);
	return NULL;
}

/* Commands go by names, and a question may be open for hours. Both lists ascend by name. */
static enum hv_rc check_names(struct cli *cli, const Hv__VmListResponse *asked)
{
	_cleanup_response_ Hv__ControlResponse *response = list_vms(cli);
	const Hv__VmListResponse *now = response ? response->vm_list : NULL;

	for (size_t i = 0, k = 0; now && i < asked->n_vms && k < now->n_vms;) {
		int order = strcmp(asked->vms[i]->name, now->vms[k]->name);

		if (!order && strcmp(asked->vms[i]->uuid, now->vms[k]->uuid) != 0)
			return cli_fail(cli, HV_REFUSED, SAME_COMMAND " again",
					"another VM has got the name %s since the question; "
					"nothing was changed",
					now->vms[k]->name);
		i += order <= 0;
		k += order >= 0;
	}
	return HV_OK;
}

enum hv_rc confirm_ask(struct cli *cli, struct loss *loss)
{
	_cleanup_free_ char *text = steal_ptr(loss->text);
	_cleanup_response_ Hv__ControlResponse *asked = NULL;

	if (!text || !confirm_is_possible(cli))
		return HV_OK;
	asked = list_vms(cli);
	out_text(&cli->err, RED, text);
	cli->agreed = is_agreed(cli, loss->word);
	if (!cli->agreed)
		return cli_fail(cli, HV_CANCELLED, NULL, "nothing was changed");
	return asked ? check_names(cli, asked->vm_list) : HV_OK;
}

bool confirm_offer(struct cli *cli, const char *text, const char *word)
{
	fflush(cli->out.file);
	out_text(&cli->err, BOLD, text);
	return is_agreed(cli, word);
}

enum hv_rc confirm_or_refuse(struct cli *cli, struct loss *loss)
{
	_cleanup_free_ char *text = NULL;

	if (!loss->text || cli->options.yes || confirm_is_possible(cli))
		return confirm_ask(cli, loss);
	text = steal_ptr(loss->text);
	hv_text_flatten(text);
	if (cli->options.given[OPT_TRIAL]) {
		if (!has_person(cli))
			dry_run_obstacle(cli, HV_USAGE, SAME_WITH("--yes"), NO_TERMINAL "%s", text);
		return HV_OK;
	}
	return cli_fail(cli, HV_USAGE, SAME_WITH("--yes"), NO_TERMINAL "nothing was changed. %s",
			text);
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
