/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm edit`. The editor's file is deleted only when the cluster has taken its text. */
#include "base/child.h"
#include "cli/dry_run.h"
#include "cli/file.h"
#include "cli/output/notice.h"
#include "cli/vm/change.h"
#include "proto/text_digest.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

/* Ends the editor's file, so that a kept file is refused once it is stale. */
#define MARK "<!-- hvcluster: edited from definition "

char *edit_mark(const char *xml)
{
	_cleanup_free_ char *origin = text_digest(xml);

	return hv_xasprintf(MARK "%s -->\n", origin);
}

static enum hv_rc fetch(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__VmShowRequest show = HV__VM_SHOW_REQUEST__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	show.name = (char *)cli->args[0];
	show.xml = true;
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SHOW;
	request.vm_show = &show;
	return rc == HV_OK ? cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_VM_SHOW, ret) : rc;
}

static enum hv_rc report_unchanged(struct cli *cli, const Hv__ControlResponse *shown)
{
	Hv__CommandResponse nothing = HV__COMMAND_RESPONSE__INIT;

	if (cli->options.json)
		json_show(cli, shown, json_of(&nothing.base), false);
	else
		out_printf(&cli->out, PLAIN, "vm %s: the definition is unchanged\n", cli->args[0]);
	return HV_OK;
}

static enum hv_rc submit(struct cli *cli, const char *path, const Hv__ControlResponse *shown)
{
	_cleanup_free_ char *text = NULL, *why = NULL, *origin = NULL;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	enum hv_rc rc = file_read_xml(path, cli->in, &text, &why);
	char *mark;

	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help vm edit", "%s", why);
	mark = strstr(text, MARK);
	if (mark) {
		const char *rest = strchrnul(mark, '\n');

		origin = hv_xstrndup(mark + strlen(MARK), strcspn(mark + strlen(MARK), " "));
		rest += *rest != '\0';
		memmove(mark, rest, strlen(rest) + 1);
	} else {
		origin = text_digest(shown->vm_show->xml);
	}
	if (strcmp(text, shown->vm_show->xml) == 0)
		return report_unchanged(cli, shown);
	change.xml = text;
	change.origin = origin;
	change.accepts_loss = cli->options.yes;
	return change_send(cli, &change, cli->n_args, "changed");
}

/* `env -S` splits a value such as "code --wait" into words, without a shell. */
static enum hv_rc run_editor(struct cli *cli, const char *path)
{
	const char *visual = getenv("VISUAL"),
		   *editor = visual && *visual ? visual : getenv("EDITOR");
	const char *argv[] = {"env", "-S", editor && *editor ? editor : "editor", path, NULL};
	int status;

	if ((!editor || !*editor) && !isatty(fileno(cli->in)))
		return cli_fail(cli, HV_USAGE, "hvcluster vm edit VM FILE.xml",
				"there is no terminal for an editor");
	status = child_run(&(struct child_spec){.argv = argv});
	if (status != 0)
		return cli_fail(cli, HV_FAILED, "EDITOR=nano " CMD("hvcluster vm edit VM"),
				"the editor " SUBJECT " has ended with status %d", argv[2], status);
	client_done(&cli->client); /* clusterd may have restarted meanwhile */
	client_init(&cli->client);
	return HV_OK;
}

static bool wants_again(struct cli *cli)
{
	char line[16];

	if (cli->options.json || !isatty(fileno(cli->in)))
		return false;
	fputs("Edit again? [Y/n] ", cli->err.file);
	fflush(cli->err.file);
	return fgets(line, sizeof(line), cli->in) && strchr("yY\n", *line);
}

static enum hv_rc edit(struct cli *cli, const Hv__ControlResponse *shown)
{
	const char *folder = getenv("TMPDIR"), *xml = shown->vm_show->xml;
	_cleanup_free_ char *path = hv_xasprintf(
	    "%s/hvcluster-%s-XXXXXX.xml", folder && *folder ? folder : "/var/tmp", cli->args[0]);
	_cleanup_free_ char *mark = edit_mark(xml);
	int fd = mkstemps(path, (int)strlen(".xml"));
	bool written = fd >= 0 && dprintf(fd, "%s%s", xml, mark) > 0;
	enum hv_rc rc;

	if (fd < 0 || close(fd) != 0 || !written)
		return cli_fail(cli, HV_IO, "another folder in TMPDIR",
				TYPED("%s") " cannot be written: %s", path, strerror(errno));
	do {
		rc = run_editor(cli, path);
		if (rc == HV_OK)
			rc = submit(cli, path, shown);
	} while (rc == HV_BAD_XML && wants_again(cli));
	if (rc == HV_OK || rc == HV_USAGE)
		unlink(path);
	else
		cli_notice(cli, NOTICE_DEFINITION_KEPT,
			   "your text is kept in %s; " QUOTED_CMD(
			       "hvcluster vm edit %s FILE") " sends it again",
			   path, cli->args[0]);
	return rc;
}

enum hv_rc cmd_vm_edit(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	enum hv_rc rc = fetch(cli, &shown);

	if (rc != HV_OK)
		return rc;
	/* A text that was typed for a dry run would be lost. */
	if (!cli->args[1] && dry_run_is_on())
		return cli_fail(cli, HV_USAGE, "hvcluster vm edit VM FILE.xml --dry-run",
				"a dry run starts no editor");
	return cli->args[1] ? submit(cli, cli->args[1], shown) : edit(cli, shown);
}
