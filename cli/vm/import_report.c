/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells what `vm import` makes of a foreign definition. The text is made from the JSON. */
#include "cli/vm/import.h"

#include "base/size.h"
#include "cli/format.h"

static json_t *disk_report(const struct import *im, size_t i)
{
	const Hv__ForeignDisk *disk = im->vm->disks[i];

	return json_pack("{so so so so sI so sb}", "key", json_text(disk->key), "source",
			 json_text(disk->source), "source_bus", json_text(disk->bus), "bus",
			 json_text(foreign_is_nvram(disk) ? disk->bus : im->spec->disk_bus),
			 "size_bytes", (json_int_t)disk->bytes, "file", json_text(disk->file),
			 "kept", !im->left_out[i]);
}

static json_t *nic_report(const struct import *im, size_t i)
{
	const Hv__ForeignNic *nic = im->vm->nics[i];

	return json_pack("{so so so so so so}", "source_network", json_text(nic->network),
			 "source_vlan", json_text(nic->vlan), "source_model", json_text(nic->model),
			 "network", json_text(im->networks[i] ? im->networks[i] : ""), "model",
			 json_text(import_nic_model(im, nic)), "mac", json_text(nic->mac));
}

json_t *import_report(const struct import *im)
{
	json_t *vms = json_array(), *disks = json_array(), *nics = json_array();
	json_t *dropped = json_array(), *definition;
	const Hv__VmSpec *s = im->spec;

	for (size_t i = 0; i < im->survey->n_foreign; i++)
		json_array_append_new(vms, json_text(im->survey->foreign[i]->name));
	for (size_t i = 0; i < im->vm->n_disks; i++)
		json_array_append_new(disks, disk_report(im, i));
	for (size_t i = 0; i < im->vm->n_nics; i++)
		json_array_append_new(nics, nic_report(im, i));
	for (size_t i = 0; i < im->vm->n_dropped; i++)
		json_array_append_new(dropped, json_text(im->vm->dropped[i]));
	definition =
	    json_pack("{ss so ss so ss sI sI ss sb sb so so}", "origin",
		      *im->vm->sum ? "ovf" : "proxmox", "vms", vms, "name", s->name, "uuid",
		      json_text(im->vm->uuid), "os", s->os, "memory_mib", (json_int_t)s->memory_mib,
		      "vcpus", (json_int_t)s->vcpus, "firmware", s->uefi ? "uefi" : "bios",
		      "secure_boot", s->secure_boot, "tpm", s->tpm, "disks", disks, "nics", nics);
	return json_pack("{so so sO sO}", "definition", definition, "dropped", dropped, "needs",
			 im->needs, "warnings", im->warnings);
}

/* ---- as text */

static const char *text_of(const json_t *object, const char *key, const char *if_empty)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text && *text ? text : if_empty;
}

static uint64_t number_of(const json_t *object, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(object, key));
}

static void show_table(const struct out *o, struct table *t)
{
	if (table_rows(t)) {
		fputc('\n', o->file);
		table_print(t, o);
	}
	table_done(t);
}

static void show_disks(const struct out *o, const json_t *disks)
{
	const json_t *disk;
	struct table t;
	size_t i;

	table_init(&t, 0, "DISK|>SIZE|WAS ON|BUS|FILE");
	json_array_foreach(disks, i, disk)
	{
		bool kept = json_is_true(json_object_get(disk, "kept"));
		uint64_t bytes = number_of(disk, "size_bytes");

		table_cell(&t, PLAIN, "%s", text_of(disk, "key", ""));
		table_cell(&t, PLAIN, "%s", bytes ? HV_SIZE_TEXT(bytes) : "-");
		table_cell(&t, PLAIN, "%s", text_of(disk, "source_bus", "-"));
		table_cell(&t, PLAIN, "%s", kept ? text_of(disk, "bus", "") : "-");
		table_cell(&t, PLAIN, "%s",
			   !kept			  ? "(dropped)"
			   : *text_of(disk, "source", "") ? text_of(disk, "file", "(needed)")
							  : text_of(disk, "file", "(blank)"));
	}
	show_table(o, &t);
}

static void show_nics(const struct out *o, const json_t *nics)
{
	const json_t *nic;
	struct table t;
	size_t i;

	table_init(&t, 0, "NIC|MAC|MODEL|WAS ON|VLAN|NETWORK");
	json_array_foreach(nics, i, nic)
	{
		table_cell(&t, PLAIN, "%zu", i + 1);
		table_cell(&t, PLAIN, "%s", text_of(nic, "mac", "(new)"));
		table_cell(&t, PLAIN, "%s", text_of(nic, "model", ""));
		table_cell(&t, PLAIN, "%s", text_of(nic, "source_network", "-"));
		table_cell(&t, PLAIN, "%s", text_of(nic, "source_vlan", ""));
		table_cell(&t, PLAIN, "%s", text_of(nic, "network", "(needed)"));
	}
	show_table(o, &t);
}

void import_show(const struct out *o, const json_t *report)
{
	const json_t *vm = json_object_get(report, "definition"), *item;
	uint64_t vcpus = number_of(vm, "vcpus");
	char memory[FORMAT_LEN];
	struct table t;
	size_t i;

	out_printf(o, BOLD, "%s", text_of(vm, "name", "(no name)"));
	fprintf(o->file, ": %s, %s, %u vCPU%s, %s%s%s\n", text_of(vm, "os", ""),
		format_mib(memory, number_of(vm, "memory_mib")), (unsigned)vcpus,
		vcpus == 1 ? "" : "s",
		strcmp(text_of(vm, "firmware", ""), "uefi") == 0 ? "UEFI" : "BIOS",
		json_is_true(json_object_get(vm, "secure_boot")) ? ", Secure Boot" : "",
		json_is_true(json_object_get(vm, "tpm")) ? ", TPM" : "");
	show_disks(o, json_object_get(vm, "disks"));
	show_nics(o, json_object_get(vm, "nics"));
	table_init(&t, 0, "DROPPED");
	json_array_foreach(json_object_get(report, "dropped"), i, item)
	{
		table_cell(&t, PLAIN, "%s", json_string_value(item));
	}
	show_table(o, &t);
	table_init(&t, 0, "WARNING");
	json_array_foreach(json_object_get(report, "warnings"), i, item)
	{
		table_cell(&t, YELLOW, "%s", json_string_value(item));
	}
	show_table(o, &t);
	table_init(&t, 0, "NEEDED|BECAUSE");
	json_array_foreach(json_object_get(report, "needs"), i, item)
	{
		table_cell(&t, YELLOW, "%s", text_of(item, "option", ""));
		table_cell(&t, PLAIN, "%s", text_of(item, "text", ""));
	}
	show_table(o, &t);
}
