/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan_seal.h - proves that a host has planned a new or restored VM, and that nobody has changed the plan.
 *
 * An owner's plan passes through his worker, and domain XML is worth root. So query-relay seals it with a
 * key that only clusterd and its relays have.
 */
#ifndef HV_BASE_PLAN_SEAL_H
#define HV_BASE_PLAN_SEAL_H

#include "base/base.h"
#include "proto/vmfiles.pb-c.h"

/* Random, and the same until this process ends. */
ProtobufCBinaryData plan_seal_key(void);
/* Sets files->seal. `xml` counts unless the files have a replacement, which has its own. */
void plan_seal(ProtobufCBinaryData key, const char *xml, Hv__VmFiles *files);
/* With this process's key. The flags of the command line may have changed since. */
bool plan_seal_holds(const char *xml, const Hv__VmFiles *files);

#endif
