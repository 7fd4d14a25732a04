/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/effects.h"

#include "base/text.h"
#include "cli/apply/field.h"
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

	if (!all)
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

static void take_texts(const json_t *list, char ***texts, size_t *count)
{
	*count = json_array_size(list);
	*texts = hv_xcalloc(*count + 1, sizeof(char *));
	for (size_t i = 0; i < *count; i++)
		(*texts)[i] = hv_xstrdup(text_in(list, i));
}

void effects_take(struct cli *cli, const json_t *document)
{
	const json_t *list = json_object_get(document, "effects");
	_cleanup_message_ Hv__Effects *all = MESSAGE_NEW(effects);

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);
		Hv__Effect *e = MESSAGE_NEW(effect);

		message_set(&e->kind, text_at(item, "kind"));
		message_set(&e->text, text_at(item, "text"));
		message_set(&e->object, text_at(item, "object"));
		message_set(&e->detail, text_at(item, "detail"));
		take_texts(json_object_get(item, "vms"), &e->vms, &e->n_vms);
		e->vms_total = (uint32_t)json_integer_value(json_object_get(item, "vms_total"));
		e->bytes = (uint64_t)json_integer_value(json_object_get(item, "bytes"));
		MESSAGE_APPEND(all, effects, e);
	}
	all->effects_total =
	    (uint32_t)json_integer_value(json_object_get(document, "effects_total"));
	take_texts(json_object_get(document, "not_computed"), &all->not_computed,
		   &all->n_not_computed);
	effects_keep(cli, list ? all : NULL);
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

void effects_lack(struct cli *cli, const char *steps)
{
	Hv__Effects lacking = HV__EFFECTS__INIT;

	lacking.not_computed = (char *[]){(char *)"steps"};
	lacking.n_not_computed = 1;
	effects_keep(cli, &lacking);
	cli_notice(cli, NOTICE_NOT_COMPUTED,
		   "not computed: the effects of %s, which cannot be tried beforehand", steps);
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

/* Scripts have found a job's losses under its own code. */
static enum notice notice_of(const struct cli *cli, const Hv__Effect *e)
{
	const Hv__Command__BodyCase sends = cli->command->sends.command;

	if (!warns(e))
		return NOTICE_EFFECT;
	return sends == HV__COMMAND__BODY_BACKUP_JOB_ADD ||
		       sends == HV__COMMAND__BODY_BACKUP_JOB_SET ||
		       sends == HV__COMMAND__BODY_BACKUP_JOB_REMOVE
		   ? NOTICE_JOB_WARNING
		   : NOTICE_COMMAND_WARNING;
}

void effects_give_notices(struct cli *cli, const Hv__Effects *all)
{
	for (size_t i = 0; all && i < all->n_effects; i++)
		if (warns(all->effects[i]))
			cli_notice(cli, notice_of(cli, all->effects[i]), "%s",
				   all->effects[i]->text);
}

void effects_warn(struct cli *cli, const Hv__Effects *all)
{
	size_t told = 0;

	if (!all)
		return;
	effects_keep(cli, all);
	for (; told < all->n_effects && told < LINES_OF_COMMAND; told++)
		cli_notice(cli, notice_of(cli, all->effects[told]), "%s", all->effects[told]->text);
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

/* ---- several VMs */

static struct effects_batch *batch;

void effects_batch_set(struct effects_batch *b)
{
	batch = b;
}

/* A task may ask for many kinds, but this one may ask for none of them. */
static bool is_asked_by(Hv__Command__BodyCase command, const Hv__Effect *e)
{
	uint32_t asked = command == HV__COMMAND__BODY_VM_TASK ? 0 : effect_row_of(command).asked;

	for (enum effect_kind kind = 0; kind < N_EFFECT_KINDS; kind++)
		if (effect_kind_info(kind) == effect_kind_of(e))
			return asked >> kind & 1;
	return false;
}

static bool is_beyond_batch(const void *user, Hv__Effect *e)
{
	const struct cli *cli = user;
	size_t kept = 0;

	if (!is_asked_by(cli->command->sends.command, e))
		return true;
	for (size_t i = 0; i < e->n_vms; i++)
		if (batch->has(batch->user, e->vms[i]))
			free(e->vms[i]);
		else
			e->vms[kept++] = e->vms[i];
	e->vms_total -= (uint32_t)(e->n_vms - kept);
	e->n_vms = kept;
	effect_word(e);
	return kept;
}

void effects_drop_batched(const struct cli *cli, Hv__Effects *all)
{
	size_t before = all ? all->n_effects : 0;

	if (!batch || !before)
		return;
	effects_filter(all, is_beyond_batch, cli);
	all->effects_total -= (uint32_t)(before - all->n_effects);
}

/* ---- the question */

bool effects_can_confirm(struct cli *cli)
{
	bool json = cli->options.json, can;

	cli->options.json = batch ? batch->json : json;
	can = confirm_is_possible(cli) && options_have(cli->command->options, OPT_YES);
	cli->options.json = json;
	return can;
}

enum hv_rc effects_confirm(struct cli *cli, const Hv__Effects *all)
{
	struct loss loss = {0};
	bool agreed = cli->agreed, json = cli->options.json, needed = false;
	enum hv_rc rc;

	for (size_t i = 0; all && i < all->n_effects; i++)
		needed |= effect_needs_consent(all->effects[i]);
	if (!needed && batch)
		return HV_OK;

	for (size_t i = 0; all && i < all->n_effects; i++)
		if (effect_needs_consent(all->effects[i]) || warns(all->effects[i]))
			loss_add(&loss, "%s.", all->effects[i]->text);
	cli->options.json = false;
	rc = confirm_ask(cli, &loss);
	cli->options.json = json;
	if (batch)
		batch->declined = rc != HV_OK;
	cli->agreed = agreed; /* this yes does not answer a question about lost data */
	return rc;
}
