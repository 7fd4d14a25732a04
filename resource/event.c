/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The closed list of inputs: is an event well-formed? Run by the proposer and by the brain. */
#include "resource/brain.h"

#include "fence/fence_plan.h"
#include "fence/timing.h"
#include "proto/device_models.h"
#include "proto/volume_name.h"
#include "resource/controller/balance_step.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/controller/load_report.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/controller/vm/overlay.h"
#include "resource/event_priv.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/command_list.h"
#include "resource/state/lun.h"
#include "resource/state/restore_list.h"
#include "resource/state/setup.h"
#include "resource/state/stock.h"
#include "resource/state/storage_list.h"

static bool ids_ascend(const uint32_t *ids, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (ids[i] == 0 || (i && ids[i] <= ids[i - 1]))
			return false;
	return count <= HV_MAX_NODES;
}

static bool view_valid(const Hv__View *v, const char **ret_why)
{
	TRY(v->n_members > 0 && v->n_members <= HV_MAX_NODES, "view: no members, or too many");
	for (size_t i = 0; i < v->n_members; i++)
		TRY(v->members[i]->node && (!i || v->members[i]->node > v->members[i - 1]->node),
		    "view: members not in ascending order");
	TRY(ids_ascend(v->lost, v->n_lost), "view: lost hosts not in ascending order");
	TRY(ids_ascend(v->in_ring, v->n_in_ring), "view: hosts in the ring not in ascending order");
	TRY(ids_ascend(v->heard, v->n_heard), "view: heard hosts not in ascending order");
	for (size_t i = 0; i < v->n_lost; i++)
		for (size_t k = 0; k < v->n_members; k++)
			TRY(v->lost[i] != v->members[k]->node, "view: a host is member and lost");
	return true;
}

static bool heard_valid(const Hv__NodeHeard *ev, const char **ret_why)
{
	TRY(ev->node && text_fits(ev->text, HV_TEXT_MAX), "hearing: no host, or text too long");
	TRY(ev->hearing > HV__HEARING__HEARING_NONE && ev->hearing <= HV__HEARING__HEARING_GIVE_UP,
	    "hearing: unknown kind");
	return true;
}

static bool configured_valid(const Hv__NodesConfigured *ev, const char **ret_why)
{
	TRY(ev->n_nodes > 0 && ev->n_nodes <= HV_MAX_NODES, "node list: empty or too long");
	for (size_t i = 0; i < ev->n_nodes; i++) {
		TRY(ev->nodes[i]->id, "node list: node id 0");
		TRY(hv_name_valid(ev->nodes[i]->name), "node list: bad name");
		for (size_t k = 0; k < i; k++) {
			TRY(ev->nodes[i]->id != ev->nodes[k]->id, "node list: a node id twice");
			TRY(strcmp(ev->nodes[i]->name, ev->nodes[k]->name) != 0,
			    "node list: a name twice");
		}
	}
	return true;
}

static bool domain_valid(const Hv__DomainSeen *d, const char **ret_why)
{
	TRY(d, "no domain");
	TRY(hv_uuid_valid(d->uuid), "domain: bad uuid");
	TRY(in_list(&hv__observed__descriptor, d->observed), "domain: unknown state");
	TRY(text_fits(d->name, 4 * HV_NAME_MAX), "domain: name too long");
	return true;
}

static bool report_valid(const Hv__NodeReport *ev, const char **ret_why)
{
	TRY(ev->node, "report: no host");
	TRY(text_clean(ev->boot_id, HV_NAME_MAX), "report: bad boot id");
	TRY(text_clean(ev->version, HV_NAME_MAX), "report: bad version");
	TRY(ev->mem_mib <= UINT32_MAX && ev->huge_mib <= UINT32_MAX && ev->cpus <= HV_MAX_CPUS,
	    "report: size out of range");
	TRY(ev->n_domains <= HV_MAX_VMS, "report: too many domains");
	for (size_t i = 0; i < ev->n_domains; i++)
		if (!domain_valid(ev->domains[i], ret_why))
			return false;
	return true;
}

