/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading records: each number against its range, each list against its bound. */
#include "resource/state/record_priv.h"

#include <string.h>

enum wire { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_BYTES = 2, WIRE_32 = 5 };

static bool get_varint(struct record_bytes *in, uint64_t *ret)
{
	uint64_t v = 0;

	for (unsigned shift = 0; in->at < in->end && shift < 64; shift += 7) {
		uint8_t b = *in->at++;

		v |= (uint64_t)(b & 0x7f) << shift;
		if (!(b & 0x80)) {
			*ret = v;
			return shift < 63 || b <= 1;
		}
	}
	return false;
}

static bool get_bytes(struct record_bytes *in, uint64_t len, struct record_bytes *ret)
{
	if (len > (size_t)(in->end - in->at))
		return false;
	*ret = (struct record_bytes){in->at, in->at + len};
	in->at += len;
	return true;
}

bool record_next(struct record_bytes *in, struct record_tag *ret_tag, bool *ret_broken)
{
	uint64_t head, len = 0;

	*ret_broken = false;
	if (in->at == in->end)
		return false;
	*ret_broken = true;
	if (!get_varint(in, &head) || head >> 3 == 0 || head >> 3 > UINT32_MAX)
		return false;
	*ret_tag = (struct record_tag){.number = (uint32_t)(head >> 3)};
	switch (head & 7) {
	case WIRE_VARINT:
		*ret_broken = !get_varint(in, &ret_tag->value);
		return !*ret_broken;
	case WIRE_64:
		len = 8;
		break;
	case WIRE_32:
		len = 4;
		break;
	case WIRE_BYTES:
		if (!get_varint(in, &len))
			return false;
		break;
	default:
		return false;
	}
	ret_tag->is_bytes = true;
	*ret_broken = !get_bytes(in, len, &ret_tag->bytes);
	return !*ret_broken;
}

/* ---- what the fields own */

static void clear_list(const struct field *f, void *item)
{
	size_t count = field_count(f, item);

	for (size_t i = 0; i < count; i++) {
		void *one = (void *)field_item(f, item, i);

		if (f->kind == FIELD_TEXTS)
			free(*(char **)one);
		else if (f->kind == FIELD_RECORDS)
			record_clear(f->record, one);
		if (f->items == ITEMS_POINTERS)
			free(one);
	}
	if (f->items == ITEMS_OWNED)
		free(steal_ptr(*(void **)((char *)item + f->at)));
	*(size_t *)((char *)item + f->count_at) = 0;
}

static void clear_field(const struct field *f, void *item)
{
	char *at = (char *)item + f->at;

	switch (f->kind) {
	case FIELD_NUMBER:
	case FIELD_SIGNED:
		return;
	case FIELD_TEXT:
		if (f->flags & (FIELD_SECRET | FIELD_PRIVATE) && *(char **)at)
			explicit_bzero(*(char **)at, strlen(*(char **)at));
		free(steal_ptr(*(char **)at));
		return;
	case FIELD_CONTENT:
		content_unref(steal_ptr(*(struct content **)at));
		return;
	case FIELD_RECORD:
		record_clear(f->record, at);
		return;
	case FIELD_NUMBERS:
	case FIELD_TEXTS:
	case FIELD_RECORDS:
		clear_list(f, item);
		return;
	}
}

void record_clear(const struct record *type, void *item)
{
	for (size_t i = 0; i < type->n_fields; i++)
		clear_field(&type->fields[i], item);
}

/* ---- one field */

static bool get_number(const struct record_reader *r, const struct field *f, uint64_t stored,
		       void *item)
{
	uint64_t standard = r->format == 1 ? f->standard_1 : f->standard, value;

	if (f->size == sizeof(bool)) {
		if (stored > 1)
			return false;
		value = stored ^ standard;
	} else if (f->size == sizeof(uint32_t) && f->kind == FIELD_NUMBER) {
		if (stored > UINT32_MAX)
			return false;
		value = (uint32_t)(stored + standard);
	} else {
		value = stored + standard;
	}
	return field_set_number(f, item, value) && (!f->last || value <= f->last) &&
	       (!f->word || *f->word((unsigned)value) != '?');
}

static bool get_text(struct record_bytes in, char **ret)
{
	size_t len = (size_t)(in.end - in.at);

	if (len && memchr(in.at, 0, len))
		return false;
	free(*ret);
	*ret = len ? hv_xstrndup((const char *)in.at, len) : NULL;
	return true;
}

/* An image names its contents in the order in which it holds them. */
static bool get_content(struct record_reader *r, struct record_bytes in, struct content **ret)
{
	size_t len = (size_t)(in.end - in.at);
	struct content *c = NULL;

	if (r->format == 1) {
		c = content_new(in.at, len);
	} else if (len == CONTENT_NAME_LEN) {
		if (r->next_content < r->n_contents)
			c = r->contents[r->next_content++];
		if (c && memcmp(c->name, in.at, len) == 0)
			content_ref(c);
		else
			c = r->names_only ? content_named(in.at) : NULL;
	}
	content_unref(*ret);
	*ret = c;
	return c;
}

