/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/references.h"

#include "cli/apply/vm.h"
#include "proto/firewall_rule.h"

#include <string.h>

/* ---- collecting */

static void add_name(json_t *names, const char *sort, const char *word)
{
	/* A rule's host may have "=PRIORITY". */
	_cleanup_free_ char *name = hv_xstrndup(word, strcspn(word, "="));

	if (kind_find(sort) == &kind_firewall_groups ? firewall_group_name_valid(name)
						     : hv_name_valid(name))
		json_object_set_new(map_at(names, sort), name, json_true());
}

/* `names` gets a set of names for each sort, which is a value of config_field.names. */
static void collect(const struct config_field *fields, const json_t *object, bool with_origin,
		    json_t *names)
{
	EACH_FIELD (f, fields) {
		json_t *value = json_object_get(object, f->name), *item;
		const char *key;
		size_t i;

		if ((!f->names && !f->members) || ((f->flags & FIELD_ORIGIN) && !with_origin))
			continue;
		if (json_is_string(value) && !field_is_preset(f, value))
			add_name(names, f->names, json_string_value(value));
		json_array_foreach(value, i, item)
		{
			if (f->members)
				collect(f->members, item, false, names);
			else if (json_is_string(item))
				add_name(names, f->names, json_string_value(item));
		}
		json_object_foreach(value, key, item)
		{
			if (f->members)
				collect(f->members, item, false, names);
			else
				add_name(names, f->names, key);
		}
	}
}

void references_add(struct plan *plan, const char *sort, const char *name, bool may_lack)
{
	if (!plan->references)
		plan->references = json_array();
	json_array_append_new(plan->references,
			      json_pack("{ss ss ss ss sb}", "kind", plan->kind->name, "object",
					plan->name, "sort", sort, "name", name, "has_it",
					may_lack));
}

void references_note(struct plan *plan, const json_t *want, const json_t *have)
{
	json_auto_t *wanted = json_object(), *present = json_object();
	const char *sort, *name;
	json_t *names, *item;

	collect(plan->kind->fields(), want, !have && !*text_at(want, "xml"), wanted);
	collect(plan->kind->fields(), have, false, present);
	if (plan->kind->named_by_vm)
		add_name(wanted, kind_vms.name, plan->name);
	json_object_foreach(wanted, sort, names)
	{
		json_object_foreach(names, name, item)
		{
			references_add(plan, sort, name,
				       flag_at(json_object_get(present, sort), name));
		}
	}
}

/* ---- checking */

static enum hv_rc look_up(struct present *p, const char *sort, const char *name, bool *ret_exists)
{
	Hv__NodeShowRequest host = HV__NODE_SHOW_REQUEST__INIT;
	Hv__StorageListRequest storage = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const struct kind *kind = kind_find(sort);
	json_auto_t *found = NULL;
	enum hv_rc rc;

	host.name = storage.name = (char *)name;
	if (!kind) {
		rc = present_look(p, HV__CONTROL_REQUEST__BODY_NODE_SHOW, &host.base, &r);
		*ret_exists = r != NULL;
	} else if (kind == &kind_storages) { /* its section lacks the automatic ones */
		rc = present_look(p, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &storage.base, &r);
		*ret_exists = r && r->storage_list->n_storages;
	} else if (kind == &kind_vms) { /* without asking a host for sizes */
		rc = vm_fetch(p, name, false, &found);
		*ret_exists = found != NULL;
	} else {
		found = json_object();
		rc = kind->fetch(p, name, found);
		*ret_exists = json_object_get(found, name) != NULL;
	}
	return rc;
}

/* `known` has the names that were looked up already. */
static enum hv_rc check_one(struct plan *plan, const json_t *reference, json_t *known)
{
	const char *sort = text_at(reference, "sort"), *name = text_at(reference, "name");
	const struct kind *kind = kind_find(sort);
	const char *noun = kind ? kind->noun : "host";
	/* An interface may name any bridge of the hosts. */
	bool exists = (kind == &kind_networks && plan->kind == &kind_vms) ||
		      flag_at(reference, "has_it") || flag_at(json_object_get(known, sort), name) ||
		      json_object_get(json_object_get(plan->wish, sort), name);
	enum hv_rc rc;

	if (flag_at(json_object_get(plan->pruned, sort), name))
		return plan_refuse(
		    plan, HV_REFUSED, "take the name out there, too",
		    "it names %s %s, which " OPT("--prune") " removes; nothing was changed", noun,
		    name);
	if (kind == &kind_vms && json_object_get(plan->renamed, name))
		return plan_refuse(
		    plan, HV_BAD_INPUT, "the new name there, too",
		    "it names VM %s, which the file renames to %s; nothing was changed", name,
		    text_at(plan->renamed, name));
	if (exists)
		return HV_OK;
	rc = look_up(plan->present, sort, name, &exists);
	if (rc == HV_OK && !exists)
		return plan_refuse(plan, HV_NOT_FOUND, "correct the name, or add that first",
				   "there is no %s '%s'; nothing was changed", noun, name);
	add_name(known, sort, name);
	return rc;
}

enum hv_rc references_check(struct plan *plan)
{
	json_auto_t *known = json_object();
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < json_array_size(plan->references); i++) {
		const json_t *reference = json_array_get(plan->references, i);

		plan->kind = kind_find(text_at(reference, "kind"));
		plan->name = text_at(reference, "object");
		rc = check_one(plan, reference, known);
	}
	return rc;
}
