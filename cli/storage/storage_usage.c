/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of `storage list` and `storage show` that tells what disks take, and what else is there. */
#include "cli/storage/usage.h"

#include "base/clock.h"
#include "base/size.h"
#include "cli/output/format.h"

#include <jansson.h>
#include <string.h>

#define DISKS_SHOWN 20

const Hv__StorageUsage *usage_of_storage(const Hv__Usage *figures, const char *name)
{
	for (size_t i = 0; figures && i < figures->n_storages; i++)
		if (strcmp(figures->storages[i]->name, name) == 0)
			return figures->storages[i];
	return NULL;
}

static void add_bytes(json_t *sums, const char *key, uint64_t bytes)
{
	json_t *sum = json_object_get(sums, key);

	if (bytes != FORMAT_NEVER)
		json_integer_set(sum, json_integer_value(sum) + (json_int_t)bytes);
}

/* The sums of each VM's disks, without media and without figures that are not known. */
static json_t *vm_disks_json(const Hv__Usage *figures)
{
	json_auto_t *by_vm = json_object();
	json_t *list = json_array();

	for (size_t i = 0; figures && i < figures->n_disks; i++) {
		const Hv__DiskUsage *d = figures->disks[i];
		json_t *sums = json_object_get(by_vm, d->vm);

		if (d->medium || d->size_bytes == FORMAT_NEVER)
			continue;
		if (!sums) {
			sums = json_pack("{so si si}", "vm", json_text(d->vm), "size_bytes", 0,
					 "used_bytes", 0);
			json_object_set(by_vm, d->vm, sums);
			json_array_append_new(list, sums);
		}
		add_bytes(sums, "size_bytes", d->size_bytes);
		add_bytes(sums, "used_bytes", d->used_bytes);
	}
	return list;
}

json_t *usage_storages_json(const Hv__StorageListResponse *list, const struct usage *u, bool disks)
{
	json_t *object = json_of(&list->base);

	for (size_t i = 0; i < list->n_storages; i++) {
		const Hv__StorageUsage *s = usage_of_storage(u->figures, list->storages[i]->name);

		json_object_set_new(json_array_get(json_object_get(object, "storages"), i), "usage",
				    s ? json_of(&s->base) : json_null());
	}
	json_object_set_new(object, "vm_disks", vm_disks_json(u->figures));
	return usage_add_json(u, disks, object);
}

static void show_sums(const struct out *o, const Hv__StorageUsage *s)
{
	out_printf(o, PLAIN, "\nFiles of VMs take %s", HV_SIZE_TEXT(s->used_bytes));
	if (s->spare_bytes)
		out_printf(o, PLAIN, ", of which %s are written",
			   HV_SIZE_TEXT(s->used_bytes - s->spare_bytes));
	out_printf(o, PLAIN, ". Their disks have a size of %s", HV_SIZE_TEXT(s->provisioned_bytes));
	if (s->overcommit_bytes)
		out_printf(o, YELLOW, ": if the guests fill them, %s are lacking",
			   HV_SIZE_TEXT(s->overcommit_bytes));
	fputs(".\n", o->file);
}

static int most_used_first(const void *a, const void *b)
{
	const Hv__DiskUsage *x = *(Hv__DiskUsage *const *)a, *y = *(Hv__DiskUsage *const *)b;

	if (x->used_bytes != y->used_bytes)
		return x->used_bytes > y->used_bytes ? -1 : 1;
	return strcmp(x->vm, y->vm) != 0 ? strcmp(x->vm, y->vm) : strcmp(x->target, y->target);
}

static void show_disks(const struct out *o, const Hv__Usage *figures)
{
	_cleanup_free_ Hv__DiskUsage **disks =
	    hv_xmemdup(figures->disks, figures->n_disks * sizeof(void *));
	_cleanup_(table_done) struct table t = {0};
	const bool has_spare = usage_has_spare(figures);

	qsort(disks, figures->n_disks, sizeof(void *), most_used_first);
	out_printf(o, BOLD, "\nDisks\n");
	table_init(&t, 2,
		   has_spare ? "VM|DISK|>SIZE|>USED|>WRITTEN|>LAYERS"
			     : "VM|DISK|>SIZE|>USED|>LAYERS");
	for (size_t i = 0; i < figures->n_disks && i < DISKS_SHOWN; i++) {
		table_cell(&t, BOLD, "%s", disks[i]->vm);
		table_cell(&t, PLAIN, "%s", disks[i]->target);
		usage_cell(&t, PLAIN, disks[i]->size_bytes);
		usage_cell(&t, PLAIN, disks[i]->used_bytes);
		if (has_spare)
			usage_cell(&t, PLAIN, usage_written(disks[i]));
		table_cell(&t, PLAIN, "%u", disks[i]->layers);
	}
	table_print(&t, o);
	if (figures->n_disks > DISKS_SHOWN)
		out_printf(o, DIM, "  and %zu smaller ones; --json has all\n",
			   figures->n_disks - DISKS_SHOWN);
}

static void show_unneeded(const struct out *o, const Hv__UnneededFiles *list)
{
	_cleanup_(table_done) struct table t = {0};
	char ago[FORMAT_LEN];

	out_printf(o, BOLD, "\nFiles that no VM needs");
	out_printf(o, PLAIN, ": %s\n", HV_SIZE_TEXT(list->used_bytes));
	table_init(&t, 2, "PATH|KIND|>USED|MODIFIED|OVERLAY OF");
	for (size_t i = 0; i < list->n_files; i++) {
		const Hv__UnneededFile *f = list->files[i];

		table_cell(&t, PLAIN, "%s", f->path);
		table_cell(&t, PLAIN, "%s", f->kind);
		usage_cell(&t, PLAIN, f->used_bytes);
		table_cell(&t, DIM, "%s", format_ago(ago, f->modified_wall_ms, wall_ms()));
		table_cell(&t, PLAIN, "%s", f->backing_file);
	}
	table_print(&t, o);
	if (list->count > list->n_files)
		out_printf(o, DIM, "  and %zu smaller ones\n", list->count - list->n_files);
	out_printf(o, PLAIN,
		   "  The cluster never deletes them. VMs outside of the cluster may use them.\n");
	if (*list->doubt)
		out_printf(o, YELLOW, "  Some may be needed, because %s\n", list->doubt);
}

void usage_show_storage(const struct out *o, const struct usage *u, const char *name)
{
	const Hv__StorageUsage *s = usage_of_storage(u->figures, name);

	if (!s)
		return;
	show_sums(o, s);
	if (u->figures->n_disks)
		show_disks(o, u->figures);
	if (s->unneeded && s->unneeded->count)
		show_unneeded(o, s->unneeded);
}