static bool absent_valid(const Hv__VmsAbsent *ev, const char **ret_why)
{
	TRY(ev->node, "absence: no host");
	TRY(ev->n_uuids <= HV_MAX_VMS, "absence: too many VMs");
	for (size_t i = 0; i < ev->n_uuids; i++)
		TRY(hv_uuid_valid(ev->uuids[i]), "absence: bad uuid");
	return true;
}

static bool step_valid(const Hv__StepResult *r, const char **ret_why)
{
	const Hv__StepDefinition *d = r->definition;

	TRY(r->data.len <= TASK_DATA_MAX && text_clean(r->next, HV_NAME_MAX), "step: bad result");
	TRY(!r->trash || text_clean(r->trash, HV_TEXT_MAX), "step: bad remark");
	if (!d)
		return true;
	TRY(*d->xml && text_fits(d->xml, HV_XML_MAX), "step: no domain XML, or too large");
	TRY(d->mem_mib && d->mem_mib <= UINT32_MAX && d->pages < PAGES_COUNT &&
		d->page_kib <= HV_PAGE_KIB_MAX && d->vcpus && d->vcpus <= HV_MAX_CPUS,
	    "step: size out of range");
	TRY(storage_paths_valid(d->storage, d->n_storage), "step: bad list of storage");
	return true;
}

static bool result_valid(const Hv__OpResult *r, const char **ret_why)
{
	TRY(r->op && r->attempt && r->node, "result: no operation, attempt or host");
	TRY(in_list(&hv__observed__descriptor, r->observed), "result: unknown state");
	/* Any rc: what only a later release knows is a failure like others. */
	TRY(text_clean(r->text, HV_TEXT_MAX), "result: bad text");
	TRY(text_clean(r->evidence, HV_PATH_MAX), "result: bad path of the evidence");
	TRY(text_clean(r->machine, HV_UUID_LEN), "result: bad UUID of a machine");
	TRY(text_fits(r->output, ROLL_OUTPUT_MAX), "result: too much output");
	TRY(text_clean(r->device_models, DEVICE_MODELS_MAX), "result: bad models of devices");
	TRY(overlays_valid(r->overlays, r->n_overlays), "result: bad list of overlays");
	return !r->step || step_valid(r->step, ret_why);
}

static bool watchdog_valid(const Hv__NodeWatchdog *ev, const char **ret_why)
{
	struct timing t = {ev->watchdog_ms, ev->lease_ms, ev->device_ms, ev->outage_ms};

	TRY(ev->node, "watchdog: no host");
	TRY(!ev->watchdog_ms || (ev->lease_ms && ev->watchdog_ms > ev->lease_ms),
	    "watchdog: no lease, or one as long as its timeout");
	TRY(timing_in_range(&t), "watchdog: figures out of range");
	return true;
}

static bool guest_valid(const Hv__GuestHealth *ev, const char **ret_why)
{
	const Hv__GuestSeen *g = ev->guest;

	TRY(ev->node && g, "guest: no host, or nothing of a guest");
	TRY(hv_uuid_valid(g->uuid), "guest: bad uuid");
	TRY(in_list(&hv__guest_heartbeat__descriptor, g->heartbeat), "guest: unknown heartbeat");
	TRY(in_list(&hv__guest_trouble__descriptor, g->trouble), "guest: unknown trouble");
	TRY(text_clean(g->text, HV_TEXT_MAX), "guest: bad text");
	return true;
}

static bool shown_valid(const Hv__StorageShown *s, const char **ret_why)
{
	TRY(*s->boot_id && text_clean(s->boot_id, HV_NAME_MAX), "storage shown: bad boot id");
	TRY(storage_sights_valid(s->sights, s->n_sights), "storage shown: bad place or text");
	return true;
}

static bool media_places_valid(const Hv__MediaPlaces *m, const char **ret_why)
{
	for (size_t i = 0; i < m->n_vms; i++)
		TRY(hv_uuid_valid(m->vms[i]->uuid) &&
			storage_paths_valid(m->vms[i]->storage, m->vms[i]->n_storage),
		    "media places: bad uuid or place");
	return true;
}

