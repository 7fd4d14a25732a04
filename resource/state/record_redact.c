/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/redact.h"
#include "resource/state/record_priv.h"

#include <string.h>

static void forget(char *text, struct secrets *found)
{
	if (!text)
		return;
	secrets_add(found, text);
	explicit_bzero(text, strlen(text));
}

static void cover(char *text)
{
	if (text)
		memset(text, '*', strlen(text));
}

/* An exported state only names its contents. Their secrets are learned, to be looked for in logs. */
static void search(const struct content *c, struct secrets *found)
{
	_cleanup_free_ char *copy = c && c->len ? hv_xmemdup(c->data, c->len) : NULL;

	if (copy)
		redact_xml(copy, c->len, found);
}

void record_redact(const struct record *type, void *item, struct secrets *found)
{
	for (const struct field *f = type->fields; f < type->fields + type->n_fields; f++) {
		if (f->flags & FIELD_SECRET) {
			hv_assert(f->kind == FIELD_TEXT);
			forget((char *)field_text(f, item), found);
		}
		if (f->flags & FIELD_PRIVATE) {
			hv_assert(f->kind == FIELD_TEXT);
			cover((char *)field_text(f, item));
		}
		if (f->flags & (FIELD_XML | FIELD_PACKED)) {
			hv_assert(f->kind == FIELD_CONTENT);
			search(field_content(f, item), found);
		}
		if (f->kind == FIELD_RECORD)
			record_redact(f->record, (char *)item + f->at, found);
		for (size_t i = 0; f->kind == FIELD_RECORDS && i < field_count(f, item); i++)
			record_redact(f->record, (void *)field_item(f, item, i), found);
	}
}
