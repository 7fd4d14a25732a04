/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tagging.h - what follows from a VM's tags (proto/tags.h). PURE.
 *
 * Tags and notes are the *labels* of a VM. They are attributes, and so are in its backups and follow
 * to its replica. "tags+" and "tags-" are keys that add and remove tags.
 *
 * A backup job covers a VM while it has one of the job's tags. A rule by tags has those VMs as its
 * members. A command is refused if the VM's rules would then contradict each other; a copy, whose tags
 * come from another site, is left out of such a rule instead. A replicated tag begins a replication,
 * and its removal ends none (replica/by_tag.c).
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_TAGGING_H
#define HV_RESOURCE_CONTROLLER_VM_TAGGING_H

#include "resource/controller/answer.h"

bool attribute_is_tags(const char *key);
bool attribute_is_label(const char *key);
bool attributes_are_labels(const Hv__VmSet *set);
/* The tags that an unchecked command may give or take. NULL: its VM is unknown, or a tag is malformed. The caller frees. */
char *tags_in_play(const struct cluster *c, const Hv__VmSet *set);
/* May it bring its VM into a rule, or take it out? */
bool tags_concern_rules(const struct cluster *c, const Hv__VmSet *set);

/* The list after a checked attribute, or after those of a command. The caller frees. */
char *tags_after(const char *tags, const char *key, const char *value);
char *tags_after_all(const char *tags, Hv__KeyValue *const *pairs, size_t n);
/* May the VM, which need not be in the cluster yet, get these checked attributes? */
struct answer tagging_check(struct cluster *c, struct vm *vm, Hv__KeyValue *const *pairs, size_t n);
/* False: it has this list already. */
bool vm_set_tags(struct cluster *c, struct vm *vm, const char *tags);

/* ---- tag_rules.c */
bool rule_has_vm(const struct rule *r, const struct vm *vm);
/* Why the rules cannot take the VM with these tags; NULL: they can. Changes nothing. The caller frees. */
char *tag_rules_object(struct cluster *c, struct vm *vm, const char *tags);
/* Puts the VM into the rules that its tags select, and takes it out of the others. */
void tag_rules_follow(struct cluster *c, struct vm *vm);
/* After a change of the rules: those that were left out may fit now. */
void tag_rules_retry(struct cluster *c);

#endif
