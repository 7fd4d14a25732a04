/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fills the inventory. The targets are read side by side, and while the hosts are asked for the rest. */
#include "cli/inventory/inventory.h"

#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/output/format.h"
#include "cli/query_pending.h"
#include "cli/trash/trash.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <jansson.h>

#define TARGET_MS 8000
#define RECORDS_MS 5000

struct reading {
	const char *target;
	struct pending_query pending; /* without `kind`: clusterd has refused it */
	struct host_replies replies;
};

static _printf_(2, 3) void note_unread(struct inventory *inv, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	MESSAGE_APPEND(inv, unread, format_clean(text, false));
}

/* NULL: the caller may not see it, or clusterd does not answer. */
static const Hv__ControlResponse *ask_list(struct cli *cli, struct inventory *inv, int body,
					   ProtobufCMessage *query)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	return cli_ask_list_quietly(cli, body, query, &r) == HV_OK
		   ? inventory_own(inv, steal_ptr(r))
		   : NULL;
}

/* ---- restore points */

static void ask_target(struct cli *cli, const struct inventory *inv, struct reading *r)
{
	_cleanup_message_ Hv__BackupQuery *request = MESSAGE_NEW(backup_query);
	const struct host_query query = {.kind = HV_QUERY_BACKUP_LIST,
					 .request = &request->base,
					 .quiet = true,
					 .timeout_ms = inv->is_patient ? 0 : TARGET_MS};

	message_set(&request->target, r->target);
	if (inv->n_words == 1)
		message_set(&request->vm, inv->words[0]);
	cli_query_begin(cli, &query, &r->replies, &r->pending);
}

/* A view of a date has nothing that its target lacks, unless that was attacked. */
static struct reading *ask_targets(struct cli *cli, struct inventory *inv, size_t *ret_count)
{
	Hv__BackupTargetsRequest query = HV__BACKUP_TARGETS_REQUEST__INIT;
	const Hv__ControlResponse *r =
	    ask_list(cli, inv, HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, &query.base);
	const size_t count = r ? r->backup_targets->n_targets : 0;
	struct reading *all = hv_xcalloc(count + 1, sizeof(*all));

	for (size_t i = 0; i < count; i++) {
		if (r->backup_targets->targets[i]->as_of_wall_ms)
			continue;
		all[*ret_count].target = r->backup_targets->targets[i]->name;
		ask_target(cli, inv, &all[(*ret_count)++]);
	}
	return all;
}

static void take_points(struct inventory *inv, struct reading *r)
{
	const Hv__BackupList *list = NULL;

	if (r->pending.kind) {
		cli_query_await(&r->pending, &r->replies);
		cli_query_end(&r->pending);
		if (r->replies.at[0].body)
			list = inventory_own(inv, steal_ptr(r->replies.at[0].body));
		else
			note_unread(inv, "target %s: %s", r->target, r->replies.at[0].text);
	}
	for (size_t i = 0; list && i < list->n_points; i++)
		inventory_add(inv, state_of_point(list->points[i], r->target));
	for (size_t i = 0; list && i < list->n_unreadable; i++)
		note_unread(inv, "target %s: %s", r->target, list->unreadable[i]);
	host_replies_done(&r->replies);
}

/* ---- the hosts */

static void read_trash(struct cli *cli, struct inventory *inv, const Hv__TrashPlaces *places)
{
	_cleanup_trash_view_ struct trash_view view = {
	    .in_passing = !inv->is_patient, .is_quiet = true, .places = places};
	const Hv__TrashList *list;

	trash_view_read(cli, &view);
	list = inventory_own(inv, steal_ptr(view.list));
	for (size_t i = 0; i < list->n_entries; i++)
		inventory_add(inv, state_of_entry(list->entries[i]));
	for (size_t i = 0; i < list->n_unreadable; i++)
		note_unread(inv, "the trash: %s", list->unreadable[i]);
}

static void read_further_trash(struct cli *cli, struct inventory *inv)
{
	_cleanup_message_ Hv__TrashPlaces *further = MESSAGE_NEW(trash_places);

	for (size_t i = 0; i < inv->n_storages; i++) {
		const Hv__StorageAdd *s = inv->storages[i];

		if (storage_kind_has(storage_kind_find(s->kind), CAN_SMALL_FILES))
			MESSAGE_APPEND(further, places, hv_xstrdup(s->place));
	}
	for (size_t i = 0; i < inv->n_pools; i++)
		MESSAGE_APPEND(further, pools, message_copy(&inv->pools[i]->base));
	if (further->n_places)
		read_trash(cli, inv, further);
}

static bool asks_by_uuid(const struct inventory *inv)
{
	for (size_t i = 0; i < inv->n_words; i++)
		if (!hv_uuid_valid(inv->words[i]))
			return false;
	return true;
}

static void add_taken(struct inventory *inv, const struct found_state *own)
{
	const Hv__TakenRecord *t = own->found->record->taken;
	Hv__FoundRecord *found = inventory_own(inv, message_copy(&own->found->base));
	Hv__VmRecord *r = found->record;
	struct found_state s;

	message_set(&r->cluster_id, t->cluster_id);
	message_set(&r->cluster, t->cluster);
	r->role = t->superseded ? RECORD_ROLE(SUPERSEDED) : RECORD_ROLE(VM);
	r->index = t->index;
	r->wall_ms = t->wall_ms;
	r->vm->started = t->started;
	message_set(&r->vm->project, t->project);
	message_freep(&r->ties);
	r->ties = message_copy(&t->ties->base);
	s = state_of_record(found);
	s.host = own->host;
	s.is_in_use = s.is_taken = true;
	inventory_add(inv, s);
}

