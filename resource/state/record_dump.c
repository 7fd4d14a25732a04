/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records as text, for traces and for comparing: no secrets, no sentences. */
#include "resource/state/record_priv.h"

#include <stdarg.h>
#include <stdio.h>

void record_print(struct record_text *t, const char *fmt, ...)
{
	va_list ap, again;
	int n;

	va_start(ap, fmt);
	va_copy(again, ap);
	n = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	hv_assert(n >= 0);
	if (t->len + (size_t)n + 1 > t->cap) {
		t->cap = (t->len + (size_t)n + 1) * 2;
		t->s = hv_xrealloc(t->s, t->cap, 1);
	}
	vsnprintf(t->s + t->len, t->cap - t->len, fmt, again);
	va_end(again);
	t->len += (size_t)n;
}

static void dump_number(struct record_text *t, const struct field *f, const void *item)
{
	uint64_t value = field_number(f, item);

	if (f->word)
		record_print(t, " %s=%s", f->name, f->word((unsigned)value));
	else if (!field_stored(f, value, f->standard))
		return;
	else if (f->kind == FIELD_SIGNED)
		record_print(t, " %s=%lld", f->name, (long long)value);
	else
		record_print(t, " %s=%llu", f->name, (unsigned long long)value);
}

static void dump_list(struct record_text *t, const struct field *f, const void *item)
{
	for (size_t i = 0; i < field_count(f, item); i++) {
		const void *one = field_item(f, item, i);

		if (f->kind == FIELD_RECORDS) {
			record_print(t, " %s[", f->name);
			record_dump(t, f->record, one);
			record_print(t, " ]");
		} else if (f->kind == FIELD_TEXTS) {
			record_print(t, " %s=%s", f->name, *(char *const *)one);
		} else {
			record_print(t, " %s=%llu", f->name,
				     (unsigned long long)(f->size == sizeof(uint64_t)
							      ? *(const uint64_t *)one
							      : *(const uint32_t *)one));
		}
	}
}

static void dump_field(struct record_text *t, const struct field *f, const void *item)
{
	const struct content *c;
	const char *text;

	switch (f->kind) {
	case FIELD_NUMBER:
	case FIELD_SIGNED:
		dump_number(t, f, item);
		return;
	case FIELD_TEXT:
		text = field_text(f, item);
		if (text && *text)
			record_print(t, " %s=%s", f->name, text);
		return;
	case FIELD_CONTENT:
		c = field_content(f, item);
		if (c)
			record_print(t, " %s=%02x%02x%02x%02x", f->name, c->name[0], c->name[1],
				     c->name[2], c->name[3]);
		return;
	case FIELD_RECORD:
		record_dump(t, f->record, (const char *)item + f->at);
		return;
	case FIELD_NUMBERS:
	case FIELD_TEXTS:
	case FIELD_RECORDS:
		dump_list(t, f, item);
		return;
	}
}

void record_dump(struct record_text *t, const struct record *type, const void *item)
{
	for (size_t i = 0; i < type->n_fields; i++)
		if (!(type->fields[i].flags &
		      (FIELD_SENTENCE | FIELD_SECRET | FIELD_PRIVATE | FIELD_UNDUMPED)))
			dump_field(t, &type->fields[i], item);
}
