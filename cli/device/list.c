/* SPDX-License-Identifier: GPL-2.0-or-later */
/* device list and device show. */
#include "base/size.h"
#include "base/text.h"
#include "cli/device/devices.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/message.h"

#include <jansson.h>

#define HOSTS_MS 5000 /* a silent host must not hold up the list */

enum hv_rc named_devices_fetch(struct cli *cli, const char *name, Hv__ControlResponse **ret)
{
	Hv__NamedDeviceRequest query = HV__NAMED_DEVICE_REQUEST__INIT;
	enum hv_rc rc = name ? cli_check_name(cli, "device", name) : HV_OK;

	if (rc != HV_OK)
		return rc;
	query.device = (char *)(name ? name : "");
	return cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_NAMED_DEVICES, &query.base, ret);
}

static Hv__DeviceUnit *copy_on(const Hv__DeviceUnit *unit, const char *node)
{
	Hv__DeviceUnit *copy = message_copy(&unit->base);

	message_set(&copy->node, node);
	return copy;
}

static void ask_hosts(struct cli *cli, const char *name, Hv__NamedDeviceList *list)
{
	Hv__DeviceQuery request = HV__DEVICE_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_NAMED_DEVICES,
					 .request = &request.base,
					 .all = true,
					 .quiet = true,
					 .timeout_ms = HOSTS_MS};
	_cleanup_replies_ struct host_replies replies = {0};

	request.all = cli->options.all_devices;
	if (cli_query(cli, &query, &replies) != HV_OK)
		return;
	for (const struct host_reply *r = replies.at; r < replies.at + replies.count; r++) {
		const Hv__HostUnits *seen = r->body;

		if (!seen)
			cli_notice(cli, NOTICE_NOT_CHECKED, "the devices of %s are not listed: %s",
				   r->node, r->text);
		for (size_t i = 0; seen && i < seen->n_units; i++)
			if (!name || strcmp(seen->units[i]->device, name) == 0)
				MESSAGE_APPEND(list, units, copy_on(seen->units[i], r->node));
		for (size_t i = 0; seen && !name && i < seen->n_others; i++)
			MESSAGE_APPEND(list, others, copy_on(seen->others[i], r->node));
	}
}

static void show_named(struct cli *cli, const Hv__NamedDeviceList *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "DEVICE|MODEL|>UNITS|>FREE|>VMS|FREE ON EACH HOST");
	for (size_t i = 0; i < list->n_devices; i++) {
		const Hv__NamedDevice *d = list->devices[i];
		_cleanup_buffer_ struct buffer hosts = {0};

		for (size_t k = 0; k < d->n_hosts; k++)
			if (d->hosts[k]->online)
				buffer_join(&hosts, ", ", "%s %u of %u", d->hosts[k]->node,
					    d->hosts[k]->free, d->hosts[k]->units);
			else
				buffer_join(&hosts, ", ", "%s not online", d->hosts[k]->node);
		table_cell(&t, BOLD, "%s", d->name);
		table_cell(&t, PLAIN, "%s", d->model);
		table_cell(&t, PLAIN, "%u", d->units);
		table_cell(&t, PLAIN, "%u", d->free);
		table_cell(&t, PLAIN, "%u", d->vms);
		table_cell(&t, PLAIN, "%s", hosts.len ? hosts.data : "");
	}
	table_print(&t, &cli->out);
	if (!list->n_devices)
		out_printf(&cli->out, PLAIN, "%s\n",
			   list->upgrading
			       ? "Devices can be named when the upgrade is finished."
			       : "No named devices. Add one: hvcluster help device add");
}

static void show_units(struct cli *cli, const char *title, Hv__DeviceUnit *const *units,
		       size_t count)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "HOST|ADDRESS|KIND|MODEL|STATE");
	for (size_t i = 0; i < count; i++) {
		const Hv__DeviceUnit *u = units[i];

		table_cell(&t, PLAIN, "%s", u->node);
		table_cell(&t, PLAIN, "%s", u->address);
		table_cell(&t, PLAIN, "%s", u->kind);
		table_cell(&t, PLAIN, "%s%s%s", u->model, *u->description ? " " : "",
			   u->description);
		if (*u->problem)
			table_cell(&t, *u->device ? RED : PLAIN, "%s", u->problem);
		else if (strcmp(u->state, "reserved") == 0)
			table_cell(&t, PLAIN, "reserved for the next start of %s", u->vm);
		else
			table_cell(&t, PLAIN, "%s%s%s", u->state, *u->vm ? " to " : "", u->vm);
	}
	if (count)
		out_printf(&cli->out, PLAIN, "\n%s:\n", title);
	table_print(&t, &cli->out);
}

static void show_one(struct cli *cli, const Hv__NamedDeviceList *list)
{
	const Hv__NamedDevice *d = list->devices[0];
	_cleanup_free_ char *names = names_joined(d->names, d->n_names);

	show_units(cli, "Units", list->units, list->n_units);
	if (*names)
		out_printf(&cli->out, PLAIN, "\nAsked for by %s%s\n", names,
			   d->vms > d->n_names ? " and more" : "");
}

static void show_rest(struct cli *cli, const Hv__NamedDeviceList *list)
{
	_cleanup_(table_done) struct table t = {0};

	for (size_t i = 0; i < list->n_units; i++) {
		const Hv__DeviceUnit *u = list->units[i];

		if (*u->problem)
			out_printf(&cli->out, YELLOW, "%s on %s: %s %s\n", u->device, u->node,
				   u->address, u->problem);
	}
	show_units(cli, "Without a name", list->others, list->n_others);
	table_init(&t, 0, "HOST|>PAGE|>TOTAL|>FREE");
	for (size_t i = 0; i < list->n_huge_pages; i++) {
		const Hv__HostPages *p = list->huge_pages[i];

		table_cell(&t, PLAIN, "%s", p->node);
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->page_kib * 1024ULL));
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->total_mib * HV_MIB));
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->free_mib * HV_MIB));
	}
	if (list->n_huge_pages)
		out_printf(&cli->out, PLAIN, "\nHuge pages:\n");
	table_print(&t, &cli->out);
}

enum hv_rc cmd_named_device_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = named_devices_fetch(cli, cli->args[0], &response);
	Hv__NamedDeviceList *list;

	if (rc != HV_OK)
		return rc;
	list = response->named_devices;
	ask_hosts(cli, cli->args[0], list);
	if (cli->options.json) {
		json_t *object = json_of(&list->base);

		json_object_del(object, "more");
		json_show(cli, response, object, false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_named(cli, list);
	(cli->args[0] && list->n_devices ? show_one : show_rest)(cli, list);
	return HV_OK;
}
