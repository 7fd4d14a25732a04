/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/quota.h"

#include "base/text.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/new_files.h"
#include "resource/controller/backup/project_quota.h"
#include "resource/controller/task/snapshot_plan.h"
#include "resource/controller/task/task_kind.h"
#include "resource/controller/task/trash.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/level.h"

#include <inttypes.h>

#define VM_AMOUNT_MAX (1ULL << 46) /* the sum of all VMs fits into 63 bits */
#define FAILED_REVERTS_FREE 2	   /* one, and the attempt to go back */

static void raise_to(uint64_t *amount, uint64_t least)
{
	if (*amount < least)
		*amount = least < VM_AMOUNT_MAX ? least : VM_AMOUNT_MAX;
}

static void raise_all(struct project_amounts *a, const struct project_amounts *least)
{
#define X(amount) raise_to(&a->amount, least->amount);
	PROJECT_ALL_AMOUNTS(X)
#undef X
}

static bool is_in_task(const struct vm *vm, const struct task_kind *kind)
{
	return vm->task && strcmp(vm->task->kind, kind->name) == 0;
}

/* ---- use */

static bool has_snapshot_for(const struct vm *original, const struct vm *clone)
{
	_cleanup_task_data_ Hv__VmFiles *files = NULL;

	if (!clone->task->shares_other || strcmp(clone->task->other, original->uuid) != 0)
		return false;
	files = task_data(clone, &hv__vm_files__descriptor);
	return files->live && snapshot_find(&original->snapshots, files->snapshot);
}

/* Without those of live clones, and the one that a revert holds until the VM runs. */
static uint64_t lasting_snapshots(const struct cluster *c, const struct vm *vm)
{
	uint64_t count = vm->snapshots.n_items;

	if (is_in_task(vm, &task_snapshot) && vm->task->reserved.snapshots)
		return vm->task->reserved.snapshots;
	for (size_t i = 0; count && i < c->tasks.count; i++)
		count -= has_snapshot_for(vm, c->tasks.items[i]);
	return count;
}

static uint64_t disks_with_snapshots(const struct vm *vm)
{
	uint64_t mib = vm->disk_mib;

	for (size_t i = 0; i < vm->snapshots.n_items; i++)
		raise_to(&mib, vm->snapshots.items[i].disk_mib);
	return mib;
}

/* What the guest writes to is a disk, and cannot outgrow the size that the quota of disks counts. */
static uint64_t snapshot_data(const struct vm *vm)
{
	uint64_t mib = 0;

	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (!vm->snapshots.files[i].top)
			raise_to(&mib, mib + vm->snapshots.files[i].mib);
	return mib;
}

bool quota_knows_snapshots(const struct vm *vm)
{
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (!vm->snapshots.files[i].top && !vm->snapshots.files[i].measured)
			return false;
	return true;
}

static struct project_amounts use_of(const struct cluster *c, const struct vm *vm)
{
	struct project_amounts a = {1,
				    vm->vcpus,
				    vm->mem_mib,
				    disks_with_snapshots(vm),
				    lasting_snapshots(c, vm),
				    snapshot_data(vm),
				    quota_backup_mib(vm)};

	raise_to(&a.vcpus, vm->next_size.vcpus);
	raise_to(&a.memory_mib, vm->next_size.mem_mib);
	if (vm->task)
		raise_all(&a, &vm->task->reserved);
	return a;
}

void quota_add_use(const struct cluster *c, const struct vm *vm, struct project_amounts *sum)
{
	const struct project_amounts own = use_of(c, vm);

#define X(amount) sum->amount += own.amount;
	PROJECT_ALL_AMOUNTS(X)
#undef X
}

struct project_amounts quota_use(const struct cluster *c, const struct project *p)
{
	struct project_amounts sum = {.backup_mib = quota_removed_backup_mib(c, p)};

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->project && strcmp(vm->project, p->name) == 0)
			quota_add_use(c, vm, &sum);
	}
	return sum;
}

/* ---- the verdict */

struct measure {
	const char *what;
	bool in_mib;
	uint64_t used, more, limit;
};

static char *amount_text(const struct measure *m, uint64_t n)
{
	if (m->in_mib && n && n % 1024 == 0)
		return hv_xasprintf("%" PRIu64 " GiB", n / 1024);
	return hv_xasprintf("%" PRIu64 "%s", n, m->in_mib ? " MiB" : "");
}

