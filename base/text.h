/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text.h - texts on the heap, and lists of them. Pure. */
#ifndef HV_BASE_TEXT_H
#define HV_BASE_TEXT_H

#include "base/base.h"
#include "proto/ids.h"

#include <stdio.h>
#include <string.h>

/* Replaces a text with a copy. */
static inline void text_set(char **field, const char *text)
{
	char *copy = hv_xstrdup(text);

	free(*field);
	*field = copy;
}

/* The same with at most HV_TEXT_MAX bytes, and with NULL for "". */
static inline void text_set_optional(char **field, const char *text)
{
	char *copy = text && *text ? hv_xstrndup(text, HV_TEXT_MAX) : NULL;

	free(*field);
	*field = copy;
}

/* Replaces a list with a copy. */
static inline void texts_set(char ***list, size_t *count, char *const *from, size_t n)
{
	for (size_t i = 0; i < *count; i++)
		free((*list)[i]);
	free(*list);
	*list = n ? hv_xcalloc(n, sizeof(char *)) : NULL;
	for (*count = 0; *count < n; (*count)++)
		(*list)[*count] = hv_xstrdup(from[*count]);
}

static inline bool texts_have(char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], text) == 0)
			return true;
	return false;
}

/* In small letters. The caller frees. */
static inline char *hex_of(const void *bytes, size_t len)
{
	char *hex = hv_xcalloc(2 * len + 1, 1);

	for (size_t i = 0; i < len; i++)
		snprintf(hex + 2 * i, 3, "%02x", ((const uint8_t *)bytes)[i]);
	return hex;
}

#endif
