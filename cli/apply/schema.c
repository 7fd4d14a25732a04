/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The JSON Schemas of the document's objects. They describe the canonical values (field.h). */
#include "cli/apply/config.h"
#include "cli/apply/kind.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"

static json_t *of_type(const char *type)
{
	return json_pack("{ss}", "type", type);
}

static json_t *any_of(json_t *one, json_t *other)
{
	return json_pack("{s[oo]}", "anyOf", one, other);
}

static json_t *list_of(json_t *item)
{
	return json_pack("{ss so}", "type", "array", "items", item);
}

static json_t *map_of(json_t *item)
{
	return json_pack("{ss so}", "type", "object", "additionalProperties", item);
}

static json_t *scalar_schema(const struct config_field *f)
{
	const struct option_row *row = &option_rows[f->option];
	const struct type *type = form_type(field_form(f));
	json_auto_t *choices = form_choices(field_form(f));
	json_auto_t *choice = json_pack("{ss sO}", "type", "string", "enum", choices);
	json_t *number;

	if (field_is_switch(f))
		return of_type("boolean");
	if (!type || type->kind == TYPE_CHOICE)
		return steal_ptr(choice);
	if (type->kind == TYPE_DURATION)
		return any_of(of_type("integer"), of_type("string"));
	if (type->kind != TYPE_NUMBER)
		return of_type("string");
	number = of_type("integer");
	if (row->kind == U32 || row->kind == I32)
		json_object_set_new(number, "maximum", json_integer(row->max));
	return json_array_size(choices) ? any_of(number, steal_ptr(choice)) : number;
}

static json_t *source_schema(void)
{
	return json_pack("{ss s{so so so} sb si si}", "type", "object", "properties", "file",
			 of_type("string"), "env", of_type("string"), "value", of_type("string"),
			 "additionalProperties", false, "minProperties", 1, "maxProperties", 1);
}

static json_t *object_schema(const struct config_field *fields);

static json_t *field_schema(const struct config_field *f)
{
	switch (f->shape) {
	case SHAPE_ONE:
		return scalar_schema(f);
	case SHAPE_LIST:
		return list_of(of_type("string"));
	case SHAPE_MAP:
		return map_of(of_type("string"));
	case SHAPE_CONTENT:
		return any_of(of_type("string"), source_schema());
	case SHAPE_CONTENTS:
		return list_of(any_of(of_type("string"), source_schema()));
	case SHAPE_SECRET:
		return any_of(source_schema(), of_type("null"));
	case SHAPE_SECRETS:
		return map_of(any_of(source_schema(), of_type("null")));
	case SHAPE_PART_MAP:
		return map_of(object_schema(f->members));
	case SHAPE_PART_LIST:
		break;
	}
	return list_of(object_schema(f->members));
}

static json_t *object_schema(const struct config_field *fields)
{
	json_t *properties = json_object();

	EACH_FIELD (f, fields) {
		json_t *schema = field_schema(f);

		json_object_set_new(schema, "description",
				    json_sprintf("%s%s", field_help(f),
						 f->flags & (FIELD_FIXED | FIELD_ORIGIN)
						     ? "; cannot change later"
						 : f->flags & FIELD_NEEDED ? "; a new one needs it"
									   : ""));
		json_object_set_new(properties, f->name, schema);
	}
	return json_pack("{ss so sb}", "type", "object", "properties", properties,
			 "additionalProperties", false);
}

json_t *config_schema(const char *kind)
{
	const struct kind *k = kind_find(kind);
	json_t *schema = k ? object_schema(k->fields()) : NULL;

	if (schema)
		json_object_set_new(schema, "description", json_string(k->help));
	return schema;
}
