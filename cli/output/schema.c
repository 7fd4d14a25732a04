/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/schema.h"

#include "base/text.h"
#include "proto/answers.pb-c.h"

#include <jansson.h>
#include <string.h>

/* The keys of an object; `required` has true or false for each. */
struct object_keys {
	json_t *schemas, *required;
};

static json_t *reference(const ProtobufCMessageDescriptor *d, bool document, json_t *named);

static bool is_hand_made(const ProtobufCMessageDescriptor *d)
{
	return text_starts(d->name, "hv.Json");
}

static json_t *of_type(const char *type)
{
	return json_pack("{ss}", "type", type);
}

static json_t *or_null(json_t *schema)
{
	return json_pack("{s[oo]}", "anyOf", schema, of_type("null"));
}

static json_t *value_schema(const ProtobufCFieldDescriptor *f, bool hand_made, json_t *named)
{
	switch (f->type) {
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_ENUM:
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
		return of_type("integer");
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		return json_pack("{s[ss]}", "type", "integer", "null");
	case PROTOBUF_C_TYPE_BOOL:
		return of_type("boolean");
	case PROTOBUF_C_TYPE_STRING:
		return of_type("string");
	case PROTOBUF_C_TYPE_MESSAGE:
		return reference(f->descriptor, false, named);
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_DOUBLE:
	case PROTOBUF_C_TYPE_BYTES:
		break;
	}
	return hand_made ? json_object() : of_type("null");
}

static json_t *field_schema(const ProtobufCFieldDescriptor *f, bool hand_made, json_t *named)
{
	const ProtobufCMessageDescriptor *d =
	    f->type == PROTOBUF_C_TYPE_MESSAGE ? f->descriptor : NULL;
	json_t *value;

	/* The entries of maps are the only nested messages of answers.proto. */
	if (d && is_hand_made(d) && strchr(d->name + strlen("hv."), '.'))
		return json_pack("{ss so}", "type", "object", "additionalProperties",
				 value_schema(&d->fields[1], true, named));
	value = value_schema(f, hand_made, named);
	if (f->label == PROTOBUF_C_LABEL_REPEATED)
		return json_pack("{ss so}", "type", "array", "items", value);
	return d && !hand_made ? or_null(value) : value;
}

static void add_key(const struct object_keys *keys, const char *field, json_t *schema,
		    bool required)
{
	const char *suffix = strstr(field, "_or_null");
	_cleanup_free_ char *key =
	    hv_xstrndup(field, suffix ? (size_t)(suffix - field) : strlen(field));

	json_object_set_new(keys->schemas, key, suffix ? or_null(schema) : schema);
	json_object_set_new(keys->required, key, json_boolean(required));
}

static void add_keys(const struct object_keys *keys, const ProtobufCMessageDescriptor *d,
		     bool required, json_t *named)
{
	bool hand_made = is_hand_made(d);

	for (const ProtobufCFieldDescriptor *f = d->fields; f < d->fields + d->n_fields; f++) {
		bool always = required && !(hand_made && f->label == PROTOBUF_C_LABEL_OPTIONAL);

		if (hand_made && text_starts(f->name, "with_"))
			add_keys(keys, f->descriptor, always, named);
		else if (hand_made && text_starts(f->name, "without_"))
			json_object_del(keys->schemas, text_after(f->name, "without_"));
		else if (json_shows(f))
			add_key(keys, f->name, field_schema(f, hand_made, named), always);
	}
	if (d == &hv__op_info__descriptor)
		add_keys(keys, &hv__json_op_words__descriptor, required, named);
	else if (d == &hv__node_info__descriptor)
		add_keys(keys, &hv__json_node_words__descriptor, required, named);
}

static json_t *object_schema(const ProtobufCMessageDescriptor *d, bool document, json_t *named)
{
	const struct object_keys keys = {json_object(), json_object()};
	json_t *required = json_array();
	const json_t *always;
	const char *key;

	if (document)
		add_keys(&keys, &hv__json_common__descriptor, true, named);
	add_keys(&keys, d, true, named);
	json_object_foreach(keys.required, key, always)
	{
		if (json_is_true(always) && json_object_get(keys.schemas, key))
			json_array_append_new(required, json_string(key));
	}
	json_decref(keys.required);
	return json_pack("{ss so so sb}", "type", "object", "properties", keys.schemas, "required",
			 required, "additionalProperties", false);
}

static json_t *choice_schema(const ProtobufCMessageDescriptor *d, bool document, json_t *named)
{
	json_t *choices = json_array();

	for (const ProtobufCFieldDescriptor *f = d->fields; f < d->fields + d->n_fields; f++)
		json_array_append_new(choices, document ? reference(f->descriptor, true, named)
							: value_schema(f, true, named));
	return json_pack("{so}", "anyOf", choices);
}

static json_t *message_schema(const ProtobufCMessageDescriptor *d, bool document, json_t *named)
{
	if (is_hand_made(d) && (d->fields[0].flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
		return choice_schema(d, document, named);
	if (is_hand_made(d) && strcmp(d->fields[0].name, "itself") == 0)
		return field_schema(&d->fields[0], true, named);
	return object_schema(d, document, named);
}

/* `document`: the message is a whole answer, and so has the common keys. */
static json_t *reference(const ProtobufCMessageDescriptor *d, bool document, json_t *named)
{
	_cleanup_free_ char *name =
	    hv_xasprintf("%s%s", d->name + strlen("hv."), document ? "Document" : "");

	if (!json_object_get(named, name)) {
		json_object_set_new(named, name, json_true()); /* a message may contain itself */
		json_object_set_new(named, name, message_schema(d, document, named));
	}
	return json_pack("{ss+}", "$ref", SCHEMA_PATH, name);
}

json_t *schema_of_command(const struct command *command, json_t *named)
{
	json_t *choices = json_array();

	json_array_append_new(choices, reference(command->answer, true, named));
	if (command->many.done)
		json_array_append_new(choices, reference(&hv__json_bulk__descriptor, true, named));
	if (options_have(command->options, OPT_TRIAL) ||
	    options_have(command->options, OPT_LUN_DRY_RUN) ||
	    (command->many.done && options_have(command->options, OPT_DRY_RUN)))
		json_array_append_new(choices, reference(&hv__json_trial__descriptor, true, named));
	json_array_append_new(choices, reference(&hv__json_error__descriptor, true, named));
	return json_pack("{so}", "anyOf", choices);
}
