/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * comparison.h - the effects of a trial's commands: the difference between its two settled copies.
 *
 * PURE. Each topic of proto/effect_list.h has a function compare_NAME(), which calls comparison_add().
 * The functions that need XML or a view are in clusterd/effects/.
 */
#ifndef HV_RESOURCE_EFFECTS_COMPARISON_H
#define HV_RESOURCE_EFFECTS_COMPARISON_H

#include "proto/effect_list.h"
#include "proto/forecast.pb-c.h"
#include "resource/forecast/trial.h"

struct comparison {
	const struct trial *trial;
	const struct cluster *before, *after;
	const Hv__ForecastTrial *question; /* set by the caller, after comparison_begin() */
	/* private: */
	uint32_t asked_of_all, not_computed;
	struct set asked_of_vms, groups;
};

/* Only `kind` is needed. The texts are copied. */
struct found_effect {
	enum effect_kind kind;
	const char *vm, *object, *detail;
	uint64_t bytes;
	enum { ASKED_BY_ROW, ASKED, UNASKED } asked;
};

/* `t` has settled. */
void comparison_begin(struct comparison *cmp, const struct trial *t);
/* Effects that differ only in their VM and their bytes become one. */
void comparison_add(struct comparison *cmp, struct found_effect found);
void comparison_gives_up(struct comparison *cmp, enum effect_topic topic);
/* All effects with all their VMs, not yet worded; the unasked ones first. The caller frees. */
Hv__Effects *comparison_end(struct comparison *cmp);

/* Each VM that both copies have, as `was` and `is`, by its name before. */
#define EACH_KEPT_VM(cmp, was, is)                                                                 \
	for (size_t i_ = 0; i_ < cluster_vm_count((cmp)->before); i_++)                            \
		for (const struct vm *was = cluster_vm_at((cmp)->before, i_),                      \
				     *is = cluster_vm((cmp)->after, (was)->uuid);                  \
		     (is); (is) = NULL)

#define X(NAME, name, words) void compare_##name(struct comparison *cmp);
EFFECT_TOPICS(X)
#undef X

/* scope.c: the topics in which a real command may have effects beyond what it asks for. Cheap. */
uint32_t effects_beyond(const struct cluster *c, const Hv__Command *cmd);

#endif