static bool fitness_valid(const Hv__FitnessSeen *f, const char **ret_why)
{
	TRY(f->n_vms + f->n_uplinks <= HV_MAX_VERDICTS, "fitness: too many VMs");
	for (size_t i = 0; i < f->n_vms; i++)
		TRY(hv_uuid_valid(f->vms[i]->uuid) &&
			text_clean(f->vms[i]->obstacle, HV_OBSTACLE_MAX),
		    "fitness: bad uuid or text");
	for (size_t i = 0; i < f->n_uplinks; i++)
		TRY(hv_uuid_valid(f->uplinks[i]->uuid) &&
			text_clean(f->uplinks[i]->fault, HV_OBSTACLE_MAX),
		    "fitness: bad uplink");
	TRY(!f->devices || (hv_uuid_valid(f->devices->uuid) &&
			    text_clean(f->devices->models, DEVICE_MODELS_MAX)),
	    "fitness: bad devices");
	TRY(!f->pages || f->pages->page_kib <= HV_PAGE_KIB_MAX, "fitness: bad size of pages");
	return true;
}

static bool definition_valid(const Hv__VmDefinition *d, const char **ret_why)
{
	TRY(d->node && d->epoch, "definition: no host, or of no run");
	TRY(hv_uuid_valid(d->uuid), "definition: bad uuid");
	TRY(text_fits(d->changes, HV_XML_MAX), "definition: too large");
	TRY(storage_paths_valid(d->storage, d->n_storage), "definition: bad list of storage");
	TRY(text_clean(d->text, HV_TEXT_MAX), "definition: bad text");
	return true;
}

static bool vm_task_valid(const Hv__VmTask *t, const char **ret_why)
{
	TRY(hv_name_valid(t->kind), "task: bad kind");
	TRY(t->data.len <= TASK_DATA_MAX, "task: too much data");
	TRY(text_clean(t->summary, HV_TEXT_MAX), "task: bad summary");
	TRY(t->n_claims <= TASK_CLAIMS_MAX, "task: too many files");
	for (size_t i = 0; i < t->n_claims; i++)
		TRY(volume_name_is_whole(t->claims[i]) && text_clean(t->claims[i], HV_OPTION_MAX),
		    "task: a path is not absolute, too long or not printable");
	return !t->create || vm_add_valid(t->create, ret_why);
}

static bool storage_drain_valid(const Hv__StorageDrain *d, const char **ret_why)
{
	TRY(*d->storage && text_clean(d->storage, HV_TEXT_MAX / 2) && *d->to &&
		text_clean(d->to, HV_PATH_MAX),
	    "storage drain: a storage is missing, too long or not printable");
	return true;
}

static bool storage_drain_step_valid(const Hv__StorageDrainStep *s, const char **ret_why)
{
	TRY(s->n_passed <= DRAIN_PASSED_MAX && text_clean(s->stays, HV_TEXT_MAX),
	    "storage drain: too many VMs, or a bad text");
	for (size_t i = 0; i < s->n_passed; i++)
		TRY(hv_name_valid(s->passed[i]->name) &&
			text_clean(s->passed[i]->text, HV_TEXT_MAX) &&
			text_clean(s->passed[i]->hint, HV_TEXT_MAX),
		    "storage drain: a bad name or text");
	TRY(!s->move || (strcmp(s->move->kind, "move") == 0 && !s->move->create),
	    "storage drain: its task is no move");
	return !s->move || vm_task_valid(s->move, ret_why);
}

static bool backup_restore_valid(const Hv__BackupRestore *r, const char **ret_why)
{
	TRY(hv_name_valid(r->run) && text_clean(r->off, HV_TEXT_MAX), "restore: bad run or sites");
	TRY(r->n_items <= RESTORE_PAGE_ITEMS && r->tasks.len <= HV_CONTENT_MAX,
	    "restore: the page is too large");
	for (size_t i = 0; i < r->n_items; i++) {
		const Hv__RestoreItem *it = r->items[i];

		TRY(hv_name_valid(it->name) && hv_uuid_valid(it->uuid) &&
			(!*it->after || hv_uuid_valid(it->after)) &&
			text_clean(it->host, HV_NAME_MAX) && text_clean(it->text, HV_TEXT_MAX),
		    "restore: a bad name, UUID or text");
		TRY(*it->point ? hv_name_valid(it->point) && hv_name_valid(it->target)
			       : !*it->target,
		    "restore: a bad point or target");
	}
	return true;
}

