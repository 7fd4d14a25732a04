/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/effect_list.h"

#include "base/size.h"
#include "base/text.h"
#include "proto/ids.h"
#include "proto/message.h"

#include <string.h>

#define VMS_LISTED 200
#define VMS_TOLD 5
#define DETAIL_MAX 600
#define EFFECTS_BYTES (HV_IPC_MAX / 2)

static const struct effect_kind_info kinds[] = {
#define X(NAME, code, topic, weight, one, several)                                                 \
	[EFFECT_##NAME] = {code, TOPIC_##topic, WEIGHT_##weight, one, several},
    EFFECT_KINDS(X)
#undef X
};

static const struct {
	const char *name, *words;
} topics[] = {
#define X(NAME, name, words) [TOPIC_##NAME] = {#name, words},
    EFFECT_TOPICS(X)
#undef X
};

const struct effect_kind_info *effect_kind_info(enum effect_kind kind)
{
	return &kinds[kind];
}

const struct effect_kind_info *effect_kind_of(const Hv__Effect *e)
{
	static const struct effect_kind_info unknown = {"", TOPIC_VMS, WEIGHT_WARNING, "", ""};

	for (size_t i = 0; i < N_EFFECT_KINDS; i++)
		if (strcmp(kinds[i].code, e->kind) == 0)
			return &kinds[i];
	return &unknown;
}

uint32_t effect_kinds_of_topic(enum effect_topic topic)
{
	uint32_t set = 0;

	for (size_t i = 0; i < N_EFFECT_KINDS; i++)
		if (kinds[i].topic == topic)
			set |= UINT32_C(1) << i;
	return set;
}

const char *effect_topic_words(const char *name)
{
	for (size_t i = 0; i < N_TOPICS; i++)
		if (strcmp(topics[i].name, name) == 0)
			return topics[i].words;
	return name;
}

void effects_not_computed(Hv__Effects *all, uint32_t set)
{
	for (size_t i = 0; i < N_TOPICS; i++)
		if ((set >> i & 1) &&
		    !texts_have(all->not_computed, all->n_not_computed, topics[i].name))
			MESSAGE_APPEND(all, not_computed, hv_xstrdup(topics[i].name));
}

static void put_vms(struct buffer *text, const Hv__Effect *e)
{
	size_t told = e->n_vms < VMS_TOLD ? e->n_vms : VMS_TOLD;

	for (size_t i = 0; i < told; i++)
		buffer_printf(text, "%s%s",
			      i			 ? ", "
			      : e->vms_total > 1 ? "VMs "
						 : "VM ",
			      e->vms[i]);
	if (e->vms_total > told)
		buffer_printf(text, " and %zu more", e->vms_total - told);
	if (told)
		buffer_add(text, " ", 1);
	else if (*e->object && effect_kind_of(e) == effect_kind_info(EFFECT_DATA_DELETED))
		buffer_printf(text, "storage %s ", e->object);
}

/* A sentence is cut at a space, so that no character is cut in two. */
static void cut_detail(Hv__Effect *e)
{
	size_t len = DETAIL_MAX;
	_cleanup_free_ char *cut = NULL;

	if (strlen(e->detail) <= DETAIL_MAX)
		return;
	while (len && e->detail[len] != ' ')
		len--;
	cut = hv_xasprintf("%.*s ...", (int)len, e->detail);
	message_set(&e->detail, cut);
}

void effect_word(Hv__Effect *e)
{
	const struct effect_kind_info *kind = effect_kind_of(e);
	_cleanup_buffer_ struct buffer text = {0};

	if (e->vms_total < e->n_vms)
		e->vms_total = (uint32_t)e->n_vms;
	while (e->n_vms > VMS_LISTED)
		free(e->vms[--e->n_vms]);
	cut_detail(e);
	buffer_add(&text, "", 0);
	put_vms(&text, e);
	if (!e->n_vms && *kind->of_several)
		buffer_printf(&text, "the cluster ");
	for (const char *at = e->vms_total > 1 ? kind->of_several : kind->of_one; *at; at++)
		if (*at == '#' && !e->bytes) /* the size is not known */
			buffer_printf(&text, "room");
		else if (*at == '@' || *at == '#')
			buffer_printf(&text, "%s", *at == '@' ? e->object : HV_SIZE_TEXT(e->bytes));
		else
			buffer_add(&text, at, 1);
	if (*e->detail)
		buffer_printf(&text, ": %s", e->detail);
	if (*e->object && (kind == &kinds[EFFECT_PORT_OPENS] || kind == &kinds[EFFECT_PORT_CLOSES]))
		buffer_printf(&text, ", on %s", e->object);
	message_set(&e->text, text.data);
}

void effects_word(Hv__Effects *all)
{
	size_t bytes = 0, kept = 0;

	all->effects_total = (uint32_t)all->n_effects;
	while (kept < all->n_effects && bytes < EFFECTS_BYTES) {
		effect_word(all->effects[kept]);
		bytes += hv__effect__get_packed_size(all->effects[kept++]);
	}
	while (all->n_effects > kept)
		message_freep(&all->effects[--all->n_effects]);
}

void effects_filter(Hv__Effects *all, bool (*keeps)(const void *user, Hv__Effect *e),
		    const void *user)
{
	size_t kept = 0;

	for (size_t i = 0; i < all->n_effects; i++)
		if (keeps(user, all->effects[i]))
			all->effects[kept++] = all->effects[i];
		else
			message_freep(&all->effects[i]);
	all->n_effects = kept;
}

bool effect_needs_consent(const Hv__Effect *e)
{
	const struct effect_kind_info *kind = effect_kind_of(e);

	return kind->weight == WEIGHT_GRAVE && (!e->asked || kind == &kinds[EFFECT_PORT_OPENS]);
}
