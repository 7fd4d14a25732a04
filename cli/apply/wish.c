/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/wish.h"

#include "base/text.h"
#include "base/text_decode.h"
#include "cli/access/caller.h"
#include "cli/apply/config.h"
#include "cli/apply/kind.h"
#include "cli/file.h"
#include "cli/output/format.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/values.h"
#include "proto/firewall_rule.h"
#include "proto/tags.h"
#include "resource/controller/access/admin_grant.h"

#include <stdarg.h>

#define CONTENT_MAX (1U << 20) /* the commands have their own, lower limits */
#define HELP "hvcluster help apply"

struct reader {
	struct cli *cli;
	const char *file;
	const struct yaml_tree *tree;
	enum hv_rc rc;
};

/* A key of the document. */
struct place {
	const struct place *above;
	const json_t *map;
	const char *key;
};

static void put_path(struct buffer *b, const struct place *at)
{
	if (at->above)
		put_path(b, at->above);
	buffer_join(b, ".", "%.64s", at->key);
}

static _printf_(3, 4) json_t *refuse(struct reader *r, const struct place *at, const char *fmt, ...)
{
	size_t line = yaml_line(r->tree, at->map, at->key);
	_cleanup_buffer_ struct buffer path = {0};
	_cleanup_free_ char *text = NULL, *where = hv_xasprintf(", line %zu", line);
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	put_path(&path, at);
	if (r->rc == HV_OK)
		r->rc = cli_fail(r->cli, HV_BAD_INPUT, HELP, "%s%s: %s: %s; nothing was changed",
				 r->file, line ? where : "", path.data, text);
	return NULL;
}

/* ---- unknown keys */

struct nearest {
	char typed[HV_NAME_MAX + 1];
	const char *name;
	unsigned distance;
};

static struct nearest nearest_to(const char *key)
{
	struct nearest n = {.distance = UINT_MAX};

	snprintf(n.typed, sizeof(n.typed), "%s", key);
	return n;
}

/* `option` is the key's name on the command line, or NULL. */
static void offer(struct nearest *n, const char *name, const char *option)
{
	unsigned distance = 2 * format_distance(n->typed, name);

	if (option && 2 * format_distance(n->typed, option) < distance)
		distance = 2 * format_distance(n->typed, option);
	if (key_is_synonym(n->typed, name) || (option && key_is_synonym(n->typed, option)))
		distance = 1;
	else if (distance > 3 && (strstr(name, n->typed) || strstr(n->typed, name)))
		distance = 3;
	if (distance >= n->distance)
		return;
	n->distance = distance;
	n->name = name;
}

static json_t *refuse_key(struct reader *r, const struct place *at,
			  const struct config_field *fields)
{
	struct nearest n = nearest_to(at->key);

	EACH_FIELD (f, fields)
		offer(&n, f->name, f->option == NO_OPTION ? NULL : option_rows[f->option].name);
	return refuse(r, at, "there is no such key; the nearest is '%s'", n.name);
}

static json_t *refuse_section(struct reader *r, const struct place *at)
{
	struct nearest n = nearest_to(at->key);

	offer(&n, "format", NULL);
	offer(&n, "cluster", NULL);
	for (size_t i = 0; kind_at(i); i++)
		offer(&n, kind_at(i)->name, NULL);
	return refuse(r, at, "there is no such key; the nearest is '%s'", n.name);
}

/* ---- values */

static json_t *read_scalar(struct reader *r, const struct place *at, const struct config_field *f,
			   const json_t *given)
{
	_cleanup_free_ char *why = NULL;
	json_t *value;

	if (!json_is_string(given))
		return refuse(r, at, "it takes %s",
			      f->shape == SHAPE_ONE ? "one value" : "plain values");
	value = field_read(f, json_string_value(given), &why);
	return value ? value : refuse(r, at, "%s", why);
}

