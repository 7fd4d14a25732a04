/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_type.h - gives a VM a version of its machine type that all hosts have. */
#ifndef HV_CLUSTERD_REQUESTS_MACHINE_TYPE_H
#define HV_CLUSTERD_REQUESTS_MACHINE_TYPE_H

#include "resource/state/cluster.h"

/*
 * Replaces *xml, a field of a message, if its type has no version. The version is that of `former`
 * (the definition before an edit, or NULL), else the newest one. Nothing changes while a host has not
 * said what it has.
 */
void machine_type_pin(const struct cluster *c, char **xml, const char *former);
/*
 * Adds the version that a VM without one runs with to *changes (definition/changes.h), which may be
 * NULL. Not if a host lacks that version: the VM could not fail over to it any more.
 */
void machine_type_keep(const struct cluster *c, const struct vm *vm, const char *devices,
		       char **changes);

#endif
