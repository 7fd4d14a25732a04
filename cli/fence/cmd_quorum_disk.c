/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster quorum disk add, remove: a storage decides between two hosts. */
#include "cli/await.h"
#include "cli/members/setting_up.h"

#include <string.h>

#define READY_MS                                                                                   \
	75000 /* right after a failed try, a host may take a minute to report another cause */
#define LOOK "hvcluster quorum"
#define HELP "hvcluster help quorum disk"

static const Hv__QuorumResponse *look(struct await *a)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QuorumRequest quorum = HV__QUORUM_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_QUORUM;
	request.quorum = &quorum;
	return cli_await(a, &request) ? a->answer->quorum : NULL;
}

/* `storage` "": none. */
static enum hv_rc name_storage(struct cli *cli, const char *storage)
{
	const struct request_words words = {"disk witness", *storage ? "added" : "removed", LOOK,
					    NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SettingSet set = HV__SETTING_SET__INIT;

	set.key = (char *)"disk_witness";
	set.value = (char *)storage;
	command.body_case = HV__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	return cli_send(cli, &command, &words, &response);
}

static enum hv_rc show(struct await *a)
{
	const Hv__QuorumResponse *q = a->answer->quorum;

	progress_clear(&a->progress);
	if (a->cli->options.json) {
		json_show(a->cli, a->answer, json_of(&q->base), false);
	} else if (*q->disk) {
		out_printf(&a->cli->out, PLAIN, "disk witness %s: ready\n", q->disk);
		setup_say_protection(a->cli, true);
	} else {
		out_printf(&a->cli->out, PLAIN, "disk witness: removed\n");
		setup_say_protection(a->cli, false);
	}
	return HV_OK;
}

/* Returns why it is not ready (malloc'ed), or NULL. */
static char *await_ready(struct await *a)
{
	_cleanup_free_ char *why = hv_xstrdup("clusterd does not answer");
	bool is_new = false; /* a fault that is there at once may be that of an earlier try */

	for (const Hv__QuorumResponse *q; (q = look(a));) {
		bool fails = strcmp(q->disk_state, "failing") == 0;

		if (strcmp(q->disk_state, "ready") == 0)
			return NULL;
		free(why);
		why = hv_xstrdup(*q->disk ? q->disk_text : "it was removed meanwhile");
		if (fails ? is_new : strcmp(q->disk_state, "starting") != 0)
			break;
		is_new = !fails;
		await_step(a, "the hosts try the storage");
	}
	progress_clear(&a->progress);
	return steal_ptr(why);
}

static enum hv_rc add(struct await *a, const char *storage)
{
	const char *present = a->answer->quorum->disk;
	_cleanup_free_ char *why = NULL;
	struct cli *cli = a->cli;
	bool had = *present;
	enum hv_rc rc = cli_check_name(cli, "storage", storage);

	if (rc == HV_OK && had && strcmp(present, storage) != 0)
		return cli_fail(cli, HV_EXISTS, "hvcluster quorum disk remove",
				"storage " SUBJECT " is the disk witness already", present);
	if (rc == HV_OK && !had)
		rc = name_storage(cli, storage);
	if (rc != HV_OK)
		return rc;
	why = await_ready(a);
	if (!why)
		return show(a);
	if (had)
		return cli_fail(cli, HV_FAILED, LOOK,
				"the disk witness " SUBJECT " is not ready: %s", storage, why);
	rc = name_storage(cli, "");
	if (rc != HV_OK)
		return rc;
	return cli_fail(cli, HV_REFUSED, HELP,
			SUBJECT " cannot be the disk witness: %s; the cluster has none", storage,
			why);
}

static enum hv_rc take_away(struct await *a)
{
	enum hv_rc rc;

	if (!*a->answer->quorum->disk)
		return cli_fail(a->cli, HV_NOT_FOUND, LOOK, "the cluster has no disk witness");
	rc = name_storage(a->cli, "");
	if (rc != HV_OK)
		return rc;
	for (const Hv__QuorumResponse *q; (q = look(a));)
		if (strcmp(q->disk_state, "ending") != 0)
			return show(a);
	return await_fail(a, "a host still relies on the disk witness: keep its storage on");
}

enum hv_rc cmd_quorum_disk(struct cli *cli)
{
	_cleanup_await_ struct await a = {.cli = cli,
					  .what = "the disk witness",
					  .hint = LOOK,
					  .limit_ms = READY_MS,
					  .takes_stale = true};
	bool adds = strcmp(cli->args[0], "add") == 0 && cli->n_args == 2;

	if (!adds && (strcmp(cli->args[0], "remove") != 0 || cli->n_args != 1))
		return cli_fail(cli, HV_USAGE, HELP,
				"write 'quorum disk add STORAGE' or 'quorum disk remove'");
	if (!look(&a))
		return await_fail_look(&a);
	return adds ? add(&a, cli->args[1]) : take_away(&a);
}
