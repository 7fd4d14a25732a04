/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Every field of every replicated struct is given another value, encoded, decoded and compared; so
 * are all settings and attributes that an administrator can set.
 */
#include "tests/unit/brain_world.h"

#include "resource/controller/vm/vm_attribute.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/record_priv.h"
#include "resource/state/state_fields.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static void fill(const struct record *type, void *item);

static uint64_t another_number(const struct field *f)
{
	uint64_t value = f->standard + 1;

	if (f->size == sizeof(bool))
		return !f->standard;
	if (f->size == sizeof(uint32_t))
		value = (uint32_t)value;
	if (f->word)
		cr_assert_str_neq(f->word((unsigned)value), "?", "%s has one value only", f->name);
	return value;
}

static void add_one(const struct field *f, void *item)
{
	char *at = (char *)item + f->at;
	void *one;

	if (f->items == ITEMS_OWNED)
		*(void **)at = hv_xcalloc(1, f->size);
	if (f->items == ITEMS_POINTERS)
		*(void **)at = hv_xcalloc(1, f->size);
	*(size_t *)((char *)item + f->count_at) = 1;
	one = (void *)field_item(f, item, 0);
	if (f->kind == FIELD_RECORDS)
		fill(f->record, one);
	else if (f->kind == FIELD_TEXTS)
		*(char **)one = hv_xstrdup("/text");
	else if (f->size == sizeof(uint64_t))
		*(uint64_t *)one = 7;
	else
		*(uint32_t *)one = 7;
}

static void change(const struct field *f, void *item)
{
	char *at = (char *)item + f->at;

	switch (f->kind) {
	case FIELD_NUMBER:
	case FIELD_SIGNED:
		cr_assert(field_set_number(f, item, another_number(f)), "%s", f->name);
		return;
	case FIELD_TEXT:
		free(*(char **)at);
		*(char **)at = hv_xstrdup("text");
		return;
	case FIELD_CONTENT:
		content_unref(*(struct content **)at);
		*(struct content **)at = content_new("<domain/>", 9);
		return;
	case FIELD_RECORD:
		fill(f->record, at);
		return;
	case FIELD_NUMBERS:
	case FIELD_TEXTS:
	case FIELD_RECORDS:
		add_one(f, item);
		return;
	}
}

static void fill(const struct record *type, void *item)
{
	for (size_t i = 0; i < type->n_fields; i++)
		change(&type->fields[i], item);
}

/* At its defaults, whatever else must hold of such a struct. */
static void *blank(const struct record *bare)
{
	void *item = hv_xcalloc(1, bare->size);
	struct record_reader r = {.format = RECORD_FORMAT, .names_only = true};
	const uint8_t none[] = {0};

	cr_assert_null(record_get(&r, bare, (struct record_bytes){none, none}, item));
	for (size_t i = 0; i < bare->n_fields; i++)
		if (bare->fields[i].kind == FIELD_CONTENT)
			*(struct content **)((char *)item + bare->fields[i].at) =
			    content_new("", 0);
	return item;
}

static void drop(const struct record *bare, void *item)
{
	record_clear(bare, item);
	free(item);
}

static void writer_done(struct record_writer *w)
{
	for (size_t i = 0; i < w->n_contents; i++)
		content_unref(w->contents[i]);
	free(w->contents);
	free(w->data);
}

static void comes_back(const struct record *bare, const void *item, const char *what)
{
	struct record_writer w = {0}, again = {0};
	struct record_reader r = {.format = RECORD_FORMAT};
	void *copy = hv_xcalloc(1, bare->size);
	const char *why;

	record_put(&w, bare, item);
	r.contents = w.contents;
	r.n_contents = w.n_contents;
	why = record_get(&r, bare, (struct record_bytes){w.data, w.data + w.len}, copy);
	cr_assert_null(why, "%s: %s", what, why);
	record_put(&again, bare, copy);
	cr_assert_eq(w.len, again.len, "%s is not all there", what);
	cr_assert(w.len == 0 || memcmp(w.data, again.data, w.len) == 0, "%s is not the same", what);
	cr_assert_eq(record_hash(1, bare, copy), record_hash(1, bare, item), "%s", what);
	writer_done(&w);
	writer_done(&again);
	drop(bare, copy);
}

