/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/show_protection.h"

#include <string.h>

#define UNPROTECTED_SHOWN 10

void remedies_add(struct remedies *r, const char *vm, const char *text)
{
	size_t i = 0;

	if (!*text)
		return;
	while (i < r->count && strcmp(r->at[i].text, text) != 0)
		i++;
	if (i < r->count) {
		r->at[i].others++;
	} else if (i < REMEDIES_SHOWN) {
		r->at[i].text = text;
		r->at[r->count++].vm = vm;
	} else {
		r->more = true;
	}
}

void remedies_show(const struct remedies *r, const struct out *o)
{
	for (size_t i = 0; i < r->count; i++) {
		_cleanup_free_ char *others =
		    r->at[i].others ? hv_xasprintf(" and %zu more", r->at[i].others) : NULL;
		_cleanup_free_ char *line = hv_xasprintf("remedy for %s%s: %s", r->at[i].vm,
							 others ? others : "", r->at[i].text);

		out_wrapped(o, 2, line);
	}
	if (r->more)
		out_printf(o, DIM, "  --json has the remedy for each VM\n");
}

void show_unprotected(const struct out *o, Hv__Unprotected *const *vms, size_t n, size_t total)
{
	_cleanup_(table_done) struct table t = {0};
	size_t shown = n < UNPROTECTED_SHOWN ? n : UNPROTECTED_SHOWN;
	struct remedies remedies = {0};

	table_init(&t, 2, "VM|HOST|WHY");
	for (size_t i = 0; i < shown; i++) {
		table_cell(&t, PLAIN, "%s", vms[i]->vm);
		table_cell(&t, PLAIN, "%s", vms[i]->node);
		table_cell(&t, PLAIN, "%s", vms[i]->reason);
		remedies_add(&remedies, vms[i]->vm, vms[i]->remedy);
	}
	table_print(&t, o);
	if (total > shown)
		out_printf(o, DIM, "  and %zu more\n", total - shown);
	remedies_show(&remedies, o);
}

void show_protection(const struct out *o, const Hv__StatusResponse *s)
{
	if (s->vms_protected) {
		out_printf(o, GREEN,
			   "VMs are protected: when a host fails, they start on another one.\n");
	} else if (s->protection_pending) {
		out_printf(o, YELLOW, "Protection is not known yet: %s\n", s->unprotected_reason);
	} else if (s->n_unprotected && s->n_unprotected + s->protected_total > 1 &&
		   s->fence_able == s->fence_hosts) {
		out_printf(o, RED, "%u of %u running VMs %s NOT PROTECTED:\n", s->unprotected_total,
			   s->unprotected_total + s->protected_total + s->protection_unknown_total,
			   s->unprotected_total == 1 ? "is" : "are");
		show_unprotected(o, s->unprotected, s->n_unprotected, s->unprotected_total);
	} else if (*s->unprotected_reason) {
		out_printf(o, RED, "VMs are NOT PROTECTED:\n");
		out_wrapped(o, 2, s->unprotected_reason);
	}
}

static bool is(const Hv__VmInfo *vm, const char *protection)
{
	return strcmp(vm->protection, protection) == 0;
}

void protection_cell(struct table *t, const Hv__VmInfo *vm)
{
	if (is(vm, "protected"))
		table_cell(t, GREEN, "yes");
	else if (is(vm, "unprotected"))
		table_cell(t, RED, "no");
	else
		table_cell(t, YELLOW, "%s", vm->protection);
}

void show_vm_protection(const struct out *o, const Hv__VmInfo *vm)
{
	_cleanup_free_ char *remedy = hv_xasprintf("remedy: %s", vm->protection_remedy);

	if (is(vm, "protected"))
		out_printf(o, GREEN,
			   "  protected: when its host fails, it starts on another one\n");
	else if (is(vm, "unprotected"))
		out_printf(o, RED, "  NOT PROTECTED:\n");
	else if (*vm->protection)
		out_printf(o, YELLOW, "  protection is not known yet:\n");
	if (*vm->protection_reason)
		out_wrapped(o, 4, vm->protection_reason);
	if (*vm->protection_remedy)
		out_wrapped(o, 4, remedy);
}
