/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup_world.h - commands and hosts' answers for the tests of backups, on the world `w`. */
#ifndef HV_TESTS_BACKUP_WORLD_H
#define HV_TESTS_BACKUP_WORLD_H

#include "proto/configuration_id.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

#define PASSWORD "the-target's-password"
#define SECRET_KEY "the-bucket's-key"
#define VERB(name) HV__BACKUP_WORK__VERB__##name
#define SEND(BODY, member, message)                                                                \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
                                                                                                   \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &(message);                                                           \
		command(w, &cmd);                                                                  \
	} while (0)

static struct world *w;
static bool freeze_fails, disk_damaged; /* in the READs that are answered */

static inline void free_world(void)
{
	world_free(w);
}

static inline uint64_t now_s(void)
{
	return world_wall_ms(w, 0) / 1000;
}

static inline void target_add(char *name, char *location, char *password, uint32_t parallel)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget t = HV__BACKUP_TARGET__INIT;
	_cleanup_free_ char *writer = hv_xasprintf("%llx", (unsigned long long)w->index);

	t.name = name;
	t.location = location;
	t.password = password;
	t.secret_key = *password ? SECRET_KEY : "";
	t.writer = writer;
	add.target = &t;
	add.parallel = parallel;
	SEND(BACKUP_TARGET_ADD, backup_target_add, add);
}

static inline void target_remove(char *name)
{
	Hv__BackupTargetRemove remove = HV__BACKUP_TARGET_REMOVE__INIT;

	remove.name = name;
	SEND(BACKUP_TARGET_REMOVE, backup_target_remove, remove);
}

/* Three hosts, web1 runs on host2, and the target "nas". */
static inline void with_target(void)
{
	w = world_with_web1(3, 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static inline hv_op_id backup(char *name)
{
	Hv__VmBackup b = HV__VM_BACKUP__INIT;

	b.name = name;
	SEND(VM_BACKUP, vm_backup, b);
	return w->op;
}

static inline hv_op_id upkeep(Hv__BackupWork__Verb verb, char *name, const char *uuid, char *point)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;

	u.verb = verb;
	u.name = name;
	u.uuid = (char *)uuid;
	u.point = point;
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	return w->op;
}

/* `vm_name` NULL: all VMs. */
static inline void job_add(char *name, char *vm_name, char *schedule, char *zone,
			   uint32_t verify_days)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;

	keep.daily = 7;
	keep.time_zone = zone;
	add.name = name;
	add.all = !vm_name;
	add.vms = &vm_name;
	add.n_vms = !add.all;
	add.schedule = schedule;
	add.keep = &keep;
	add.verify_days = verify_days;
	SEND(BACKUP_JOB_ADD, backup_job_add, add);
}

static inline void job_run(char *name)
{
	Hv__BackupJobRun run = HV__BACKUP_JOB_RUN__INIT;

	run.name = name;
	SEND(BACKUP_JOB_RUN, backup_job_run, run);
}

static inline const struct backup_run *run_of(const char *name)
{
	return cluster_backup_run(w->c, uuid_of(name));
}

/* NULL: the VM has no run, or no host works on it. */
static inline const struct operation *step_of(const char *name)
{
	return run_of(name) ? op(w, run_of(name)->step_op) : NULL;
}

static inline const struct backup_record *record_of(const char *name)
{
	return backup_record_find(vm(w, name), "nas");
}

static inline void answer_with(const struct operation *o, Hv__Observed seen,
			       const Hv__BackupResult *result)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__StepResult data = HV__STEP_RESULT__INIT;

	cr_assert(o, "no step was sent");
	data.data = message_pack(&result->base);
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.observed = seen;
	r.step = &data;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(data.data.data);
}

static inline void answer_step(const struct operation *o, Hv__Observed seen, uint32_t damaged)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupDraft draft = HV__BACKUP_DRAFT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;

	draft.tree = "f00d";
	draft.consistency = disk_damaged ? "disk-damaged" : freeze_fails ? "crash" : "frozen";
	draft.freeze_failed = freeze_fails;
	point.id = "0123abcd";
	point.time_s = result.newest_good_s = now_s();
	result.draft = &draft;
	result.point = &point;
	result.points = 3;
	result.damaged_points = damaged;
	answer_with(o, seen, &result);
}

/* Answers the runs that a job has begun for the cluster's configuration. */
static inline void store_configurations(void)
{
	for (const struct backup_run *run; (run = cluster_backup_run(w->c, CONFIGURATION_UUID));)
		answer_step(op(w, run->step_op), UNKNOWN, 0);
}

static inline void step_succeeds(const char *name)
{
	answer_step(step_of(name), UNKNOWN, 0);
}

static inline void step_ends(const char *name, enum hv_rc rc)
{
	cr_assert(step_of(name), "no step was sent");
	result_of(w, step_of(name), rc, UNKNOWN, "said the host");
}

static inline void libvirt_fails(hv_node_id host)
{
	Hv__HostHealth health = HV__HOST_HEALTH__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	health.node = host;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &health;
	step(w, &ev, host);
}

#define assert_step(name, verb_name, on)                                                           \
	cr_assert(step_of(name) && run_of(name)->verb == VERB(verb_name) &&                        \
		  step_of(name)->node == (on) && !step_of(name)->cancel)

#endif
