/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What commands about replicated VMs share: answers, and the tasks of a test failover. */
#include "resource/controller/replica/replica.h"
#include "resource/state/level.h"

struct answer answer_no_site(const char *name)
{
	if (!hv_name_valid(name))
		return answer_no(HV_NOT_FOUND, "hvcluster site list",
				 "there is no site of that name");
	return answer_no(HV_NOT_FOUND, "hvcluster site list", "there is no site " SUBJECT, name);
}

struct answer answer_replica_role(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	_cleanup_free_ char *hint = NULL;

	if (r->role == ROLE(COPY)) {
		hint = replica_has_ended(c, r)
			   ? hv_xasprintf(
				 QUOTED_CMD(
				     "hvcluster replica failover %s") " makes it this site's VM",
				 vm->name)
			   : hv_xasprintf(SAME_COMMAND " at site %s", r->site);
		return answer_no(HV_REFUSED, hint,
				 "VM " SUBJECT " is the replica of a VM of site %s", vm->name,
				 r->site);
	}
	if (r->role == ROLE(SUPERSEDED)) {
		hint = hv_xasprintf(CMD("hvcluster replica discard %s") ", at the site whose disks "
									"are to be given up",
				    vm->name);
		return answer_no(HV_REFUSED, hint, "site %s has taken VM " SUBJECT " over", r->site,
				 vm->name);
	}
	hint = r->op ? hv_xasprintf(CMD("hvcluster replica list %s") "; " QUOTED_CMD(
					"hvcluster op cancel %llu") " calls it off",
				    vm->name, (unsigned long long)r->op)
		     : hv_xasprintf("hvcluster replica list %s", vm->name);
	return answer_no(HV_BUSY, hint, "VM " SUBJECT " is being %s site %s", vm->name,
			 r->role == ROLE(HANDING_OVER) ? "handed over to" : "taken over from",
			 r->site);
}

struct answer replica_check_test(const struct cluster *c, const Hv__VmTask *task)
{
	const struct vm *copy = cluster_vm_by_name(c, task->other);
	const struct vm *test = vm_replica(copy) ? cluster_vm(c, copy->replica->test_vm) : NULL;
	_cleanup_free_ char *hint = NULL;

	if (strcmp(task->kind, "clone") != 0 || !vm_is_replica_copy(copy))
		return answer_no(
		    HV_REFUSED, "hvcluster replica list",
		    "a test failover needs a replica; give the command at the site that has it");
	if (!test)
		return answer_ok(0);
	hint = hv_xasprintf("hvcluster replica test %s --end", copy->name);
	return answer_no(HV_EXISTS, hint, "VM " SUBJECT " is being tested already, as " SUBJECT,
			 copy->name, test->name);
}

void replica_task_begun(struct cluster *c, struct vm *vm, const Hv__VmTask *cmd)
{
	struct vm *copy = vm_find_name(c, cmd->other);

	/* The other site's word must not revive a copy whose files are being deleted. */
	if (vm_is_replica_copy(vm) && strcmp(cmd->kind, "delete") == 0)
		vm->replica->removed = true;
	if (!cmd->tests_replica || !vm_is_replica_copy(copy))
		return;
	vm->tests_replica = true;
	text_set_optional(&copy->replica->test_vm, vm->uuid);
	copy->replica->test_named = gate_open(c, GATE_TEST_NAMED);
	copy->replica->test_counted = false;
	vm_touch(c, copy);
}
