/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/field.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "cli/parse/values.h"
#include "proto/tags.h"

#include <ctype.h>
#include <inttypes.h>

#define BLANKS " \t\r\n"

const struct config_field *field_find(const struct config_field *fields, const char *name)
{
	EACH_FIELD (f, fields)
		if (strcmp(f->name, name) == 0)
			return f;
	return NULL;
}

const char *field_form(const struct config_field *f)
{
	const char *form = f->form ? f->form : option_rows[f->option].form;

	return form ? form : "on|off";
}

const char *field_help(const struct config_field *f)
{
	return f->help ? f->help : option_rows[f->option].help;
}

bool field_is_switch(const struct config_field *f)
{
	return value_is(field_form(f), "on|off") || value_is(field_form(f), "off|on");
}

/* ---- reading */

static char *lower_case(const char *text)
{
	char *copy = hv_xstrdup(text);

	for (char *c = copy; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return copy;
}

/* YAML 1.1 has many spellings of on and off, and a program that rewrites a file chooses among them. */
static json_t *find_choice(const struct config_field *f, const char *text)
{
	json_auto_t *choices = form_choices(field_form(f));
	_cleanup_free_ char *word = lower_case(text);
	const char *meant = tags_have("true,yes,y", word)   ? "on"
			    : tags_have("false,no,n", word) ? "off"
							    : word;

	for (size_t i = 0; text_in(choices, i); i++)
		if (strcasecmp(word, text_in(choices, i)) == 0 ||
		    value_is(meant, text_in(choices, i)))
			return field_is_switch(f) ? json_boolean(value_is(meant, "on"))
						  : json_string(text_in(choices, i));
	return NULL;
}

static json_t *refuse_choice(const struct config_field *f, const char *text, char **ret_why)
{
	json_auto_t *choices = form_choices(field_form(f));
	_cleanup_buffer_ struct buffer list = {0};

	for (size_t i = 0; text_in(choices, i); i++)
		buffer_join(&list, text_in(choices, i + 1) ? ", " : " or ", "%s",
			    text_in(choices, i));
	*ret_why = hv_xasprintf("it takes %s, not '%.40s'",
				field_is_switch(f) ? "true or false" : list.data, text);
	return NULL;
}

static json_t *read_number(const struct config_field *f, const struct type *type, const char *text,
			   char **ret_why)
{
	const struct option_row *row = &option_rows[f->option];
	bool ranged = row->kind == U32 || row->kind == I32;
	int64_t least = ranged ? row->min : INT32_MIN, most = ranged ? row->max : UINT32_MAX, n = 0;
	bool read = type->kind == TYPE_DURATION
			? type_read_duration(text, type->unit_ms, &n, ret_why)
			: hv_parse_number(text, INT32_MIN, UINT32_MAX, &n);

	if (read && ((n >= least && n <= most) || (!n && !f->preset && !(f->flags & FIELD_ALWAYS))))
		return json_integer(n);
	if (!*ret_why && ranged)
		*ret_why = hv_xasprintf("it takes a whole number from %" PRId64 " to %" PRId64
					", not '%.40s'",
					least, most, text);
	else if (!*ret_why)
		*ret_why = hv_xasprintf("it takes a whole number, not '%.40s'", text);
	return NULL;
}

static json_t *read_size(const struct config_field *f, const char *text, char **ret_why)
{
	json_auto_t *choices = form_choices(field_form(f));
	uint64_t bytes = 0;

	if (!hv_parse_size(text, &bytes, ret_why))
		return NULL;
	if (!bytes && text_in(choices, 0) && !(f->flags & FIELD_ZERO)) /* off, unlimited */
		return json_string(text_in(choices, 0));
	return value_of_size(f->flags & FIELD_MIB ? (bytes + HV_MIB - 1) / HV_MIB * HV_MIB : bytes);
}

static json_t *read_by_form(const struct config_field *f, const char *text, char **ret_why)
{
	const struct type *type = form_type(field_form(f));
	json_t *choice = find_choice(f, text);
	_cleanup_free_ char *small = NULL;

	if (choice)
		return choice;
	if (!type || type->kind == TYPE_CHOICE)
		return refuse_choice(f, text, ret_why);
	if (type->kind == TYPE_NUMBER || type->kind == TYPE_DURATION)
		return read_number(f, type, text, ret_why);
	if (type->kind == TYPE_SIZE || type->kind == TYPE_RATE)
		return read_size(f, text, ret_why);
	small = f->flags & FIELD_LOWER_CASE ? lower_case(text) : NULL;
	return json_text(small ? small : text);
}

json_t *field_read(const struct config_field *f, const char *text, char **ret_why)
{
	_cleanup_free_ char *word = NULL;
	const char *help = "";
	json_auto_t *value = NULL;

	if (f->read)
		return f->read(text, ret_why);
	if (value_is(text, f->none ? f->none : "") && !f->preset && f->none)
		return json_string("");
	value = read_by_form(f, !*text && f->preset ? f->preset : text, ret_why);
	word = value && f->check ? value_word(value) : NULL;
	if (!word || f->check(f->name, word, &help) == HV_OK)
		return steal_ptr(value);
	*ret_why = hv_xasprintf("'%.40s' is not a valid value: %s", text, help);
	return NULL;
}

json_t *field_adopt(const struct config_field *f, const char *text)
{
	_cleanup_free_ char *why = NULL;
	json_t *value = read_by_form(f, text, &why);

	return value ? value : json_text(text);
}

/* ---- comparing */

bool field_is_preset(const struct config_field *f, const json_t *value)
{
	_cleanup_free_ char *word = value_word(value);

	if (!value)
		return true;
	if (f->preset)
		return value_is(word, f->preset);
	if (json_is_string(value))
		return !*word || (value_is(word, "0") && (value_is(field_form(f), "RATE") ||
							  value_is(field_form(f), "SIZE")));
	return json_is_false(value) || (json_is_integer(value) && !json_integer_value(value)) ||
	       (json_is_array(value) && !json_array_size(value)) ||
	       (json_is_object(value) && !json_object_size(value));
}

/* The commands drop the end of a secret's line. */
static bool same_text(const json_t *a, const json_t *b)
{
	const char *one = json_is_string(a) ? json_string_value(a) : "";
	const char *other = json_string_value(b);
	json_auto_t *x = value_trimmed(one + strspn(one, BLANKS));
	json_auto_t *y = value_trimmed(other + strspn(other, BLANKS));

	return json_equal(x, y);
}

bool field_same(const struct config_field *f, const json_t *value, const json_t *wanted)
{
	const char *key;
	json_t *secret;

	if (f->shape == SHAPE_SECRET || f->shape == SHAPE_CONTENT)
		return !json_is_string(wanted) || same_text(value, wanted);
	if (f->shape != SHAPE_SECRETS)
		return value ? json_equal(value, wanted) : field_is_preset(f, wanted);
	json_object_foreach((json_t *)wanted, key, secret)
	{
		if (json_is_string(secret) && !same_text(json_object_get(value, key), secret))
			return false;
	}
	return true;
}

/* ---- values */

char *value_word(const json_t *value)
{
	struct buffer b = {0};

	if (json_is_boolean(value))
		return hv_xstrdup(json_is_true(value) ? "on" : "off");
	if (json_is_integer(value))
		return hv_xasprintf("%lld", (long long)json_integer_value(value));
	if (json_is_string(value))
		return hv_xstrdup(json_string_value(value));
	for (size_t i = 0; text_in(value, i); i++)
		buffer_join(&b, ",", "%s", text_in(value, i));
	return buffer_take(&b);
}

json_t *value_of_size(uint64_t bytes)
{
	static const char units[] = "BKMGTP";
	size_t unit = 0;

	if (!bytes)
		return json_string("0");
	for (; units[unit + 1] && bytes % 1024 == 0; unit++)
		bytes /= 1024;
	return json_sprintf("%" PRIu64 "%c", bytes, units[unit]);
}

static int by_text(const void *a, const void *b)
{
	return strcmp(json_string_value(*(json_t *const *)a),
		      json_string_value(*(json_t *const *)b));
}

void value_sort(json_t *list)
{
	json_auto_t *former = json_copy(list);
	size_t count = json_array_size(list);
	_cleanup_free_ json_t **items = hv_xcalloc(count + 1, sizeof(*items));

	for (size_t i = 0; i < count; i++)
		items[i] = json_array_get(former, i);
	qsort((void *)items, count, sizeof(*items), by_text);
	json_array_clear(list);
	for (size_t i = 0; i < count; i++)
		if (!i || !json_equal(items[i], items[i - 1]))
			json_array_append(list, items[i]);
}

json_t *value_of_names(char *const *names, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, json_text(names[i]));
	value_sort(list);
	return list;
}

