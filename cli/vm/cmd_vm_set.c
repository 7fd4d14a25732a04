/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Attributes and locks of VMs. clusterd knows which keys there are. */
#include "cli/cli.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/vm/change.h"
#include "cli/vm/cloud_settings.h"
#include "resource/controller/vm/vm_attribute.h"

#include <jansson.h>
#include <string.h>

/* Cuts "KEY=VALUE" of the command line into a message's pair, which owns the strings. */
struct pairs {
	Hv__KeyValue pair[CLI_ARGS_MAX];
	Hv__KeyValue *list[CLI_ARGS_MAX];
	size_t n;
};

static void pairs_done(struct pairs *p)
{
	for (size_t i = 0; i < p->n; i++) {
		free(p->pair[i].key);
		free(p->pair[i].value);
	}
}

static enum hv_rc add_pair(struct cli *cli, struct pairs *p, const char *given)
{
	size_t len = strcspn(given, "=");
	Hv__KeyValue *pair = &p->pair[p->n];

	if (!len || !given[len] || len > HV_NAME_MAX)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help vm set",
				"'vm set' takes KEY=VALUE, not " SUBJECT_CUT(80), given);
	hv__key_value__init(pair);
	pair->key = hv_xstrndup(given, len);
	pair->value = hv_xstrdup(given + len + 1);
	p->list[p->n++] = pair;
	return HV_OK;
}

static enum hv_rc set_attributes(struct cli *cli, const char *done)
{
	_cleanup_(pairs_done) struct pairs p = {.n = 0};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmSet set = HV__VM_SET__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	for (size_t i = 1; rc == HV_OK && i < cli->n_args; i++)
		rc = add_pair(cli, &p, cli->args[i]);
	if (rc != HV_OK)
		return rc;
	set.name = (char *)cli->args[0];
	set.attributes = p.list;
	set.n_attributes = p.n;
	command.body_case = HV__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	return cli_change(cli, &command, "show", done);
}

/* Leaves the VM and the words of one kind in cli->args. */
static void choose_words(struct cli *cli, const char *const *words, size_t n, bool resources)
{
	memset(cli->args + 1, 0, (n - 1) * sizeof(*words));
	cli->n_args = 1;
	for (size_t i = 1; i < n; i++)
		if (change_is_resource(words[i]) == resources)
			cli->args[cli->n_args++] = words[i];
}

static enum hv_rc check_attributes(struct cli *cli)
{
	_cleanup_(pairs_done) struct pairs p = {.n = 0};
	enum hv_rc rc = HV_OK;

	for (size_t i = 1; rc == HV_OK && i < cli->n_args; i++)
		rc = add_pair(cli, &p, cli->args[i]);
	for (size_t i = 0; rc == HV_OK && i < p.n; i++) {
		const char *help = NULL;

		rc = vm_attribute_check(p.pair[i].key, p.pair[i].value, &help);
		if (rc == HV_NOT_FOUND)
			cli_fail(cli, rc, "hvcluster help vm set", "a VM has no attribute " SUBJECT,
				 p.pair[i].key);
		else if (rc != HV_OK)
			cli_fail(cli, rc, "hvcluster help vm set",
				 "%s: " SUBJECT " is not a valid value: %s", p.pair[i].key,
				 p.pair[i].value, help);
	}
	return rc;
}

/* Resources come first: their task is the part that may fail, and memory_floor depends on them. */
static enum hv_rc set_both(struct cli *cli)
{
	const Hv__VmChange change = HV__VM_CHANGE__INIT;
	const char *words[ARRAY_SIZE(cli->args)];
	size_t n = cli->n_args;
	enum hv_rc rc;

	memcpy(words, cli->args, sizeof(words));
	choose_words(cli, words, n, false);
	rc = check_attributes(cli);
	if (rc != HV_OK)
		return rc;
	cli->json_held = json_array();
	choose_words(cli, words, n, true);
	rc = dry_run_go_on(change_send(cli, &change, 1, "resources set"));
	if (rc != HV_OK)
		return json_release(cli, rc);
	choose_words(cli, words, n, false);
	rc = set_attributes(cli, "attributes set");
	/* The last document is printed, and only the resources have an operation. */
	if (json_array_size(cli->json_held) == 2)
		json_object_set(json_array_get(cli->json_held, 1), "operation",
				json_object_get(json_array_get(cli->json_held, 0), "operation"));
	if (rc != HV_OK && !dry_run_is_on())
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "the resources are changed, the attributes are not");
	return json_release(cli, rc);
}

enum hv_rc cmd_vm_set(struct cli *cli)
{
	const Hv__VmChange change = HV__VM_CHANGE__INIT;
	bool resources = change_is_resource(cli->args[1]);
	enum hv_rc rc;

	for (size_t i = 1; i < cli->n_args; i++)
		if (is_cloud_key(cli->args[i]))
			return cli_fail(cli, HV_NOT_FOUND, "hvcluster help vm cloud-init set",
					"'%.*s' is a setting of cloud-init, which needs a command "
					"without other keys",
					(int)strcspn(cli->args[i], "="), cli->args[i]);
	rc = confirm_script(cli);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 2; i < cli->n_args; i++)
		if (change_is_resource(cli->args[i]) != resources)
			return set_both(cli);
	return resources ? change_send(cli, &change, 1, "set") : set_attributes(cli, "set");
}

static enum hv_rc set_lock(struct cli *cli, const char *reason, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmLock lock = HV__VM_LOCK__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	lock.name = (char *)cli->args[0];
	lock.reason = (char *)reason;
	command.body_case = HV__COMMAND__BODY_VM_LOCK;
	command.vm_lock = &lock;
	return cli_change(cli, &command, "show", done);
}

enum hv_rc cmd_vm_lock(struct cli *cli)
{
	const char *reason = cli->args[1];

	if (!*reason || strlen(reason) > HV_NAME_MAX)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster vm lock VM backup",
				"the reason takes 1 to %d bytes in UTF-8, and this one has %zu",
				HV_NAME_MAX, strlen(reason));
	return set_lock(cli, reason, "locked");
}

enum hv_rc cmd_vm_unlock(struct cli *cli)
{
	return set_lock(cli, "", "unlocked");
}
