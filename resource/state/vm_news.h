/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_news.h - which VMs have changed lately, so that an index need not look at all. Derived. PURE. */
#ifndef HV_RESOURCE_STATE_VM_NEWS_H
#define HV_RESOURCE_STATE_VM_NEWS_H

#include "resource/state/cluster.h"

/* Equal for two states whose VMs are equal. */
uint64_t vm_news_stamp(const struct cluster *c);
/* The number of changes since the state had this stamp. False: too many, or it never had. */
bool vm_news_since(const struct cluster *c, uint64_t stamp, size_t *ret_count);
/* The UUID of a VM that has come, changed or gone. The latest has the age 0. */
const char *vm_news_at(const struct cluster *c, size_t age);

/* Before vm->hash becomes `hash`, which is 0 for a VM that goes. */
void vm_news_note(struct cluster *c, const struct vm *vm, uint64_t hash);

#endif