/* No error quotes a part of it, which may be a misplaced secret. */
static json_t *read_source(struct reader *r, const struct place *at, const json_t *given)
{
	const char *file = text_at(given, "file"), *variable = text_at(given, "env");
	_cleanup_free_ char *why = NULL;
	char *data = NULL;
	size_t len = 0;
	json_t *value;

	if (json_object_size(given) != 1 || !(*file || *variable || *text_at(given, "value")))
		return refuse(r, at, "it takes " SECRET_FORMS);
	if (!*file && !*variable)
		return json_incref(json_object_get(given, "value"));
	if ((*file ? caller_read_file : caller_read_variable)(
		r->cli, *file ? file : variable, CONTENT_MAX, &data, &len, &why) != HV_OK)
		return refuse(r, at, "%s", why);
	text_decode(&data, &len);
	value = len && strlen(data) == len ? json_stringn_nocheck(data, len) : NULL;
	secret_free(data);
	return value
		   ? value
		   : refuse(r, at, "%s is %s", *file ? file : variable, len ? "no text" : "empty");
}

static json_t *read_object(struct reader *r, const struct place *above,
			   const struct config_field *fields, json_t *given);

static json_t *read_part(struct reader *r, const struct place *at, const struct config_field *f,
			 json_t *given)
{
	json_t *first;

	if (!json_is_string(given))
		return read_object(r, at, f->members, given);
	first = read_scalar(r, at, f->members, given);
	return first ? json_pack("{so}", f->members->name, first) : NULL;
}

/* The value itself, or one item of a list or map. */
static json_t *read_item(struct reader *r, const struct place *at, const struct config_field *f,
			 json_t *given)
{
	json_auto_t *text = NULL;

	switch (f->shape) {
	case SHAPE_SECRET:
	case SHAPE_SECRETS:
		return json_is_null(given) ? json_null() : read_source(r, at, given);
	case SHAPE_CONTENT:
		return json_is_string(given) ? json_incref(given) : read_source(r, at, given);
	case SHAPE_CONTENTS:
		text = json_is_string(given) ? json_incref(given) : read_source(r, at, given);
		return text ? json_text(json_string_value(text)) : NULL;
	case SHAPE_PART_MAP:
	case SHAPE_PART_LIST:
		return read_part(r, at, f, given);
	case SHAPE_ONE:
	case SHAPE_LIST:
	case SHAPE_MAP:
		break;
	}
	return read_scalar(r, at, f, given);
}

/* A single value is a list of one, and "web,prod" one of two where the command takes that. */
static json_t *items_of(const struct config_field *f, json_t *given)
{
	json_auto_t *list = json_is_array(given) ? json_incref(given) : json_pack("[O]", given);
	json_t *items = json_array(), *item;
	size_t i;

	json_array_foreach(list, i, item)
	{
		_cleanup_free_ char *words = NULL;

		if (!json_is_string(item) || !(f->flags & FIELD_COMMAS)) {
			json_array_append(items, item);
			continue;
		}
		words = hv_xstrdup(json_string_value(item));
		for (char *rest = words, *word; (word = strsep(&rest, TAG_SEPARATORS));)
			if (*word && !(f->none && value_is(word, f->none)))
				json_array_append_new(items, json_string(word));
	}
	return items;
}

static json_t *read_list(struct reader *r, const struct place *at, const struct config_field *f,
			 json_t *given)
{
	json_auto_t *items = items_of(f, given), *list = json_array();

	for (size_t i = 0; r->rc == HV_OK && i < json_array_size(items); i++)
		json_array_append_new(list, read_item(r, at, f, json_array_get(items, i)));
	if (f->flags & FIELD_SET)
		value_sort(list);
	return r->rc == HV_OK ? steal_ptr(list) : NULL;
}

static json_t *read_map(struct reader *r, const struct place *above, const struct config_field *f,
			json_t *given)
{
	json_auto_t *map = json_object();
	const char *key;
	json_t *item;

	if (!json_is_object(given))
		return refuse(r, above, "it takes a map, such as {%s}",
			      f->members ? "vda: {size: 20G}" : "KEY: VALUE");
	json_object_foreach(given, key, item)
	{
		const struct place at = {above, given, key};

		/* The key goes before the '=' of a word. */
		if (!hv_name_valid(key))
			return refuse(r, &at, "this is no valid name");
		if (json_object_set_new(map, key, read_item(r, &at, f, item)) != 0)
			return NULL;
	}
	return steal_ptr(map);
}

static json_t *read_value(struct reader *r, const struct place *at, const struct config_field *f,
			  json_t *given)
{
	if (f->shape == SHAPE_LIST || f->shape == SHAPE_CONTENTS || f->shape == SHAPE_PART_LIST)
		return read_list(r, at, f, given);
	if (f->shape == SHAPE_MAP || f->shape == SHAPE_SECRETS || f->shape == SHAPE_PART_MAP)
		return read_map(r, at, f, given);
	return read_item(r, at, f, given);
}

