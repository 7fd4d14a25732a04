/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_guest.h - a VM's symptom: the worst of the hosts' conditions that name its guest. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_GUEST_H
#define HV_CLUSTERD_VIEWS_VIEW_GUEST_H

#include "clusterd/views/view_items.h"

struct symptom {
	const char *code, *text;
	bool fails; /* the guest does not work */
	bool past;  /* it is about a former run, perhaps on another host */
};

/* NULL: none. */
const struct symptom *view_symptom(const struct view *v, const struct vm *vm);
bool view_guest_fails(const struct view *v, const struct vm *vm);
/* Why its QEMU can be neither migrated nor shut down, in whatever state; static, or NULL. */
const char *view_why_immobile(const struct view *v, const struct vm *vm);
/*
 * The log has the VM on its host, and this host knows better. It is shown as "checking" if its QEMU
 * is gone, and as "recovering" if its host is.
 */
bool view_vm_is_dead(const struct view *v, const struct vm *vm);
enum vm_state view_vm_state(const struct view *v, const struct vm *vm);

#endif
