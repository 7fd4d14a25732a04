/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/redact.h"

#include "proto/log.pb-c.h"
#include "proto/message.h"

#include <string.h>

/* The values of a field, as an array. */
static void *items_of(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f, size_t *ret_n)
{
	char *at = (char *)m + f->offset, *quantifier = (char *)m + f->quantifier_offset;

	if (f->label == PROTOBUF_C_LABEL_REPEATED) {
		*ret_n = *(size_t *)quantifier;
		return *(void **)at;
	}
	if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && *(uint32_t *)quantifier != f->id)
		*ret_n = 0;
	else
		*ret_n = f->type == PROTOBUF_C_TYPE_BYTES || *(void **)at;
	return at;
}

static size_t walk(ProtobufCMessage *m, const struct redaction *how);

static void redact_text(char *text, enum mark mark, struct secrets *found)
{
	size_t len = strlen(text);

	if (!len) /* "" is read-only */
		return;
	if (mark == MARK_XML) {
		redact_xml(text, len, found);
	} else if (mark == MARK_PRIVATE) {
		memset(text, '*', len);
	} else {
		secrets_add(found, text);
		explicit_bzero(text, len);
	}
}

static void wipe(ProtobufCBinaryData *bytes)
{
	if (bytes->len)
		explicit_bzero(bytes->data, bytes->len);
	free(bytes->data);
	*bytes = (ProtobufCBinaryData){0};
}

/* The secrets of a malformed message cannot be found, so nothing of it stays. */
static void redact_packed(ProtobufCBinaryData *bytes, const ProtobufCMessageDescriptor *type,
			  const struct redaction *how)
{
	_cleanup_message_ ProtobufCMessage *m = message_unpack(type, *bytes);

	wipe(bytes);
	if (!m)
		return;
	walk(m, how);
	*bytes = message_pack(m);
}

/* Another type may read the bytes and yet lose some, such as all but the last item of a list. */
static size_t misfit(ProtobufCBinaryData bytes, const ProtobufCMessageDescriptor *type)
{
	_cleanup_message_ ProtobufCMessage *m = type ? message_unpack(type, bytes) : NULL;

	if (!m || protobuf_c_message_get_packed_size(m) != bytes.len)
		return SIZE_MAX;
	return walk(m, &(struct redaction){0});
}

/* The result of a task's step does not say the task's kind. */
static void redact_untyped(ProtobufCBinaryData *bytes, const struct redaction *how)
{
	_cleanup_free_ size_t *unknown = hv_xcalloc(how->n_types + 1, sizeof(*unknown));
	size_t least = SIZE_MAX;

	for (size_t i = 0; i < how->n_types; i++) {
		unknown[i] = misfit(*bytes, how->types[i]);
		least = unknown[i] < least ? unknown[i] : least;
	}
	if (least == SIZE_MAX) {
		wipe(bytes);
		return;
	}
	for (size_t i = 0; bytes->len && i < how->n_types; i++)
		if (unknown[i] == least)
			redact_packed(bytes, how->types[i], how);
}

static void redact_bytes(ProtobufCBinaryData *bytes, const struct field_mark *k,
			 const struct redaction *how)
{
	if (!bytes->len)
		return;
	if (k->mark == MARK_XML)
		redact_xml((char *)bytes->data, bytes->len, how->found);
	else if (k->packed)
		redact_packed(bytes, k->packed, how);
	else if (k->mark == MARK_PACKED)
		redact_untyped(bytes, how);
	else
		wipe(bytes);
}

static void redact_field(ProtobufCMessage *m, const struct field_mark *k,
			 const struct redaction *how)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field(m->descriptor, k->number);
	size_t n;
	void *items = items_of(m, f, &n);

	for (size_t i = 0; i < n; i++) {
		if (f->type == PROTOBUF_C_TYPE_STRING) {
			redact_text(((char **)items)[i], k->mark, how->found);
		} else if (f->type == PROTOBUF_C_TYPE_BYTES) {
			redact_bytes((ProtobufCBinaryData *)items + i, k, how);
		} else {
			hv_assert(f->descriptor == &hv__key_value__descriptor);
			redact_text(((Hv__KeyValue **)items)[i]->value, k->mark, how->found);
		}
	}
}

/* Returns the number of unknown fields. */
static size_t walk(ProtobufCMessage *m, const struct redaction *how)
{
	size_t unknown = m->n_unknown_fields;

	for (size_t i = 0; i < unknown; i++)
		free(m->unknown_fields[i].data);
	m->n_unknown_fields = 0;
	for (const struct field_mark *k = field_marks; k->message; k++)
		if (k->message == m->descriptor)
			redact_field(m, k, how);
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
		size_t n = 0;
		ProtobufCMessage **items =
		    f->type == PROTOBUF_C_TYPE_MESSAGE ? items_of(m, f, &n) : NULL;

		for (size_t k = 0; k < n; k++)
			unknown += walk(items[k], how);
	}
	return unknown;
}

void redact_message(ProtobufCMessage *m, const struct redaction *how)
{
	walk(m, how);
}