static char *refusal(const struct project *p, const struct measure *m)
{
	_cleanup_free_ char *used = amount_text(m, m->used), *more = amount_text(m, m->more);
	_cleanup_free_ char *limit = amount_text(m, m->limit);

	return hv_xasprintf("project '%s' would exceed its quota of %s: it uses %s, this needs %s "
			    "more, and the limit is %s",
			    p->name, m->what, used, more, limit);
}

/* Without one nothing need be summed up, which takes a look at every VM. */
static bool has_limit(const struct project_amounts *q)
{
	return (q->vms & q->vcpus & q->memory_mib & q->disk_mib & q->snapshots & q->snapshot_mib) !=
	       QUOTA_UNLIMITED;
}

static uint64_t growth(uint64_t from, uint64_t to)
{
	return to > from ? to - from : 0;
}

/* Why the VM may not grow to `wish`, or NULL. `vm` is NULL for a new one. */
static char *excess(const struct cluster *c, const struct project *p, const struct vm *vm,
		    const struct project_amounts *wish)
{
	const struct project_amounts used =
	    has_limit(&p->quota) ? quota_use(c, p) : (struct project_amounts){0};
	const struct project_amounts own = vm ? use_of(c, vm) : (struct project_amounts){0};
#define OF(amount) used.amount, growth(own.amount, wish->amount), p->quota.amount
	const struct measure all[] = {
	    {"VMs", false, OF(vms)},
	    {"vCPUs", false, OF(vcpus)},
	    {"memory", true, OF(memory_mib)},
	    {"disk", true, OF(disk_mib)},
	    {"snapshots", false, OF(snapshots)},
	    {"snapshot data", true, OF(snapshot_mib)},
	};
#undef OF

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		if (all[i].more > growth(all[i].used, all[i].limit))
			return refusal(p, &all[i]);
	return NULL;
}

/* ---- what a command asks for. An amount of 0 stands for no more than the VM has. */

static uint64_t planned_mib(const Hv__VmFiles *files)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < files->n_files; i++)
		raise_to(&sum, sum + new_file_disk_mib(files->files[i]));
	return sum;
}

static uint64_t planned_snapshots(const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);

	return back ? back->snapshots : 0;
}

static struct project_amounts wish_of_change(const struct vm *vm, const Hv__VmChange *change)
{
	struct project_amounts wish = {.vcpus = change->vcpus, .memory_mib = change->mem_mib};

	raise_to(&wish.vcpus, change->live_vcpus);
	if (*change->new_file)
		wish.disk_mib = disks_with_snapshots(vm) + disk_mib_of(change->new_bytes);
	return wish;
}

/* Only a host knows by how much a disk grows to an absolute size. */
static struct project_amounts wish_of_resize(const struct vm *vm, const Hv__DiskResize *resize)
{
	uint64_t mib = resize->relative ? resize->bytes >> 20 : 0;

	return (struct project_amounts){.disk_mib = mib ? disks_with_snapshots(vm) + mib : 0};
}

/* A revert whose VM does not start leaves a snapshot, and an owner can provoke that with a stop. */
static uint64_t snapshots_for_revert(const struct cluster *c, const struct vm *vm)
{
	size_t left = 0;

	for (size_t i = 0; i < vm->snapshots.n_items; i++)
		left += text_starts(vm->snapshots.items[i].name, SNAPSHOT_FORMER);
	return lasting_snapshots(c, vm) + (left >= FAILED_REVERTS_FREE);
}

static void raise_to_size(struct project_amounts *wish, const Hv__RevertSize *size)
{
	raise_to(&wish->vcpus, size ? size->vcpus : 0);
	raise_to(&wish->memory_mib, size ? size->mem_mib : 0);
}

/* A snapshot of an early release lacks its size, so the hosts' word counts too. */
static struct project_amounts wish_of_revert(const struct cluster *c, const struct vm *vm,
					     const struct vm_snapshot *s,
					     const Hv__RevertNeeds *needs)
{
	struct project_amounts wish = {.vcpus = s->vcpus,
				       .memory_mib = s->mem_mib,
				       .disk_mib = vm->disk_mib,
				       .snapshots = snapshots_for_revert(c, vm)};

	if (needs && gate_open(c, GATE_REVERT_NEEDS)) {
		raise_to_size(&wish, needs->defined);
		raise_to_size(&wish, needs->saved);
	}
	return wish;
}

