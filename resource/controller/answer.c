/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/answer.h"

#include "proto/granted.h"
#include "resource/placement/backup_host.h"
#include "resource/state/project.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct answer answer_ok(hv_op_id op)
{
	return (struct answer){.rc = HV_OK, .op = op};
}

struct answer answer_no(enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL, *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	worded = wording_vformat(fmt, ap);
	va_end(ap);
	text = wording_plain(worded);
	return (struct answer){.rc = rc,
			       .text = hv_xstrndup(text, HV_TEXT_MAX),
			       .hint = wording_plain(hint),
			       .wording = wording_new(worded, hint)};
}

void answer_drop_hint(struct answer *a)
{
	free(steal_ptr(a->hint));
	wording_drop(&a->wording);
}

struct answer answer_no_project(const char *name)
{
	return answer_no(HV_NOT_FOUND, "hvcluster project list", "there is no project " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

struct answer answer_no_vm(const char *name)
{
	if (!hv_name_valid(name))
		return answer_no(HV_NOT_FOUND, "hvcluster vm list", "there is no VM of that name");
	return answer_no(HV_NOT_FOUND, "hvcluster vm list", "there is no VM " SUBJECT, name);
}

struct answer answer_no_node(const char *name)
{
	if (!hv_name_valid(name))
		return answer_no(HV_NOT_FOUND, "hvcluster host list",
				 "there is no host of that name");
	return answer_no(HV_NOT_FOUND, "hvcluster host list", "there is no host " SUBJECT, name);
}

struct answer answer_going(const struct node *n)
{
	return answer_no(HV_REFUSED, n->off_order ? "hvcluster startup" : "hvcluster status",
			 "host " SUBJECT " is going down already", n->name);
}

struct answer answer_disarmed(const struct cluster *c)
{
	if (site_text(c))
		return answer_no(HV_REFUSED, "hvcluster startup", "%s", site_text(c));
	return answer_no(HV_REFUSED, "hvcluster arm",
			 "the cluster is disarmed, and begins nothing until it is armed");
}

struct answer answer_closed(uint32_t level, const char *what)
{
	return answer_no(HV_REFUSED, "hvcluster upgrade",
			 "%s needs level %u: upgrade every host, then finish the upgrade", what,
			 level);
}

static struct answer answer_filling(const struct vm *vm)
{
	_cleanup_free_ char *ways_out = backup_fill_ways_out(vm);
	_cleanup_free_ char *hint =
	    hv_xasprintf(CMD("hvcluster op show %llu --wait") "; to give its disks up, %s",
			 (unsigned long long)vm->task->op, ways_out);

	return answer_no(HV_BUSY, hint,
			 "VM " SUBJECT " needs its backup until its task has ended: %s", vm->name,
			 vm->task->summary);
}

struct answer answer_held(const struct vm *vm)
{
	char hint[128];

	if (vm_fills(vm))
		return answer_filling(vm);
	if (vm_in_task(vm)) {
		unsigned long long op = vm->task ? vm->task->op : vm->held_by_task;

		/* A move can take hours. */
		if (vm->task && strcmp(vm->task->kind, "move") == 0)
			snprintf(hint, sizeof(hint),
				 CMD("hvcluster op show %llu --wait")
				     OR_ELSE CMD("hvcluster op cancel %llu"),
				 op, op);
		else
			snprintf(hint, sizeof(hint), "hvcluster op show %llu --wait", op);
		return answer_no(HV_BUSY, hint, "VM " SUBJECT " is busy: %s", vm->name,
				 vm->task ? vm->task->summary : "another VM's task uses it");
	}
	if (!vm->managed) {
		snprintf(hint, sizeof(hint), "hvcluster vm set %s managed=on", vm->name);
		return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is not managed by the cluster",
				 vm->name);
	}
	snprintf(hint, sizeof(hint), "hvcluster vm unlock %s", vm->name);
	return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is locked: %s", vm->name, vm->lock);
}

struct answer answer_copy_in_doubt(const struct vm *vm)
{
	return answer_no(
	    HV_REFUSED, SAME_WITH("--force") ", if the files were only copied or touched",
	    "the replica of VM " SUBJECT " is in doubt, because its files have other dates or data",
	    vm->name);
}

struct answer answer_disks_in_doubt(const struct vm *vm)
{
	_cleanup_free_ char *hint = NULL;

	if (vm_replica(vm) && !role_may_run(vm->replica->role))
		hint = hv_xasprintf(
		    CMD("hvcluster vm overlay %s none") ", unless another program took a snapshot "
							"in the host's last seconds",
		    vm->name);
	else if (vm->state == VM_FAILED)
		hint = hv_xasprintf(
		    CMD("hvcluster vm show %s") ", which says how to choose the disks", vm->name);
	else
		hint = hv_xasprintf(CMD("hvcluster vm start %s") ", which looks for later disks",
				    vm->name);
	return answer_no(HV_REFUSED, hint,
			 "VM " SUBJECT " has not run since its host was lost or it was restored, "
			 "so its latest disks are not certain",
			 vm->name);
}

struct answer answer_copy_taken(const struct vm *vm)
{
	return answer_no(HV_BUSY, "hvcluster replica list",
			 "VM " SUBJECT " is failing over to its replica", vm->name);
}

struct answer answer_not_listed(const struct project *p, const char *what, const char *name)
{
	_cleanup_free_ char *hint = p ? hv_xasprintf("hvcluster project show %s", p->name) : NULL;

	if (!p)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "the VM is in no project that allows the %s " SUBJECT_CUT(200),
				 what, name);
	return answer_no(HV_NOT_PERMITTED, hint, "project %s may not use the %s " SUBJECT_CUT(200),
			 p->name, what, name);
}
