/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster check: what the records on the storages say that the cluster does not know. All are warnings. */
#include "cli/cluster/check.h"

#include "base/plural.h"
#include "base/text.h"
#include "cli/inventory/inventory.h"
#include "cli/output/format.h"
#include "setup/check/report.h"

#include <jansson.h>

#define NAMED_MAX 20 /* findings of one kind; a copied storage has one for each VM */

struct judge {
	Hv__CheckReport *report;
	const struct inventory *all;
	const char *own_id;
	size_t counts[CHECK_VM_UNKNOWN + 1]; /* that is the last of these codes */
	json_t
	    *others; /* for each other cluster's id: [its name, a place, the number of its VMs] */
};

/* Anybody who can write to a storage may have chosen the texts. */
static _printf_(4, 5) void add(struct judge *j, enum check_code code, const char *fix,
			       const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL, *clean = NULL, *clean_fix = format_clean(fix, false);
	va_list ap;

	if (j->counts[code]++ >= NAMED_MAX)
		return;
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	clean = format_clean(text, false);
	finding_fix(report_add(j->report, code, "", "%s", clean), "%s", clean_fix);
}

static const struct found_state *disks_of(const struct inventory_vm *vm, const char *cluster_id)
{
	for (size_t i = 0; vm && i < vm->n_states; i++)
		if (vm->states[i].kind == STATE_DISKS &&
		    (!cluster_id || strcmp(vm->states[i].cluster_id, cluster_id) == 0))
			return &vm->states[i];
	return NULL;
}

static void judge_faulty(struct judge *j, const Hv__FoundRecord *f)
{
	const struct found_state *proper = disks_of(inventory_find(j->all, f->uuid), NULL);

	if (f->fault == HV__FOUND_RECORD__FAULT__EMPTY)
		return;
	if (f->fault == HV__FOUND_RECORD__FAULT__LATER)
		add(j, CHECK_RECORD_FAULTY,
		    "upgrade this cluster, if the VM is to be recovered here", "%s: %s", f->file,
		    f->text);
	else if (!f->record)
		add(j, CHECK_RECORD_FAULTY,
		    "delete the file; a VM of this cluster gets a new record by itself", "%s: %s",
		    f->file, f->text);
	else if (proper)
		add(j, CHECK_RECORD_TWICE,
		    "delete the record in the copy, or move the copy out of the storage",
		    "VM %s has its record in %s, and a copy of it in %s", proper->name,
		    proper->found->file, f->file);
	else
		add(j, CHECK_RECORD_DISPLACED,
		    "put the folder back where it was, or delete the record if its disks are gone",
		    "%s, the record of VM %s, names no disk beside it", f->file,
		    f->record->vm->name);
}

/* A VM has a record in each of its folders, but no disk in two places. */
static void judge_twins(struct judge *j, const struct inventory_vm *vm,
			const struct found_state *own)
{
	for (const struct found_state *s = vm->states; s < vm->states + vm->n_states; s++) {
		if (s->kind != STATE_DISKS || !s->host || !own->host ||
		    strcmp(s->host, own->host) == 0)
			continue;
		add(j, CHECK_RECORD_TWICE,
		    strcmp(s->cluster_id, own->cluster_id) == 0
			? "see with 'hvcluster vm show' which host has the VM's disks, and delete "
			  "the other's folder once it is not needed"
			: "keep both: the second is of a former cluster and may be newer; "
			  "'hvcluster recover --dry-run' has the way to it",
		    "VM %s has a record and disks on %s and on %s, in %s", own->name, own->host,
		    s->host, s->found->place);
		return;
	}
}

static void count_foreign(struct judge *j, const struct found_state *s)
{
	json_t *other = json_object_get(j->others, s->cluster_id);

	if (!other) {
		other = json_pack("[o o I]", json_text(s->cluster), json_text(s->found->place),
				  (json_int_t)0);
		json_object_set_new_nocheck(j->others, s->cluster_id, other);
	}
	json_integer_set(json_array_get(other, 2),
			 json_integer_value(json_array_get(other, 2)) + 1);
}

static void judge_vm(struct judge *j, const struct inventory_vm *vm)
{
	const struct found_state *own = disks_of(vm, j->own_id), *any = disks_of(vm, NULL);
	_cleanup_free_ char *command = any ? state_command(own ? own : any) : NULL;

	if (own)
		judge_twins(j, vm, own);
	if (own && !own->present)
		add(j, CHECK_VM_UNKNOWN, command,
		    "VM %s has its disks in %s, and is not in the cluster", own->name,
		    own->found->place);
	for (const struct found_state *s = any; s && s < vm->states + vm->n_states; s++) {
		if (s->kind != STATE_DISKS || strcmp(s->cluster_id, j->own_id) == 0)
			continue;
		if (!s->present) /* else it is the condition record-foreign */
			count_foreign(j, s);
		break;
	}
}

static void tell_of_others(struct judge *j)
{
	const char *id;
	json_t *other;

	json_object_foreach(j->others, id, other)
	{
		size_t count = (size_t)json_integer_value(json_array_get(other, 2));

		add(j, CHECK_OTHER_CLUSTER,
		    "nothing, if that cluster is to share the storage; if it is lost, "
		    "hvcluster recover --dry-run",
		    "%s has the disks of %zu VM%s of another cluster, called %s (id %s), that this "
		    "one lacks",
		    json_string_value(json_array_get(other, 1)), count, plural(count),
		    json_string_value(json_array_get(other, 0)), id);
	}
}

void check_records(struct cli *cli, Hv__CheckReport *report)
{
	_cleanup_inventory_ struct inventory all = {.skips = ~(unsigned)INVENTORY_RECORDS};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	json_auto_t *others = json_object();
	struct judge j = {.report = report, .all = &all, .others = others};

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r) != HV_OK ||
	    r->stale)
		return;
	j.own_id = r->status->cluster_id;
	inventory_read(cli, &all);
	for (size_t i = 0; i < all.n_faulty; i++)
		judge_faulty(&j, all.faulty[i]);
	for (size_t i = 0; i < all.n_vms; i++)
		judge_vm(&j, &all.vms[i]);
	tell_of_others(&j);
	for (enum check_code code = 0; code < ARRAY_SIZE(j.counts); code++)
		if (j.counts[code] > NAMED_MAX)
			finding_fix(report_add(report, code, "", "%zu more of these are not listed",
					       j.counts[code] - NAMED_MAX),
				    "mend those above, then hvcluster check");
	report_sort(report);
}