static struct project_amounts wish_of_snapshot(const struct cluster *c, const struct vm *vm,
					       const Hv__SnapshotTask *d)
{
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);

	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE && !s)
		return (struct project_amounts){.snapshots = lasting_snapshots(c, vm) + 1};
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT && s)
		return wish_of_revert(c, vm, s, d->needs);
	return (struct project_amounts){0};
}

/* A malformed task wishes nothing: admin_vm_task() refuses it. */
static struct project_amounts wish_of_task(const struct cluster *c, const struct vm *vm,
					   const Hv__VmTask *task)
{
	const struct task_kind *kind = task_kind_find(task->kind);
	_cleanup_message_ void *data =
	    kind && kind->data ? message_unpack(kind->data, task->data) : NULL;
	const Hv__VmFiles *files = data;

	if (data && task->create && (kind->flags & TASK_CREATES))
		return (struct project_amounts){1,
						task->create->vcpus,
						task->create->mem_mib,
						planned_mib(files),
						planned_snapshots(files),
						0,
						0};
	if (!data || !vm)
		return (struct project_amounts){0};
	if (kind == &task_change)
		return wish_of_change(vm, data);
	if (kind == &task_resize && gate_open(c, GATE_GROWTH_WISH))
		return wish_of_resize(vm, data);
	if (kind == &task_snapshot)
		return wish_of_snapshot(c, vm, data);
	if (kind == &task_replace && files->replacement)
		return (struct project_amounts){.memory_mib = files->replacement->mem_mib,
						.disk_mib = planned_mib(files),
						.snapshots =
						    files->backup ? 0 : planned_snapshots(files)};
	return (struct project_amounts){0};
}

static struct project_amounts wish_of_add(const struct cluster *c, const Hv__VmAdd *add)
{
	const struct former_vm *former = cluster_former_vm(c, add->uuid);
	struct project_amounts wish = {
	    1, add->vcpus, add->mem_mib, add->disks ? add->disks->mib : 0, 0, 0, 0};

	if (former && !(add->disks && add->disks->complete))
		raise_to(&wish.disk_mib, former->disk_mib);
	return wish;
}

static bool is_by_grant(const Hv__Command *cmd)
{
	return cmd->grantee && *cmd->grantee;
}

/* An administrator may always bring back what the cluster has lost. */
static bool is_bound(const Hv__Command *cmd)
{
	if (cmd->body_case == HV__COMMAND__BODY_VM_ADD)
		return !cmd->vm_add->restored;
	return cmd->body_case == HV__COMMAND__BODY_VM_TASK &&
	       (is_by_grant(cmd) || cmd->vm_task->new_uuid ||
		(strcmp(cmd->vm_task->kind, task_restore.name) != 0 &&
		 strcmp(cmd->vm_task->kind, task_untrash.name) != 0));
}

/* NULL also for a name or UUID that is taken, which is the better answer. */
static const struct project *project_of_new(const struct cluster *c, const Hv__VmAdd *add)
{
	if (cluster_vm_by_name(c, add->name) || cluster_vm(c, add->uuid))
		return NULL;
	return *add->project ? cluster_project(c, add->project) : project_of_uuid(c, add->uuid);
}

/* The attribute `devices` of a clone's original, a point or an entry of the trash; or NULL. The caller frees. */
static char *inherited_devices(const struct cluster *c, const Hv__VmTask *task)
{
	const struct vm *original = cluster_vm_by_name(c, task->other);
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);
	_cleanup_message_ Hv__TrashReturn *back = files ? untrash_way(files) : NULL;
	const Hv__BackupSource *s = back ? back->record->attributes : files ? files->backup : NULL;
	const char *help;

	if (original)
		return original->devices ? hv_xstrdup(original->devices) : NULL;
	for (size_t i = 0; s && i < s->n_attribute_keys && i < s->n_attribute_values; i++)
		if (strcmp(s->attribute_keys[i], "devices") == 0 &&
		    vm_attribute_check("devices", s->attribute_values[i], &help) == HV_OK)
			return hv_xstrdup(s->attribute_values[i]);
	return NULL;
}

