/* SPDX-License-Identifier: GPL-2.0-or-later */
/* record_priv.h - access to a field of a struct; private to record*.c and their test. PURE. */
#ifndef HV_RESOURCE_STATE_RECORD_PRIV_H
#define HV_RESOURCE_STATE_RECORD_PRIV_H

#include "resource/state/record.h"

/* A flag like those of record.h. The text may hold a secret: it is not dumped, and is redacted to stars. */
enum { FIELD_PRIVATE = 1 << 15 };

uint64_t field_number(const struct field *f, const void *item);		  /* signed ones extended */
bool field_set_number(const struct field *f, void *item, uint64_t value); /* false: too wide */
/* What the snapshot holds of a number; 0 is not written. */
uint64_t field_stored(const struct field *f, uint64_t value, uint64_t standard);
size_t field_count(const struct field *f, const void *item);
/* Item i of a list: where it lies. */
const void *field_item(const struct field *f, const void *item, size_t i);
/* `record`: where a FIELD_RECORD lies. */
bool field_is_there(const struct field *f, const void *record);

static inline const char *field_text(const struct field *f, const void *item)
{
	return *(char *const *)((const char *)item + f->at);
}
static inline const struct content *field_content(const struct field *f, const void *item)
{
	return *(struct content *const *)((const char *)item + f->at);
}

#endif
