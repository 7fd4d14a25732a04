/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ruleset.h - the contents of one table of nftables, and the commands that turn one into another. No I/O. */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_RULESET_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_RULESET_H

#include "base/text.h"

/* An object may refer to those of its own kind and of the earlier ones. */
enum object_kind { OBJECT_COUNTER, OBJECT_SET, OBJECT_MAP, OBJECT_CHAIN, OBJECT_ELEMENT };

struct object {
	enum object_kind kind;
	char *name;	   /* an element has that of its set or map */
	char *head;	   /* the declaration, which never changes for a name; an element's key */
	char *body;	   /* a chain's rules, each with a newline; an element's value */
	uint64_t *packets; /* where a counter is reported */
};

/* A rule that begins with one of these is only for that one of the two tables. */
#define ONLY_OWNED "[owned] "
#define ONLY_PLAIN "[plain] "

struct nft_table {
	const char *name;    /* with its family */
	const char *variant; /* ONLY_OWNED or ONLY_PLAIN */
	int priority;	     /* of the chains whose head names a hook */
};

/* Begins zeroed. */
struct ruleset {
	struct object **at; /* sorted */
	size_t count;
};

/* Copies the texts. An object that is there already stays as it is. */
struct object *ruleset_add(struct ruleset *r, enum object_kind kind, const char *name,
			   const char *head, const char *body);
/* Not for elements. NULL: it is missing. */
struct object *ruleset_find(const struct ruleset *r, enum object_kind kind, const char *name);
/* The prefix with a hash of any text. The caller frees. */
char *object_name(const char *prefix, const char *text);
/* Adds a chain that is named by its rules, so that NICs share it. Empties `rules`, and returns the name. */
const char *ruleset_share(struct ruleset *r, const char *prefix, struct buffer *rules);
void ruleset_write_change(const struct ruleset *from, const struct ruleset *to,
			  const struct nft_table *t, struct buffer *commands);
void ruleset_done(struct ruleset *r);

#endif
