/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/left_out.h"

#include "base/text.h"
#include "cli/apply/vm.h"
#include "cli/output/notice.h"

#include <stdarg.h>

#define ITEMS_SHOWN 20 /* of each kind; a dry run shows all */

/* clang-format off */
static const struct {
	enum notice notice;
	const char *text;
} causes[LEFT_OUT_CAUSES] = {
	[LEFT_UNPRUNED] = {NOTICE_NOT_IN_FILE, "not in the file, and kept without --prune"},
	[LEFT_UNLISTED] = {NOTICE_NOT_IN_FILE, "kept, because the file has no list of them ({} or [] is an empty one)"},
	[LEFT_SPARED] = {NOTICE_NOT_IN_FILE, "not in the file, and not pruned, because the file cannot know it yet"},
	[LEFT_NOT_DEFAULT] = {NOTICE_NOT_DEFAULT, "not in the file and not at the default, and kept without --exact"},
	[LEFT_OTHER_CLUSTER] = {NOTICE_NOT_APPLIED, "the file is for another cluster, so this is left alone without --any-cluster"},
};
/* clang-format on */

/* plan->left_out has a set of items for each cause and noun. */
static void note(struct plan *plan, enum left_out cause, const char *item)
{
	if (!plan->left_out)
		plan->left_out = json_object();
	json_object_set_new(map_at(map_at(plan->left_out, causes[cause].text), plan->kind->noun),
			    item, json_true());
}

void left_out_object(struct plan *plan, enum left_out cause)
{
	note(plan, cause, plan->name);
}

void left_out_part(struct plan *plan, enum left_out cause, const char *fmt, ...)
{
	_cleanup_free_ char *part = NULL, *item = NULL;
	va_list ap;

	va_start(ap, fmt);
	part = hv_xvasprintf(fmt, ap);
	va_end(ap);
	item = hv_xasprintf("%s (%s)", plan->name, part);
	note(plan, cause, item);
}

bool left_empty(const json_t *want, const char *key)
{
	return flag_at(json_object_get(want, ".empty"), key);
}

/* A file that names no cluster does not claim to describe one. */
static bool is_missed(const struct plan *plan)
{
	if (plan->cli->args[1] || plan->other_cluster ||
	    (!plan->present->admin && plan->kind != &kind_vms))
		return false;
	return left_empty(plan->file, plan->kind->name) || json_object_get(plan->file, "cluster");
}

enum hv_rc left_out_section(struct plan *plan)
{
	json_auto_t *present = NULL;
	json_t *object;
	enum hv_rc rc;

	if (!is_missed(plan))
		return HV_OK;
	if (plan->kind == &kind_vms) {
		rc = vm_list_own(plan->present, &present);
	} else {
		present = json_object();
		rc = plan->kind->fetch(plan->present, NULL, present);
	}
	json_object_foreach(present, plan->name, object)
	{
		bool is_usual = flag_at(json_object_get(present, ".usual"), plan->name);

		if (*plan->name != '.' && !is_usual && !*text_at(object, ".foreign") &&
		    !(plan->kind->named_by_vm &&
		      flag_at(json_object_get(plan->pruned, kind_vms.name), plan->name)))
			left_out_object(plan, LEFT_UNLISTED);
	}
	return rc;
}

static void put_items(struct buffer *b, const char *noun, json_t *set, size_t most)
{
	json_auto_t *items = sorted_keys(set);

	buffer_join(b, "; ", "%s", noun);
	for (size_t i = 0; i < most && text_in(items, i); i++)
		buffer_printf(b, "%s %s", i ? "," : "", text_in(items, i));
	if (json_array_size(items) > most)
		buffer_printf(b, " and %zu more, which --dry-run names",
			      json_array_size(items) - most);
}

void left_out_tell(const struct plan *plan)
{
	for (size_t i = 0; i < ARRAY_SIZE(causes); i++) {
		_cleanup_buffer_ struct buffer list = {0};
		const char *noun;
		json_t *set;

		json_object_foreach(json_object_get(plan->left_out, causes[i].text), noun, set)
		{
			put_items(&list, noun, set,
				  plan->cli->options.dry_run ? SIZE_MAX : ITEMS_SHOWN);
		}
		if (list.len)
			cli_notice(plan->cli, causes[i].notice, "%s: %s", causes[i].text,
				   list.data);
	}
}
