/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/effects.h"

#include "base/text.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/effect_list.h"
#include "proto/message.h"

#include <jansson.h>

#define LINES_OF_COMMAND 6

void effects_keep(struct cli *cli, const Hv__Effects *all)
{
	Hv__Effects *kept = cli->effects;

	if (!all || !cli->options.json)
		return;
	if (!kept)
		cli->effects = kept = MESSAGE_NEW(effects);
	kept->effects_total += all->effects_total;
	for (size_t i = 0; i < all->n_effects; i++)
		MESSAGE_APPEND(kept, effects, message_copy(&all->effects[i]->base));
	for (size_t i = 0; i < all->n_not_computed; i++)
		if (!texts_have(kept->not_computed, kept->n_not_computed, all->not_computed[i]))
			MESSAGE_APPEND(kept, not_computed, hv_xstrdup(all->not_computed[i]));
}

static void tell_not_computed(struct cli *cli, const Hv__Effects *all)
{
	_cleanup_buffer_ struct buffer topics = {0};

	for (size_t i = 0; i < all->n_not_computed; i++)
		buffer_join(&topics, ", ", "%s", effect_topic_words(all->not_computed[i]));
	if (topics.len)
		cli_notice(cli, NOTICE_NOT_COMPUTED, "not computed: the effects on %s",
			   topics.data);
}

static bool warns(const Hv__Effect *e)
{
	return !e->asked && effect_kind_of(e)->weight > WEIGHT_NOTE;
}

static void show_part(struct cli *cli, const Hv__Effects *all, bool asked, const char *heading)
{
	for (size_t i = 0; i < all->n_effects; i++) {
		const Hv__Effect *e = all->effects[i];

		if (!e->asked != !asked)
			continue;
		if (heading)
			out_printf(&cli->out, BOLD, "%s\n", steal_ptr(heading));
		out_printf(&cli->out, warns(e) ? YELLOW : PLAIN, "  %s\n", e->text);
	}
}

void effects_show(struct cli *cli, const Hv__Effects *all)
{
	if (!all)
		return;
	effects_keep(cli, all);
	if (!cli->options.json) {
		show_part(cli, all, true, "As asked:");
		show_part(cli, all, false, "Beyond what was asked:");
	}
	if (all->effects_total > all->n_effects)
		cli_notice(cli, NOTICE_TRUNCATED, "%zu more effects are not shown",
			   all->effects_total - all->n_effects);
	tell_not_computed(cli, all);
}

void effects_warn(struct cli *cli, const Hv__Effects *all)
{
	size_t told = 0;

	if (!all)
		return;
	effects_keep(cli, all);
	for (; told < all->n_effects && told < LINES_OF_COMMAND; told++)
		cli_notice(cli, warns(all->effects[told]) ? NOTICE_COMMAND_WARNING : NOTICE_EFFECT,
			   "%s", all->effects[told]->text);
	if (all->effects_total > told)
		cli_notice(cli, NOTICE_EFFECT,
			   "the command has %zu more effects: " SEE_CMD("hvcluster op history"),
			   all->effects_total - told);
	tell_not_computed(cli, all);
}

void effects_extend_warning(const Hv__Effects *all, json_t *object)
{
	for (size_t i = 0; all && i < all->n_effects && i < LINES_OF_COMMAND; i++) {
		const char *so_far = json_string_value(json_object_get(object, "warning"));
		_cleanup_free_ char *clean = format_clean(all->effects[i]->text, false);

		if (warns(all->effects[i]))
			json_object_set_new(
			    object, "warning",
			    json_sprintf("%s%s%s", so_far, *so_far ? "; " : "", clean));
	}
}

enum hv_rc effects_confirm(struct cli *cli, const Hv__Effects *all)
{
	struct loss loss = {0};
	bool agreed = cli->agreed;
	enum hv_rc rc;

	for (size_t i = 0; all && i < all->n_effects; i++)
		if (effect_needs_consent(all->effects[i]) || warns(all->effects[i]))
			loss_add(&loss, "%s.", all->effects[i]->text);
	rc = confirm_ask(cli, &loss);
	cli->agreed = agreed; /* this yes does not answer a question about lost data */
	return rc;
}
