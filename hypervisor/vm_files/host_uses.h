/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_uses.h - what the definition in a VM's record would get of this host. Whoever can write to a
 * storage can forge a record, and must not become root by it.
 *
 * A *use* is a line of text: an element that untrusted.c does not know as harmless, or a file that
 * is no plain file within the storages. Links and the chains of images are followed.
 */
#ifndef HV_HYPERVISOR_VM_FILES_HOST_USES_H
#define HV_HYPERVISOR_VM_FILES_HOST_USES_H

#include "proto/remains.pb-c.h"

#include <stdbool.h>

/*
 * Appends to ret->host_uses those of `xml` and of its snapshots that no model of q->untrusted has.
 * ret->unchecked gets the snapshots that this host cannot judge.
 */
void host_uses_find(const Hv__RemainsQuery *q, const char *xml, Hv__Remains *ret);

#endif
