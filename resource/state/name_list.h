/* SPDX-License-Identifier: GPL-2.0-or-later */
/* name_list.h - owned texts in ascending order, each once. Begins as {0}. PURE. */
#ifndef HV_RESOURCE_STATE_NAME_LIST_H
#define HV_RESOURCE_STATE_NAME_LIST_H

#include "base/text.h"

struct name_list {
	char **at;
	size_t count;
};

/* Splits the text at commas and spaces. NULL and "none" are empty. */
struct name_list name_list_read(const char *text);
/* "a,b"; NULL: the list is empty. The caller frees. */
char *name_list_text(const struct name_list *l);
bool name_list_has(const struct name_list *l, const char *name);
void name_list_add(struct name_list *l, const char *name);
void name_list_remove(struct name_list *l, const char *name);
void name_list_done(struct name_list *l);
#define _cleanup_name_list_ _cleanup_(name_list_done)

#endif
