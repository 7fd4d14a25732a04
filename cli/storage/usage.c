/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks for the sizes of disks, and shows those of one VM: `disk list`, and a section of `vm show`. */
#include "cli/storage/usage.h"

#include "base/clock.h"
#include "base/size.h"
#include "cli/output/format.h"

#include <jansson.h>
#include <string.h>

#define WAIT_MS 2000
#define LONG_WAIT_MS 15000 /* for a storage, every folder is read */
#define RELAY_MS 1500

void usage_done(struct usage *u)
{
	host_replies_done(&u->replies);
}

static void ask(struct cli *cli, const char *vm, const char *storage, uint32_t wait_ms,
		struct usage *ret)
{
	Hv__UsageQuery request = HV__USAGE_QUERY__INIT;
	struct host_query query = {
	    .kind = HV_QUERY_USAGE, .request = &request.base, .vm = vm, .quiet = true};
	const Hv__ControlResponse *response;
	uint64_t deadline_ms;
	enum hv_rc rc;

	request.storage = (char *)(storage ? storage : "");
	request.wait_ms = wait_ms;
	query.timeout_ms = request.wait_ms + RELAY_MS;
	query.accept_ms = storage ? WAIT_MS : wait_ms;
	deadline_ms = mono_ms() + request.wait_ms;
	do {
		host_replies_done(&ret->replies);
		rc = cli_query(cli, &query, &ret->replies);
	} while (rc == HV_TRY_AGAIN && mono_ms() < deadline_ms);
	response = ret->replies.response;
	ret->figures = ret->replies.at[0].body;
	if (rc == HV_NOT_PERMITTED) /* a member gets no sums of all VMs */
		ret->error = "";
	else if (rc != HV_OK)
		ret->error = response && *response->text ? response->text : hv_rc_text(rc);
	else
		ret->error = ret->figures ? "" : ret->replies.at[0].text;
}

void usage_ask(struct cli *cli, const char *vm, const char *storage, struct usage *ret)
{
	ask(cli, vm, storage, storage ? LONG_WAIT_MS : WAIT_MS, ret);
}

void usage_ask_patiently(struct cli *cli, const char *vm, struct usage *ret)
{
	ask(cli, vm, NULL, LONG_WAIT_MS, ret);
}

void usage_cell(struct table *t, enum colour colour, uint64_t bytes)
{
	table_cell(t, colour, "%s", bytes == FORMAT_NEVER ? "" : HV_SIZE_TEXT(bytes));
}

void usage_show_error(const struct out *o, unsigned indent, const struct usage *u)
{
	if (*u->error)
		out_printf(o, YELLOW, "%*sSizes of disks are not known: %s\n", (int)indent, "",
			   u->error);
}

static void show_errors(const struct out *o, unsigned indent, const struct usage *u)
{
	usage_show_error(o, indent, u);
	for (size_t i = 0; u->figures && i < u->figures->n_disks; i++)
		if (*u->figures->disks[i]->error)
			out_printf(o, YELLOW, "%*s%s: %s\n", (int)indent, "",
				   u->figures->disks[i]->target, u->figures->disks[i]->error);
}

json_t *usage_add_json(const struct usage *u, bool disks, json_t *object)
{
	_cleanup_free_ char *clean = format_clean(u->error, false);

	if (disks)
		json_object_set_new(object, "disks", json_array());
	for (size_t i = 0; disks && u->figures && i < u->figures->n_disks; i++)
		json_array_append_new(json_object_get(object, "disks"),
				      json_of(&u->figures->disks[i]->base));
	json_object_set_new(object, "usage_error", json_string(clean));
	return object;
}

/* ---- vm show */

/* hvcluster gives cloud-init's data this name, which no user has chosen. */
static bool is_seed(const Hv__DiskInfo *disk)
{
	return disk->readonly && strcmp(disk->target, "vdz") == 0;
}

const char *disk_kind_shown(const Hv__DiskInfo *disk)
{
	return is_seed(disk) ? "cloud-init" : disk->device;
}

static bool names_seed(const Hv__VmShowResponse *r, const char *target)
{
	for (size_t i = 0; i < r->n_drives; i++)
		if (strcmp(r->drives[i]->target, target) == 0)
			return is_seed(r->drives[i]);
	return false;
}

bool usage_has_spare(const Hv__Usage *figures)
{
	for (size_t i = 0; figures && i < figures->n_disks; i++)
		if (figures->disks[i]->spare_bytes)
			return true;
	return false;
}

