/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/record.h"

#include "resource/state/record_priv.h"

#include <endian.h>
#include <string.h>

uint64_t field_number(const struct field *f, const void *item)
{
	const char *at = (const char *)item + f->at;

	if (f->size == sizeof(bool))
		return *(const bool *)at;
	if (f->size == sizeof(uint64_t))
		return *(const uint64_t *)at;
	return f->kind == FIELD_SIGNED ? (uint64_t)(int64_t)*(const int32_t *)at
				       : *(const uint32_t *)at;
}

bool field_set_number(const struct field *f, void *item, uint64_t value)
{
	char *at = (char *)item + f->at;

	if (f->size == sizeof(bool))
		*(bool *)at = value;
	else if (f->size == sizeof(uint64_t))
		*(uint64_t *)at = value;
	else
		*(uint32_t *)at = (uint32_t)value;
	return f->size == sizeof(uint64_t) || field_number(f, item) == value;
}

/* What is stored is the difference to the default, in the member's own width. */
uint64_t field_stored(const struct field *f, uint64_t value, uint64_t standard)
{
	if (f->size == sizeof(bool))
		return (value ^ standard) & 1;
	return f->size == sizeof(uint32_t) && f->kind == FIELD_NUMBER ? (uint32_t)(value - standard)
								      : value - standard;
}

size_t field_count(const struct field *f, const void *item)
{
	return *(const size_t *)((const char *)item + f->count_at);
}

const void *field_item(const struct field *f, const void *item, size_t i)
{
	const char *at = (const char *)item + f->at;

	switch (f->items) {
	case ITEMS_HERE:
		return at + i * f->size;
	case ITEMS_OWNED:
		return *(const char *const *)at + i * f->size;
	case ITEMS_POINTERS:
		return ((const void *const *)at)[i];
	}
	return NULL;
}

bool field_is_there(const struct field *f, const void *record)
{
	if (!(f->flags & FIELD_OPTIONAL))
		return true;
	hv_assert(f->record->fields[0].kind == FIELD_TEXT);
	return field_text(&f->record->fields[0], record);
}

/* ---- comparing */

/* Multiplication by an odd constant and a shift: each bit of the input reaches the upper half. */
uint64_t record_mix(uint64_t h, uint64_t v)
{
	h = (h ^ v) * 0x9e3779b97f4a7c15ULL;
	return h ^ (h >> 32);
}

uint64_t record_hash_bytes(uint64_t h, const void *p, size_t n)
{
	const uint8_t *b = p;

	h = record_mix(h, n);
	for (; n >= 8; n -= 8, b += 8) {
		uint64_t v;

		memcpy(&v, b, sizeof(v));
		h = record_mix(h, le64toh(v));
	}
	for (; n; n--)
		h = record_mix(h, *b++);
	return h;
}

static uint64_t hash_list(uint64_t h, const struct field *f, const void *item)
{
	size_t count = field_count(f, item);

	if (!count)
		return h;
	h = record_mix(record_mix(h, f->number), count);
	for (size_t i = 0; i < count; i++) {
		const void *one = field_item(f, item, i);

		if (f->kind == FIELD_RECORDS)
			h = record_mix(record_hash(h, f->record, one), i);
		else if (f->kind == FIELD_TEXTS)
			h = record_hash_bytes(h, *(char *const *)one, strlen(*(char *const *)one));
		else
			h = record_mix(h, f->size == sizeof(uint64_t) ? *(const uint64_t *)one
								      : *(const uint32_t *)one);
	}
	return h;
}

static uint64_t hash_field(uint64_t h, const struct field *f, const void *item)
{
	const struct content *c;
	const char *text;
	uint64_t stored;

	switch (f->kind) {
	case FIELD_NUMBER:
	case FIELD_SIGNED:
		stored = field_stored(f, field_number(f, item), f->standard);
		return stored ? record_mix(record_mix(h, f->number), stored) : h;
	case FIELD_TEXT:
		text = field_text(f, item);
		return text && *text
			   ? record_hash_bytes(record_mix(h, f->number), text, strlen(text))
			   : h;
	case FIELD_CONTENT:
		c = field_content(f, item);
		return c ? record_hash_bytes(record_mix(h, f->number), c->name, CONTENT_NAME_LEN)
			 : h;
	case FIELD_RECORD:
		item = (const char *)item + f->at;
		if (f->flags & FIELD_OPTIONAL && field_is_there(f, item))
			h = record_mix(h, f->number);
		return record_hash(h, f->record, item);
	case FIELD_NUMBERS:
	case FIELD_TEXTS:
	case FIELD_RECORDS:
		break;
	}
	return hash_list(h, f, item);
}

uint64_t record_hash(uint64_t h, const struct record *type, const void *item)
{
	for (size_t i = 0; i < type->n_fields; i++)
		if (!(type->fields[i].flags & (FIELD_SENTENCE | FIELD_HASHED)))
			h = hash_field(h, &type->fields[i], item);
	return h;
}

void *record_list_insert(void *array, size_t *count, size_t size, size_t at)
{
	char **items = array;

	*items = hv_xrealloc(*items, *count + 1, size);
	memmove(*items + (at + 1) * size, *items + at * size, (*count - at) * size);
	(*count)++;
	return memset(*items + at * size, 0, size);
}

void record_list_remove(void *items, size_t *count, const struct record *type, void *item)
{
	char *next = (char *)item + type->size, *end = (char *)items + *count * type->size;

	record_clear(type, item);
	memmove(item, next, (size_t)(end - next));
	(*count)--;
}