bool value_has(const json_t *list, const char *item)
{
	for (size_t i = 0; text_in(list, i); i++)
		if (strcmp(text_in(list, i), item) == 0)
			return true;
	return false;
}

static json_t *append_missing(json_t *to, const json_t *from, const json_t *unwanted)
{
	for (size_t i = 0; text_in(from, i); i++)
		if (!value_has(to, text_in(from, i)) && !value_has(unwanted, text_in(from, i)))
			json_array_append(to, json_array_get(from, i));
	return to;
}

json_t *value_union(const json_t *list, const json_t *more)
{
	return append_missing(value_without(list, NULL), more, NULL);
}

json_t *value_without(const json_t *list, const json_t *unwanted)
{
	return append_missing(json_array(), list, unwanted);
}

json_t *sorted_keys(json_t *map)
{
	json_t *list = json_array(), *value;
	const char *key;

	json_object_foreach(map, key, value)
	{
		json_array_append_new(list, json_string(key));
	}
	value_sort(list);
	return list;
}

json_t *value_trimmed(const char *text)
{
	size_t len = strlen(text);

	while (len && strchr(BLANKS, text[len - 1]))
		len--;
	return json_stringn_nocheck(text, len);
}

const char *text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

bool is_at(const json_t *object, const char *key, const char *text)
{
	return value_is(text_at(object, key), text);
}

bool flag_at(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

int64_t number_at(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

uint64_t size_at(const json_t *object, const char *key)
{
	return value_bytes(text_at(object, key));
}

json_t *map_at(json_t *object, const char *key)
{
	if (!json_object_get(object, key))
		json_object_set_new(object, key, json_object());
	return json_object_get(object, key);
}

const char *text_in(const json_t *list, size_t i)
{
	return json_string_value(json_array_get(list, i));
}
