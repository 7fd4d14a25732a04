/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/command_plan.h"

#include "base/text.h"
#include "proto/message.h"

#include <stdarg.h>
#include <stdio.h>

enum hv_rc command_refuse_closed(const struct cluster *c, enum gate gate, struct command_plan *plan)
{
	plan->text = hv_xasprintf("%s needs level %u, and the cluster has level %u",
				  gate_what(gate), gate_level(gate), cluster_feature(c));
	plan->hint = "hvcluster upgrade";
	return HV_REFUSED;
}

static bool has_warning(const char *all, const char *one)
{
	for (const char *at = all; at; at = strstr(at, "; "), at = at ? at + 2 : NULL) {
		const char *rest = text_after(at, one);

		if (rest && (!*rest || *rest == ';'))
			return true;
	}
	return false;
}

/* Several NICs or subnets may have the same one. */
void command_plan_warn(struct command_plan *plan, char *text)
{
	_cleanup_free_ char *before = plan->warning, *more = text;

	if (!more || has_warning(before, more))
		plan->warning = steal_ptr(before);
	else
		plan->warning = before ? hv_xasprintf("%s; %s", before, more) : steal_ptr(more);
}

void command_plan_text(struct command_plan *plan, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL;
	va_list args;

	va_start(args, fmt);
	worded = wording_vformat(fmt, args);
	va_end(args);
	free(plan->text);
	plan->text = wording_plain(worded);
	wording_drop(&plan->wording);
	plan->wording = wording_new(worded, NULL);
}

void command_plan_hint(struct command_plan *plan, const char *fmt, ...)
{
	char hint[HV_TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(hint, sizeof(hint), fmt, args);
	va_end(args);
	message_set(&plan->own_hint, hint);
	plan->hint = plan->own_hint;
}

void command_plan_done(struct command_plan *plan)
{
	free(plan->own_hint);
	wording_drop(&plan->wording);
	free(plan->object);
	free(plan->text);
	free(plan->warning);
}
