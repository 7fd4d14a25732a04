/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/write_check.h"

#include "base/clock.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/query.h"

#define TRIES 1000 /* clusterd reads some more definitions with each */
#define PATIENCE_MS 10000
#define PAUSE_MS 200

/* HV_OK: the files are free. HV_REFUSED: they are not. Else it is not known. *ret_why says why. */
static enum hv_rc ask(struct cli *cli, const struct host_query *query, struct host_replies *replies,
		      const char **ret_why)
{
	enum hv_rc rc = HV_TRY_AGAIN;

	for (int i = 0; i < TRIES && rc == HV_TRY_AGAIN; i++) {
		host_replies_done(replies);
		rc = cli_query(cli, query, replies);
	}
	if (replies->result != CLIENT_ANSWERED)
		return HV_OK;
	*ret_why = rc == HV_OK ? replies->at[0].text : replies->response->text;
	if (rc == HV_OK)
		return replies->at[0].rc;
	/* Where clusterd does not take the query, it has the better answer to the command itself. */
	return rc == HV_TRY_AGAIN || rc == HV_FAILED ? rc : HV_OK;
}

static enum hv_rc warn(struct cli *cli, const char *why)
{
	cli_notice(cli, NOTICE_NOT_CHECKED,
		   "it is not known whether another VM needs this VM's disks: %s", why);
	return HV_OK;
}

/* hypervisord is busy with other queries, or is being started again. */
static bool is_passing(enum hv_rc rc)
{
	return rc == HV_LIMIT || rc == HV_TRY_AGAIN || rc == HV_UNCERTAIN;
}

enum hv_rc write_check_add(struct cli *cli, const Hv__VmAdd *add, enum added_vm what)
{
	const bool runs = what == ADDED_RUNNING;
	Hv__AddCheck check = HV__ADD_CHECK__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_ADD_CHECK, .request = &check.base, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	uint64_t end = mono_ms() + PATIENCE_MS;
	const char *why = "";
	enum hv_rc rc;

	check.xml = add->xml;
	check.name = add->name;
	check.starts = add->started && !runs;
	check.checks_format = what == ADDED_NEW && !cli->options.force;
	do {
		rc = ask(cli, &query, &replies, &why);
	} while (is_passing(rc) && pause_within(PAUSE_MS, end));
	if (replies.result != CLIENT_ANSWERED)
		return cli_query_report(cli, &replies);
	if (rc == HV_OK)
		return HV_OK;
	if (rc == HV_REFUSED || rc == HV_BAD_INPUT)
		return cli_fail(cli, rc, NULL, "not added: %s", why);
	if (runs || cli->options.force)
		return warn(cli, why);
	return cli_fail(
	    cli, HV_REFUSED,
	    SAME_COMMAND " later or on another host, or with " OPT(
		"--force") " if no other VM needs these disks",
	    "not added, because its disks cannot be compared with those of other VMs: %s", why);
}

static enum hv_rc refuse_older_disk(struct cli *cli, const char *done, const char *why)
{
	return cli_fail(cli, HV_REFUSED,
			QUOTED_CMD("hvcluster vm edit") " to use that image" COMMA_OR OPT(
			    "--ignore-images") " to give it up",
			"not %s: %s", done, why);
}

static enum hv_rc check_or_warn(struct cli *cli, const char *vm, const struct host_query *query,
				bool *ret_late)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", vm);
	const char *why = "";

	if (rc != HV_OK)
		return rc;
	rc = ask(cli, query, &replies, &why);
	if (ret_late)
		*ret_late = rc == HV_TIMEOUT;
	if (replies.result != CLIENT_ANSWERED)
		return cli_query_report(cli, &replies);
	if (rc == HV_REFUSED)
		return cli_fail(cli, rc, NULL, "not started: %s", why);
	if (rc == HV_EXISTS && !cli->options.ignore_images)
		return refuse_older_disk(cli, "started", why);
	return rc == HV_OK || rc == HV_EXISTS ? HV_OK : warn(cli, why);
}

enum hv_rc write_check_start(struct cli *cli, const char *vm, bool *ret_late)
{
	const struct host_query query = {.kind = HV_QUERY_START_CHECK, .vm = vm, .quiet = true};

	return check_or_warn(cli, vm, &query, ret_late);
}

char *write_check_newer_image(struct cli *cli, const char *vm)
{
	const struct host_query query = {.kind = HV_QUERY_START_CHECK, .vm = vm, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	const char *why = "";

	return ask(cli, &query, &replies, &why) == HV_EXISTS ? hv_xstrdup(why) : NULL;
}

bool write_check_image_forbids(struct cli *cli, const char *vm)
{
	const struct host_query query = {
	    .kind = HV_QUERY_START_CHECK, .vm = vm, .only_reads = true, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	const char *why = "";

	return ask(cli, &query, &replies, &why) != HV_OK;
}

void write_check_warn_of_image(struct cli *cli, const char *vm, const char *found)
{
	cli_notice(cli, NOTICE_COMMAND_WARNING, "VM %s may have too old a disk: %s", vm, found);
}

enum hv_rc write_check_latest(struct cli *cli, const char *vm, const char *done)
{
	const bool asks = !cli->options.ignore_images && hv_name_valid(vm);
	_cleanup_free_ char *found = asks ? write_check_newer_image(cli, vm) : NULL;

	if (found && write_check_image_forbids(cli, vm))
		return refuse_older_disk(cli, done, found);
	if (found)
		write_check_warn_of_image(cli, vm, found);
	return HV_OK;
}

enum hv_rc write_check_copy(struct cli *cli, const char *vm)
{
	const struct host_query query = {.kind = HV_QUERY_START_CHECK, .vm = vm, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	const char *why = "";
	enum hv_rc rc = ask(cli, &query, &replies, &why);

	if (replies.result != CLIENT_ANSWERED)
		return cli_query_report(cli, &replies);
	if (rc == HV_REFUSED || rc == HV_EXISTS)
		return cli_fail(cli, HV_REFUSED, NULL,
				"VM %s cannot become a replica, whose disks are written to as by a "
				"start: %s",
				vm, why);
	return rc == HV_OK ? rc : warn(cli, why);
}

enum hv_rc write_check_template(struct cli *cli, const char *vm)
{
	const struct host_query query = {
	    .kind = HV_QUERY_START_CHECK, .vm = vm, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", vm);
	const char *why = "";

	if (rc != HV_OK)
		return rc;
	ask(cli, &query, &replies, &why);
	if (replies.result != CLIENT_ANSWERED)
		return cli_query_report(cli, &replies);
	for (const struct host_reply *h = replies.at; h < replies.at + replies.count; h++)
		if (h->rc == HV_REFUSED)
			return cli_fail(cli, h->rc, NULL, "on %s: %s", h->node, h->text);
	for (const struct host_reply *h = replies.at; h < replies.at + replies.count; h++)
		if (h->rc != HV_OK)
			cli_notice(cli, NOTICE_NOT_CHECKED,
				   "%s was not searched for the disks of removed thin clones: %s",
				   h->node, h->text);
	return HV_OK;
}

enum hv_rc write_check_overlay(struct cli *cli, const Hv__VmOverlay *overlay)
{
	Hv__AddCheck check = HV__ADD_CHECK__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_ADD_CHECK, .request = &check.base, .quiet = true};

	check.name = overlay->name;
	check.overlays = overlay->files;
	check.n_overlays = overlay->n_files;
	return check_or_warn(cli, overlay->name, &query, NULL);
}
