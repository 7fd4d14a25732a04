/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/former_data.h"

#include "base/text.h"
#include "cli/apply/kind.h"
#include "cli/inventory/newer.h"
#include "cli/output/notice.h"

/* The target of the blank disk that the step adds, or NULL. */
static const char *blank_disk_of(const struct step *step)
{
	const char *target = NULL;

	for (size_t i = 0;
	     strcmp(step->title, "disk add") == 0 && !target && i < json_array_size(step->words);
	     i++)
		target = text_after(json_string_value(json_array_get(step->words, i)), "target=");
	return target;
}

static void tell(struct cli *cli, const char *what, const struct found_state *s)
{
	_cleanup_free_ char *words = state_words(s), *command = state_command(s);

	cli_notice(cli, NOTICE_RESTORE_WARNING,
		   "the new %s lacks the data of its namesake in %s; to get that back, use '%s' "
		   "instead",
		   what, words, command);
}

/* A VM that lives on under another name has lost nothing. */
static void tell_of_vm(struct cli *cli, const struct inventory_vm *vm, const char *name)
{
	_cleanup_free_ char *what = hv_xasprintf("VM %s", name);

	for (const struct found_state *s = NULL; (s = inventory_next_newer(vm, NULL, s));)
		if (!s->present)
			tell(cli, what, s);
}

static void tell_of_disk(struct cli *cli, const struct inventory_vm *vm, const char *name,
			 const char *target)
{
	_cleanup_free_ char *what = hv_xasprintf("disk %s of VM %s", target, name);

	for (const struct found_state *s = NULL; (s = inventory_next_newer(vm, NULL, s));)
		if (s->present && strcmp(s->present, name) == 0 && state_is_removed_disk(s, target))
			tell(cli, what, s);
}

/* For each name, the places in the plan of the steps that give it blank disks. */
static json_t *steps_by_vm(const struct plan *plan, bool *ret_makes_vms)
{
	json_t *all = json_object();

	for (size_t i = 0; i < plan->count; i++) {
		const struct step *step = plan->steps[i];

		if (step->kind != &kind_vms || !(step->makes_vm || blank_disk_of(step)))
			continue;
		if (!json_object_get(all, step->name))
			json_object_set_new(all, step->name, json_array());
		json_array_append_new(json_object_get(all, step->name),
				      json_integer((json_int_t)i));
		*ret_makes_vms |= step->makes_vm;
	}
	return all;
}

static void tell_of_steps(const struct plan *plan, const struct inventory_vm *vm,
			  const json_t *steps)
{
	for (size_t i = 0; i < json_array_size(steps); i++) {
		const struct step *step = plan->steps[json_integer_value(json_array_get(steps, i))];

		if (step->makes_vm)
			tell_of_vm(plan->cli, vm, step->name);
		else
			tell_of_disk(plan->cli, vm, step->name, blank_disk_of(step));
	}
}

void former_data_tell(const struct plan *plan)
{
	bool makes_vms = false;
	json_auto_t *steps = steps_by_vm(plan, &makes_vms);
	_cleanup_free_ const char **names = hv_xcalloc(json_object_size(steps) + 1, sizeof(*names));
	_cleanup_inventory_ struct inventory all = {
	    .words = names, .skips = makes_vms ? INVENTORY_REPLICAS : ~(unsigned)INVENTORY_TRASH};
	const char *name;
	json_t *of_vm;

	json_object_foreach(steps, name, of_vm)
	{
		names[all.n_words++] = name;
	}
	if (!all.n_words)
		return;
	inventory_read(plan->cli, &all);
	/* A VM is known by its present name, or else by the last one that it had. */
	for (const struct inventory_vm *vm = all.vms; vm < all.vms + all.n_vms; vm++)
		tell_of_steps(plan, vm,
			      json_object_get(steps, vm->states->present ? vm->states->present
									 : vm->states->name));
	inventory_tell_unread(plan->cli, &all);
}
