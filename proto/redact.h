/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redact.h - takes the secrets out of messages and of domain XML. Pure.
 *
 * A field is marked in its .proto file, by a C comment between its number and the semicolon:
 *
 *   secret        becomes empty; in a list of pairs, the values do
 *   private       free text that may hold a secret: becomes stars, as decisions may need its length
 *   xml           domain XML, or a part of it
 *   packed TYPE   a message of that type. Without TYPE, see `struct redaction`
 *   public        no secret, in spite of its name or type
 *
 * marks.awk makes the table, and tests/structure/marks.py finds fields that lack a mark.
 */
#ifndef HV_PROTO_REDACT_H
#define HV_PROTO_REDACT_H

#include "base/base.h"

#include <protobuf-c/protobuf-c.h>

/* Values that must not leave the cluster; each once, none shorter than SECRET_LEAST. */
#define SECRET_LEAST 3
struct secrets {
	char **values;
	size_t count, cap;
};
/* `s` may be NULL. */
void secrets_add(struct secrets *s, const char *value);
void secrets_done(struct secrets *s); /* overwrites them */
/* The first secret that is in `data`, or NULL. */
const char *secrets_in(const struct secrets *s, const uint8_t *data, size_t len);

/* Does the name of a fence agent's option, or of an attribute, suggest a secret? */
bool name_suggests_secret(const char *name);

struct redaction {
	struct secrets *found; /* may be NULL */
	/* A `packed` field without a type is read as each of these that fits it best, or is emptied. */
	const ProtobufCMessageDescriptor *const *types;
	size_t n_types;
};
/* `m` is on the heap. Fields of a later release are dropped, since their marks are not known. */
void redact_message(ProtobufCMessage *m, const struct redaction *how);
/* Writes stars over the secrets. The text need not be well-formed. */
void redact_xml(char *xml, size_t len, struct secrets *found);
/* The same for a text that makes the VM again: of its OEM strings only credentials are hidden. */
void redact_xml_sparingly(char *xml, size_t len);

enum mark { MARK_SECRET, MARK_PRIVATE, MARK_XML, MARK_PACKED };
struct field_mark {
	const ProtobufCMessageDescriptor *message; /* NULL ends the table */
	uint32_t number;
	enum mark mark;
	const ProtobufCMessageDescriptor *packed;
};
extern const struct field_mark field_marks[];

#endif
