/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/shown.h"

#include "base/text.h"
#include "clusterd/archive/command_words.h"
#include "clusterd/grants/sight.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/originals.h"
#include "proto/effect_list.h"
#include "proto/message.h"

#include <string.h>

/* A VM that the cluster does not have yet is the command's own. */
static bool is_visible(const void *view, Hv__Effect *e)
{
	const struct view *v = view;
	size_t kept = 0;

	for (size_t i = 0; i < e->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(v->c, e->vms[i]);

		if (!vm || sight_has_vm(v, vm))
			e->vms[kept++] = e->vms[i];
		else
			free(e->vms[i]);
	}
	e->n_vms = kept;
	return kept;
}

void effects_keep_visible(const struct view *v, Hv__Effects *all)
{
	if (view_is_member(v))
		effects_filter(all, is_visible, v);
}

/* The VM may be another project's. */
static bool refuses(const struct view *v, enum hv_rc rc, struct command_plan *plan)
{
	if (rc != HV_OK && view_is_member(v)) {
		command_plan_done(plan);
		*plan = (struct command_plan){.hint = "ask an administrator"};
		command_plan_text(plan, "a VM would stop that may have the last copy of its disk");
	}
	return rc != HV_OK;
}

bool effects_refuse(const struct view *v, const Hv__Effects *all, struct command_plan *plan)
{
	return refuses(v, originals_refuse_effects(v->c, all, plan), plan);
}

bool effects_refuse_untried(const struct view *v, const Hv__Command *cmd, struct command_plan *plan)
{
	return refuses(v, originals_refuse_untried(v->c, effect_subject_of(cmd), plan), plan);
}

static bool is_unasked(const void *unused, Hv__Effect *e)
{
	return !e->asked;
}

void effects_keep_unasked(Hv__Effects *all)
{
	effects_filter(all, is_unasked, NULL);
}

/* A command has no actor before it is proposed, and without one it counts as the cluster's own. */
static struct command_words words_of(Hv__Command cmd)
{
	cmd.actor = (char *)"a client";
	return command_words_of(&cmd);
}

/* "vm stop dns", "rule add order". The caller frees. */
static char *title_of(const Hv__Command *cmd)
{
	struct command_words words = words_of(*cmd);
	_cleanup_free_ char *action = words.action, *details = words.details;
	_cleanup_free_ char *first = details ? hv_xstrndup(details, strcspn(details, ", ")) : NULL;
	const char *object = *words.vm ? words.vm : *words.node ? words.node : first;

	if (!action || !object || !hv_name_valid(object))
		return hv_xstrdup(action ? action : "");
	return hv_xasprintf("%s %s", action, object);
}

static void add_stopped(const Hv__Effect *e, Hv__Consequences *kept)
{
	const struct effect_kind_info *kind = effect_kind_of(e);

	if (kind != effect_kind_info(EFFECT_VM_STOPS) &&
	    kind != effect_kind_info(EFFECT_VM_RESTARTS))
		return;
	for (size_t i = 0; i < e->n_vms && kept->n_stopped < HV_CONSEQUENCES_VMS; i++)
		MESSAGE_APPEND(kept, stopped, hv_xstrdup(e->vms[i]));
}

Hv__Consequences *effects_for_log(const Hv__Effects *all, const Hv__Command *cmd)
{
	_cleanup_message_ Hv__Consequences *kept = MESSAGE_NEW(consequences);
	_cleanup_buffer_ struct buffer text = {0};
	_cleanup_free_ char *title = title_of(cmd);
	size_t untold = 0;

	for (size_t i = 0; i < all->n_effects && !all->effects[i]->asked; i++) {
		_cleanup_message_ Hv__Effect *e = message_copy(&all->effects[i]->base);

		add_stopped(e, kept);
		effect_word(e);
		if (text.len + strlen(e->text) + sizeof("; and 4294967295 more") <
		    HV_CONSEQUENCES_MAX)
			buffer_join(&text, "; ", "%s", e->text);
		else
			untold++;
	}
	if (!text.len)
		return NULL;
	if (untold)
		buffer_join(&text, "; ", "and %zu more", untold);
	hv_text_flatten(text.data);
	message_set(&kept->text, text.data);
	message_set(&kept->command, title);
	return steal_ptr(kept);
}
