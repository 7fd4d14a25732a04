/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record.h - a replicated struct, described field by field.
 *
 * PURE. A table of fields says once what a struct holds. The snapshot (encode, decode and its
 * bounds), the digest, the dump and the test of all fields follow from it; state_fields.c has the
 * tables.
 *
 * The bytes are those of protobuf: a field is its number and a varint or a run of bytes, in
 * ascending order. A program skips the numbers that it does not know, so that fields can be added.
 * A number that was used once keeps its meaning for ever.
 *
 * A field at its default is neither written nor hashed. So a field that a later release has added
 * does not change the digest before somebody uses it, and releases can be compared in a mixed
 * cluster. Sentences for people are not hashed either: words may change.
 */
#ifndef HV_RESOURCE_STATE_RECORD_H
#define HV_RESOURCE_STATE_RECORD_H

#include "base/base.h"
#include "proto/image.h"

#define RECORD_FORMAT 2 /* 1 is that of commit dd12675 */

enum field_kind {
	FIELD_NUMBER,  /* unsigned, bool or enum */
	FIELD_SIGNED,  /* int32_t */
	FIELD_TEXT,    /* char *, owned; "" is the default, and NULL unless FIELD_FILLED */
	FIELD_CONTENT, /* struct content *, NULL: none; its name; format 1 has the bytes */
	FIELD_RECORD,  /* a struct in this one */
	FIELD_NUMBERS, /* array in this struct, with a count */
	FIELD_TEXTS,   /* char **, both owned, with a count */
	FIELD_RECORDS, /* structs, with a count: see `items` */
};
enum field_items {
	ITEMS_HERE,	/* an array in this struct */
	ITEMS_OWNED,	/* one allocated array */
	ITEMS_POINTERS, /* an array of pointers in this struct, each item allocated */
};

enum {
	FIELD_SENTENCE = 1,  /* for people: not compared, not dumped */
	FIELD_SECRET = 2,    /* not dumped, and emptied by record_redact() */
	FIELD_HASHED = 4,    /* its items are hashed by digest.c, which keeps their hashes */
	FIELD_FILLED = 8,    /* a text that is never NULL */
	FIELD_OPTIONAL = 16, /* a RECORD that is there if its first text is not NULL */
	FIELD_UNDUMPED = 32, /* no secret, but too long or of no use in a dump */
	FIELD_XML = 64,	     /* a CONTENT with domain XML */
	FIELD_PACKED = 128,  /* a CONTENT with a message */
	FIELD_PUBLIC = 256,  /* no secret, in spite of its name or kind */
};

struct record;
struct field {
	const char *name;
	uint32_t number; /* in the snapshot */
	enum field_kind kind;
	enum field_items items;
	unsigned flags;
	uint32_t at, size;	 /* offset in the struct; size of the member, or of an item */
	uint32_t count_at, most; /* lists: offset of the size_t that counts, and its bound */
	uint64_t standard;	 /* numbers: the default */
	uint64_t standard_1;	 /* and what 0 meant in format 1 */
	uint64_t last;		 /* numbers: the greatest value, 0: any */
	const char *(*word)(unsigned value); /* enums; "?": there is no such value */
	const struct record *record;
};
struct record {
	const char *what; /* "snapshot: a VM's field is out of range": why decoding fails */
	size_t size;
	const struct field *fields; /* ascending number */
	size_t n_fields;
	bool (*valid)(const void *item); /* beyond the bounds; NULL: nothing else */
};

/* ---- encoding */
struct record_writer {
	uint8_t *data;
	size_t len, cap;
	struct content **contents; /* a reference for each that was named */
	size_t n_contents, cap_contents;
};
void record_put_number(struct record_writer *w, uint32_t number, uint64_t value);
void record_put(struct record_writer *w, const struct record *type, const void *item);
/* As a field of what is being written. */
void record_put_item(struct record_writer *w, uint32_t number, const struct record *type,
		     const void *item);

/* Where something begins in an image. */
struct record_place {
	size_t at, content;
};
static inline struct record_place record_here(const struct record_writer *w)
{
	return (struct record_place){w->len, w->n_contents};
}
void record_copy_bytes(struct record_writer *w, const uint8_t *data, size_t len);
/* What a copied record names; NULL: nothing. */
void record_name_content(struct record_writer *w, struct content *c);
/* Copies a part of an earlier image. */
void record_copy(struct record_writer *w, const struct image *from, struct record_place begin,
		 struct record_place end);

/* ---- decoding; nothing in the bytes is trusted */
struct record_reader {
	unsigned format;
	struct content *const *contents; /* in the order in which they were named */
	size_t n_contents, next_content;
	bool names_only; /* contents may be missing */
};
struct record_bytes {
	const uint8_t *at, *end;
};
struct record_tag {
	uint32_t number;
	uint64_t value;		   /* of a number */
	struct record_bytes bytes; /* of the rest */
	bool is_bytes;
};
/* The next field. False: the end, or *ret_broken. */
bool record_next(struct record_bytes *in, struct record_tag *ret_tag, bool *ret_broken);
/* `item` is zeroed or holds an earlier value, which is freed. NULL, or why not (static); then it is
 * half-filled and can be cleared. */
const char *record_get(struct record_reader *r, const struct record *type, struct record_bytes in,
		       void *item);
/* Frees what the fields own. */
void record_clear(const struct record *type, void *item);
/* Makes room for a zeroed item at place `at` of an array on the heap, and returns it. */
void *record_list_insert(void *array, size_t *count, size_t size, size_t at);
void record_list_remove(void *items, size_t *count, const struct record *type, void *item);

/* ---- comparing and showing */
uint64_t record_mix(uint64_t h, uint64_t v);
uint64_t record_hash_bytes(uint64_t h, const void *p, size_t n);
uint64_t record_hash(uint64_t h, const struct record *type, const void *item);

struct record_text {
	char *s;
	size_t len, cap;
};
void record_print(struct record_text *t, const char *fmt, ...) _printf_(2, 3);
/* " name=value" for each field that is not at its default. */
void record_dump(struct record_text *t, const struct record *type, const void *item);
/* Empties the secrets, and tells them to `found` (proto/redact.h). Contents are only searched. */
struct secrets;
void record_redact(const struct record *type, void *item, struct secrets *found);

#endif
