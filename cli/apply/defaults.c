/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/defaults.h"

#include "cli/apply/left_out.h"
#include "cli/parse/types.h"
#include "proto/tags.h"

#define WITHOUT_DEFAULT (FIELD_NEEDED | FIELD_FIXED | FIELD_ORIGIN | FIELD_NO_DEFAULT)
#define VALUE_SHOWN 60

void default_set(json_t *have, const char *key, json_t *value)
{
	json_object_set_new(map_at(have, ".default"), key, value ? value : json_null());
}

/* Of the same type as `now`. */
static json_t *preset_of(const struct config_field *f, const json_t *now)
{
	const struct type *type = form_type(field_form(f));
	json_t *list;

	if (json_is_array(now)) {
		list = json_array();
		EACH_TAG (item, f->preset)
			json_array_append_new(list, json_string(item));
		return list;
	}
	if (f->preset)
		return field_adopt(f, f->preset);
	if (json_is_string(now))
		return json_string(
		    type && (type->kind == TYPE_SIZE || type->kind == TYPE_RATE) ? "0" : "");
	return json_is_object(now)    ? json_object()
	       : json_is_boolean(now) ? json_false()
				      : json_integer(0);
}

/* NULL: the key has none, or is at it. */
static json_t *other_default(const struct config_field *f, const json_t *have)
{
	json_t *own = json_object_get(json_object_get(have, ".default"), f->name);
	const json_t *now = json_object_get(have, f->name);
	json_auto_t *value = NULL;

	if (!now || json_is_null(own) || (f->flags & WITHOUT_DEFAULT) || f->members ||
	    f->shape == SHAPE_SECRET || f->shape == SHAPE_SECRETS)
		return NULL;
	if (!own && (flag_at(json_object_get(have, ".usual"), f->name) || field_is_preset(f, now)))
		return NULL;
	value = own ? json_incref(own) : preset_of(f, now);
	return field_same(f, now, value) ? NULL : steal_ptr(value);
}

/* Another key resets it anyway, or the object cannot do without it. */
static bool is_decided(const struct config_field *fields, const struct config_field *key,
		       const json_t *want, const json_t *have)
{
	bool selects = false;

	EACH_FIELD (f, fields) {
		const json_t *value = json_object_get(want, f->name);

		if (field_is_preset(f, value))
			continue;
		if (tags_have(f->ends, key->name) &&
		    !field_same(f, json_object_get(have, f->name), value))
			return true;
		selects |= (f->flags & FIELD_SELECTS) != 0;
	}
	return (key->flags & FIELD_SELECTS) && !selects;
}

static void name_key(struct plan *plan, enum left_out cause, const char *part, const char *key,
		     const json_t *have)
{
	_cleanup_free_ char *now = value_word(json_object_get(have, key));

	if (*now && strlen(now) <= VALUE_SHOWN && !strchr(now, '\n'))
		left_out_part(plan, cause, "%s%s=%s", part, key, now);
	else
		left_out_part(plan, cause, "%s%s", part, key);
}

void defaults_compare(struct plan *plan, const struct config_field *fields, json_t *want,
		      const json_t *have, const char *part)
{
	EACH_FIELD (f, fields) {
		json_auto_t *value = json_object_get(want, f->name) ? NULL : other_default(f, have);
		const json_t *now = json_object_get(have, f->name);
		bool resets = value && !is_decided(fields, f, want, have);

		if (resets && plan->cli->options.exact)
			json_object_set(want, f->name, value);
		else if (resets && (plan->cli->options.dry_run || left_empty(want, f->name)))
			name_key(plan, LEFT_NOT_DEFAULT, part, f->name, have);
		else if (left_empty(want, f->name) && !f->members &&
			 (json_array_size(now) || json_object_size(now)))
			name_key(plan, LEFT_UNLISTED, part, f->name, have);
	}
}
