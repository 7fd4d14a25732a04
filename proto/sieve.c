/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/sieve.h"

#include "proto/ids.h"
#include "proto/message.h"

#include <string.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum listing { UNLISTED, PLAIN, SENTENCE };

static enum listing listing_of(const char *fields, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = fields; (at = strstr(at, name)); at++)
		if ((!at[len] || at[len] == ',') &&
		    (at == fields || at[-1] == ',' || at[-1] == '~'))
			return at > fields && at[-1] == '~' ? SENTENCE : PLAIN;
	return *fields == '*' ? PLAIN : UNLISTED;
}

static void *member_at(const ProtobufCMessage *m, size_t offset)
{
	return (char *)m + offset;
}

static size_t number_size(ProtobufCType type)
{
	return type == PROTOBUF_C_TYPE_INT64 || type == PROTOBUF_C_TYPE_SINT64 ||
		       type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_FIXED64 ||
		       type == PROTOBUF_C_TYPE_SFIXED64 || type == PROTOBUF_C_TYPE_DOUBLE
		   ? sizeof(uint64_t)
		   : sizeof(uint32_t);
}

static bool is_set(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	const void *value = member_at(m, f->offset);
	const uint64_t zero = 0;

	if (f->label == PROTOBUF_C_LABEL_REPEATED)
		return *(size_t *)member_at(m, f->quantifier_offset);
	if (f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
		return *(uint32_t *)member_at(m, f->quantifier_offset) == f->id;
	if (f->type == PROTOBUF_C_TYPE_STRING)
		return *(char *const *)value && **(char *const *)value;
	if (f->type == PROTOBUF_C_TYPE_BYTES)
		return ((const ProtobufCBinaryData *)value)->len;
	if (f->type == PROTOBUF_C_TYPE_MESSAGE)
		return *(void *const *)value;
	return memcmp(value, &zero, number_size(f->type)) != 0;
}

const char *sieve_unlisted(const void *m, const char *fields)
{
	const ProtobufCMessage *message = m;

	for (unsigned i = 0; m && i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &message->descriptor->fields[i];

		if (is_set(m, f) && listing_of(fields, f->name) == UNLISTED)
			return f->name;
	}
	return m && message->n_unknown_fields ? "a field of a later release" : NULL;
}

/* ---- clearing */

static void clear_value(ProtobufCType type, void *values, size_t i)
{
	if (type == PROTOBUF_C_TYPE_STRING) {
		char **text = (char **)values + i;

		if (*text != protobuf_c_empty_string)
			free(*text);
		*text = (char *)protobuf_c_empty_string;
	} else if (type == PROTOBUF_C_TYPE_BYTES) {
		free(((ProtobufCBinaryData *)values)[i].data);
		((ProtobufCBinaryData *)values)[i] = (ProtobufCBinaryData){0};
	} else if (type == PROTOBUF_C_TYPE_MESSAGE) {
		message_freep((void **)values + i);
		((void **)values)[i] = NULL;
	} else {
		memset((char *)values + i * number_size(type), 0, number_size(type));
	}
}

/* False: the value is to be dropped. */
static bool sieve_value(const struct sieve *s, ProtobufCType type, enum listing listing,
			void *values, size_t i)
{
	if (listing == UNLISTED)
		return false;
	if (listing == SENTENCE)
		sieve_sentence(s, (char **)values + i);
	return type != PROTOBUF_C_TYPE_MESSAGE ||
	       sieve_message(s, ((ProtobufCMessage **)values)[i]);
}

static void sieve_list(const struct sieve *s, ProtobufCType type, enum listing listing,
		       void *values, size_t *count)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++) {
		if (!sieve_value(s, type, listing, values, i))
			clear_value(type, values, i);
		else if (kept++ < i) /* only messages are dropped one by one */
			((void **)values)[kept - 1] = ((void **)values)[i];
	}
	*count = kept;
}

static void sieve_field(const struct sieve *s, ProtobufCMessage *m,
			const ProtobufCFieldDescriptor *f, enum listing listing)
{
	void *member = member_at(m, f->offset), *quantifier = member_at(m, f->quantifier_offset);

	if (f->label == PROTOBUF_C_LABEL_REPEATED) {
		sieve_list(s, f->type, listing, *(void **)member, quantifier);
	} else if (!sieve_value(s, f->type, listing, member, 0)) {
		clear_value(f->type, member, 0);
		if (f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
			*(uint32_t *)quantifier = 0;
	}
}

bool sieve_message(const struct sieve *s, ProtobufCMessage *m)
{
	const struct sieve_row *row = s->rows;

	while (row->type && row->type != m->descriptor)
		row++;
	if (!row->type || (row->admits && !row->admits(s->user, m)))
		return false;
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];

		if (is_set(m, f))
			sieve_field(s, m, f, listing_of(row->fields, f->name));
	}
	while (m->n_unknown_fields)
		free(m->unknown_fields[--m->n_unknown_fields].data);
	return true;
}

void sieve_sentence(const struct sieve *s, char **text)
{
	for (size_t at = 0; *text && (*text)[at];) {
		size_t len = strspn(*text + at, NAME_CHARACTERS);
		char word[HV_NAME_MAX + 1] = "";

		while (len && (*text)[at + len - 1] == '.') /* a full stop */
			len--;
		if (len <= HV_NAME_MAX)
			memcpy(word, *text + at, len);
		if (*word && s->hides(s->user, word)) {
			_cleanup_free_ char *former = *text;

			*text = hv_xasprintf("%.*s" SIEVE_HIDDEN "%s", (int)at, former,
					     former + at + len);
			len = strlen(SIEVE_HIDDEN);
		}
		at += len ? len : 1;
	}
}

void sieve_wording(const struct sieve *s, Hv__Wording *w)
{
	for (size_t i = 0; w && i < w->n_text; i++)
		sieve_sentence(s, &w->text[i]->text);
	for (size_t i = 0; w && i < w->n_hint; i++)
		sieve_sentence(s, &w->hint[i]->text);
}