static json_t *read_object(struct reader *r, const struct place *above,
			   const struct config_field *fields, json_t *given)
{
	json_auto_t *object = json_object();
	const char *key;
	json_t *value;

	if (!json_is_object(given) && !json_is_null(given))
		return refuse(r, above, "it takes a map, with keys such as '%s'", fields->name);
	json_object_foreach(given, key, value)
	{
		const struct place at = {above, given, key};
		const struct config_field *f = field_find(fields, key);

		if (!f)
			return refuse_key(r, &at, fields);
		if (json_is_null(value) && f->shape != SHAPE_SECRET) {
			if (f->shape != SHAPE_ONE)
				json_object_set_new(map_at(object, ".empty"), key, json_true());
			continue;
		}
		if (json_object_set_new(object, key, read_value(r, &at, f, value)) != 0)
			return NULL;
	}
	return steal_ptr(object);
}

/* ---- the document */

static bool is_name_of(const struct kind *kind, const char *name)
{
	const char *colon = strchr(name, ':');
	_cleanup_free_ char *host = hv_xstrndup(name, strcspn(name, ":"));

	if (kind == &kind_firewall_groups)
		return firewall_group_name_valid(name);
	if (kind != &kind_fence_devices)
		return hv_name_valid(name);
	return colon && hv_name_valid(host) && hv_name_valid(colon + 1);
}

static json_t *read_section(struct reader *r, const struct place *above, const struct kind *kind,
			    json_t *given)
{
	json_auto_t *section = json_object();
	const char *name;
	json_t *object;

	if (kind == &kind_settings)
		return read_object(r, above, kind->fields(), given);
	if (!json_is_object(given))
		return refuse(r, above, "it takes a map by name, and no list");
	json_object_foreach(given, name, object)
	{
		const struct place at = {above, given, name};

		if (kind == &kind_grants && grantee_fault(name))
			return refuse(r, &at, "%s", grantee_fault(name));
		if (kind != &kind_grants && !is_name_of(kind, name))
			return refuse(
			    r, &at,
			    "the name of a %s has %sup to 63 letters, digits, '.', '_' and '-'",
			    kind->noun,
			    kind == &kind_fence_devices ? "the form HOST:DEVICE, each with "
			    : kind == &kind_firewall_groups
				? "the form NAME or PROJECT:NAME, each with "
				: "");
		if (json_object_set_new(section, name,
					read_object(r, &at, kind->fields(), object)) != 0)
			return NULL;
	}
	return steal_ptr(section);
}

static void read_top_key(struct reader *r, const struct place *at, json_t *value, json_t *wish)
{
	const struct kind *kind = kind_find(at->key);

	if (text_starts(at->key, "x-") || value_is(at->key, "format")) /* x-: a place for anchors */
		return;
	if (!kind && !value_is(at->key, "cluster"))
		refuse_section(r, at);
	else if (json_is_null(value))
		json_object_set_new(map_at(wish, ".empty"), at->key, json_true());
	else if (kind)
		json_object_set_new(wish, at->key, read_section(r, at, kind, value));
	else if (json_is_string(value))
		json_object_set(wish, at->key, value);
	else
		refuse(r, at, "it takes the cluster's name");
}

enum hv_rc wish_read(struct cli *cli, const char *file, const struct yaml_tree *tree, json_t **ret)
{
	struct reader r = {cli, file, tree, HV_OK};
	json_auto_t *wish = json_object();
	int64_t format = 0;
	const char *key;
	json_t *value;

	if (json_object_get(tree->root, "format") &&
	    !hv_parse_number(text_at(tree->root, "format"), 1, CONFIG_FORMAT, &format))
		refuse(&r, &(struct place){NULL, tree->root, "format"},
		       "this release reads format %d", CONFIG_FORMAT);
	json_object_foreach(tree->root, key, value)
	{
		if (r.rc == HV_OK)
			read_top_key(&r, &(struct place){NULL, tree->root, key}, value, wish);
	}
	if (r.rc == HV_OK)
		*ret = steal_ptr(wish);
	return r.rc;
}