uint64_t usage_written(const Hv__DiskUsage *d)
{
	return d->used_bytes - d->spare_bytes;
}

void usage_show_vm(struct cli *cli, const Hv__VmShowResponse *r)
{
	_cleanup_(table_done) struct table t = {0};
	_cleanup_usage_ struct usage u = {0};
	bool has_spare;

	usage_ask(cli, r->vm->name, NULL, &u);
	if (u.figures && !u.figures->n_disks)
		return;
	out_printf(&cli->out, BOLD, "\nDisks\n");
	has_spare = usage_has_spare(u.figures);
	table_init(&t, 2,
		   has_spare ? "DISK|>SIZE|>USED|>WRITTEN|>LAYERS|STORAGE"
			     : "DISK|>SIZE|>USED|>LAYERS|STORAGE");
	for (size_t i = 0; u.figures && i < u.figures->n_disks; i++) {
		const Hv__DiskUsage *d = u.figures->disks[i];

		table_cell(&t, BOLD, "%s%s", d->target,
			   names_seed(r, d->target) ? " (cloud-init)" : "");
		usage_cell(&t, PLAIN, d->size_bytes);
		usage_cell(&t, PLAIN, d->used_bytes);
		if (has_spare)
			usage_cell(&t, PLAIN, usage_written(d));
		table_cell(&t, PLAIN, "%u", d->layers);
		table_cell(&t, PLAIN, "%s", d->storage);
	}
	table_print(&t, &cli->out);
	show_errors(&cli->out, 2, &u);
}

json_t *usage_vm_json(struct cli *cli, const char *vm, json_t *object)
{
	_cleanup_usage_ struct usage u = {0};

	usage_ask(cli, vm, NULL, &u);
	return usage_add_json(&u, true, object);
}

/* ---- disk list */

static const Hv__DiskUsage *usage_of(const struct usage *u, const Hv__DiskInfo *disk)
{
	for (size_t i = 0; u->figures && i < u->figures->n_disks; i++)
		if (strcmp(u->figures->disks[i]->target, disk->target) == 0)
			return u->figures->disks[i];
	return NULL;
}

static json_t *disks_json(const Hv__DiskListResponse *list, const struct usage *u)
{
	json_t *object = json_of(&list->base);

	for (size_t i = 0; i < list->n_disks; i++) {
		const Hv__DiskUsage *d = usage_of(u, list->disks[i]);

		json_object_set_new(json_array_get(json_object_get(object, "disks"), i), "usage",
				    d ? json_of(&d->base) : json_null());
	}
	return usage_add_json(u, false, object);
}

static void show_disks(const struct out *o, const Hv__DiskListResponse *list, const struct usage *u)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "DISK|KIND|BUS|SLOT|FORMAT|>SIZE|>USED|LIMITS|SOURCE");
	for (size_t i = 0; i < list->n_disks; i++) {
		const Hv__DiskInfo *disk = list->disks[i];
		const Hv__DiskUsage *d = usage_of(u, disk);

		table_cell(&t, BOLD, "%s", disk->target);
		table_cell(&t, PLAIN, "%s", disk_kind_shown(disk));
		table_cell(&t, PLAIN, "%s", disk->bus);
		table_cell(&t, DIM, "%s", disk->address);
		table_cell(&t, PLAIN, "%s", disk->format);
		usage_cell(&t, PLAIN, d ? d->size_bytes : FORMAT_NEVER);
		usage_cell(&t, PLAIN, d ? d->used_bytes : FORMAT_NEVER);
		table_cell(&t, PLAIN, "%s", disk->limits);
		table_cell(&t, PLAIN, "%s", disk->source);
	}
	table_print(&t, o);
	show_errors(o, 0, u);
}

enum hv_rc cmd_disk_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_usage_ struct usage u = {.error = ""};
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &response);

	if (rc != HV_OK)
		return rc;
	if (response->disk_list->n_disks)
		usage_ask(cli, cli->args[0], NULL, &u);
	if (cli->options.json) {
		json_show(cli, response, disks_json(response->disk_list, &u), false);
		return HV_OK;
	}
	show_stale(cli, response);
	if (response->disk_list->n_disks)
		show_disks(&cli->out, response->disk_list, &u);
	else
		out_printf(&cli->out, PLAIN, "The VM has no disk.\n");
	return HV_OK;
}