/* Why the command's new VM may not have its devices, or NULL. With `only_quota` no other cause counts. */
static char *devices_fault(const struct cluster *c, const Hv__Command *cmd, bool only_quota)
{
	const Hv__VmTask *task = cmd->vm_task;
	const struct project *p = project_of_new(c, task->create);
	_cleanup_free_ char *wishes =
	    p && gate_open(c, GATE_STOCK) ? inherited_devices(c, task) : NULL;
	struct answer a = vm_devices_check_new(c, p, is_by_grant(cmd), wishes);

	answer_drop_hint(&a);
	if (only_quota && a.rc != HV_LIMIT)
		free(steal_ptr(a.text));
	return a.text;
}

char *quota_devices_warning(const struct cluster *c, const Hv__Command *cmd)
{
	bool creates = cmd->body_case == HV__COMMAND__BODY_VM_TASK && cmd->vm_task->create &&
		       !cmd->vm_task->tests_replica;
	_cleanup_free_ char *why = creates && is_bound(cmd) ? devices_fault(c, cmd, false) : NULL;

	return why ? hv_xasprintf("it gets no devices, because %s", why) : NULL;
}

struct answer quota_check(const struct cluster *c, const Hv__Command *cmd)
{
	_cleanup_free_ char *why = NULL, *hint = NULL;
	bool adds = cmd->body_case == HV__COMMAND__BODY_VM_ADD;
	struct project_amounts wish;
	const struct project *p;
	const Hv__VmAdd *add;
	const struct vm *vm;

	if (cmd->body_case == HV__COMMAND__BODY_VM_BACKUP)
		return quota_check_backup(c, cluster_vm_by_name(c, cmd->vm_backup->name));
	if (!c->projects.n_items || !is_bound(cmd))
		return answer_ok(0);
	add = adds ? cmd->vm_add : cmd->vm_task->create;
	vm = add ? NULL : cluster_vm_by_name(c, cmd->vm_task->name);
	p = add ? project_of_new(c, add) : cluster_project(c, vm ? vm->project : NULL);
	if (!p)
		return answer_ok(0);
	wish = adds && add ? wish_of_add(c, add) : wish_of_task(c, vm, cmd->vm_task);
	why = excess(c, p, vm, &wish);
	if (!why && add && !adds && strcmp(cmd->vm_task->kind, task_untrash.name) == 0)
		why = devices_fault(c, cmd, true);
	if (!why && add && is_by_grant(cmd) && !cluster_former_vm(c, add->uuid))
		return quota_check_removed_backups(c, p);
	hint = hv_xasprintf("hvcluster project show %s", p->name);
	return why ? answer_no(HV_LIMIT, hint, "%s", why) : answer_ok(0);
}

void quota_reserve(struct cluster *c, const Hv__Command *cmd)
{
	struct project_amounts wish;
	const Hv__VmTask *task;
	struct vm *vm;

	if (cmd->body_case == HV__COMMAND__BODY_PROJECT_SET ||
	    cmd->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN ||
	    cmd->body_case == HV__COMMAND__BODY_BACKUP_TARGET_REMOVE)
		for (size_t i = 0; i < c->projects.n_items; i++)
			quota_watch_backups(c, &c->projects.items[i]);
	if (cmd->body_case != HV__COMMAND__BODY_VM_TASK || !gate_open(c, GATE_PROJECTS))
		return;
	task = cmd->vm_task;
	vm = vm_find_name(c, task->create ? task->create->name : task->name);
	if (!vm || !vm->task)
		return;
	vm_touch(c, vm);
	vm->task->by_grant = is_by_grant(cmd);
	if (!vm->project)
		return;
	wish = wish_of_task(c, vm, task);
	raise_all(&vm->task->reserved, &wish);
	vm->task->bound = is_bound(cmd);
	if (task->create) {
		vm->disk_mib = wish.disk_mib;
		vm->disks_measured = false;
	}
}

/* ---- what hosts find */

