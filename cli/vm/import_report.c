/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells what `vm import` makes of a foreign definition. The text is made from the JSON. */
#include "cli/vm/import.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/output/format.h"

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

static void add_settings(json_t *definition, const Hv__ForeignVm *vm)
{
	json_t *order = json_array(), *smbios = json_object();

	for (size_t i = 0; i < vm->n_boot_order; i++)
		json_array_append_new(order, json_text(vm->boot_order[i]));
	for (size_t i = 0; i < vm->n_smbios; i++) {
		_cleanup_free_ char *key = hv_xstrdup(vm->smbios[i]);
		char *value = key;

		strsep(&value, "=");
		json_object_set_new(smbios, key, json_text(value ? value : ""));
	}
	json_object_set_new(definition, "sockets", json_integer(vm->sockets));
	json_object_set_new(definition, "cores", json_integer(vm->cores));
	json_object_set_new(definition, "threads", json_integer(vm->threads));
	json_object_set_new(definition, "boot_order", order);
	json_object_set_new(definition, "clock", json_text(vm->clock));
	json_object_set_new(definition, "smbios", smbios);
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
	    json_pack("{ss so ss so ss sI sI ss sb sb so so}", "origin", im->vm->origin, "vms", vms,
		      "name", s->name, "uuid", json_text(im->vm->uuid), "os", s->os, "memory_mib",
		      (json_int_t)s->memory_mib, "vcpus", (json_int_t)s->vcpus, "firmware",
		      s->uefi ? "uefi" : "bios", "secure_boot", s->secure_boot, "tpm", s->tpm,
		      "disks", disks, "nics", nics);
	add_settings(definition, im->vm);
	return json_pack("{so so sO sO s[]}", "definition", definition, "dropped", dropped, "needs",
			 im->needs, "warnings", im->warnings, "originals");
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

static void show_settings(const struct out *o, const json_t *vm)
{
	_cleanup_buffer_ struct buffer order = {0};
	const json_t *item;
	const char *key;
	size_t i;

	if (number_of(vm, "sockets"))
		out_printf(o, PLAIN, "  topology: sockets=%u, cores=%u, threads=%u\n",
			   (unsigned)number_of(vm, "sockets"), (unsigned)number_of(vm, "cores"),
			   (unsigned)number_of(vm, "threads"));
	json_array_foreach(json_object_get(vm, "boot_order"), i, item)
	{
		buffer_join(&order, ", ", "%s", json_string_value(item));
	}
	out_printf(o, PLAIN, "  boot order: %s\n", order.len ? order.data : "disk, cdrom, network");
	out_printf(o, PLAIN, "  clock: %s\n",
		   strcmp(text_of(vm, "clock", ""), "utc") == 0 ? "UTC" : "local time");
	json_object_foreach(json_object_get(vm, "smbios"), key, item)
	{
		out_printf(o, PLAIN, "  SMBIOS %s: %s\n", key, json_string_value(item));
	}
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
	show_settings(o, vm);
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
