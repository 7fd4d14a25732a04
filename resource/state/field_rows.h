/* SPDX-License-Identifier: GPL-2.0-or-later */
/* field_rows.h - the macros with which tables of fields (record.h) are written. PURE. */
#ifndef HV_RESOURCE_STATE_FIELD_ROWS_H
#define HV_RESOURCE_STATE_FIELD_ROWS_H

#include "resource/state/record.h"

/*
 * The rows, each with its number in the snapshot:
 *
 *   NUMBER(n, member)                 also bool; 0 is the default
 *   DEFAULT(n, member, value)         another default
 *   WAS(n, member, value, was)        and what a missing field meant in format 1
 *   UPTO(n, member, greatest)         with a bound
 *   WORD(n, member, word)             an enum; its word tells which values there are
 *   TEXT, NAME, SENTENCE              text that may be missing; that never is; for people, and not
 *                                     compared
 *   RECORD(n, member, record)         a struct; HERE, OWNED, POINTERS: lists of them (record.h)
 */
#define MEMBER(m) ((OF *)0)->m
#define ROW(n, m, k, ...)                                                                          \
	{.number = n, .name = #m, .kind = FIELD_##k, .at = offsetof(OF, m), __VA_ARGS__}
#define SIZED(n, m, k, ...) ROW(n, m, k, .size = sizeof(MEMBER(m)), __VA_ARGS__)
#define NUMBER(n, m) SIZED(n, m, NUMBER, )
#define SIGNED(n, m) SIZED(n, m, SIGNED, )
#define DEFAULT(n, m, value) WAS(n, m, value, value)
#define WAS(n, m, value, was) SIZED(n, m, NUMBER, .standard = value, .standard_1 = was)
#define UPTO(n, m, greatest) SIZED(n, m, NUMBER, .last = greatest)
#define WORD(n, m, fn) SIZED(n, m, NUMBER, .word = (const char *(*)(unsigned))(fn))
#define TEXT(n, m) SIZED(n, m, TEXT, )
#define NAME(n, m) SIZED(n, m, TEXT, .flags = FIELD_FILLED)
#define SENTENCE(n, m) SIZED(n, m, TEXT, .flags = FIELD_SENTENCE)
#define SECRET(n, m) SIZED(n, m, TEXT, .flags = FIELD_FILLED | FIELD_SECRET)
#define RECORD(n, m, r) SIZED(n, m, RECORD, .record = &record_##r)
#define COUNT(m) .count_at = offsetof(OF, n_##m)
#define HERE(n, m, r)                                                                              \
	ROW(n, m, RECORDS, .items = ITEMS_HERE, .size = sizeof(MEMBER(m)[0]),                      \
	    .most = ARRAY_SIZE(MEMBER(m)), .record = &record_##r, COUNT(m))
#define OWNED(n, m, r, bound, ...)                                                                 \
	ROW(n, m, RECORDS, .items = ITEMS_OWNED, .size = sizeof(MEMBER(m)[0]), .most = bound,      \
	    .record = &record_##r, COUNT(m), __VA_ARGS__)
#define POINTERS(n, m, r)                                                                          \
	ROW(n, m, RECORDS, .items = ITEMS_POINTERS, .size = sizeof(*MEMBER(m)[0]),                 \
	    .most = ARRAY_SIZE(MEMBER(m)), .record = &record_##r, COUNT(m))
#define NUMBERS(n, m, counter)                                                                     \
	ROW(n, m, NUMBERS, .items = ITEMS_HERE, .size = sizeof(MEMBER(m)[0]),                      \
	    .most = ARRAY_SIZE(MEMBER(m)), .count_at = offsetof(OF, counter))
#define NODES(n, m)                                                                                \
	ROW(n, m, NUMBERS, .items = ITEMS_OWNED, .size = sizeof(MEMBER(m)[0]),                     \
	    .most = HV_MAX_NODES, COUNT(m))
#define TEXTS(n, m, bound)                                                                         \
	ROW(n, m, TEXTS, .items = ITEMS_OWNED, .size = sizeof(char *), .most = bound, COUNT(m))

#define TABLE(name, sentence, ...)                                                                 \
	const struct record record_##name = {.what = "snapshot: " sentence,                        \
					     .size = sizeof(OF),                                   \
					     .fields = name##_fields,                              \
					     .n_fields = ARRAY_SIZE(name##_fields),                \
					     __VA_ARGS__}

#endif