static void *add_item(const struct field *f, void *item)
{
	size_t *count = (size_t *)((char *)item + f->count_at);
	char **at = (char **)((char *)item + f->at);

	if (*count >= f->most)
		return NULL;
	if (f->items == ITEMS_OWNED && (*count & (*count - 1)) == 0) { /* full at each power of 2 */
		*at = hv_xrealloc(*at, *count ? 2 * *count : 1, f->size);
	}
	if (f->items == ITEMS_POINTERS)
		((void **)at)[*count] = hv_xcalloc(1, f->size);
	(*count)++;
	item = (void *)field_item(f, item, *count - 1);
	memset(item, 0, f->size);
	return item;
}

static bool add_number(const struct field *f, uint64_t value, void *item)
{
	void *at = add_item(f, item);

	if (!at || (f->size == sizeof(uint32_t) && value > UINT32_MAX))
		return false;
	if (f->size == sizeof(uint64_t))
		*(uint64_t *)at = value;
	else
		*(uint32_t *)at = (uint32_t)value;
	return true;
}

static bool get_numbers(const struct field *f, const struct record_tag *tag, void *item)
{
	struct record_bytes in = tag->bytes;
	uint64_t value;

	if (!tag->is_bytes)
		return add_number(f, tag->value, item);
	while (in.at < in.end)
		if (!get_varint(&in, &value) || !add_number(f, value, item))
			return false;
	return true;
}

static bool add_text(const struct field *f, struct record_bytes in, void *item)
{
	char **at = add_item(f, item);

	if (!at || !get_text(in, at))
		return false;
	if (!*at)
		*at = hv_xstrdup("");
	return true;
}

/* NULL, or why not. */
static const char *get_field(struct record_reader *r, const struct record *type,
			     const struct field *f, const struct record_tag *tag, void *item)
{
	char *at = (char *)item + f->at;
	bool good = false;

	switch (f->kind) {
	case FIELD_NUMBER:
	case FIELD_SIGNED:
		good = !tag->is_bytes && get_number(r, f, tag->value, item);
		break;
	case FIELD_TEXT:
		good = tag->is_bytes && get_text(tag->bytes, (char **)at);
		break;
	case FIELD_CONTENT:
		good = tag->is_bytes && get_content(r, tag->bytes, (struct content **)at);
		break;
	case FIELD_RECORD:
		return tag->is_bytes ? record_get(r, f->record, tag->bytes, at) : type->what;
	case FIELD_NUMBERS:
		good = get_numbers(f, tag, item);
		break;
	case FIELD_TEXTS:
		good = tag->is_bytes && add_text(f, tag->bytes, item);
		break;
	case FIELD_RECORDS:
		at = tag->is_bytes ? add_item(f, item) : NULL;
		return at ? record_get(r, f->record, tag->bytes, at) : type->what;
	}
	return good ? NULL : type->what;
}

/* ---- a record */

static void set_standards(const struct record_reader *r, const struct record *type, void *item)
{
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct field *f = &type->fields[i];

		if (f->kind == FIELD_NUMBER || f->kind == FIELD_SIGNED)
			field_set_number(f, item, r->format == 1 ? f->standard_1 : f->standard);
		/* From format 2 on, a record with nothing but defaults is not written. */
		if (f->kind == FIELD_RECORD && r->format != 1 && !(f->flags & FIELD_OPTIONAL))
			set_standards(r, f->record, (char *)item + f->at);
	}
}

static void fill_texts(const struct record *type, void *item)
{
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct field *f = &type->fields[i];
		char **text = (char **)((char *)item + f->at);

		if (f->kind == FIELD_TEXT && f->flags & FIELD_FILLED && !*text)
			*text = hv_xstrdup("");
	}
}

/* Fields come in ascending order: the search goes on where it stood. */
static const struct field *find(const struct record *type, uint32_t number, size_t *place)
{
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct field *f = &type->fields[(*place + i) % type->n_fields];

		if (f->number == number) {
			*place = (*place + i) % type->n_fields;
			return f;
		}
	}
	return NULL;
}

const char *record_get(struct record_reader *r, const struct record *type, struct record_bytes in,
		       void *item)
{
	struct record_tag tag;
	size_t place = 0;
	bool broken;
	const char *why = NULL;

	record_clear(type, item);
	set_standards(r, type, item);
	while (!why && record_next(&in, &tag, &broken)) {
		const struct field *f = find(type, tag.number, &place);

		if (f)
			why = get_field(r, type, f, &tag, item);
	}
	fill_texts(type, item);
	if (!why && (broken || (type->valid && !type->valid(item))))
		why = type->what;
	return why;
}
