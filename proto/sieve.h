/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sieve.h - holds messages to lists of fields, by their descriptors. Pure.
 *
 * A list has the fields' names between commas. Whatever it lacks is refused or cleared, so a new field
 * reaches no member (doc/internals/rights.md) before somebody lists it.
 */
#ifndef HV_PROTO_SIEVE_H
#define HV_PROTO_SIEVE_H

#include "base/base.h"
#include "proto/wording.pb-c.h"

#include <protobuf-c/protobuf-c.h>

#define SIEVE_HIDDEN "(another)" /* stands for a name in a sentence */

/* The name of a field that is set and not listed; NULL: there is none. `m` may be NULL. */
const char *sieve_unlisted(const void *m, const char *fields);

struct sieve_row {
	const ProtobufCMessageDescriptor *type; /* NULL ends the table */
	const char *fields;			/* "*": all; "~text": a sentence, see `hides` */
	/* May change the item. False: it is dropped whole. NULL: each stays. */
	bool (*admits)(const void *user, void *item);
};
struct sieve {
	const struct sieve_row *rows; /* a message without a row is dropped */
	bool (*hides)(const void *user, const char *word);
	const void *user;
};
/* `m` is on the heap. False: it is to be dropped whole. */
bool sieve_message(const struct sieve *s, ProtobufCMessage *m);
/* `text` is a message's field. */
void sieve_sentence(const struct sieve *s, char **text);
/* The same for each part. `w` may be NULL. */
void sieve_wording(const struct sieve *s, Hv__Wording *w);

#endif
