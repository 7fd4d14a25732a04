/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * types.h - the types of a command's words, of options' values and of keys' values.
 *
 * A *form* says how a value is written: "VM[,VM...]", "DISK=STORAGE", "PATH|none". Each name in
 * capitals is a type. An alternative without one is a *choice*, which is typed as it stands.
 */
#ifndef HV_CLI_PARSE_TYPES_H
#define HV_CLI_PARSE_TYPES_H

#include "base/base.h"
#include "proto/role.h"

struct json_t;

enum type_kind {
	TYPE_TEXT,
	TYPE_OBJECT, /* the name of something that the cluster has */
	TYPE_KEY,    /* keys.h */
	TYPE_CHOICE,
	TYPE_NUMBER,
	TYPE_DURATION,
	TYPE_DATE,
	TYPE_SIZE,
	TYPE_RATE,
	TYPE_CONTENT, /* a file that hvcluster reads with the user's rights */
	TYPE_SECRET,
	TYPE_XML,
	TYPE_OUTPUT,	/* a file that hvcluster writes with the user's rights */
	TYPE_HOST_PATH, /* opened by a daemon or by QEMU */
	TYPE_URL,
};

struct type {
	const char *name, *help;
	enum type_kind kind;
	enum role
	    role; /* the least that may give such a value to a command that changes something */
	uint32_t unit_ms;   /* of a duration that is a bare number */
	const char *offers; /* for the shell, between '|': words, ":files" or ":folders" */
	const char *former; /* a choice of earlier releases, which works and is not offered */
	/* The objects are the field `key` of each item of `list`, in the answer to `request`. */
	int request;
	const char *list, *key;
};

/* NULL: there are no more. */
const struct type *type_at(size_t i);
const char *type_kind_name(enum type_kind kind);

/* Steps to the next name of a form, which may be NULL. *ret is NULL if no type has that name. */
bool form_next(const char **form, const struct type **ret);
/* The first type of a form, or NULL. */
const struct type *form_type(const char *form);
bool form_has(const char *form, const struct type *type);
/* The highest role of its types. */
enum role form_role(const char *form);
/* A new array of its choices, with those of its types. */
struct json_t *form_choices(const char *form);

/* Reads "500ms", "5m" or a bare number as a count of `unit_ms`. The caller frees *ret_why. */
bool type_read_duration(const char *text, uint32_t unit_ms, int64_t *ret, char **ret_why);

#endif