static void read_records(struct cli *cli, struct inventory *inv, const char *own_id)
{
	const struct record_search search = {.storages = inv->storages,
					     .n_storages = inv->n_storages,
					     .uuids = (char *const *)inv->words,
					     .n_uuids = asks_by_uuid(inv) ? inv->n_words : 0,
					     .timeout_ms = inv->is_patient ? 0 : RECORDS_MS};
	const struct found_records *all = &inv->records;

	if (found_records_ask(cli, &search, &inv->records) != HV_OK)
		note_unread(inv, "the storages: clusterd does not list them");
	inv->faulty = hv_xcalloc(all->count + 1, sizeof(void *));
	for (const struct found_record *r = all->at; r && r < all->at + all->count; r++) {
		struct found_state s;

		if (!r->found->record || r->found->displaced) {
			if (!inv->n_faulty ||
			    strcmp(inv->faulty[inv->n_faulty - 1]->file, r->found->file) != 0)
				inv->faulty[inv->n_faulty++] = r->found;
			continue;
		}
		s = state_of_record(r->found);
		s.host = r->local ? r->host : NULL;
		s.is_in_use = s.kind != STATE_LEFT && strcmp(s.cluster_id, own_id) == 0;
		inventory_add(inv, s);
		if (inv->with_taken && s.is_in_use && s.kind == STATE_DISKS &&
		    s.found->record->taken)
			add_taken(inv, &s);
	}
	for (const struct silent_place *p = all->silent; p && p < all->silent + all->n_silent; p++)
		note_unread(inv, "%s%s%s: %s", p->place, p->host ? " on " : "",
			    p->host ? p->host : "", p->why);
}

/* Only an administrator may ask for records. */
static void read_records_if_allowed(struct cli *cli, struct inventory *inv)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	const Hv__ControlResponse *r =
	    ask_list(cli, inv, HV__CONTROL_REQUEST__BODY_STATUS, &query.base);

	if (r && strcmp(r->status->role, role_name(ADMIN)) == 0 && *r->status->cluster_id)
		read_records(cli, inv, r->status->cluster_id);
}

/* ---- the cluster */

static void add_replicas(struct cli *cli, struct inventory *inv, const Hv__VmListResponse *vms)
{
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	const Hv__ControlResponse *r = NULL;
	json_auto_t *places = json_object();

	for (size_t i = 0; i < vms->n_vms; i++)
		if (*vms->vms[i]->replica)
			json_object_set_new(places, vms->vms[i]->name, json_integer((json_int_t)i));
	if (json_object_size(places))
		r = ask_list(cli, inv, HV__CONTROL_REQUEST__BODY_REPLICA_LIST, &query.base);
	for (size_t i = 0; r && i < r->replica_list->n_vms; i++) {
		const Hv__ReplicaInfo *copy = r->replica_list->vms[i];
		const json_t *at = json_object_get(places, copy->name);
		const Hv__VmInfo *vm = at ? vms->vms[json_integer_value(at)] : NULL;
		/* A replica that is kept here and is up to date has a VM that works at the other site. */
		const bool is_fed =
		    strcmp(copy->role, "copy") == 0 && strcmp(copy->state, "ok") == 0;

		if (vm && copy->whole)
			inventory_add(
			    inv, (struct found_state){
				     .kind = STATE_COPY,
				     .uuid = vm->uuid,
				     .name = vm->name,
				     .cluster_id = "",
				     .cluster = "",
				     .wall_ms = copy->point_wall_ms,
				     .place = *copy->copy_host ? copy->copy_host : copy->site,
				     .is_in_use = is_fed || strcmp(vm->state, "running") == 0});
	}
}

static void read_cluster(struct cli *cli, struct inventory *inv)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	const Hv__ControlResponse *r =
	    ask_list(cli, inv, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base);
	json_auto_t *places = json_object();

	if (!r)
		return;
	if (!(inv->skips & INVENTORY_REPLICAS))
		add_replicas(cli, inv, r->vm_list);
	for (size_t i = 0; i < r->vm_list->n_vms; i++)
		json_object_set_new(places, r->vm_list->vms[i]->uuid, json_integer((json_int_t)i));
	for (struct found_state *s = inv->states; s < inv->states + inv->n_states; s++) {
		const json_t *at = json_object_get(places, s->uuid);

		s->present = at ? r->vm_list->vms[json_integer_value(at)]->name : NULL;
		s->is_in_use &= s->present != NULL;
	}
}

void inventory_read(struct cli *cli, struct inventory *inv)
{
	size_t n_targets = 0;
	_cleanup_free_ struct reading *targets =
	    inv->skips & INVENTORY_POINTS ? NULL : ask_targets(cli, inv, &n_targets);

	if (!(inv->skips & INVENTORY_TRASH)) {
		read_trash(cli, inv, NULL);
		read_further_trash(cli, inv);
	}
	if (!(inv->skips & INVENTORY_RECORDS))
		read_records_if_allowed(cli, inv);
	for (size_t i = 0; i < n_targets; i++)
		take_points(inv, &targets[i]);
	read_cluster(cli, inv);
	inventory_arrange(inv);
}