static void each_field(const struct record *type, const char *name)
{
	struct record bare = *type;
	uint64_t before;
	void *item;

	bare.valid = NULL;
	item = blank(&bare);
	before = record_hash(1, type, item);
	comes_back(&bare, item, name);
	drop(&bare, item);
	for (size_t i = 0; i < bare.n_fields; i++) {
		const struct field *f = &bare.fields[i];
		_cleanup_free_ char *what = hv_xasprintf("%s.%s", name, f->name);
		bool compared = !(f->flags & (FIELD_SENTENCE | FIELD_HASHED));

		cr_assert(!i || f->number > bare.fields[i - 1].number, "%s: numbers ascend", what);
		item = blank(&bare);
		change(f, item);
		cr_assert_eq(record_hash(1, type, item) != before, compared, "%s", what);
		comes_back(&bare, item, what);
		drop(&bare, item);
	}
	item = blank(&bare);
	fill(&bare, item);
	comes_back(&bare, item, name);
	drop(&bare, item);
}

Test(state_fields, each_field_comes_back_and_is_compared)
{
#define X(name) each_field(&record_##name, #name);
	STATE_RECORDS(X)
#undef X
	each_field(&record_secret, "secret");
}

Test(state_fields, a_site_that_is_up_is_stored_too)
{
	struct record bare = record_cluster;
	struct record_writer without = {0}, with = {0};
	struct cluster *c;

	bare.valid = NULL;
	c = blank(&bare);
	record_put(&without, &bare, c);
	c->site.op = 7;
	record_put(&with, &bare, c);
	cr_assert_gt(with.len, without.len);
	comes_back(&bare, c, "site.op");
	writer_done(&without);
	writer_done(&with);
	drop(&bare, c);
}

/* ---- what an administrator sets */

/* The help names the values that there are. */
static bool set_another_attribute(struct world *w, const struct vm_attribute_info *attribute)
{
	_cleanup_free_ char *words = hv_xstrdup(attribute->help);
	const char *help;

	for (char *word = strtok(words, " ,:()"); word; word = strtok(NULL, " ,:()"))
		if (vm_attribute_check(attribute->key, word, &help) == HV_OK &&
		    vm_attribute_set(w->c, vm_find_name(w->c, "a"), attribute->key, word))
			return true;
	/* These values have several words. */
	return vm_attribute_set(w->c, vm_find_name(w->c, "a"), attribute->key,
				strcmp(attribute->key, "nic_guards") == 0
				    ? "52:54:00:00:00:01 guard=on"
				    : "52:54:00:00:00:01 on=lan ip=10.0.7.4");
}

static void add_subnet(struct world *w)
{
	Hv__Subnets subnets = HV__SUBNETS__INIT;
	Hv__NetworkAdd add = HV__NETWORK_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	subnets.subnets = (char *[]){"10.0.7.0/24"};
	subnets.n_subnets = 1;
	add.name = "lan";
	add.bridge = "br0";
	add.subnets = &subnets;
	cmd.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	cmd.network_add = &add;
	command(w, &cmd);
}

static char *attributes(const struct cluster *c)
{
	char *all = hv_xstrdup("");

	for (size_t i = 0; i < vm_attribute_count(); i++) {
		_cleanup_free_ char *old = all;
		_cleanup_free_ char *value = vm_attribute_text(cluster_vm_by_name(c, "a"), i);

		all = hv_xasprintf("%s%s=%s ", old, vm_attribute_at(i)->key, value);
	}
	return all;
}

static bool set_another(struct cluster *c, const struct setting_info *setting)
{
	_cleanup_free_ char *help = hv_xstrdup(setting->help);
	const char *was = cluster_setting(c, setting->key), *why;

	for (char *word = strtok(help, " ,:()"); word; word = strtok(NULL, " ,:()"))
		if (strcmp(word, was) != 0 && setting_set(c, setting->key, word, &why) == HV_OK)
			return true;
	return false;
}

Test(state_fields, each_attribute_and_setting_comes_back)
{
	struct world *w = world_new(1);
	_cleanup_free_ char *before = NULL, *after = NULL;
	struct image *image;
	struct cluster *c;
	const char *why = NULL;

	vm_add(w, "a", 100, 0, false);
	add_subnet(w);
	for (size_t i = 0; i < vm_attribute_count(); i++)
		cr_assert(set_another_attribute(w, vm_attribute_at(i)), "%s",
			  vm_attribute_at(i)->key);
	for (size_t i = 0; i < setting_count(); i++)
		cr_assert(set_another(w->c, setting_at(i)), "%s", setting_at(i)->key);
	digest_update(w->c);
	before = attributes(w->c);
	image = brain_encode(w->c);
	c = brain_decode(image, &why);
	cr_assert(c, "%s", why);
	after = attributes(c);
	cr_assert_str_eq(before, after);
	for (size_t i = 0; i < setting_count(); i++)
		cr_assert_str_eq(cluster_setting(w->c, setting_at(i)->key),
				 cluster_setting(c, setting_at(i)->key));
	cluster_free(c);
	image_unref(image);
	world_free(w);
}
