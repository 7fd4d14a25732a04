/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_rules.h - each kind's own rules for `storage add`: its gate, its place and its source. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_RULES_H
#define HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_RULES_H

#include "resource/controller/answer.h"
#include "resource/state/level.h"

enum gate storage_rules_gate(enum storage_kind kind);
struct answer storage_rules_check(const struct cluster *c, enum storage_kind kind,
				  const Hv__StorageAdd *cmd);
/* May the storage get another source while this VM uses it? */
struct answer storage_rules_check_new_source(const struct storage *s, const struct vm *vm);
/* Refuses to take the storage from a host with claims on it (lun.h). `next` NULL: it is removed. */
struct answer storage_rules_check_claims(const struct cluster *c, const char *name,
					 const struct storage *next);

#endif
