/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Messages as JSON: one key for each field, named as in proto/control.proto and in its order.
 * Fields of that file keep their names for ever, so the keys do too. Every key is always there:
 * what is absent is null, "", 0, false or []. A moment that has not come (all ones) is null.
 */
#include "cli/cli.h"
#include "cli/output/document.h"
#include "cli/output/format.h"

#include <jansson.h>

json_t *json_text(const char *text)
{
	/* protobuf-c does not check UTF-8, jansson insists on it */
	_cleanup_free_ char *clean = format_clean_data(text ? text : "");
	json_t *value = json_string(clean);

	hv_assert(value);
	return value;
}

static json_t *json_unsigned(uint64_t n)
{
	return n == FORMAT_NEVER ? json_null() : json_integer((json_int_t)n);
}

static json_t *json_value(const ProtobufCFieldDescriptor *field, const void *member)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_ENUM:
		return json_integer(*(const int32_t *)member);
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
		return json_integer(*(const int64_t *)member);
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
		return json_integer(*(const uint32_t *)member);
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		return json_unsigned(*(const uint64_t *)member);
	case PROTOBUF_C_TYPE_BOOL:
		return json_boolean(*(const protobuf_c_boolean *)member);
	case PROTOBUF_C_TYPE_STRING:
		return json_text(*(const char *const *)member);
	case PROTOBUF_C_TYPE_MESSAGE: {
		const ProtobufCMessage *m = *(const ProtobufCMessage *const *)member;

		return m ? json_of(m) : json_null();
	}
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_DOUBLE:
	case PROTOBUF_C_TYPE_BYTES:
		break; /* not used in the messages */
	}
	return json_null();
}

static size_t element_size(ProtobufCType type)
{
	switch (type) {
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
	case PROTOBUF_C_TYPE_DOUBLE:
		return 8;
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_MESSAGE:
		return sizeof(void *);
	case PROTOBUF_C_TYPE_BYTES:
		return sizeof(ProtobufCBinaryData);
	case PROTOBUF_C_TYPE_BOOL:
		return sizeof(protobuf_c_boolean);
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_ENUM:
		break;
	}
	return 4;
}

static json_t *json_list(const ProtobufCFieldDescriptor *field, const char *base)
{
	size_t n = *(const size_t *)(base + field->quantifier_offset);
	const char *items = *(const char *const *)(base + field->offset);
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(list,
				      json_value(field, items + i * element_size(field->type)));
	return list;
}

/* Adds the words that the tables make from a message. add_keys() in schema.c knows them too. */
static void add_words(json_t *object, const ProtobufCMessage *message)
{
	_cleanup_free_ char *text = NULL;

	if (message->descriptor == &hv__op_info__descriptor) {
		text = op_title((const Hv__OpInfo *)message);
		json_object_set_new(object, "title", json_text(text));
		json_object_set_new(object, "warns",
				    json_boolean(op_warns((const Hv__OpInfo *)message)));
		json_object_set_new(object, "unchanged",
				    json_boolean(op_is_unchanged((const Hv__OpInfo *)message)));
	} else if (message->descriptor == &hv__node_info__descriptor) {
		text = node_remark((const Hv__NodeInfo *)message);
		json_object_set_new(object, "remark", json_text(text));
	}
}

bool json_shows(const ProtobufCFieldDescriptor *field)
{
	if (field->descriptor == &hv__wording__descriptor) /* shown as `parts` and `ways` */
		return false;
	return field->type != PROTOBUF_C_TYPE_UINT32 || strcmp(field->name, "codes") != 0;
}

json_t *json_of(const ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *d = message->descriptor;
	const char *base = (const char *)message;
	json_t *object = json_object();

	for (unsigned i = 0; i < d->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &d->fields[i];

		if (json_shows(f))
			json_object_set_new(object, f->name,
					    f->label == PROTOBUF_C_LABEL_REPEATED
						? json_list(f, base)
						: json_value(f, base + f->offset));
	}
	add_words(object, message);
	return object;
}

static void add_origin(json_t *object, const Hv__ControlResponse *response)
{
	json_object_set_new(object, "answered_by", json_text(response->node));
	json_object_set_new(object, "stale", json_boolean(response->stale));
}

void json_show(struct cli *cli, const Hv__ControlResponse *response, json_t *object, bool lines)
{
	if (cli->json_extra)
		json_object_update(object, cli->json_extra);
	add_origin(object, response);
	if (cli->json_held) {
		json_array_append_new(cli->json_held, object);
	} else if (lines) {
		document_put_as(cli, object, JSON_COMPACT);
		document_flush(cli);
	} else {
		document_put(cli, object);
	}
}

enum hv_rc json_release(struct cli *cli, enum hv_rc rc)
{
	json_auto_t *held = steal_ptr(cli->json_held);
	json_t *last = json_array_get(held, json_array_size(held) - 1);

	if (rc != HV_OK || !last)
		return rc;
	for (size_t i = 0; i < json_array_size(held); i++)
		if (json_is_true(json_object_get(json_array_get(held, i), "changed")))
			json_object_set_new(last, "changed", json_true());
	if (cli->json_extra)
		json_object_update(last, cli->json_extra);
	document_put(cli, json_incref(last));
	return rc;
}

void json_show_vm_list(struct cli *cli, const Hv__ControlResponse *response, const json_t *more)
{
	const Hv__VmListResponse *list = response->vm_list;
	json_auto_t *others = json_pack("{sb}", "more", list->more);
	_cleanup_free_ char *text = NULL, *rest = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	hv_assert(f);
	add_origin(others, response);
	document_take_notices(cli, others);
	rest = document_text(others, JSON_INDENT(2) | JSON_EMBED);
	fputs("{\n  \"vms\": [", f);
	for (size_t i = 0; i < list->n_vms; i++) {
		json_auto_t *vm = json_of(&list->vms[i]->base);
		_cleanup_free_ char *line = NULL;

		json_object_update(vm, json_array_get(more, i));
		line = document_text(vm, 0);
		fprintf(f, "%s\n    %s", i ? "," : "", line);
	}
	fprintf(f, "%s],%s}\n", list->n_vms ? "\n  " : "", rest);
	hv_assert(fclose(f) == 0);
	fwrite(text, 1, len, cli->out.file);
}

void json_show_part(struct cli *cli, const Hv__ControlResponse *response, json_t *object,
		    const char *key)
{
	json_t *part = json_object();

	json_object_set(part, key, json_object_get(object, key));
	json_decref(object);
	json_show(cli, response, part, false);
}
