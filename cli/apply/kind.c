/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/kind.h"

#include <string.h>

const struct kind *kind_at(size_t i)
{
	static const struct kind *const kinds[] = {
	    &kind_settings, &kind_proxy,	   &kind_fence_devices,
	    &kind_zones,    &kind_arrays,	   &kind_storages,
	    &kind_networks, &kind_devices,	   &kind_alerts,
	    &kind_projects, &kind_firewall_groups, &kind_vms,
	    &kind_rules,    &kind_backup_targets,  &kind_backup_jobs,
	    &kind_replicas, &kind_grants,	   &kind_boot_certificates};

	return i < ARRAY_SIZE(kinds) ? kinds[i] : NULL;
}

const struct kind *kind_find(const char *name)
{
	for (size_t i = 0; kind_at(i); i++)
		if (strcmp(kind_at(i)->name, name) == 0)
			return kind_at(i);
	return NULL;
}

void mark_usual(json_t *object, const char *key, bool is_usual)
{
	if (!json_object_get(object, ".usual"))
		json_object_set_new(object, ".usual", json_object());
	json_object_set_new(json_object_get(object, ".usual"), key, json_boolean(is_usual));
}

static json_t *exported_value(const struct config_field *f, json_t *value)
{
	json_auto_t *keys = sorted_keys(value);
	json_t *copy;

	if (f->shape == SHAPE_SECRET)
		return json_null();
	if (f->shape != SHAPE_PART_LIST && !json_is_object(value))
		return json_incref(value);
	copy = json_is_object(value) ? json_object() : json_array();
	for (size_t i = 0; i < json_array_size(value); i++)
		json_array_append_new(copy, exported_object(f->members, json_array_get(value, i)));
	for (size_t i = 0; text_in(keys, i); i++) {
		json_t *item = json_object_get(value, text_in(keys, i));

		json_object_set_new(copy, text_in(keys, i),
				    f->members			? exported_object(f->members, item)
				    : f->shape == SHAPE_SECRETS ? json_null()
								: json_incref(item));
	}
	return copy;
}

json_t *exported_object(const struct config_field *fields, json_t *object)
{
	json_auto_t *keys = sorted_keys(object);
	json_t *copy = json_object();

	for (size_t i = 0; text_in(keys, i); i++) {
		const char *key = text_in(keys, i);
		const struct config_field *f = field_find(fields, key);
		const json_t *usual = json_object_get(json_object_get(object, ".usual"), key);
		json_t *value = json_object_get(object, key);

		if (f && (usual ? json_is_false(usual)
				: (f->flags & FIELD_ALWAYS) || !field_is_preset(f, value)))
			json_object_set_new(copy, key, exported_value(f, value));
	}
	return copy;
}
