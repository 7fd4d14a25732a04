/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/all_snapshots.h"

#include "base/clock.h"
#include "base/size.h"
#include "cli/output/format.h"
#include "cli/storage/usage.h"
#include "proto/storage_kind.h"

#include <jansson.h>
#include <string.h>

#define ANSWER_MS 30000
#define WAIT_MS 4000 /* for the storages, in one question */
#define RELAY_MS 1500
#define MEASURE_MS 10000 /* after which no further question begins */

struct listing {
	json_t *rows;  /* the snapshots by VM, oldest first */
	json_t *sizes; /* by VM and target: bytes, or null if a file could not be measured */
	char *error;   /* the first reason for a missing size */
};

static void listing_done(struct listing *l)
{
	json_decref(l->rows);
	json_decref(l->sizes);
	free(l->error);
}

static void note_error(struct listing *l, const char *vm, const char *text)
{
	if (!l->error)
		l->error = hv_xasprintf("VM %s: %s", vm, text);
}

/* ---- sizes */

static void add_file(struct listing *l, json_t *sizes, const Hv__DiskUsage *file)
{
	bool known = file->used_bytes != FORMAT_NEVER;
	json_t *of_vm, *sum;

	if (!json_object_get(sizes, file->vm))
		json_object_set_new(sizes, file->vm, json_object());
	of_vm = json_object_get(sizes, file->vm);
	sum = json_object_get(of_vm, file->target);
	if (!known)
		note_error(l, file->vm, file->error);
	if (!known || json_is_null(sum))
		json_object_set_new(of_vm, file->target, json_null());
	else
		json_object_set_new(
		    of_vm, file->target,
		    json_integer(json_integer_value(sum) + (json_int_t)file->used_bytes));
}

/* The reply also has VMs after this one, some of which an earlier reply has had. */
static void measure_from(struct cli *cli, struct listing *l, const char *vm)
{
	Hv__UsageQuery request = HV__USAGE_QUERY__INIT;
	const struct host_query query = {HV_QUERY_USAGE,
					 &request.base,
					 .vm = vm,
					 .quiet = true,
					 .timeout_ms = WAIT_MS + RELAY_MS,
					 .accept_ms = WAIT_MS};
	_cleanup_replies_ struct host_replies r = {0};
	json_auto_t *sizes = json_object();
	const Hv__Usage *usage;
	enum hv_rc rc;

	request.snapshots = true;
	request.wait_ms = WAIT_MS;
	rc = cli_query(cli, &query, &r);
	usage = rc == HV_OK ? r.at[0].body : NULL;
	if (rc != HV_OK)
		note_error(l, vm,
			   r.response && *r.response->text ? r.response->text : hv_rc_text(rc));
	else if (!usage)
		note_error(l, vm, r.at[0].text);
	for (size_t i = 0; usage && i < usage->n_disks; i++)
		add_file(l, sizes, usage->disks[i]);
	json_object_update_missing(l->sizes, sizes);
}

static void add_sizes(struct cli *cli, struct listing *l)
{
	uint64_t deadline_ms = mono_ms() + MEASURE_MS;
	json_t *row;
	size_t i;

	json_array_foreach(l->rows, i, row)
	{
		const char *vm = json_string_value(json_object_get(row, "vm"));
		_cleanup_free_ char *target = hv_xasprintf(
		    USAGE_SNAPSHOT "%s", json_string_value(json_object_get(row, "name")));
		json_t *bytes;

		if (json_object_get(row, "bytes")) /* on Ceph */
			continue;
		if (!json_object_get(l->sizes, vm) && mono_ms() < deadline_ms)
			measure_from(cli, l, vm);
		if (!json_object_get(l->sizes, vm)) {
			note_error(l, vm, "the time for measuring is over");
			json_object_set_new(l->sizes, vm, json_object());
		}
		bytes = json_object_get(json_object_get(l->sizes, vm), target);
		json_object_set(row, "bytes", bytes ? bytes : json_null());
	}
}

/* ---- the list */