void quota_snapshot_files(const struct cluster *c, const struct vm *vm, bool all, char ***ret,
			  size_t *ret_count)
{
	const struct snapshot_tree *t = &vm->snapshots;
	char *paths[SNAPSHOT_FILES_MAX] = {0};
	size_t count = 0;

	for (size_t i = 0; gate_open(c, GATE_DATA_QUOTAS) && i < t->n_files; i++)
		if (!t->files[i].top && (all || !t->files[i].measured))
			paths[count++] = t->files[i].path;
	texts_set(ret, ret_count, paths, count);
}

void quota_set_snapshots(const struct cluster *c, struct vm *vm, const Hv__DiskTotal *disks)
{
	struct snapshot_tree *t = &vm->snapshots;

	for (size_t i = 0; disks && gate_open(c, GATE_DATA_QUOTAS) && i < disks->n_snapshot_files;
	     i++) {
		struct snapshot_file *f = snapshot_file_find(t, disks->snapshot_files[i]->path);

		if (!f)
			continue;
		f->measured = true;
		f->mib = 0;
		raise_to(&f->mib, disks->snapshot_files[i]->mib);
	}
	for (size_t i = 0; i < t->n_files; i++) {
		if (vm->project && !t->files[i].top)
			continue;
		t->files[i].measured = false;
		t->files[i].mib = 0;
	}
}

void quota_set_disks(struct vm *vm, const Hv__DiskTotal *disks)
{
	if (!vm->project) {
		vm->disk_mib = 0;
		vm->disks_measured = false;
	} else if (disks) {
		vm->disks_measured = disks->complete;
		if (disks->complete)
			vm->disk_mib = 0;
		raise_to(&vm->disk_mib, disks->mib);
		/* An estimate for snapshots from before the project; a revert measures them. */
		for (size_t i = 0; i < vm->snapshots.n_items; i++)
			if (!vm->snapshots.items[i].disk_mib)
				vm->snapshots.items[i].disk_mib = vm->disk_mib;
	}
}

/* New room comes on top of the disks that only snapshots keep; a revert or a restore exchanges disks. */
static bool adds_room(const struct vm *vm)
{
	return is_in_task(vm, &task_change) || is_in_task(vm, &task_resize);
}

static void take_disks(struct vm *vm, const Hv__StepResult *r)
{
	const struct snapshot_tree *t = &vm->snapshots;
	uint64_t before = vm->disk_mib;

	/* A disk that does not answer after its change has the size that was reserved. */
	if (r->disks && !r->disks->complete && !r->wanted)
		raise_to(&vm->disk_mib, vm->task->reserved.disk_mib);
	quota_set_disks(vm, r->disks);
	for (size_t i = 0; vm->disks_measured && adds_room(vm) && i < t->n_items; i++)
		if (t->items[i].disk_mib > before)
			raise_to(&t->items[i].disk_mib,
				 t->items[i].disk_mib + growth(before, vm->disk_mib));
}

static char *reserve_more(const struct cluster *c, const struct project *p, struct vm *vm,
			  const Hv__StepResult *r)
{
	struct project_amounts wish = {
	    0, r->wanted->vcpus, r->wanted->memory_mib, r->wanted->disk_mib, 0, 0, 0};
	char *why;

	if (adds_room(vm) && r->disks)
		wish.disk_mib = disks_with_snapshots(vm) + growth(r->disks->mib, wish.disk_mib);
	if (r->wanted->snapshot_mib && gate_open(c, GATE_DATA_QUOTAS)) {
		raise_to(&wish.snapshot_mib, r->wanted->snapshot_mib);
		wish.snapshot_mib += snapshot_data(vm);
	}
	why = vm->task->bound ? excess(c, p, vm, &wish) : NULL;
	if (!why)
		raise_all(&vm->task->reserved, &wish);
	return why;
}

char *quota_step_done(const struct cluster *c, struct vm *vm, const Hv__StepResult *r)
{
	const struct project *p = cluster_project(c, vm->project);
	char *why;

	if (!p || !r)
		return NULL;
	quota_set_snapshots(c, vm, r->disks);
	if (!vm->task->provisional)
		take_disks(vm, r);
	why = r->wanted ? reserve_more(c, p, vm, r) : NULL;
	/* A new VM's disks count only once they fit, because they are deleted otherwise. */
	if (vm->task->provisional && !why)
		take_disks(vm, r);
	return why;
}
