/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM's keys `firewall` and `guard`, and its interfaces' `guard` and `addresses`. */
#include "cli/apply/defaults.h"
#include "cli/apply/firewall.h"
#include "cli/parse/values.h"
#include "proto/tags.h"
#include "resource/state/firewall.h"

/* ---- values */

static json_t *value_of_guards(uint32_t guards)
{
	_cleanup_free_ char *text = firewall_guards_text(guards);

	return json_string(text);
}

static uint32_t guards_at(const json_t *vm)
{
	uint32_t guards = 0;

	return firewall_guards_read(text_at(vm, "guard"), &guards) ? guards : 0;
}

json_t *guards_read(const char *text, char **ret_why)
{
	const char *meant = tags_have("true,True,yes", text)	? "on"
			    : tags_have("false,False,no", text) ? "off"
								: text;
	uint32_t guards = 0;

	if (firewall_guards_read(meant, &guards))
		return value_of_guards(guards);
	*ret_why = hv_xasprintf("'%.64s' is not " GUARDS_FORM, text);
	return NULL;
}

json_t *nic_guard_read(const char *text, char **ret_why)
{
	return value_is(text, NIC_GUARD_OF_VM) ? json_string(text) : guards_read(text, ret_why);
}

json_t *nic_address_read(const char *text, char **ret_why)
{
	struct ip_address address;
	unsigned prefix;

	*ret_why = firewall_subnet_read(text, &address, &prefix);
	return *ret_why ? NULL : json_text(text);
}

/* ---- a present VM */

void vm_firewall_read(const Hv__VmShowResponse *r, json_t *vm)
{
	_cleanup_vm_firewall_ struct vm_firewall f = {0};
	_cleanup_nic_guards_ struct nic_guards guards = {0};
	_cleanup_name_list_ struct name_list named = {0};
	json_t *nic;
	size_t k;

	for (size_t i = 0; i < r->n_attributes; i++)
		vm_firewall_put(&f, r->attributes[i]->key, r->attributes[i]->value);
	named = name_list_read(f.groups);
	json_object_set_new(vm, "firewall", value_of_names(named.at, named.count));
	json_object_set_new(vm, ".groups",
			    value_of_names(r->firewall_groups, r->n_firewall_groups));
	/* Without the key it would get guards when it joins its project in another cluster. */
	if (*text_at(vm, "project") && !*text_at(vm, ".role"))
		mark_usual(vm, "guard", false);
	nic_guards_read(&f, &guards);
	json_array_foreach(json_object_get(vm, "nics"), k, nic)
	{
		const struct nic_guard *entry = nic_guards_get(&guards, text_at(nic, "mac"));

		json_object_set_new(nic, "guard",
				    entry->own ? value_of_guards(entry->guards)
					       : json_string(NIC_GUARD_OF_VM));
		json_object_set_new(nic, "addresses",
				    value_of_names(entry->addresses.at, entry->addresses.count));
	}
}

bool nics_have_guards(const json_t *nics)
{
	for (size_t i = 0; i < json_array_size(nics); i++) {
		const json_t *nic = json_array_get(nics, i);

		if (json_array_size(json_object_get(nic, "addresses")) ||
		    (*text_at(nic, "guard") && !is_at(nic, "guard", NIC_GUARD_OF_VM)))
			return true;
	}
	return false;
}

void vm_firewall_defaults(json_t *have, const json_t *source)
{
	_cleanup_free_ char *inherited = value_word(json_object_get(source, "firewall"));
	json_t *nic;
	size_t i;

	/* A clone's guard is that of all its original's NICs together, and a project may give one. */
	if (*text_at(have, "project") || nics_have_guards(json_object_get(source, "nics")))
		default_set(have, "guard", NULL);
	if (strchr(inherited, ':')) /* a clone in another project lacks such a group */
		default_set(have, "firewall", NULL);
	json_array_foreach(json_object_get(have, "nics"), i, nic)
	{
		EACH_TAG (key, "guard,addresses")
			if (*text_at(have, ".role"))
				default_set(nic, key, NULL);
			else
				json_object_del(json_object_get(nic, ".default"), key);
	}
}

/* ---- a change */

static void put_gain(json_t *gains, const char *key, const json_t *have, const json_t *more)
{
	json_auto_t *both = value_union(json_object_get(have, key), more);

	value_sort(both);
	if (json_array_size(both) > json_array_size(json_object_get(have, key)))
		json_object_set(gains, key, both);
}

json_t *vm_firewall_gains(const struct plan *plan, const json_t *changed, const json_t *have)
{
	const json_t *wanted = json_object_get(changed, "firewall");
	const char *project = *text_at(have, "project") ? text_at(have, "project") : NULL;
	json_auto_t *joinable = json_array();
	json_t *gains = json_object();

	for (size_t i = 0; text_in(wanted, i); i++)
		if (firewall_belongs_to(text_in(wanted, i), NULL) ||
		    firewall_belongs_to(text_in(wanted, i), project))
			json_array_append(joinable, json_array_get(wanted, i));
	put_gain(gains, "firewall", have, joinable);
	if (guards_at(changed) & ~guards_at(have))
		json_object_set_new(gains, "guard",
				    value_of_guards(guards_at(changed) | guards_at(have)));
	if (json_array_size(json_object_get(have, ".groups")) ||
	    json_object_size(json_object_get(plan->file, kind_firewall_groups.name)))
		put_gain(gains, "tags", have, json_object_get(changed, "tags"));
	return gains;
}
