/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica test: a clone of the copy that reaches no network, or only private ones. */
#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/dry_run.h"
#include "cli/replica/replicas.h"
#include "cli/vm/new_vm.h"
#include "proto/storage_kind.h"

#include <fnmatch.h>
#include <libgen.h>
#include <unistd.h>

#define SUFFIX "-test"
#define TOKEN_LEN 8 /* of the digits in the name of a VM's folder and images */

/* A site that only keeps copies may lack the setting vm_folder. NULL: the copy has no file. */
static enum hv_rc folder_beside_copy(struct cli *cli, char **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &r);

	for (size_t i = 0; rc == HV_OK && !*ret && i < r->disk_list->n_disks; i++) {
		Hv__DiskInfo *d = r->disk_list->disks[i];
		char *folder;

		if (!d->own_file || *d->source != '/')
			continue;
		/* At the VM's first site its disk may lie right in the storage. */
		folder = dirname(d->source);
		*ret = hv_xstrdup(storage_is_vm_folder(folder) ? dirname(folder) : folder);
	}
	return rc;
}

static enum hv_rc check_testable(struct cli *cli, const Hv__ReplicaInfo *r)
{
	_cleanup_free_ char *end = hv_xasprintf("hvcluster replica test %s --end", r->name);
	_cleanup_free_ char *there = hv_xasprintf("the same command at site %s", r->site);

	if (*r->test_vm)
		return cli_fail(cli, HV_EXISTS, end, "VM %s is being tested already, as VM %s",
				r->name, r->test_vm);
	if (!replica_has_role(r, "copy"))
		return cli_fail(
		    cli, HV_REFUSED, there,
		    "only a replica can be tested, and the role of VM %s at this site is %s",
		    r->name, r->role);
	if (!r->whole)
		return cli_fail(cli, HV_TRY_AGAIN, "hvcluster replica list",
				"the first sync of VM %s is not complete yet", r->name);
	return HV_OK;
}

static char *test_name(const char *copy)
{
	return hv_xasprintf("%.*s" SUFFIX, (int)(HV_NAME_MAX - strlen(SUFFIX)), copy);
}

static enum hv_rc begin_test(struct cli *cli, const Hv__ReplicaInfo *r)
{
	const struct new_vm vm = {"clone", "cloned", cli->args[0], true, .tests_replica = true};
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_free_ char *folder = NULL;
	enum hv_rc rc = check_testable(cli, r);

	spec->name = test_name(r->name);
	spec->isolated = true;
	if (rc == HV_OK && !cli->options.folder) {
		rc = folder_beside_copy(cli, &folder);
		cli->options.folder = folder;
	}
	if (rc == HV_OK)
		rc = new_vm_begin(cli, &vm, spec);
	cli->options.folder = NULL;
	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, DIM,
			   "  it has %s; look at it: hvcluster vm console %s (or vm "
			   "screenshot, vm info, vm exec)\n"
			   "  end the test: hvcluster replica test %s --end\n",
			   cli->options.nets.count ? "only the networks of --net" : "no network",
			   spec->name, r->name);
	return rc;
}

/* A guest whose disks are thrown away need not shut down. */
static enum hv_rc switch_off(struct cli *cli, char *name)
{
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", name);
	const struct request_words words = {subject, "switched off", "hvcluster vm list", NULL,
					    NULL};
	_cleanup_response_ Hv__ControlResponse *sent = NULL, *ended = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;
	enum hv_rc rc;

	stop.name = name;
	stop.force = true;
	command.body_case = HV__COMMAND__BODY_VM_STOP;
	command.vm_stop = &stop;
	rc = cli_send(cli, &command, &words, &sent);
	return sent && sent->command->op ? cli_wait_op(cli, sent->command->op, &words, &ended) : rc;
}

/* The test's folder and images are named after `token`, its VM's UUID (hypervisor/vm_files/plan.c). */
static bool is_named_after(const Hv__DiskInfo *d, const char *token)
{
	_cleanup_free_ char *disk =
	    *d->source == '/'
		? hv_xasprintf("*-%.8s" VM_FOLDER_SUFFIX "/%s.qcow2", token, d->target)
		: hv_xasprintf("*-%.8s-%s", token, d->target);
	_cleanup_free_ char *seed = hv_xasprintf("*-%.8s[-.]*seed.iso", token);

	return fnmatch(d->readonly ? seed : disk, d->source, 0) == 0;
}

/* Release 0.17.0 named a test's files after random digits. Returns those of the first disk, or NULL. */
static const char *old_token(const Hv__DiskListResponse *test)
{
	const char *name = "", *token = NULL;

	for (size_t i = 0; !*name && i < test->n_disks; i++)
		if (test->disks[i]->own_file && !test->disks[i]->readonly)
			name = test->disks[i]->source;
	for (const char *at = strstr(name, SUFFIX "-"); at; at = strstr(at + 1, SUFFIX "-"))
		token = at + strlen(SUFFIX "-");
	return token && strspn(token, "0123456789abcdef") == TOKEN_LEN ? token : NULL;
}

