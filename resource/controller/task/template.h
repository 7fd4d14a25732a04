/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * template.h - templates: VMs that never start, so that thin clones can lie on their disks.
 *
 * PURE. The state does not list the clones. Before a template is deleted or becomes a VM again, a
 * host looks for other users of its files, and so also finds the disks of removed clones.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_TEMPLATE_H
#define HV_RESOURCE_CONTROLLER_TASK_TEMPLATE_H

#include "resource/controller/task/task_kind.h"

/* Refuses the commands that would start a template, or put it into other hands. */
struct answer template_guard(const struct cluster *c, const Hv__Command *cmd);
/* Refuses all tasks of a template but those that are known to leave its disks alone. */
struct answer template_check_task(const struct vm *vm, const struct task_kind *kind,
				  const void *data);

#endif
