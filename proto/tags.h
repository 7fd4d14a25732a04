/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tags.h - tags and notes of VMs, as texts. Pure.
 *
 * A *list* of tags is one text: lower case, ascending, each tag once, commas between them. NULL and
 * "" are the empty list. Notes are UTF-8 whose only control characters are newline and tab.
 */
#ifndef HV_PROTO_TAGS_H
#define HV_PROTO_TAGS_H

#include "base/base.h"
#include "proto/ids.h"

#define TAGS_MAX 512   /* bytes of a list: those of 1,000 replicas fit in a site's word */
#define NOTES_MAX 8192 /* bytes; as many as a description of Proxmox VE has */
#define TAG_SEPARATORS ",; \t"
#define TAG_FORM "a tag has up to 63 letters, digits, '.', '_', '-', '+' and ':'"

/* Runs over a list, with `tag` as a string. */
#define EACH_TAG(tag, list)                                                                        \
	for (char tag[HV_NAME_MAX + 1], *rest_##tag = (char *)(list);                              \
	     (rest_##tag = tags_next(rest_##tag, tag));)
/* Copies the first tag, and returns what follows it. NULL: there is none. */
char *tags_next(char *list, char ret[HV_NAME_MAX + 1]);

/*
 * The list for tags as people write them: in any case and order, between TAG_SEPARATORS. The word
 * "none" stands for no tag. NULL: a tag is malformed, or the list is too long. The caller frees.
 */
char *tags_parse(const char *text);
/* Is the text a list? */
bool tags_valid(const char *text);
bool tags_have(const char *list, const char *tag);
bool tags_have_any(const char *list, const char *wanted);
bool tags_have_all(const char *list, const char *wanted);
/* The caller frees both. A union may be longer than TAGS_MAX. */
char *tags_union(const char *list, const char *more);
char *tags_without(const char *list, const char *less);
/* Appends each tag to an array on the heap. */
void tags_split(const char *list, char ***array, size_t *count);

bool notes_valid(const char *text);

#endif
