/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `projects`. Which VMs a project has is each VM's key `project`. */
#include "base/size.h"
#include "cli/apply/kind.h"
#include "resource/state/project.h"

#define NAMES (FIELD_COMMAS | FIELD_SET)

/* clang-format off */
static const struct config_field fields[] = {
	{"description", .option = OPT_PROJECT_DESCRIPTION},
	{"max_vms", OPT_QUOTA_VMS, .preset = "unlimited"},
	{"max_vcpus", OPT_QUOTA_VCPUS, .preset = "unlimited"},
	{"max_memory", OPT_QUOTA_MEMORY, .flags = FIELD_MIB | FIELD_ZERO, .preset = "unlimited"},
	{"max_disk", OPT_QUOTA_DISK, .flags = FIELD_MIB | FIELD_ZERO, .preset = "unlimited"},
	{"max_snapshots", OPT_QUOTA_SNAPSHOTS, .preset = "unlimited"},
	{"max_snapshot_data", OPT_QUOTA_SNAPSHOT_DATA, .flags = FIELD_MIB | FIELD_ZERO, .preset = "unlimited"},
	{"max_backup_data", OPT_QUOTA_BACKUPS, .flags = FIELD_MIB | FIELD_ZERO, .preset = "unlimited"},
	{"max_networks", OPT_MAX_NETWORKS, .preset = "0"},
	{"networks", OPT_PROJECT_NETWORKS, SHAPE_LIST, NAMES, .none = "none", .names = "networks", .help = "the networks that owners may use"},
	{"storages", OPT_PROJECT_STORAGES, SHAPE_LIST, FIELD_COMMAS, .none = "none", .names = "storages", .help = "the storages for new disks; the first is the default"},
	{"templates", OPT_PROJECT_TEMPLATES, SHAPE_LIST, NAMES, .none = "none", .names = "vms", .help = "the templates that owners may clone"},
	{"images", OPT_PROJECT_IMAGES, SHAPE_LIST, NAMES, .none = "none", .help = "the images that owners may use, as STORAGE:NAME or STORAGE:*"},
	{"backup_targets", OPT_PROJECT_TARGETS, SHAPE_LIST, NAMES, .none = "none", .names = "backup_targets", .help = "the backup targets that owners may use"},
	{"tags", OPT_PROJECT_TAGS, SHAPE_LIST, NAMES | FIELD_LOWER_CASE, .none = "none", .help = "the tags that owners may give"},
	{"devices", OPT_PROJECT_DEVICES, SHAPE_LIST, NAMES, .none = "none", .help = "the named devices that owners may use; NAME:N is a quota of N units"},
	{"iops", OPT_LIMIT_IOPS, .preset = "unlimited"},
	{"throughput", OPT_LIMIT_THROUGHPUT, .preset = "unlimited"},
	{"inbound", OPT_LIMIT_INBOUND, .preset = "unlimited"},
	{"outbound", OPT_LIMIT_OUTBOUND, .preset = "unlimited"},
	{"cpu_weight", OPT_LIMIT_CPU_WEIGHT, .preset = "default"},
	{"cpu_limit", OPT_LIMIT_CPU_LIMIT, .preset = "unlimited"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(project_fields, fields)

static json_t *limit_of(uint64_t limit, bool in_mib)
{
	if (limit == QUOTA_UNLIMITED)
		return json_string("unlimited");
	return in_mib ? value_of_size(limit * HV_MIB) : json_integer((json_int_t)limit);
}

static void put_limits(json_t *object, const Hv__ProjectLimits *l)
{
#define PUT(key, value_of, none)                                                                   \
	json_object_set_new(object, #key, l->key ? value_of(l->key) : json_string(none))
	PUT(iops, json_integer, "unlimited");
	PUT(throughput, value_of_size, "unlimited");
	PUT(inbound, value_of_size, "unlimited");
	PUT(outbound, value_of_size, "unlimited");
	PUT(cpu_weight, json_integer, "default");
	PUT(cpu_limit, json_integer, "unlimited");
#undef PUT
}

static json_t *project_object(const Hv__ProjectInfo *p)
{
	const Hv__ProjectAmounts *q = p->quota;
	json_t *storages = json_array(), *object;

	for (size_t i = 0; i < p->n_storages; i++)
		json_array_append_new(storages, json_text(p->storages[i]));
	object =
	    json_pack("{so so}", "description", json_text(p->description), "storages", storages);
#define PUT(list) json_object_set_new(object, #list, value_of_names(p->list, p->n_##list))
	PUT(networks);
	PUT(templates);
	PUT(images);
	PUT(backup_targets);
	PUT(tags);
	PUT(devices);
#undef PUT
	if (p->limits)
		put_limits(object, p->limits);
	if (!q)
		return object;
	json_object_set_new(object, "max_vms", limit_of(q->vms, false));
	json_object_set_new(object, "max_vcpus", limit_of(q->vcpus, false));
	json_object_set_new(object, "max_memory", limit_of(q->memory_mib, true));
	json_object_set_new(object, "max_disk", limit_of(q->disk_mib, true));
	json_object_set_new(object, "max_snapshots", limit_of(q->snapshots, false));
	if (!p->counts_data)
		return object;
	json_object_set_new(object, "max_networks", json_integer(p->max_networks));
	json_object_set_new(object, "max_snapshot_data", limit_of(q->snapshot_mib, true));
	json_object_set_new(object, "max_backup_data", limit_of(q->backup_mib, true));
	return object;
}

static enum hv_rc fetch_projects(struct present *p, const char *name, json_t *into)
{
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.name = (char *)(name ? name : "");
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, &r)
		  : PRESENT_ASK(p, PROJECT_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->project_list->n_projects; i++)
		json_object_set_new(into, r->project_list->projects[i]->name,
				    project_object(r->project_list->projects[i]));
	return rc;
}

/* Moves a list to `late` if the file may add its items, which are of `kind`. */
static void defer(const struct plan *plan, const char *key, const struct kind *kind, json_t *early,
		  json_t *late)
{
	if (!json_array_size(json_object_get(early, key)) ||
	    !json_object_get(plan->wish, kind->name))
		return;
	json_object_set(late, key, json_object_get(early, key));
	json_object_del(early, key);
}

/* New VMs need the project and its quotas first, but it can list only templates that exist. */
static void put_steps(struct plan *plan, json_t *values, bool adds)
{
	json_auto_t *early = json_copy(values), *late = json_object();

	defer(plan, "templates", &kind_vms, early, late);
	defer(plan, "backup_targets", &kind_backup_targets, early, late);
	if (adds)
		step_options(step_add(plan, ACTION_ADD, "project add", plan->name), fields, early,
			     true);
	else if (json_object_size(early))
		step_options(step_add(plan, ACTION_CHANGE, "project set", plan->name), fields,
			     early, false);
	plan->phase = PHASE_GRANTS;
	if (json_object_size(late))
		step_options(step_add(plan, ACTION_CHANGE, "project set", plan->name), fields, late,
			     false);
}

static void add_project(struct plan *plan, json_t *want)
{
	put_steps(plan, want, true);
}

static enum hv_rc change_project(struct plan *plan, json_t *changed, json_t *whole,
				 const json_t *have)
{
	put_steps(plan, changed, false);
	return HV_OK;
}

static void remove_project(struct plan *plan)
{
	step_loses(step_add(plan, ACTION_REMOVE, "project remove", plan->name),
		   "The project %s is removed, with the grants on it.", plan->name);
}

const struct kind kind_projects = {.name = "projects",
				   .noun = "project",
				   .help = "A project, as in 'hvcluster project add'.",
				   .fields = project_fields,
				   .phase = PHASE_PROJECTS,
				   .removal = PHASE_REMOVE_REST,
				   .fetch = fetch_projects,
				   .add = add_project,
				   .change = change_project,
				   .remove = remove_project};
