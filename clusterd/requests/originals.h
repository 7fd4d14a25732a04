/* SPDX-License-Identifier: GPL-2.0-or-later */
/* originals.h - commands and views for a VM on another product's files (hypervisor/definition/originals.h). */
#ifndef HV_CLUSTERD_REQUESTS_ORIGINALS_H
#define HV_CLUSTERD_REQUESTS_ORIGINALS_H

#include "clusterd/requests/command.h"
#include "hypervisor/xml/tree.h"
#include "proto/control.pb-c.h"

/* The VM's present definition; NULL: no disk has an original. `vm` may be NULL. */
xmlDocPtr originals_definition(const struct vm *vm);
/*
 * Refuses a command after which an overlay would be used without the note that protects its original.
 * `disk` NULL: any disk counts.
 */
enum hv_rc originals_refuse(const struct vm *vm, const char *disk, struct command_plan *plan);
/* Refuses a new definition `xml` in which a disk has lost that note, or is gone. */
enum hv_rc originals_refuse_edit(const struct vm *vm, const char *xml, struct command_plan *plan);
/* Why no host can read an original of this running VM, malloc'ed; or NULL. `vm` may be NULL. */
char *originals_out_of_reach(const struct cluster *c, const struct vm *vm);
/* Refuses to end the QEMU of such a VM, which may have the last copy. So has one whose disk file was replaced. */
enum hv_rc originals_refuse_stop(const struct cluster *c, const struct vm *vm,
				 struct command_plan *plan);
/* The same for a command that would stop such a VM as a side effect, as through a rule. */
enum hv_rc originals_refuse_effects(const struct cluster *c, const Hv__Effects *all,
				    struct command_plan *plan);
/* The same after a failed trial: each VM counts that a command on `subject`, or on no VM, may reach. */
enum hv_rc originals_refuse_untried(const struct cluster *c, const char *subject,
				    struct command_plan *plan);
/* The same for a restore in place whose definition `xml` leaves a disk on its original. */
enum hv_rc originals_refuse_replace(const struct cluster *c, const struct vm *vm, const char *xml,
				    struct command_plan *plan);
/* Refuses a read-only disk or a medium that is a VM's original: libvirt would change its owner. */
enum hv_rc originals_refuse_use(const struct cluster *c, const char *xml,
				struct command_plan *plan);
void originals_show(const struct vm *vm, Hv__VmShowResponse *show);

#endif