static bool restore_step_valid(const Hv__RestoreStep *s, const char **ret_why)
{
	TRY(hv_uuid_valid(s->uuid) && text_clean(s->text, HV_TEXT_MAX) &&
		text_clean(s->warning, HV_TEXT_MAX),
	    "restore: a bad UUID or text");
	return !s->task || vm_task_valid(s->task, ret_why);
}

static bool replica_restore_valid(const Hv__ReplicaRestore *r, const char **ret_why)
{
	TRY(r->replace && strcmp(r->replace->kind, "replace") == 0 && !r->replace->create &&
		!r->replace->tests_replica,
	    "replica: the task is no restore in place");
	return vm_task_valid(r->replace, ret_why);
}

static bool pairs_valid(Hv__KeyValue **kv, size_t count, const char **ret_why)
{
	TRY(count <= HV_MAX_DEVICE_OPTIONS, "fence add: too many options");
	for (size_t i = 0; i < count; i++) {
		TRY(hv_name_valid(kv[i]->key), "fence add: bad option name");
		TRY(text_clean(kv[i]->value, HV_OPTION_MAX),
		    "fence add: option value too long or not printable");
		for (size_t k = 0; k < i; k++)
			TRY(strcmp(kv[i]->key, kv[k]->key) != 0, "fence add: an option twice");
	}
	return true;
}

static bool agent_valid(const char *s)
{
	if (strncmp(s, "fence_", 6) != 0 || !s[6] || !text_fits(s, HV_NAME_MAX))
		return false;
	for (s += 6; *s; s++)
		if (!(*s >= 'a' && *s <= 'z') && !(*s >= '0' && *s <= '9') && *s != '_')
			return false;
	return true;
}

static bool fence_add_valid(const Hv__FenceAdd *f, const char **ret_why)
{
	TRY((f->n_map ? !*f->node : hv_name_valid(f->node)) && hv_name_valid(f->device),
	    "fence add: bad name");
	TRY(f->n_map <= HV_MAX_NODES, "fence add: too many hosts in the map");
	for (size_t i = 0; i < f->n_map; i++)
		TRY(hv_name_valid(f->map[i]->key) && *f->map[i]->value &&
			text_clean(f->map[i]->value, HV_OPTION_MAX),
		    "fence add: bad map");
	TRY(f->delay_s <= 3600 && f->delay_random_s <= 3600, "fence add: delay out of range");
	TRY(agent_valid(f->agent),
	    "fence add: an agent's name is fence_ and lower-case letters, digits, _");
	TRY(strcmp(f->device, FENCE_PLAN_WATCHDOG) != 0,
	    "fence add: 'watchdog' is the name of a host's own watchdog");
	TRY(f->level <= HV_MAX_FENCE_LEVELS, "fence add: level out of range");
	TRY(f->timeout_s <= 3600, "fence add: timeout out of range");
	return pairs_valid(f->options, f->n_options, ret_why) &&
	       pairs_valid(f->secrets, f->n_secrets, ret_why);
}

static bool roll_options_valid(const Hv__RollOptions *o, const char **ret_why)
{
	TRY(!o || (o->update_timeout_s <= ROLL_TIMEOUT_MAX_S &&
		   o->host_timeout_s <= ROLL_TIMEOUT_MAX_S),
	    "roll: a timeout is out of range");
	return true;
}

static bool roll_valid(const Hv__Roll *r, const char **ret_why)
{
	TRY(r->n_nodes <= HV_MAX_NODES, "roll: too many hosts");
	TRY(in_list(&hv__roll_reboot__descriptor, r->reboot), "roll: unknown kind of reboot");
	return roll_options_valid(r->options, ret_why);
}

