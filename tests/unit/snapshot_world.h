/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_world.h - the VM "db" with two snapshots, and a host's answers to the task "snapshot". */
#ifndef HV_TESTS_SNAPSHOT_WORLD_H
#define HV_TESTS_SNAPSHOT_WORLD_H

#include "proto/message.h"
#include "resource/controller/task/snapshot_compare.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define ACTION(name) HV__SNAPSHOT_ACTION__SNAPSHOT_##name
#define assert_step(name) cr_assert_str_eq(db()->task->step, "snapshot-" name)
#define WHOLE "/a.xml /b.xml /0 /1:/0 /2:/1"

static struct world *w;
static bool with_memory; /* snapshot a */
static bool with_data;	 /* a has a second disk: /d0 <- /d1 (the VM) */

static inline void free_world(void)
{
	world_free(w);
}

static inline const struct vm *db(void)
{
	return vm(w, "db");
}

static inline bool is_at(const char *step)
{
	return strcmp(db()->task->step, step) == 0;
}

static inline const struct snapshot_file *file(const char *path)
{
	return snapshot_file_find(&db()->snapshots, path);
}

static inline void take(struct snapshot_tree *t, const char *name, uint32_t image, const char *xml)
{
	struct vm_snapshot *s = snapshot_add(t, name);

	snapshot_file_add(t, xml, NULL, 0)->created = true;
	s->definition = snapshot_file_find(t, xml)->id;
	s->definition_hash = hv_xstrdup("00");
	s->vm_name = hv_xstrdup("db");
	s->disks = hv_xmemdup(&(struct snapshot_disk){hv_xstrdup("vda"), image}, sizeof(*s->disks));
	s->n_disks = 1;
}

static inline void add_data_disk(struct snapshot_tree *t, struct vm_snapshot *s)
{
	uint32_t base = snapshot_file_add(t, "/d0", "qcow2", 0)->id;
	struct snapshot_file *top = snapshot_file_add(t, "/d1", "qcow2", base);

	top->created = top->top = top->attached = true;
	s->disks = hv_xrealloc(s->disks, 2, sizeof(*s->disks));
	s->disks[s->n_disks++] = (struct snapshot_disk){hv_xstrdup("vdb"), base};
}

/* The backup has /0 (snapshot a) <- /1 (snapshot b) <- /2 (the VM). */
static inline void restore(uint32_t level)
{
	_cleanup_tree_ struct snapshot_tree t = {0};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	struct record_writer packed = {0};

	snapshot_file_add(&t, "/0", "qcow2", 0);
	snapshot_file_add(&t, "/1", "qcow2", 1)->created = true;
	snapshot_file_add(&t, "/2", "qcow2", 2)->created = true;
	t.files[2].top = t.files[2].attached = true;
	take(&t, "a", 1, "/a.xml");
	take(&t, "b", 2, "/b.xml");
	if (with_memory)
		t.items[0].memory = snapshot_file_add(&t, "/a.save", NULL, 0)->id;
	if (with_data)
		add_data_disk(&t, &t.items[0]);
	record_put(&packed, &record_snapshot_tree, &t);
	add.name = "db";
	add.uuid = (char *)uuid_of("db");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	add.restored = true;
	add.snapshots = (ProtobufCBinaryData){packed.len, packed.data};
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	w = world_of_level(3, level);
	command(w, &cmd);
	free(packed.data);
}

static inline const struct operation *begin(const char *kind, const ProtobufCMessage *d)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = "db";
	task.kind = (char *)kind;
	task.data = message_pack(d);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	return op(w, w->op);
}

static inline const struct operation *ask(Hv__SnapshotAction action, const char *name)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;

	d.action = action;
	d.name = (char *)name;
	d.memory = action == ACTION(REVERT);
	return begin("snapshot", &d.base);
}

static inline Hv__SnapshotTask *data(void)
{
	return hv__snapshot_task__unpack(NULL, db()->task->data->len, db()->task->data->data);
}

static inline void succeed_with(const ProtobufCMessage *d)
{
	const struct operation *job = running(w, OP_TASK_STEP, 0);
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;

	changes.data = d ? message_pack(d) : changes.data;
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.observed = db()->node ? RUNNING : ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(changes.data.data);
}

static inline void succeed(const Hv__SnapshotTask *d)
{
	succeed_with(d ? &d->base : NULL);
}

static inline void finish(void)
{
	for (all_succeed(w); db()->task; all_succeed(w))
		succeed(NULL);
}

/* From 1. A new path becomes a stranger. */
static inline uint32_t place_of(Hv__SnapshotSurvey *s, const char *path)
{
	for (size_t i = 0; i < s->n_files; i++)
		if (strcmp(s->files[i]->path, path) == 0)
			return (uint32_t)i + 1;
	MESSAGE_APPEND(s, files, MESSAGE_NEW(snapshot_file));
	message_set(&s->files[s->n_files - 1]->path, path);
	return (uint32_t)s->n_files;
}

static inline void add_disk(Hv__SnapshotTask *d, const char *target, const char *path)
{
	Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

	message_set(&disk->target, target);
	message_set(&disk->image, path);
	message_set(&disk->format, "qcow2");
	MESSAGE_APPEND(d, disks, disk);
}

static inline void survey(Hv__SnapshotSurvey *s, const char *files, const char *disk)
{
	_cleanup_free_ char *words = hv_xstrdup(files);

	for (size_t i = 0; i < s->n_files; i++)
		s->files[i]->state = HV__SNAPSHOT_FILE__STATE__GONE;
	for (char *rest = words, *base; (base = strsep(&rest, " "));) {
		uint32_t at = place_of(s, strsep(&base, ":")), below = base ? place_of(s, base) : 0;

		s->files[at - 1]->state = HV__SNAPSHOT_FILE__STATE__PRESENT;
		s->files[at - 1]->backing = below;
		s->files[at - 1]->written_s = at;
	}
	for (uint32_t at = disk ? place_of(s, disk) : 0; at; at = s->files[at - 1]->backing) {
		s->files[at - 1]->in_use = true;
		s->files[at - 1]->attached = strcmp(s->files[at - 1]->path, disk) == 0;
	}
	if (with_data)
		s->files[place_of(s, "/d1") - 1]->attached = true;
}

/* The storage has `files`, each as PATH or PATH:BASE, and the definition names `disk` (or NULL). */
static inline void inspected(const char *files, const char *disk)
{
	_cleanup_message_ Hv__SnapshotTask *d = data();

	cr_assert(is_at("snapshot-inspect") || is_at("snapshot-review"), "%s", db()->task->step);
	if (d->survey)
		survey(d->survey, files, disk);
	if (disk)
		add_disk(d, "vda", disk);
	if (with_data)
		add_disk(d, "vdb", "/d1");
	succeed(d);
}

static inline void started_with(const char *files)
{
	restore(HV_LEVEL);
	vm_start(w, "db", "");
	inspected(files, "/2");
}

static inline void running_db(void)
{
	started_with(WHOLE);
	all_succeed(w);
	cr_assert_eq(db()->state, VM_RUNNING);
}

#endif
