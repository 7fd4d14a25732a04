/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_use.h - compares what two definitions use of the host, apart from disks.
 *
 * An owner's copy, restore or revert may use no more than its `model`, which an administrator has
 * allowed. Without a model (NULL) nothing is allowed.
 */
#ifndef HV_HYPERVISOR_DEFINITION_HOST_USE_H
#define HV_HYPERVISOR_DEFINITION_HOST_USE_H

#include "hypervisor/xml/tree.h"

/* Has the model a device that is connected to the same, in the same way? */
bool host_use_in_model(xmlDocPtr model, xmlNodePtr device);
/* The bridge of an <interface> such as a named network gives it, borrowed; else "". */
const char *host_use_bridge(xmlNodePtr nic);
/* Has `doc` a screen on a TCP port that the model has closed, moved, or given another password? False without a model. */
bool host_use_opens_screen(xmlDocPtr model, xmlDocPtr doc);
#define FORMER_SCREEN "a screen on the network with a former address or password"
/* Names what only `doc` uses, such as "options for QEMU" (malloc'ed); or NULL. Interfaces do not count. */
char *host_use_added(xmlDocPtr model, xmlDocPtr doc);

#endif
