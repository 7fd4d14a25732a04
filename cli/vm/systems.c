/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm systems`: the table of proto/guest_os.h. */
#include "cli/cli.h"
#include "cli/output/document.h"
#include "proto/guest_os.h"

#include <jansson.h>

static json_t *system_json(const struct guest_os *os)
{
	return json_pack("{ss ss ss si ss ss sb sb ss ss si}", "name", os->name, "title", os->title,
			 "memory", os->memory, "vcpus", (int)os->vcpus, "disk", os->disk,
			 "firmware", os->secure ? "uefi" : "bios", "secure_boot", os->secure, "tpm",
			 os->secure, "disk_bus", os->disk_bus, "nic_model", os->nic_model, "drives",
			 (int)os->drives);
}

static void print_json(struct cli *cli)
{
	json_t *systems = json_array();
	json_t *document = json_pack("{so}", "systems", systems);

	for (size_t i = 0; guest_os_at(i); i++)
		json_array_append_new(systems, system_json(guest_os_at(i)));
	document_put(cli, document);
}

enum hv_rc cmd_vm_systems(struct cli *cli)
{
	_cleanup_(table_done) struct table t = {0};
	const struct guest_os *os;

	if (cli->options.json) {
		print_json(cli);
		return HV_OK;
	}
	table_init(&t, 0, "OS|>MEMORY|>VCPUS|FIRMWARE|DISKS|NICS|>DRIVES|FOR");
	for (size_t i = 0; (os = guest_os_at(i)); i++) {
		table_cell(&t, BOLD, "%s", os->name);
		table_cell(&t, PLAIN, "%s", os->memory);
		table_cell(&t, PLAIN, "%u", os->vcpus);
		table_cell(&t, PLAIN, "%s", os->secure ? "UEFI, Secure Boot, TPM" : "BIOS");
		table_cell(&t, PLAIN, "%s", os->disk_bus);
		table_cell(&t, PLAIN, "%s", os->nic_model);
		table_cell(&t, PLAIN, "%u", os->drives);
		table_cell(&t, PLAIN, "%s", os->title);
	}
	table_print(&t, &cli->out);
	return HV_OK;
}
