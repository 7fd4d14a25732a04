/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text.h - texts on the heap, lists of them, a growing buffer, and paths as text. Pure. */
#ifndef HV_BASE_TEXT_H
#define HV_BASE_TEXT_H

#include "base/base.h"
#include "proto/ids.h"

#include <stdio.h>
#include <string.h>

/* Replaces a text with a copy. */
void text_set(char **field, const char *text);
/* The same with at most HV_TEXT_MAX bytes, and with NULL for "". */
void text_set_optional(char **field, const char *text);
/* Replaces a list with a copy. */
void texts_set(char ***list, size_t *count, char *const *from, size_t n);
bool texts_have(char *const *list, size_t count, const char *text);
/* `count` if the list lacks it. */
size_t texts_place(char *const *list, size_t count, const char *text);
/* Frees the first that is equal, and closes the gap. False: there is none. */
bool texts_drop(char **list, size_t *count, const char *text);
/* "a, b". The caller frees. */
char *names_joined(char *const *names, size_t count);
/* In small letters. The caller frees. */
char *hex_of(const void *bytes, size_t len);

bool text_starts(const char *text, const char *prefix);
bool text_ends(const char *text, const char *suffix);
/* True if the sentence has the part already, so that the caller does not say it twice. */
bool text_mentions(const char *sentence, const char *part);
/* The rest behind the prefix; NULL: the text begins otherwise. */
const char *text_after(const char *text, const char *prefix);

/* Begins as {0}. From the first addition on, `data` is zero-terminated. */
struct buffer {
	char *data;
	size_t len, size;
};
void buffer_add(struct buffer *b, const void *bytes, size_t len);
void buffer_printf(struct buffer *b, const char *fmt, ...) _printf_(2, 3);
/* The same, after `separator` unless the buffer is empty. */
void buffer_join(struct buffer *b, const char *separator, const char *fmt, ...) _printf_(3, 4);
/* Never NULL. The caller frees, and the buffer is empty again. */
char *buffer_take(struct buffer *b);
void buffer_done(struct buffer *b);
#define _cleanup_buffer_ _cleanup_(buffer_done)

/* The part behind the last slash. */
const char *path_base(const char *path);
/* Malloc'ed, as dirname(3) gives it. */
char *path_parent(const char *path);
char *path_join(const char *folder, const char *name);

#endif
