/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An overlay in the trash is of use only while the bases that it has outside are unchanged. */
#include "hypervisor/vm_trash/vm_trash.h"

/* A removed VM comes back at its former paths, and so does a state that is swapped. */
static void find_entry(const Hv__TrashPart *own, const Hv__TrashItem *base,
		       struct base_fault *fault)
{
	_cleanup_message_ Hv__TrashParts *all = *base->place ? trash_list(base->place) : NULL;

	for (size_t i = 0; all && i < all->n_parts; i++) {
		const Hv__TrashPart *part = all->parts[i];
		size_t item = entry_item(part, base->name);

		if (item != TRASH_NO_ITEM && part->items[item]->wanted &&
		    (entry_is(part, TRASH_VM) || entry_is(part, TRASH_REPLACED)) &&
		    part->items[item]->written_ns == base->written_ns &&
		    strcmp(part->entry->id, own->entry->id) != 0 &&
		    (part->state == TRASH_STATE(KEPT) || part->state == TRASH_STATE(HELD))) {
			snprintf(fault->entry, sizeof(fault->entry), "%s", part->entry->id);
			fault->swaps = entry_is(part, TRASH_REPLACED);
		}
	}
}

/* The base may be on its way into the trash or out of it, so its place is looked at twice. */
static struct base_fault check_base(const Hv__TrashPart *part, size_t n, bool written)
{
	const Hv__TrashItem *base = part->items[n];
	struct base_fault fault = {.base = base->name};

	if ((!written && trash_base_is_unchanged(base)) || trash_has(part, n))
		return (struct base_fault){0};
	if (written)
		return fault;
	find_entry(part, base, &fault);
	if (trash_base_is_unchanged(base))
		return (struct base_fault){0};
	return fault;
}

struct base_fault bases_check(const Hv__TrashPart *part, char *const *written, size_t n_written)
{
	_cleanup_free_ bool *seen = hv_xcalloc(part->n_items + 1, sizeof(*seen));
	struct base_fault waits = {0};

	for (size_t i = 0; i < part->n_items; i++) {
		size_t n = part->items[i]->wanted ? part->items[i]->base_item : 0;

		if (!n || !trash_needs_base(part, i))
			continue;
		for (; n && !seen[n]; n = part->items[n - 1]->base_item) {
			struct base_fault fault = check_base(
			    part, n - 1, texts_have(written, n_written, part->items[n - 1]->name));

			seen[n] = true;
			if (fault.base && !*fault.entry)
				return fault;
			if (fault.base)
				waits = fault;
		}
	}
	return waits;
}

char *bases_problem(struct base_fault fault)
{
	if (!fault.base)
		return NULL;
	if (*fault.entry)
		return hv_xasprintf("its base %s is in the trash, too: restore entry %s first%s",
				    fault.base, fault.entry, fault.swaps ? ", with --swap" : "");
	return hv_xasprintf("its base %s has changed or is missing", fault.base);
}
