/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `replicas`, by VM: the copies that this cluster sends. Sites are paired by hand. */
#include "cli/apply/defaults.h"
#include "cli/apply/vm.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "resource/state/replica.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"to", .flags = FIELD_NEEDED | FIELD_FIXED, .form = "SITE|HOST", .help = "the paired site or the host that keeps the replica"},
	{"interval", .option = OPT_INTERVAL},
	{"bandwidth", .option = OPT_LINE_BANDWIDTH},
	{"storages", OPT_STORAGE_MAP, SHAPE_MAP, .form = "NAME", .none = "none", .help = "the other site's storage for each of this site's"},
	{"bridges", OPT_BRIDGE_MAP, SHAPE_MAP, .form = "NAME", .none = "none", .help = "the other site's bridge for each of this site's"},
	{"skip_disks", OPT_SKIP_DISKS, SHAPE_LIST, FIELD_SET, .none = "none", .help = "disks that are not replicated"},
	{"after_outage", OPT_AFTER_OUTAGE, .preset = "wait"},
	{"max_loss", OPT_MAX_LOSS, .preset = "none"},
	{"paused", .help = "nothing is sent"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(replica_fields, fields)

static json_t *map_of(Hv__ReplicaMap *const *pairs, size_t count)
{
	json_t *map = json_object();

	for (size_t i = 0; i < count; i++)
		json_object_set_new(map, pairs[i]->from, json_text(pairs[i]->to));
	return map;
}

static json_t *replica_object(const Hv__ReplicaInfo *r)
{
	static const Hv__ReplicaSettings none = HV__REPLICA_SETTINGS__INIT;
	const Hv__ReplicaSettings *s = r->settings ? r->settings : &none;
	uint32_t interval_s = *r->site ? REPLICA_INTERVAL_S : REPLICA_INTERVAL_MIN_S;
	json_t *object = json_pack(
	    "{so sI so so so so ss so sb sb}", "to", json_text(*r->site ? r->site : r->copy_host),
	    "interval", (json_int_t)s->interval_s, "bandwidth", value_of_size(s->bytes_per_s),
	    "storages", map_of(s->storages, s->n_storages), "bridges",
	    map_of(s->bridges, s->n_bridges), "skip_disks",
	    value_of_names(s->skipped_disks, s->n_skipped_disks), "after_outage",
	    s->starts_unasked ? "start" : "wait", "max_loss",
	    s->max_loss_s ? json_integer(s->max_loss_s) : json_string("none"), "paused", s->paused,
	    ".on_host", !*r->site);

	mark_usual(object, "interval", s->interval_s == interval_s);
	default_set(object, "interval", json_integer(interval_s));
	if (*r->site ? !value_is(r->role, "source") : !*r->copy_host)
		json_object_set_new(object, ".foreign",
				    json_string("this cluster does not send it now"));
	return object;
}

/* `replica list VM` fails for a VM without a replica, so this asks `vm show`. */
static enum hv_rc fetch_one(struct present *p, const char *name, json_t *into)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.name = (char *)name;
	rc = present_look(p, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r);
	if (rc == HV_OK && r && r->vm_show->replica)
		json_object_set_new(into, name, replica_object(r->vm_show->replica));
	return rc;
}

static enum hv_rc fetch_replicas(struct present *p, const char *name, json_t *into)
{
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = name ? fetch_one(p, name, into) : PRESENT_ASK(p, REPLICA_LIST, &query, &r);

	for (size_t i = 0; rc == HV_OK && r && i < r->replica_list->n_vms; i++)
		json_object_set_new(into, r->replica_list->vms[i]->name,
				    replica_object(r->replica_list->vms[i]));
	return rc;
}

/* After a failover the two hosts have changed parts, and the file does not know that. */
static enum hv_rc keep_host(struct plan *plan, json_t *want, const json_t *have)
{
	if (!flag_at(have, ".on_host") || !*text_at(want, "to") ||
	    is_at(have, "to", text_at(want, "to")))
		return HV_OK;
	cli_notice(
	    plan->cli, NOTICE_NOT_APPLIED,
	    "the replica of VM %s stays on %s; " QUOTED_CMD("hvcluster replica move") " moves it",
	    plan->name, text_at(have, "to"));
	json_object_del(want, "to");
	return HV_OK;
}

static enum hv_rc tidy_replica(struct plan *plan, json_t *want, const json_t *have)
{
	return have ? keep_host(plan, want, have) : vm_note_if_held(plan);
}

static void put_paused(struct plan *plan, bool paused)
{
	step_add(plan, ACTION_CHANGE, paused ? "replica pause" : "replica resume", plan->name);
}

static void add_replica(struct plan *plan, json_t *want)
{
	struct step *step;

	/* The VM's disks may be the older ones, and would overwrite the copy. */
	if (json_object_get(plan->held, plan->name)) {
		cli_notice(
		    plan->cli, NOTICE_NOT_APPLIED,
		    "VM %s is not replicated before it has run here, or --off-elsewhere is given",
		    plan->name);
		return;
	}
	step = step_add(plan, ACTION_ADD, "replica add", plan->name);
	step_word(step, "%s", text_at(want, "to"));
	step_options(step, fields, want, true);
	if (flag_at(want, "paused"))
		put_paused(plan, true);
}

static enum hv_rc change_replica(struct plan *plan, json_t *changed, json_t *whole,
				 const json_t *have)
{
	bool pauses = json_object_get(changed, "paused");

	if (json_object_size(changed) > pauses)
		step_options(step_add(plan, ACTION_CHANGE, "replica set", plan->name), fields,
			     changed, false);
	if (pauses)
		put_paused(plan, flag_at(changed, "paused"));
	return HV_OK;
}

static void remove_replica(struct plan *plan)
{
	struct step *step = step_add(plan, ACTION_REMOVE, "replica remove", plan->name);

	if (plan->cli->options.purge)
		step_option(step, OPT_PURGE, NULL);
	step_option(step, OPT_WAIT, NULL);
	step_loses(step, "VM %s is no longer replicated; a replica on a host is deleted.",
		   plan->name);
}

/* A VM that the file lacks may have been handed over by the other site. */
static bool spares_replica(const struct plan *plan, const json_t *have)
{
	return !flag_at(have, ".on_host") && !vm_in_file(plan, plan->name);
}

const struct kind kind_replicas = {
    .name = "replicas",
    .noun = "replica",
    .help = "The replication of the VM of this name, as in 'hvcluster replica add'.",
    .fields = replica_fields,
    .phase = PHASE_REPLICAS,
    .removal = PHASE_REMOVE_USERS,
    .fetch = fetch_replicas,
    .add = add_replica,
    .change = change_replica,
    .remove = remove_replica,
    .tidy = tidy_replica,
    .spares = spares_replica,
    .named_by_vm = true};