static bool drill_valid(const Hv__Drill *d, const char **ret_why)
{
	TRY(in_list(&hv__drill_way__descriptor, d->way), "drill: unknown way");
	TRY(d->host_timeout_s <= ROLL_TIMEOUT_MAX_S, "drill: the timeout is out of range");
	TRY(d->n_vms <= DRILL_VMS_MAX, "drill: too many VMs");
	for (size_t i = 0; i < d->n_vms; i++) {
		const Hv__DrillVm *vm = d->vms[i];

		TRY(hv_name_valid(vm->storage) && vm->removal.len <= TASK_DATA_MAX && vm->create &&
			vm->create->create && strcmp(vm->create->kind, "create") == 0,
		    "drill: bad VM");
		if (!vm_task_valid(vm->create, ret_why))
			return false;
	}
	return true;
}

static bool roll_continue_valid(const Hv__RollContinue *r, const char **ret_why)
{
	return roll_options_valid(r->options, ret_why);
}

static bool rule_add_valid(const Hv__RuleAdd *r, const char **ret_why)
{
	TRY(hv_name_valid(r->name), "rule add: bad name");
	TRY(r->kind != HV__RULE_KIND__RULE_NONE && in_list(&hv__rule_kind__descriptor, r->kind),
	    "rule add: unknown kind");
	TRY((r->n_vms || *r->tags) && r->n_vms <= HV_MAX_RULE_VMS, "rule add: no VMs, or too many");
	TRY(r->n_nodes <= HV_MAX_NODES, "rule add: too many hosts");
	for (size_t i = 0; i < r->n_nodes; i++)
		TRY(r->nodes[i]->priority >= -1000000 && r->nodes[i]->priority <= 1000000,
		    "rule add: priority out of range");
	return true;
}

static bool vm_set_valid(const Hv__VmSet *s, const char **ret_why)
{
	TRY(s->n_attributes, "vm set: no attributes");
	return attributes_valid(s->attributes, s->n_attributes, ret_why);
}

static bool fence_level_valid(const Hv__FenceLevel *f, const char **ret_why)
{
	TRY(f->level >= 1 && f->level <= FENCE_PLAN_WATCHDOG_LEVEL,
	    "fence level: level out of range");
	return true;
}

static bool vm_stop_valid(const Hv__VmStop *s, const char **ret_why)
{
	TRY(s->timeout_s <= 86400, "vm stop: timeout out of range");
	TRY(text_clean(s->reason, HV_STOP_REASON_MAX),
	    "vm stop: the reason is one line of up to 200 bytes");
	return true;
}

static bool vm_restart_valid(const Hv__VmRestart *r, const char **ret_why)
{
	TRY(r->timeout_s <= 86400, "vm restart: timeout out of range");
	return true;
}

static bool vm_lock_valid(const Hv__VmLock *l, const char **ret_why)
{
	TRY(text_clean(l->reason, HV_NAME_MAX), "vm lock: bad reason");
	return true;
}

static bool guest_access_valid(const Hv__GuestAccess *a, const char **ret_why)
{
	TRY(hv_name_valid(a->name) && text_clean(a->what, HV_TEXT_MAX), "guest access: bad text");
	return true;
}

static bool trash_note_valid(const Hv__TrashNote *n, const char **ret_why)
{
	TRY(hv_name_valid(n->vm) && hv_uuid_valid(n->uuid), "trash: the VM is not valid");
	TRY(*n->what && text_clean(n->what, HV_NAME_MAX) && text_clean(n->text, HV_TEXT_MAX),
	    "trash: the text is not valid");
	return true;
}

static bool image_change_valid(const Hv__ImageChange *i, const char **ret_why)
{
	TRY(hv_name_valid(i->storage) && *i->name && text_clean(i->name, HV_PATH_MAX),
	    "image: bad name");
	return true;
}