/* Another test's folder lacks this VM's mark. A disk that was attached and then moved is not in the copy. */
static bool is_made_by_old_test(const Hv__DiskInfo *d, const char *uuid, const char *token,
				const Hv__DiskListResponse *copy)
{
	_cleanup_free_ char *path = hv_xstrdup(d->source);
	_cleanup_free_ char *mark = hv_xasprintf("%s/" VM_FOLDER_MARK "%s", dirname(path), uuid);

	if (!token || !is_named_after(d, token) || (*d->source == '/' && access(mark, F_OK) != 0))
		return false;
	for (size_t i = 0; i < copy->n_disks; i++)
		if (strcmp(copy->disks[i]->target, d->target) == 0)
			return true;
	return false;
}

/* The copy may have been renamed too, but the test's disks have the name that the test gave. */
static bool is_renamed(const char *name, const char *copy, const Hv__DiskListResponse *disks)
{
	_cleanup_free_ char *given = test_name(copy),
			    *in_path = hv_xasprintf("*/%s-????????[-.]*", name);

	for (size_t i = 0; text_ends(name, SUFFIX) && i < disks->n_disks; i++)
		if (fnmatch(in_path, disks->disks[i]->source, 0) == 0)
			return false;
	return strcmp(name, given) != 0;
}

/* These show that somebody means to keep the VM. */
static enum hv_rc check_not_kept(struct cli *cli, const Hv__VmInfo *vm, bool renamed)
{
	_cleanup_free_ char *hint = hv_xasprintf(
	    CMD("hvcluster vm remove %s --stop --delete-disks") ", which ends the test too",
	    vm->name);
	const char *sign = renamed	   ? "was renamed"
			   : vm->snapshots ? "has snapshots"
			   : *vm->replica  ? "has a replica"
					   : NULL;

	if (!sign)
		return HV_OK;
	return cli_fail(cli, HV_REFUSED, hint,
			"the test's VM %s %s, so it may still be needed; nothing was changed",
			vm->name, sign);
}

/* The end of a test asks nobody, so it may delete only what the test has made. `copy`: for an old test. */
static enum hv_rc check_disks(struct cli *cli, const Hv__ReplicaInfo *tested,
			      const Hv__ControlResponse *copy)
{
	const char *name = tested->test_vm;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_vms(cli, &l);
	const Hv__VmInfo *vm = rc == HV_OK ? lookup_vm(&l, name) : NULL;

	if (rc == HV_OK)
		rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &r);
	if (rc == HV_OK && vm)
		rc = check_not_kept(cli, vm, is_renamed(name, tested->name, r->disk_list));
	for (size_t i = 0; rc == HV_OK && i < r->disk_list->n_disks; i++) {
		const Hv__DiskInfo *d = r->disk_list->disks[i];
		_cleanup_free_ char *hint = NULL;

		if (!d->own_file || (vm && is_named_after(d, vm->uuid)))
			continue;
		if (vm && copy &&
		    is_made_by_old_test(d, vm->uuid, old_token(r->disk_list), copy->disk_list))
			continue;
		hint = hv_xasprintf(
		    QUOTED_CMD("hvcluster disk remove %s %s") " first, which keeps the disk" OR_ELSE
			QUOTED_CMD(
			    "hvcluster vm remove %s --stop --delete-disks") ", which deletes all",
		    name, d->target, name);
		return cli_fail(cli, HV_REFUSED, hint,
				"disk %s of VM %s would be deleted, and is not known to be made by "
				"the test: %s; nothing was changed",
				d->target, name, d->source);
	}
	return rc;
}

static enum hv_rc end_test(struct cli *cli, const Hv__ReplicaInfo *r)
{
	_cleanup_response_ Hv__ControlResponse *copy = NULL;
	const char *typed = cli->args[0];
	enum hv_rc rc;

	if (!*r->test_vm)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster replica list",
				"VM %s is not being tested", r->name);
	rc = r->old_test ? cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &copy) : HV_OK;
	if (rc != HV_OK)
		return rc;
	cli->args[0] = r->test_vm;
	cli->options.delete_disks = cli->options.stop_first = true;
	rc = check_disks(cli, r, copy);
	if (rc == HV_OK)
		rc = dry_run_go_on(switch_off(cli, r->test_vm));
	if (rc == HV_OK) /* the stop may have waited for a task that attached a disk */
		rc = check_disks(cli, r, copy);
	if (rc == HV_OK)
		rc = cli_delete_vm(cli);
	cli->args[0] = typed;
	return rc;
}

enum hv_rc cmd_replica_test(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = replicas_ask(cli, cli->args[0], &r);

	if (rc != HV_OK)
		return rc;
	return (cli->options.end ? end_test : begin_test)(cli, r->replica_list->vms[0]);
}
