/* SPDX-License-Identifier: GPL-2.0-or-later */
/* judge_priv.h - what the judge's files share. */
#ifndef HV_SETUP_CHECK_JUDGE_PRIV_H
#define HV_SETUP_CHECK_JUDGE_PRIV_H

#include "setup/check/judge.h"

static inline const char *node_name(const struct survey *s, size_t i)
{
	return s->plan->nodes[i]->name;
}

/* The index of the item that agrees with the most others; of equals the first. NULL items are skipped. */
size_t judge_reference(const void *const items[HV_MAX_NODES],
		       bool (*agree)(const void *a, const void *b));

void judge_corosync(const struct survey *s, Hv__CheckReport *r);
void judge_invalid_conf(const char *name, const char *why, Hv__CheckReport *r);
void judge_network(const struct survey *s, Hv__CheckReport *r);
void judge_storage(const struct survey *s, Hv__CheckReport *r);
void judge_new_storage(const char *name, const Hv__StorageFacts *facts, const char *member_name,
		       const Hv__StorageFacts *member, Hv__CheckReport *r);

#endif