static bool vm_overlay_valid(const Hv__VmOverlay *o, const char **ret_why)
{
	TRY(o->n_files <= HV_MAX_OVERLAYS, "vm overlay: too many files");
	for (size_t i = 0; i < o->n_files; i++)
		TRY(storage_path_valid(o->files[i]), "vm overlay: bad path");
	return true;
}

static bool setting_set_valid(const Hv__SettingSet *s, const char **ret_why)
{
	TRY(text_clean(s->key, HV_NAME_MAX) && text_clean(s->value, HV_NAME_MAX),
	    "setting: too long or not printable");
	return true;
}

static bool quorum_force_valid(const Hv__QuorumForce *q, const char **ret_why)
{
	TRY(q->n_off <= HV_MAX_NODES, "quorum force: too many hosts");
	for (size_t i = 0; i < q->n_off; i++)
		TRY(hv_name_valid(q->off[i]), "quorum force: bad name");
	return true;
}

/* An empty address stands for a link that the host does not have. */
static bool addresses_valid(char **list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (i >= LIST_LINKS || (*list[i] && !hv_address_valid(list[i])))
			return false;
	return true;
}

static bool ring_valid(const Hv__RingText *r, const char **ret_why)
{
	if (!r)
		return true;
	TRY(*r->rest && text_fits(r->rest, LIST_BASE_MAX), "corosync.conf: empty or too large");
	TRY(r->version < INT32_MAX, "corosync.conf: its version is too high");
	TRY(r->n_nodes && r->n_nodes <= HV_MAX_NODES, "corosync.conf: no hosts, or too many");
	for (size_t i = 0; i < r->n_nodes; i++) {
		const Hv__RingNode *n = r->nodes[i];

		TRY(n->id && (!i || n->id > r->nodes[i - 1]->id),
		    "corosync.conf: hosts not in order");
		TRY(hv_name_valid(n->name) && n->votes <= UINT16_MAX &&
			addresses_valid(n->addresses, n->n_addresses),
		    "corosync.conf: a host's name, votes or address cannot be used");
	}
	return true;
}

/* `rest`: what a command makes of the ring's text. */
static bool ring_change_valid(const Hv__RingText *r, const char *rest, const char **ret_why)
{
	TRY((!r || *rest) && text_fits(rest, LIST_BASE_MAX), "corosync.conf: empty or too large");
	return ring_valid(r, ret_why);
}

static bool quorum_device_valid(const Hv__QuorumDevice *d, const char **ret_why)
{
	TRY(!*d->witness || hv_address_valid(d->witness), "quorum device: bad address");
	return ring_change_valid(d->ring, d->rest, ret_why);
}

static bool quorum_tune_valid(const Hv__QuorumTune *t, const char **ret_why)
{
	return ring_change_valid(t->ring, t->rest, ret_why);
}

static bool token_add_valid(const Hv__TokenAdd *t, const char **ret_why)
{
	TRY(hv_name_valid(t->id) && t->secret_hash.len == HASH_LEN, "token: bad id or hash");
	TRY(t->valid_s && t->valid_s <= 7 * 86400, "token: valid for 1 s to 7 days");
	return ring_valid(t->ring, ret_why);
}

static bool node_join_valid(const Hv__NodeJoin *j, const char **ret_why)
{
	TRY(hv_name_valid(j->token) && j->secret_hash.len == HASH_LEN &&
		j->key_hash.len == HASH_LEN,
	    "join: bad token, hash or key");
	TRY(hv_name_valid(j->name),
	    "join: a host's name has letters, digits, '.', '_' and '-', at most 63");
	TRY(j->n_addresses && *j->addresses[0] && addresses_valid(j->addresses, j->n_addresses),
	    "join: no address, too many, or one that cannot be used");
	TRY(!*j->replaces || hv_name_valid(j->replaces), "join: bad name of the replaced host");
	return ring_valid(j->ring, ret_why);
}

static bool node_address_valid(const Hv__NodeAddress *a, const char **ret_why)
{
	TRY(a->link < LIST_LINKS && hv_address_valid(a->address), "host set: bad link or address");
	return ring_valid(a->ring, ret_why);
}

static bool node_remove_valid(const Hv__NodeRemove *r, const char **ret_why)
{
	return ring_valid(r->ring, ret_why);
}

