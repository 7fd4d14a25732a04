/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * limits.h - holds a definition to its project's limits (doc/internals/rights.md). Reads only XML.
 *
 * A limit in a definition is the project's, or an administrator's own for that device or VM. A note
 * in <metadata> tells them apart, in the units of the XML:
 *
 *   <hvcluster:limits xmlns:hvcluster="urn:hvcluster:limits" iops="500" removed_inbound="1024"/>
 *
 * KEY is the project's limit when the definition was last capped, so a device with that value follows
 * the project. removed_KEY is an own limit whose device is gone, and waits for the next new device.
 */
#ifndef HV_HYPERVISOR_DEFINITION_LIMITS_H
#define HV_HYPERVISOR_DEFINITION_LIMITS_H

#include "hypervisor/xml/tree.h"
#include "proto/projects.pb-c.h"

/*
 * Gives the VM and each disk and interface the lower of the project's limit and its own one in
 * `present`, the definition that `doc` replaces or copies. A device that `present` lacks gets the
 * strictest own limit there. `present` may be NULL. Returns whether a limit in `doc` has changed.
 */
bool limits_cap(xmlDocPtr doc, xmlDocPtr present, const Hv__ProjectLimits *project);
/* The same for a malloc'ed text, which keeps its layout unless it changes. */
void limits_cap_text(char **xml, const char *present, const Hv__ProjectLimits *project);
/* Gives the definition in a memory file the limits of the VM's definition. */
void limits_copy(xmlDocPtr to, xmlDocPtr from);
void limits_drop_note(xmlDocPtr doc);

#endif
