/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm rename`: a task without a job, done in the entry that begins it. Files keep their names. */
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/firewall.h"

static const struct task_step steps[] = {{.name = "rename"}}; /* never entered */

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	const Hv__VmRename *rename = data;
	const struct firewall_group *user = firewall_naming_vm(c, NULL, vm->name);

	if (!user && vm->project)
		user = firewall_naming_vm(c, vm->project, vm->name);
	if (cluster_vm_by_name(c, rename->name))
		return answer_no(HV_EXISTS, "hvcluster vm list",
				 "there is a VM " SUBJECT " already", rename->name);
	if (user)
		return answer_no(
		    HV_REFUSED, "change that rule first: " CMD("hvcluster help firewall set"),
		    "a rule of firewall group %s names VM " SUBJECT, user->name, vm->name);
	if (!hv_name_valid(rename->name) || !*rename->xml || strlen(rename->xml) > HV_XML_MAX ||
	    rename->former_xml_sum.len != CONTENT_NAME_LEN)
		return answer_no(HV_BAD_INPUT, NULL, "the request to rename a VM is malformed");
	if (vm->n_sought || vm->stale_ops)
		return answer_no(HV_BUSY, "hvcluster status",
				 "VM " SUBJECT " may still run on a host", vm->name);
	if (memcmp(rename->former_xml_sum.data, vm->xml->name, CONTENT_NAME_LEN) != 0)
		return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again",
				 "VM " SUBJECT " was changed meanwhile", vm->name);
	return answer_ok(0);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmRename *rename = task_data(vm, &hv__vm_rename__descriptor);

	content_unref(vm->xml);
	vm->xml = content_new(rename->xml, strlen(rename->xml));
	vm_set_name(c, vm, rename->name);
	return TASK_END;
}

const struct task_kind task_rename = {
    .name = "rename",
    .flags = TASK_NEEDS_STOPPED,
    .data = &hv__vm_rename__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .admit = admit,
    .begin = begin,
};
