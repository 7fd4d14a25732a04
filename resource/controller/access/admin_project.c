/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project add, set, remove, assign and release. */
#include "resource/controller/admin.h"

#include "base/text.h"
#include "proto/project_limits.h"
#include "proto/tags.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/device.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/state_fields.h"

#define ALL_PROJECTS "hvcluster project list"
#define HELP "hvcluster help project add"

static const char *shown(const char *name)
{
	return hv_name_valid(name) ? name : "?";
}

/* ---- the items of the lists */

static struct answer check_in_networks(const struct cluster *c, const char *name)
{
	const struct network *net = cluster_network(c, name);

	if (net && net->project)
		return answer_no(
		    HV_REFUSED,
		    "leave it out; projects can share a network that was added without " OPT(
			"--project"),
		    "network " SUBJECT
		    " belongs to project %s, which alone may use it, and need not list it",
		    name, net->project);
	if (!net)
		return answer_no(HV_NOT_FOUND, "hvcluster network list",
				 "there is no network " SUBJECT, shown(name));
	return answer_ok(0);
}

static struct answer check_in_storages(const struct cluster *c, const char *name)
{
	const struct storage *s = cluster_storage_by_name(c, name);

	if (!s)
		return answer_no(HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT, shown(name));
	if (s->automatic)
		return answer_no(HV_REFUSED, QUOTED_CMD("hvcluster storage add") " for it first",
				 "storage " SUBJECT " was not added, and goes with its last VM",
				 name);
	return answer_ok(0);
}

static struct answer check_in_templates(const struct cluster *c, const char *name)
{
	const struct vm *vm = cluster_vm_by_name(c, name);

	if (!vm || !vm->is_template)
		return answer_no(HV_NOT_FOUND, "hvcluster template list",
				 "there is no template " SUBJECT, shown(name));
	return answer_ok(0);
}

/* Only hosts know the files. */
static struct answer check_in_images(const struct cluster *c, const char *id)
{
	_cleanup_free_ char *storage = hv_xstrndup(id, strcspn(id, ":"));
	const char *name = strchr(id, ':');

	if (!name || !name[1] || strlen(name + 1) > HV_PATH_MAX || !notes_valid(name) ||
	    strchr("./", name[1]) || strstr(name, "/.") || (text_ends(name, "*") && name[2]))
		return answer_no(
		    HV_BAD_INPUT, "hvcluster image list",
		    "an image is STORAGE:NAME, or STORAGE:* for all ISOs of a storage");
	return check_in_storages(c, storage);
}

static struct answer check_in_backup_targets(const struct cluster *c, const char *name)
{
	if (!*name || !cluster_backup_target(c, name))
		return answer_no(HV_NOT_FOUND, "hvcluster backups target list",
				 "there is no backup target " SUBJECT, shown(name));
	return answer_ok(0);
}

static struct answer check_in_tags(const struct cluster *c, const char *tag)
{
	if (!*tag || strchr(tag, ',') || !tags_valid(tag))
		return answer_no(HV_BAD_INPUT, HELP, "a tag is not valid: " TAG_FORM);
	return answer_ok(0);
}

static struct answer check_devices(const struct cluster *c, const Hv__ProjectSet *cmd)
{
	if (cmd->n_devices > PROJECT_LIST_MAX)
		return answer_no(HV_LIMIT, HELP, "a project's list has at most %d items",
				 PROJECT_LIST_MAX);
	for (size_t i = 0; i < cmd->n_devices; i++) {
		const struct project before = {.devices = cmd->devices, .n_devices = i};
		_cleanup_free_ char *name = hv_xstrdup(cmd->devices[i]);

		if (strlen(name) > HV_NAME_MAX || !device_wish_split(name, 1))
			return answer_no(HV_BAD_INPUT, HELP,
					 "a device is NAME, or NAME:N for at most N units");
		if (!cluster_device(c, name))
			return answer_no_named_device(name);
		if (project_device_limit(&before, name))
			return answer_no(HV_BAD_INPUT, HELP, SUBJECT " is given twice", name);
	}
	return answer_ok(0);
}

static struct answer check_list(const struct cluster *c, char *const *items, size_t count,
				struct answer (*check)(const struct cluster *c, const char *item))
{
	struct answer a = answer_ok(0);

	if (count > PROJECT_LIST_MAX)
		return answer_no(HV_LIMIT, HELP, "a project's list has at most %d items",
				 PROJECT_LIST_MAX);
	for (size_t i = 0; i < count && a.rc == HV_OK; i++) {
		if (texts_have(items, i, items[i]))
			return answer_no(HV_BAD_INPUT, HELP, SUBJECT " is given twice", items[i]);
		a = check(c, items[i]);
	}
	return a;
}

