/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * need_question.h - "who else needs these files?", for the steps of tasks that delete a file, merge
 * into one or attach one for writing. The host answers before the step: hypervisor/vm_files/need.c.
 *
 * The caller adds the host's storages (need_storages.h).
 * The question lists what all VMs keep, so it goes with the job and never into the log.
 */
#ifndef HV_CLUSTERD_REQUESTS_NEED_QUESTION_H
#define HV_CLUSTERD_REQUESTS_NEED_QUESTION_H

#include "clusterd/requests/kept_cache.h"
#include "proto/vmfiles.pb-c.h"

/*
 * For the present step of the VM's task. The caller frees *ret, which is NULL if the step endangers
 * no file. False: not yet, call again in the next turn.
 */
bool need_question(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
		   Hv__NeedQuestion **ret);
/*
 * The same for a VM that is about to write to its disks: `vm` before its start, or else `add`,
 * which may be about overlays. Images that no VM has count only for a new VM that starts. The
 * cluster's own starts do not ask: a failover must not wait for other storage.
 * The question of a new VM has no `others`: query-relay adds those of kept_cache_records().
 */
bool need_question_of_writer(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			     const Hv__AddCheck *add, Hv__NeedQuestion **ret);
/*
 * For work that takes a stopped VM's disks as its latest data. After an array's rollback a merged
 * overlay may lie on them again; only that answer counts, HV_EXISTS. Only VMs on a shared LUN are asked
 * about: in a folder such an image is usually another tool's linked clone.
 */
bool need_question_of_reader(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			     Hv__NeedQuestion **ret);
/* For all hosts, before a template ends: only each can search its own storages for clones. */
bool need_question_of_template(struct kept_cache *cache, const struct cluster *c,
			       const struct vm *vm, Hv__NeedQuestion **ret);
/* One VM's part of kept_cache_records(); NULL: it has gone. The caller frees. */
ProtobufCBinaryData need_question_record(const char *uuid, const struct vm *vm,
					 const struct kept_list *kept);
/* Adds what each VM keeps to `others`, after kept_cache_fill(). */
void need_question_add_vms(const struct kept_cache *cache, const struct cluster *c,
			   Hv__NeedQuestion *q);
void need_question_add_vm(Hv__NeedQuestion *q, const struct vm *vm, const struct kept_list *kept);

#endif