static json_t *row_of(const char *vm, const Hv__VmSnapshotInfo *s)
{
	json_t *row =
	    json_pack("{so so so so sI so}", "vm", json_text(vm), "name", json_text(s->name),
		      "parent", json_text(s->parent), "description", json_text(s->description),
		      "wall_ms", (json_int_t)s->wall_ms, "consistency", json_text(s->consistency));

	for (size_t i = 0; i < s->n_disks; i++)
		if (storage_at_has(s->disks[i]->file, CAN_SNAPSHOT))
			json_object_set_new(row, "bytes", json_null());
	return row;
}

/* The VM may have been removed or renamed since it was listed. */
static enum hv_rc add_vm(struct cli *cli, struct listing *l, char *vm)
{
	Hv__VmSnapshotsRequest query = HV__VM_SNAPSHOTS_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum client_result result;
	enum hv_rc rc;

	query.vm = vm;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS;
	request.vm_snapshots = &query;
	result = client_ask(&cli->client, cli->service, &request, ANSWER_MS, &r);
	if (result == CLIENT_ANSWERED && r->rc == HV_NOT_FOUND)
		return HV_OK;
	rc = cli_check_answer(cli, result, r, HV__CONTROL_RESPONSE__BODY_VM_SNAPSHOTS);
	for (size_t i = 0; rc == HV_OK && i < r->vm_snapshots->n_snapshots; i++)
		json_array_append_new(l->rows, row_of(vm, r->vm_snapshots->snapshots[i]));
	return rc;
}

static void show_table(const struct out *o, const struct listing *l)
{
	_cleanup_(table_done) struct table t = {0};
	uint64_t total = 0;
	json_t *row;
	size_t i;

	table_init(&t, 0, "VM|SNAPSHOT|TAKEN|AGE|>SIZE|DESCRIPTION");
	json_array_foreach(l->rows, i, row)
	{
		const json_t *bytes = json_object_get(row, "bytes");
		uint64_t wall_ms = (uint64_t)json_integer_value(json_object_get(row, "wall_ms"));
		char buf[FORMAT_LEN];

		table_cell(&t, BOLD, "%s", json_string_value(json_object_get(row, "vm")));
		table_cell(&t, PLAIN, "%s", json_string_value(json_object_get(row, "name")));
		table_cell(&t, PLAIN, "%s", format_moment(buf, wall_ms, format_now_ms()));
		table_cell(&t, DIM, "%s", format_ago(buf, wall_ms, format_now_ms()));
		usage_cell(&t, PLAIN,
			   json_is_integer(bytes) ? (uint64_t)json_integer_value(bytes)
						  : FORMAT_NEVER);
		table_cell(&t, PLAIN, "%s", json_string_value(json_object_get(row, "description")));
		total += (uint64_t)json_integer_value(bytes);
	}
	table_print(&t, o);
	if (i > 1 && total)
		out_printf(o, PLAIN, "The listed sizes add up to %s.\n", HV_SIZE_TEXT(total));
	if (l->error)
		out_printf(o, YELLOW, "Some sizes are not known: %s\n", l->error);
}

enum hv_rc all_snapshots_show(struct cli *cli)
{
	_cleanup_(listing_done) struct listing l = {json_array(), json_object(), NULL};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &r);

	for (size_t i = 0; rc == HV_OK && i < r->vm_list->n_vms; i++)
		if (r->vm_list->vms[i]->snapshots)
			rc = add_vm(cli, &l, r->vm_list->vms[i]->name);
	if (rc != HV_OK)
		return rc;
	add_sizes(cli, &l);
	if (cli->options.json) {
		json_show(cli, r,
			  json_pack("{sO so}", "snapshots", l.rows, "usage_error",
				    json_text(l.error ? l.error : "")),
			  false);
		return HV_OK;
	}
	show_stale(cli, r);
	if (json_array_size(l.rows))
		show_table(&cli->out, &l);
	else
		out_printf(&cli->out, PLAIN, "No VM has snapshots.\n");
	return HV_OK;
}