/* ---- project add, project set */

static bool is_given(const Hv__ProjectSet *cmd, const char *field)
{
	return texts_have(cmd->given, cmd->n_given, field);
}

/* JSON has no larger numbers. */
static bool limit_valid(uint64_t limit)
{
	return limit <= INT64_MAX || limit == QUOTA_UNLIMITED;
}

static size_t count_valid_limits(const Hv__ProjectSet *cmd)
{
	const Hv__ProjectLimits *l = cmd->limits;
	size_t count = 0;

#define X(key, least, most)                                                                        \
	count += l && is_given(cmd, #key) && (!l->key || (l->key >= (least) && l->key <= (most)));
	PROJECT_LIMITS(X)
#undef X
	return count;
}

static struct answer check_values(const struct cluster *c, const Hv__ProjectSet *cmd)
{
	size_t known = is_given(cmd, "description");
	struct answer a = answer_ok(0);

#define X(amount) known += is_given(cmd, #amount) && cmd->quota && limit_valid(cmd->quota->amount);
	PROJECT_AMOUNTS(X)
	if (gate_open(c, GATE_DATA_QUOTAS)) {
		PROJECT_DATA_AMOUNTS(X)
	}
#undef X
#define X(list) known += is_given(cmd, #list);
	PROJECT_LISTS(X)
#undef X
	known += gate_open(c, GATE_STOCK) && is_given(cmd, "devices");
	if (gate_open(c, GATE_PROJECT_LIMITS))
		known += count_valid_limits(cmd);
	known += gate_open(c, GATE_PRIVATE_NETWORKS) && is_given(cmd, "max_networks") &&
		 cmd->max_networks <= NETWORKS_MAX;
	if (known != cmd->n_given)
		return answer_no(HV_BAD_INPUT, HELP, "the request for a project is malformed");
	if (strlen(cmd->description) > PROJECT_DESCRIPTION_MAX || !notes_valid(cmd->description) ||
	    strchr(cmd->description, '\n'))
		return answer_no(HV_BAD_INPUT, "a shorter " OPT("--description"),
				 "a description is one line of at most %d bytes",
				 PROJECT_DESCRIPTION_MAX);
#define X(list)                                                                                    \
	if (a.rc == HV_OK)                                                                         \
		a = check_list(c, cmd->list, cmd->n_##list, check_in_##list);
	PROJECT_LISTS(X)
#undef X
	return a.rc == HV_OK && is_given(cmd, "devices") ? check_devices(c, cmd) : a;
}

static struct answer check_set(const struct cluster *c, const Hv__ProjectSet *cmd)
{
	bool exists = cluster_project(c, cmd->name);

	if (!cmd->adds && !exists)
		return answer_no_project(cmd->name);
	if (cmd->adds && exists)
		return answer_no(HV_EXISTS, "hvcluster help project set",
				 "there is a project " SUBJECT " already", cmd->name);
	if (!hv_name_valid(cmd->name) || strcmp(cmd->name, "none") == 0)
		return answer_no(HV_BAD_INPUT, "another name", "a project cannot have this name");
	if (cmd->adds && c->projects.n_items >= PROJECTS_MAX)
		return answer_no(HV_LIMIT, ALL_PROJECTS,
				 "the cluster has the maximum of %d projects", PROJECTS_MAX);
	return check_values(c, cmd);
}

static struct project *project_make(struct cluster *c, const char *name)
{
	struct projects *all = projects_touch(c);
	struct project *p = (struct project *)cluster_project(c, name);
	size_t at = 0;

	if (p)
		return p;
	while (at < all->n_items && strcmp(all->items[at].name, name) < 0)
		at++;
	p = record_list_insert(&all->items, &all->n_items, sizeof(*p), at);
	p->name = hv_xstrdup(name);
	p->description = hv_xstrdup("");
#define X(amount) p->quota.amount = QUOTA_UNLIMITED;
	PROJECT_ALL_AMOUNTS(X)
#undef X
	return p;
}

struct answer admin_project_set(struct cluster *c, const char *actor, const Hv__ProjectSet *cmd)
{
	struct answer a = check_set(c, cmd);
	struct project *p;

	if (a.rc != HV_OK)
		return a;
	p = project_make(c, cmd->name);
	if (is_given(cmd, "description"))
		text_set(&p->description, cmd->description);
	if (is_given(cmd, "max_networks"))
		p->max_networks = cmd->max_networks;
#define X(amount)                                                                                  \
	if (is_given(cmd, #amount))                                                                \
		p->quota.amount = cmd->quota->amount;
	PROJECT_ALL_AMOUNTS(X)
#undef X
#define X(list)                                                                                    \
	if (is_given(cmd, #list))                                                                  \
		texts_set(&p->list, &p->n_##list, cmd->list, cmd->n_##list);
	PROJECT_ALL_LISTS(X)
#undef X
#define X(key, least, most)                                                                        \
	if (is_given(cmd, #key))                                                                   \
		p->limits.key = cmd->limits->key;
	PROJECT_LIMITS(X)
#undef X
	for (size_t i = 0; is_given(cmd, "templates") && i < p->n_templates; i++)
		text_set(&p->templates[i], cluster_vm_by_name(c, cmd->templates[i])->uuid);
	journal_why(c, SEV_NOTICE, "project", p->name, "", cmd->adds ? "added" : "changed",
		    WHY(ADMIN, .subject = actor));
	return a;
}

/* ---- project remove */

static bool is_in(const struct vm *vm, const char *project)
{
	return strcmp(vm->project ? vm->project : "", project) == 0;
}

struct answer admin_project_remove(struct cluster *c, const char *actor,
				   const Hv__ProjectRemove *cmd)
{
	const struct project *p = cluster_project(c, cmd->name);
	struct projects *all;
	struct answer a;

	if (!p)
		return answer_no_project(cmd->name);
	for (size_t i = 0; i < c->n_networks; i++)
		if (network_belongs_to(&c->networks[i], p))
			return answer_no(HV_REFUSED,
					 QUOTED_CMD("hvcluster network remove") " first",
					 "project " SUBJECT " still has networks, such as " SUBJECT,
					 p->name, c->networks[i].name);
	for (size_t i = 0; i < c->vms.count; i++)
		if (is_in(cluster_vm_at(c, i), p->name))
			return answer_no(
			    HV_REFUSED,
			    "remove them, or " QUOTED_CMD("hvcluster project release VM..."),
			    "project " SUBJECT " still has VMs, such as " SUBJECT, p->name,
			    cluster_vm_at(c, i)->name);
	a = firewall_forget_project(c, p->name);
	if (a.rc != HV_OK)
		return a;
	journal_why(c, SEV_NOTICE, "project", p->name, "", "removed", WHY(ADMIN, .subject = actor));
	grants_forget(c, NULL, p->name);
	former_vms_forget(c, p->name);
	all = projects_touch(c);
	record_list_remove(all->items, &all->n_items, &record_project, (void *)p);
	return answer_ok(0);
}

/* ---- project assign, project release */

static struct answer check_assign(const struct cluster *c, const Hv__ProjectAssign *cmd)
{
	if (!cmd->n_vms || (cmd->n_disks && cmd->n_disks != cmd->n_vms))
		return answer_no(HV_BAD_INPUT, NULL, "the request for a project is malformed");
	if (*cmd->project && !cluster_project(c, cmd->project))
		return answer_no_project(cmd->project);
	for (size_t i = 0; i < cmd->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(c, cmd->vms[i]);

		if (!vm)
			return answer_no_vm(shown(cmd->vms[i]));
		/* Its task may change the sizes that were just measured. */
		if (*cmd->project && vm->task && !vm_fills(vm) && !vm->compare_snapshots)
			return answer_held(vm);
	}
	return answer_ok(0);
}

struct answer admin_project_assign(struct cluster *c, const char *actor,
				   const Hv__ProjectAssign *cmd)
{
	struct answer a = check_assign(c, cmd);

	for (size_t i = 0; a.rc == HV_OK && i < cmd->n_vms; i++) {
		_cleanup_free_ char *what =
		    hv_xasprintf("project=%s", *cmd->project ? cmd->project : "none");
		struct vm *vm = vm_find_name(c, cmd->vms[i]);
		_cleanup_draft_ struct vm draft = {0};

		if (!is_in(vm, cmd->project))
			journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what,
				    WHY(ADMIN, .subject = actor));
		firewall_draft_assign(c, vm, cmd, &draft);
		firewall_note_left(c, vm, &draft);
		firewall_store(c, vm, &draft.firewall);
		text_set_optional(&vm->project, cmd->project);
		quota_set_disks(vm, cmd->n_disks ? cmd->disks[i] : NULL);
		quota_set_snapshots(c, vm, cmd->n_disks ? cmd->disks[i] : NULL);
		vm_touch(c, vm);
	}
	return a;
}