static bool any_valid(const void *body, const char **ret_why)
{
	return true;
}

static bool step_of_balance_valid(const Hv__BalanceStep *step, const char **ret_why)
{
	TRY(balance_step_valid(step), "balance: too many moves, or too long a text");
	return true;
}

static bool consequences_valid(const Hv__Consequences *said)
{
	for (size_t i = 0; i < said->n_stopped; i++)
		if (!hv_name_valid(said->stopped[i]))
			return false;
	return said->n_stopped <= HV_CONSEQUENCES_VMS &&
	       text_clean(said->command, HV_TEXT_MAX / 2) &&
	       text_clean(said->text, HV_CONSEQUENCES_MAX);
}

static bool command_valid(const Hv__Command *cmd, const char **ret_why)
{
	TRY(text_clean(cmd->actor, 2 * HV_NAME_MAX), "command: bad actor");
	TRY(!cmd->consequences || consequences_valid(cmd->consequences),
	    "command: bad consequences");
	switch (cmd->body_case) {
#define X(BODY, member, Type, valid, ...)                                                          \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return valid(cmd->member, ret_why);
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	*ret_why = "command: none";
	return false;
}

static bool alert_programs_valid(const Hv__AlertPrograms *p, const char **ret_why)
{
	TRY(p->n_names <= HV_MAX_ALERT_PROGRAMS, "alert programs: too many");
	for (size_t i = 0; i < p->n_names; i++)
		TRY(hv_name_valid(p->names[i]), "alert programs: bad name");
	return true;
}

static bool health_valid(const Hv__HostHealth *h, const char **ret_why)
{
	TRY(h->node, "health: no host");
	TRY(h->mem_mib <= UINT32_MAX && h->huge_mib <= UINT32_MAX && h->cpus <= HV_MAX_CPUS,
	    "health: size out of range");
	TRY(text_clean(h->text, HV_TEXT_MAX), "health: bad text");
	TRY(storage_list_valid(h->bad_storage, h->n_bad_storage), "health: bad list of storage");
	TRY(setup_valid(h->setup), "health: bad words about the host");
	TRY(!h->stock || stock_report_valid(h->stock), "health: bad stock");
	return true;
}

static bool backup_due_valid(const Hv__BackupDue *d, const char **ret_why)
{
	TRY(!d->due_s || (d->due_s > d->after_s && d->due_s <= BACKUP_LATEST_S),
	    "backup job: date out of range");
	TRY(text_clean(d->problem, HV_TEXT_MAX), "backup job: bad text");
	return true;
}

static bool goodbye_valid(const Hv__NodeGoodbye *ev, const char **ret_why)
{
	TRY(ev->node && ev->incarnation, "goodbye: no host");
	return true;
}

static bool lun_asked_valid(const Hv__LunAsked *ev, const char **ret_why)
{
	const Hv__LunRequest *req = ev->lun;

	TRY(*ev->boot_id && text_clean(ev->boot_id, HV_NAME_MAX), "LUN: bad boot id");
	TRY(req && hv_name_valid(req->storage), "LUN: bad storage");
	TRY(req->verb >= HV__LUN_REQUEST__VERB__SYNC && req->verb <= HV__LUN_REQUEST__VERB__SHRINK,
	    "LUN: bad verb");
	TRY(req->volume || (req->verb != HV__LUN_REQUEST__VERB__HOLD &&
			    req->verb != HV__LUN_REQUEST__VERB__FORGET),
	    "LUN: no volume");
	TRY((unsigned)req->mode <= HV__LUN_MODE__LUN_WRITE, "LUN: bad mode");
	TRY(!*req->arriving_vm || hv_uuid_valid(req->arriving_vm), "LUN: bad uuid");
	TRY(req->n_holds <= LUN_MAX_RECORDS, "LUN: too many holds");
	for (size_t i = 0; i < req->n_holds; i++)
		TRY((unsigned)req->holds[i]->mode <= HV__LUN_MODE__LUN_WRITE, "LUN: bad mode");
	return true;
}

static bool observed_valid(const Hv__VmObserved *o, const char **ret_why)
{
	TRY(o->node, "observation: no host");
	return domain_valid(o->domain, ret_why);
}

bool event_valid(const Hv__Event *ev, const char **ret_why)
{
	TRY(ev && ev->proposer, "event: no proposer");
	TRY(ev->at_us <= UINT64_MAX / 2, "event: time out of range");
	switch (ev->body_case) {
	case HV__EVENT__BODY_VIEW:
		return view_valid(ev->view, ret_why);
	case HV__EVENT__BODY_BACKUP_DUE:
		return backup_due_valid(ev->backup_due, ret_why);
	case HV__EVENT__BODY_SITE_HEARD:
		return site_heard_valid(ev->site_heard, ret_why);
	case HV__EVENT__BODY_REPLICA_REPORT:
		return replica_report_valid(ev->replica_report, ret_why);
	case HV__EVENT__BODY_TICK:
	case HV__EVENT__BODY_RAISE_FEATURE:
	case HV__EVENT__BODY_MIGRATION_ENDING:
		return true;
	case HV__EVENT__BODY_NODES_CONFIGURED:
		return configured_valid(ev->nodes_configured, ret_why);
	case HV__EVENT__BODY_NODE_GOODBYE:
		return goodbye_valid(ev->node_goodbye, ret_why);
	case HV__EVENT__BODY_NODE_HEARD:
		return heard_valid(ev->node_heard, ret_why);
	case HV__EVENT__BODY_NODE_REPORT:
		return report_valid(ev->node_report, ret_why);
	case HV__EVENT__BODY_VM_OBSERVED:
		return observed_valid(ev->vm_observed, ret_why);
	case HV__EVENT__BODY_VMS_ABSENT:
		return absent_valid(ev->vms_absent, ret_why);
	case HV__EVENT__BODY_OP_RESULT:
		return result_valid(ev->op_result, ret_why);
	case HV__EVENT__BODY_COMMAND:
		return command_valid(ev->command, ret_why);
	case HV__EVENT__BODY_HOST_HEALTH:
		return health_valid(ev->host_health, ret_why);
	case HV__EVENT__BODY_CONDITIONS:
		TRY(node_conditions_valid(ev->conditions), "conditions: bad code, VM or text");
		return true;
	case HV__EVENT__BODY_STORAGE_SHOWN:
		return shown_valid(ev->storage_shown, ret_why);
	case HV__EVENT__BODY_LUN_ASKED:
		return lun_asked_valid(ev->lun_asked, ret_why);
	case HV__EVENT__BODY_FITNESS_SEEN:
		return fitness_valid(ev->fitness_seen, ret_why);
	case HV__EVENT__BODY_MEDIA_PLACES:
		return media_places_valid(ev->media_places, ret_why);
	case HV__EVENT__BODY_LOAD_REPORT:
		TRY(load_report_valid(ev->load_report), "load: bad uuid, or out of range");
		return true;
	case HV__EVENT__BODY_NODE_WATCHDOG:
		return watchdog_valid(ev->node_watchdog, ret_why);
	case HV__EVENT__BODY_ALERT_PROGRAMS:
		return alert_programs_valid(ev->alert_programs, ret_why);
	case HV__EVENT__BODY_PROTECTION_SEEN:
		TRY(text_fits(ev->protection_seen->text, HV_TEXT_MAX), "protection: text too long");
		return true;
	case HV__EVENT__BODY_ALERT_RESULT:
		TRY(text_clean(ev->alert_result->problem, HV_TEXT_MAX), "alert result: bad text");
		return true;
	case HV__EVENT__BODY_GUEST_HEALTH:
		return guest_valid(ev->guest_health, ret_why);
	case HV__EVENT__BODY_VM_DEFINITION:
		return definition_valid(ev->vm_definition, ret_why);
	case HV__EVENT__BODY__NOT_SET:
	case _HV__EVENT__BODY__CASE_IS_INT_SIZE:
		break;
	}
	*ret_why = "event: no body";
	return false;
}
