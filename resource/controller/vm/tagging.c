/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/tagging.h"

#include "proto/tags.h"
#include "resource/controller/backup/backup.h"
#include "resource/state/journal.h"

bool attribute_is_tags(const char *key)
{
	return strcmp(key, "tags") == 0 || strcmp(key, "tags+") == 0 || strcmp(key, "tags-") == 0;
}

bool attribute_is_label(const char *key)
{
	return attribute_is_tags(key) || strcmp(key, "notes") == 0;
}

bool attributes_are_labels(const Hv__VmSet *set)
{
	for (size_t i = 0; i < set->n_attributes; i++)
		if (!attribute_is_label(set->attributes[i]->key))
			return false;
	return true;
}

char *tags_in_play(const struct cluster *c, const Hv__VmSet *set)
{
	const struct vm *vm = cluster_vm_by_name(c, set->name);
	char *all = vm ? tags_union(NULL, NULL) : NULL;

	for (size_t i = 0; all && i < set->n_attributes; i++) {
		const Hv__KeyValue *pair = set->attributes[i];
		_cleanup_free_ char *given =
		    attribute_is_tags(pair->key) ? tags_parse(pair->value) : hv_xstrdup("");
		_cleanup_free_ char *before = all;
		_cleanup_free_ char *more =
		    tags_union(given, strcmp(pair->key, "tags") == 0 ? vm->tags : NULL);

		all = given ? tags_union(before, more) : NULL;
	}
	return all;
}

bool tags_concern_rules(const struct cluster *c, const Hv__VmSet *set)
{
	_cleanup_free_ char *tags = tags_in_play(c, set);

	for (size_t i = 0; i < c->n_rules; i++)
		if (c->rules[i]->tags && (!tags || tags_have_any(c->rules[i]->tags, tags)))
			return true;
	return false;
}

char *tags_after(const char *tags, const char *key, const char *value)
{
	_cleanup_free_ char *given = tags_parse(value);

	if (strcmp(key, "tags-") == 0)
		return tags_without(tags, given);
	return tags_union(strcmp(key, "tags+") == 0 ? tags : NULL, given);
}

char *tags_after_all(const char *tags, Hv__KeyValue *const *pairs, size_t n)
{
	char *list = tags_union(tags, NULL);

	for (size_t i = 0; i < n; i++) {
		_cleanup_free_ char *before = attribute_is_tags(pairs[i]->key) ? list : NULL;

		if (before)
			list = tags_after(before, pairs[i]->key, pairs[i]->value);
	}
	return list;
}

struct answer tagging_check(struct cluster *c, struct vm *vm, Hv__KeyValue *const *pairs, size_t n)
{
	_cleanup_free_ char *tags = tags_after_all(vm->tags, pairs, n), *why = NULL;

	if (strlen(tags) > TAGS_MAX)
		return answer_no(HV_LIMIT, "fewer or shorter tags",
				 "the tags of VM " SUBJECT " would have more than %u characters",
				 vm->name, TAGS_MAX);
	why = tag_rules_object(c, vm, tags);
	if (why)
		return answer_no(HV_REFUSED,
				 "other tags, or other rules: " CMD("hvcluster rule list"), "%s",
				 why);
	return answer_ok(0);
}

/* A tag is taken away more easily than a job, so the end of a VM's backups is an alert. */
static void leave_jobs(struct cluster *c, struct vm *vm, const char *former)
{
	const struct backup_job *left = NULL;
	_cleanup_free_ char *cause = NULL;
	bool covered = false;

	for (size_t i = 0; i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];

		if (backup_job_covers(job, vm)) {
			covered = true;
		} else if (backup_job_would_cover(job, vm, former)) {
			backup_job_release(c, job, vm);
			left = job;
		}
	}
	if (!left || covered)
		return;
	cause = hv_xasprintf("its new tags take it out of job %s, and no other job covers it; its "
			     "restore points stay",
			     left->name);
	journal(c, SEV_WARNING, "vm", vm->name, "backup", "no job", cause);
}

bool vm_set_tags(struct cluster *c, struct vm *vm, const char *tags)
{
	_cleanup_free_ char *former = NULL;
	const struct peer_site *site;

	if (strcmp(tags, vm->tags ? vm->tags : "") == 0)
		return false;
	former = vm->tags;
	vm->tags = *tags ? hv_xstrdup(tags) : NULL;
	vm_touch(c, vm);
	if (!site_tag_find(c, vm->tags, &site) && site_tag_find(c, former, &site))
		vm->replica_declined = false;
	leave_jobs(c, vm, former);
	tag_rules_follow(c, vm);
	return true;
}
