/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * start_register.h - the VMs that libvirtd may be about to create for us.
 *
 * While an entry is there, "no such domain" proves nothing. It is made before the call that creates
 * the domain and taken away after it. When the connection was lost during the call, libvirtd may
 * have taken the request and carry it out still: it was frozen, and thaws, or all of its ordinary
 * workers are busy. Ordinary requests are begun in the order in which they came, while most
 * questions have workers of their own and are answered at once. So the lost request has been begun
 * when an ordinary one that was made after the loss is answered; the entry stays until
 * START_SETTLE_US after that, which is ample for it to have become a domain that can be seen.
 * An entry is also a file, so that it outlives this process; the files are in /run and go when the
 * host goes down, as do the domains.
 * Any thread.
 */
#ifndef HV_HYPERVISOR_RUNNING_START_REGISTER_H
#define HV_HYPERVISOR_RUNNING_START_REGISTER_H

#include "base/base.h"
#include "proto/ids.h"

#define START_SETTLE_US (5 * HV_US_PER_S)

/*
 * `dir` is made if need be; files found in it count as lost calls. False: errno says why; the
 * register then works without files.
 */
bool start_register_open(const char *dir);
void start_register_begin(const char *uuid);
/* `lost`: the connection was lost during the call. */
void start_register_end(const char *uuid, bool lost);
/*
 * libvirt has answered an ordinary request that was made at `asked_us` (mono_us()): calls lost
 * before begin to settle. virConnectGetAllDomainStats() and virNodeGetCPUMap() are ordinary,
 * looking a domain up is not (`@priority` in libvirt's remote_protocol.x).
 */
void start_register_heard(uint64_t asked_us);
bool start_register_holds(const char *uuid);
/* Is the VM held, so that only the answer to an ordinary request can release it? */
bool start_register_waits(const char *uuid);
/* All VMs that are held; the caller frees *ret_uuids. */
size_t start_register_list(char (**ret_uuids)[HV_UUID_LEN + 1]);

#endif
