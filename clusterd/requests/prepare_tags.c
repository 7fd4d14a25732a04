/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_tags.h"

#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/vm_xml.h"
#include "proto/tags.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/vm_devices.h"

#include <strings.h>

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

static bool has_label(Hv__KeyValue *const *pairs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (attribute_is_label(pairs[i]->key))
			return true;
	return false;
}

bool command_has_labels(const Hv__Command *cmd)
{
	const Hv__VmAdd *add = IS(VM_ADD) ? cmd->vm_add : IS(VM_TASK) ? cmd->vm_task->create : NULL;

	return (add && has_label(add->attributes, add->n_attributes)) ||
	       (IS(VM_SET) && has_label(cmd->vm_set->attributes, cmd->vm_set->n_attributes)) ||
	       (IS(RULE_ADD) && *cmd->rule_add->tags) ||
	       (IS(BACKUP_JOB_ADD) && *cmd->backup_job_add->tags) ||
	       (IS(REPLICA_ADD) && *cmd->replica_add->tag) ||
	       (IS(REPLICA_REMOVE) && *cmd->replica_remove->tag);
}

/* Takes `more`, which may be NULL. */
static void add_sentence(char **text, char *more)
{
	_cleanup_free_ char *before = more ? *text : NULL, *sentence = more;

	if (sentence)
		*text = before ? hv_xasprintf("%s; %s", before, sentence) : steal_ptr(sentence);
}

static char *not_replicable(const struct cluster *c, const char *name, const char *xml,
			    const struct replica_settings *s)
{
	_cleanup_free_ char *fault =
	    replica_disks_fault(c, xml, s->skipped_disks, s->n_skipped_disks);

	return fault ? hv_xasprintf("VM %s GETS NO USABLE REPLICA: %s", name, fault) : NULL;
}

static char *vm_not_replicable(const struct cluster *c, const struct vm *vm,
			       const struct replica_settings *s)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	return vm_xml(vm, &xml, &len, &why) ? not_replicable(c, vm->name, xml, s) : NULL;
}

static char *replica_warning(const struct cluster *c, const struct vm *vm, const char *tags)
{
	const struct peer_site *was = NULL, *site = NULL;
	const struct site_tag *before = site_tag_find(c, vm->tags, &was);
	const struct site_tag *after = site_tag_find(c, tags, &site);

	if (!vm_replica(vm) && after && !before) {
		char *text = vm_not_replicable(c, vm, &after->settings);

		return text ? text : vm_devices_site_warning(vm, NULL);
	}
	if (!vm_replica(vm) || site == was || (site && vm_replica_at(vm, site)))
		return NULL;
	return hv_xasprintf(
	    "its replication with site %s goes on, until 'hvcluster replica remove %s'",
	    vm->replica->site, vm->name);
}

/* Is this a VM's name, and so far no VM's tag? */
static bool is_only_a_name(const struct cluster *c, const struct vm *self, const char *tag)
{
	bool name = false;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (tags_have(vm->tags, tag))
			return false;
		name |= vm != self && strcasecmp(vm->name, tag) == 0;
	}
	return name;
}

/* After `vm tag web1 web2 prod` or a misspelt `vm untag`, a job covers other VMs than was meant. */
static void warn_of_slips(const struct cluster *c, const struct vm *vm, const Hv__KeyValue *pair,
			  char **text)
{
	_cleanup_free_ char *given = attribute_is_tags(pair->key) ? tags_parse(pair->value) : NULL;

	EACH_TAG (tag, given) {
		if (strcmp(pair->key, "tags-") == 0 && !tags_have(vm->tags, tag))
			add_sentence(text, hv_xasprintf("it has no tag %s", tag));
		else if (strcmp(pair->key, "tags+") == 0 && is_only_a_name(c, vm, tag))
			add_sentence(text, hv_xasprintf("'%s' is taken as a tag, and not as a VM: "
							"write several VMs with commas",
							tag));
	}
}

char *tags_set_warning(const struct cluster *c, const struct vm *vm, const Hv__VmSet *set)
{
	_cleanup_free_ char *tags = tags_after_all(vm->tags, set->attributes, set->n_attributes);
	char *text = NULL;

	for (size_t i = 0; i < set->n_attributes; i++)
		warn_of_slips(c, vm, set->attributes[i], &text);
	add_sentence(&text, replica_warning(c, vm, tags));
	return text;
}

char *tags_add_warning(const struct cluster *c, const Hv__VmAdd *add, bool comes_back)
{
	_cleanup_free_ char *tags = tags_after_all(NULL, add->attributes, add->n_attributes);
	const struct peer_site *site = NULL;
	const struct site_tag *t = site_tag_find(c, tags, &site);

	if (t && comes_back)
		return hv_xasprintf(
		    "its tag %s does NOT replicate it, because site %s may have newer "
		    "data. To overwrite that: hvcluster replica add %s %s",
		    t->tag, site->name, add->name, site->name);
	return t ? not_replicable(c, add->name, add->xml, &t->settings) : NULL;
}

char *tags_unused_warning(const struct cluster *c, const char *tags)
{
	_cleanup_free_ char *unused = tags_valid(tags) ? hv_xstrdup(tags) : NULL;

	for (size_t i = 0; unused && *unused && i < cluster_vm_count(c); i++) {
		_cleanup_free_ char *before = unused;

		unused = tags_without(before, cluster_vm_at(c, i)->tags);
	}
	return unused && *unused ? hv_xasprintf("no VM has the tag %s yet", unused) : NULL;
}

char *tags_replica_warning(const struct cluster *c, const Hv__ReplicaAdd *add)
{
	struct replica_settings s = {0};
	char *text = tags_unused_warning(c, add->tag), *devices = NULL;

	if (add->settings) {
		s.skipped_disks = add->settings->skipped_disks;
		s.n_skipped_disks = add->settings->n_skipped_disks;
	}
	for (size_t i = 0; !text && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm_replica(vm) || !tags_have(vm->tags, add->tag))
			continue;
		text = vm_not_replicable(c, vm, &s);
		if (!devices)
			devices = vm_devices_site_warning(vm, NULL);
	}
	add_sentence(&text, devices);
	return text;
}
