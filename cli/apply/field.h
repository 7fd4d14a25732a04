/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * field.h - the keys of an object in the document, and their values.
 *
 * A value has one *canonical* spelling, so values are compared as JSON: sizes with their largest
 * whole unit, numbers and durations as integers, on and off as booleans, and sets in order.
 */
#ifndef HV_CLI_APPLY_FIELD_H
#define HV_CLI_APPLY_FIELD_H

#include "cli/parse/options.h"

#include <jansson.h>

enum shape {
	SHAPE_ONE,
	SHAPE_LIST,
	SHAPE_MAP,
	SHAPE_CONTENT,	/* a text, or where to read it as for a secret */
	SHAPE_CONTENTS, /* a list of them */
	SHAPE_SECRET,	/* null: the object has one */
	SHAPE_SECRETS,	/* a map of them */
	SHAPE_PART_MAP, /* of objects with `members`; a scalar stands for the first member */
	SHAPE_PART_LIST,
};

enum config_flag {
	FIELD_NEEDED = 1 << 0,	  /* by a new object */
	FIELD_FIXED = 1 << 1,	  /* cannot change */
	FIELD_ALWAYS = 1 << 2,	  /* is exported at its default, too */
	FIELD_COMMAS = 1 << 3,	  /* the list is one word with commas */
	FIELD_SET = 1 << 4,	  /* the list's order has no meaning */
	FIELD_MIB = 1 << 5,	  /* the size is rounded up to MiB */
	FIELD_ORIGIN = 1 << 6,	  /* counts only when the VM is made (origin.h) */
	FIELD_RESOURCE = 1 << 7,  /* keys of `vm set`: of the domain XML, */
	FIELD_ATTRIBUTE = 1 << 8, /* and the others */
	FIELD_LOWER_CASE = 1 << 9,
	FIELD_ZERO = 1 << 10,	    /* the size 0 does not stand for "unlimited" */
	FIELD_NO_DEFAULT = 1 << 11, /* --exact leaves it alone */
	FIELD_SELECTS = 1 << 12,    /* an object needs one of these keys */
};

#define NO_OPTION OPT_JSON

/* An array of fields ends with one without a name. */
struct config_field {
	const char *name;
	enum option_id option; /* of the add command; it has the form and the help by default */
	enum shape shape;
	unsigned flags;
	const char *form, *help; /* types.h; of each item in a list or map */
	const char *preset;	 /* NULL: empty, false or 0 */
	const char *none;	 /* the word with which a set command empties the value */
	enum option_id off;	 /* the option with which it clears a flag */
	const char *ends;	 /* between commas: the keys that a change of this one resets */
	const char *names;	 /* "hosts", or the section whose objects its values or keys name */
	const struct config_field *members;
	enum hv_rc (*check)(const char *key, const char *value, const char **ret_help);
	/* As field_read(), for a value that its form does not describe. */
	json_t *(*read)(const char *text, char **ret_why);
};
#define EACH_FIELD(f, fields) for (const struct config_field *f = (fields); f->name; f++)

const struct config_field *field_find(const struct config_field *fields, const char *name);
const char *field_form(const struct config_field *f);
const char *field_help(const struct config_field *f);
bool field_is_switch(const struct config_field *f);

/* The canonical value of a scalar, or of one item. NULL: *ret_why (malloc'ed) says what it takes. */
json_t *field_read(const struct config_field *f, const char *text, char **ret_why);
/* The same for a text of the cluster, which stays as it is if this release cannot read it. */
json_t *field_adopt(const struct config_field *f, const char *text);
/* `value` may be NULL in both, and is then the default. */
bool field_is_preset(const struct config_field *f, const json_t *value);
bool field_same(const struct config_field *f, const json_t *value, const json_t *wanted);

/* As a command takes it: a boolean as on or off, a list with commas. The caller frees. */
char *value_word(const json_t *value);
json_t *value_of_size(uint64_t bytes);
json_t *value_of_names(char *const *names, size_t count); /* a set */
void value_sort(json_t *list);				  /* of strings; drops duplicates */
/* For lists of strings, which may be NULL. The results keep the order, and have each item once. */
bool value_has(const json_t *list, const char *item);
json_t *value_union(const json_t *list, const json_t *more);
json_t *value_without(const json_t *list, const json_t *unwanted);
/* The keys of a map as a sorted list. */
json_t *sorted_keys(json_t *map);
/* Without white space at its end. */
json_t *value_trimmed(const char *text);

/* Members of an object, which may be NULL. A missing one is "", false or 0. */
const char *text_at(const json_t *object, const char *key);
bool is_at(const json_t *object, const char *key, const char *text);
bool flag_at(const json_t *object, const char *key);
int64_t number_at(const json_t *object, const char *key);
uint64_t size_at(const json_t *object, const char *key);
/* A member that is a map, and is added if it is missing. */
json_t *map_at(json_t *object, const char *key);
/* Item i of a list of strings; NULL: there are no more. */
const char *text_in(const json_t *list, size_t i);

#endif
