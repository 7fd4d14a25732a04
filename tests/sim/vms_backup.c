/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/vms_backup.h"

#include "proto/configuration_id.h"
#include "resource/controller/backup/backup.h"
#include "resource/state/level.h"
#include "tests/sim/days.h"
#include "tests/sim/vms_task.h"

#include <stdio.h>

#define TORN "bad"	       /* the tree of a draft that mixes two moments */
#define REPOSITORIES (VMS + 1) /* the last has the configuration */

struct writer {
	hv_op_id op;
	uint64_t powers, incarnation; /* of its host and process */
	uint32_t verb, gen;
	bool works, live, torn, cancelled;
};

struct sim_backups {
	struct writer writers[SIM_HOSTS][REPOSITORIES];
	uint64_t index;		 /* up to which B3 was checked */
	struct cluster *without; /* the state after the present entry, had there been no runs */
	Hv__StepResult result;
	uint8_t packed[256];
};

static char *const targets[] = {"nas", "cloud"};
static char *const jobs[] = {"all", "some"};

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_BACKUPS);
}

static bool happens(struct sim *s, unsigned permille, const char *what)
{
	return prng_chance(chance(s), permille) && !s->healing && sim_inject(s, what);
}

/* ---- hosts */

static bool works(struct sim *s, const struct host *h, const struct writer *wr)
{
	return wr->works && h->power && h->powers == wr->powers && h->proc.up &&
	       h->proc.incarnation == wr->incarnation;
}

static enum hv_rc outcome(struct sim *s, struct host *h, int k, const struct writer *wr)
{
	bool reads = wr->verb == HV__BACKUP_WORK__VERB__READ;

	/* A cancel may come too late. */
	if (wr->cancelled && prng_chance(chance(s), 500))
		return HV_CANCELLED;
	if (reads && wr->live && vms_dom(s, h->id, k)->state == DOM_ABSENT)
		return HV_TRY_AGAIN;
	if (happens(s, 50, "backup-gives-way"))
		return HV_TRY_AGAIN;
	if (happens(s, 30, "backup-answer-lost"))
		return HV_HYPERVISOR_DOWN;
	if (wr->verb == HV__BACKUP_WORK__VERB__TEST && happens(s, 100, "test-boot-lacks-room"))
		return HV_NO_CAPACITY;
	return happens(s, 30, "backup-fails") ? HV_IO : HV_OK;
}

static void on_step(struct sim *s, struct host *h, uint64_t arg)
{
	int k = (int)(arg & UINT32_MAX);
	struct writer *wr = &vms_of(s)->backups->writers[h->id - 1][k];

	if (wr->gen != arg >> 32 || !works(s, h, wr))
		return;
	if (!process_runs(h) || (!wr->cancelled && days_step_hangs(s, h, k))) {
		sim_at(s, 300 * MS, on_step, h, arg);
		return;
	}
	wr->works = false;
	exec_done(h->proc.mind, wr->op, days_step_ends(s, h, k, outcome(s, h, k, wr)));
}

static void end_in(struct sim *s, hv_node_id host, int k, uint64_t delay_us)
{
	struct writer *wr = &vms_of(s)->backups->writers[host - 1][k];

	sim_at(s, delay_us, on_step, sim_host(s, host), (uint64_t)++wr->gen << 32 | (unsigned)k);
}

static void check_begin(struct sim *s, const struct host *h, int k, const struct backup_run *run)
{
	struct vms_world *w = vms_of(s);

	for (size_t i = 0; i < s->n; i++)
		if (works(s, &s->hosts[i], &w->backups->writers[i][k]))
			sim_fail(s, "B1: hosts %u and %u work on the backups of %s", h->id,
				 s->hosts[i].id, run->name);
	for (int other = 0; run->verb == HV__BACKUP_WORK__VERB__TEST && other < VMS; other++) {
		const struct writer *wr = &w->backups->writers[h->id - 1][other];

		if (works(s, h, wr) && wr->verb == run->verb)
			sim_fail(s, "B5: host %u boots backups of %s and of %s", h->id, w->name[k],
				 w->name[other]);
	}
	if (run->expire_before_s && cluster_vm(h->proc.mind->c, run->uuid))
		sim_fail(s, "B6: the points of %s expire, although the cluster has the VM",
			 run->name);
	if (run->verb == HV__BACKUP_WORK__VERB__COMMIT && strcmp(run->tree, TORN) == 0)
		sim_fail(s, "B2: %s ran while it was read as stopped, and gets a point",
			 w->name[k]);
}

static bool runs_anywhere(struct sim *s, int k)
{
	for (size_t i = 0; i < s->n; i++) {
		const struct domain *d = vms_dom(s, s->hosts[i].id, k);

		if (s->hosts[i].power && d->state == DOM_RUNNING && !d->stray && !d->unplanned)
			return true;
	}
	return false;
}

enum hv_rc vms_backup_step(struct mind *m, const struct operation *op)
{
	struct sim *s = m->s;
	const struct backup_run *run = cluster_backup_run(m->c, op->vm);
	int k = strcmp(op->vm, CONFIGURATION_UUID) == 0 ? VMS : vms_find(s, op->vm);
	struct writer *wr = k < 0 ? NULL : &vms_of(s)->backups->writers[m->h->id - 1][k];

	if (!wr) /* a fool's VM */
		return HV_NOT_FOUND;
	if (wr->op == op->id && works(s, m->h, wr))
		return HV_OK;
	if (op->cancel) /* as clusterd's executor */
		return HV_CANCELLED;
	check_begin(s, m->h, k, run);
	*wr = (struct writer){.op = op->id,
			      .powers = m->h->powers,
			      .incarnation = m->h->proc.incarnation,
			      .verb = run->verb,
			      .gen = wr->gen,
			      .works = true,
			      .live = run->live,
			      .torn = k < VMS && !run->live && runs_anywhere(s, k)};
	days_step_begins(m, run, k);
	vms_of(s)->asked_calls++;
	sim_trace(s, "host %u: op %llu backup %s %s", m->h->id, (unsigned long long)op->id,
		  backup_verb_name(run->verb), run->name);
	end_in(s, m->h->id, k, prng_range(chance(s), 50 * MS, s->healing ? 200 * MS : 6 * SEC));
	return HV_OK;
}

void vms_backup_cancel(struct sim *s, const struct host *h, hv_op_id op)
{
	for (int k = 0; vms_of(s)->backups && k < REPOSITORIES; k++) {
		struct writer *wr = &vms_of(s)->backups->writers[h->id - 1][k];

		if (wr->op != op || wr->cancelled || !works(s, h, wr))
			continue;
		wr->cancelled = true;
		end_in(s, h->id, k, prng_range(chance(s), MS, 3 * SEC));
	}
}

void vms_backup_writers_end(struct sim *s, const struct host *h)
{
	for (int k = 0; vms_of(s)->backups && k < REPOSITORIES; k++)
		vms_of(s)->backups->writers[h->id - 1][k].works = false;
}

void vms_backup_written(struct sim *s, int k)
{
	for (size_t i = 0; vms_of(s)->backups && i < s->n; i++) {
		struct writer *wr = &vms_of(s)->backups->writers[i][k];

		wr->torn |= wr->works && !wr->live;
	}
}

Hv__StepResult *vms_backup_result(struct mind *m, const struct operation *op)
{
	struct sim_backups *b = vms_of(m->s)->backups;
	int k = vms_find(m->s, op->vm);
	Hv__BackupResult r = HV__BACKUP_RESULT__INIT;
	Hv__BackupDraft draft = HV__BACKUP_DRAFT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;
	Hv__BackupCensus census = HV__BACKUP_CENSUS__INIT;
	Hv__BootTest test = HV__BOOT_TEST__INIT;
	Hv__BackupRoom room = HV__BACKUP_ROOM__INIT;
	const struct backup_run *run = cluster_backup_run(m->c, op->vm);

	test.point = "0123abcd";
	test.outcome = (Hv__BootTest__Outcome)(1 + op->id / 4096 % 5);
	test.memory_mib = run ? run->test_mib + 512 : 0;
	r.test = &test;
	draft.tree = k >= 0 && b->writers[m->h->id - 1][k].torn ? TORN : "f00d";
	draft.consistency = "crash";
	point.id = "0123abcd";
	point.time_s = r.newest_good_s = op->wall_ms / 1000;
	r.draft = &draft;
	r.point = &point;
	r.points = 3;
	census.points = 3 - (op->id / 4096 % 16 == 2);
	r.found = r.left = &census;
	r.damaged_points = op->id / 4096 % 16 == 0;
	r.unreadable_points = op->id / 4096 % 16 == 1;
	r.room = &room;
	vms_backup_add_room(run, op->id / 4096, &r);
	days_step_result(m, k, &r);
	hv__step_result__init(&b->result);
	b->result.data = (ProtobufCBinaryData){hv__backup_result__pack(&r, b->packed), b->packed};
	return &b->result;
}

/* ---- administrators */

#define ASK(s, h, BODY, member, message)                                                           \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
                                                                                                   \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &(message);                                                           \
		admin_ask(s, h, &cmd, 0);                                                          \
	} while (0)

static void ask_target(struct sim *s, struct host *h, char *name)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	_cleanup_free_ char *location = hv_xasprintf("/%s", name);

	target.name = name;
	target.location = location;
	target.password = "simulated";
	target.writer = "5eed";
	add.target = &target;
	add.parallel = (uint32_t)prng_range(chance(s), 1, 8);
	add.capacity_bytes = add.parallel % 2 ? 200 << 20 : 0;
	add.keep_removed_days = s->healing ? 0 : add.parallel % 3;
	ASK(s, h, BACKUP_TARGET_ADD, backup_target_add, add);
}

static char *other_target(const char *name)
{
	return targets[name == targets[0]];
}

static void ask_job(struct sim *s, struct host *h, char *name, char *target, char *vm)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;

	add.name = name;
	add.target = target;
	add.all = name == jobs[0];
	add.vms = &vm;
	add.n_vms = !add.all;
	add.tags = add.all ? "" : "a";
	add.schedule = "often";
	add.verify_days = prng_chance(chance(s), 500);
	add.test_days = prng_chance(chance(s), 500);
	if (prng_chance(chance(s), 600) &&
	    cluster_backup_target(h->proc.mind->c, other_target(target)))
		add.copy_to = other_target(target);
	if (gate_open(h->proc.mind->c, GATE_BACKUP_JOBS)) {
		add.summary = (Hv__BackupJobAdd__Summary)prng_range(chance(s), 0, 2);
		add.excluded_tags = prng_chance(chance(s), 300) ? "b" : "";
	}
	ASK(s, h, BACKUP_JOB_ADD, backup_job_add, add);
}

/* A pause is rarer than its end, so that jobs run most of the time. */
static void ask_job_set(struct sim *s, struct host *h, char *name, char *vm)
{
	Hv__BackupJobSet set = HV__BACKUP_JOB_SET__INIT;
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;
	char *fields[] = {"paused", "summary"};

	job.name = name;
	job.paused = prng_chance(chance(s), 250);
	job.summary = (Hv__BackupJobAdd__Summary)prng_range(chance(s), 0, 2);
	job.vms = job.excluded_vms = &vm;
	job.n_vms = prng_chance(chance(s), 500);
	job.n_excluded_vms = !job.n_vms;
	set.job = &job;
	set.fields = fields;
	set.n_fields = ARRAY_SIZE(fields);
	ASK(s, h, BACKUP_JOB_SET, backup_job_set, set);
}

static void ask_cancel(struct sim *s, struct host *h, const struct backup_run *run)
{
	Hv__OpCancel cancel = HV__OP_CANCEL__INIT;

	cancel.op = run->op;
	ASK(s, h, OP_CANCEL, op_cancel, cancel);
}

/* All repositories, also of the VMs that are gone; or one. */
static void ask_prune(struct sim *s, struct host *h, char *target, int k, bool all)
{
	Hv__BackupUpkeep upkeep = HV__BACKUP_UPKEEP__INIT;
	Hv__BackupPruned each[VMS], *list[VMS];

	upkeep.verb = HV__BACKUP_WORK__VERB__PRUNE;
	upkeep.target = target;
	upkeep.name = vms_of(s)->name[k];
	upkeep.each = list;
	for (unsigned i = 0; all && i < vms_of(s)->max_vms; i++) {
		hv__backup_pruned__init(list[upkeep.n_each++] = &each[i]);
		each[i].name = vms_of(s)->name[i];
		each[i].uuid = vms_of(s)->uuid[i];
		each[i].expire_before_s = backup_date_s(h->proc.mind->c);
	}
	ASK(s, h, BACKUP_UPKEEP, backup_upkeep, upkeep);
}

/* The bad moment for B2. True: a stopped VM is being read, and is told to start. */
static bool ask_start(struct sim *s, struct host *h)
{
	const struct backups *b = cluster_backups(h->proc.mind->c);
	Hv__VmStart start = HV__VM_START__INIT;

	for (size_t i = 0; i < b->n_runs; i++) {
		const struct backup_run *run = &b->runs[i];

		if (!run->step_op || run->verb != HV__BACKUP_WORK__VERB__READ || run->live)
			continue;
		start.name = run->name;
		ASK(s, h, VM_START, vm_start, start);
		return true;
	}
	return false;
}

/* Opens a change, or ends the open one. */
static void ask_password(struct sim *s, struct host *h, char *target)
{
	Hv__BackupPassword password = HV__BACKUP_PASSWORD__INIT;

	password.target = target;
	password.change = 1;
	password.ends = cluster_backup_target(h->proc.mind->c, target)->password_change != 0;
	ASK(s, h, BACKUP_PASSWORD, backup_password, password);
}

void vms_backup_ask(struct sim *s)
{
	struct host *h = vms_of(s)->backups ? admin_host(s) : NULL;
	int k = (int)prng_range(chance(s), 0, vms_of(s)->max_vms - 1);
	char *target = targets[prng_range(chance(s), 0, 1)],
	     *job = jobs[prng_range(chance(s), 0, 1)];
	uint64_t what = prng_range(chance(s), 0, 99);
	Hv__BackupTargetRemove target_remove = HV__BACKUP_TARGET_REMOVE__INIT;
	Hv__BackupJobRemove job_remove = HV__BACKUP_JOB_REMOVE__INIT;
	Hv__BackupJobRun job_run = HV__BACKUP_JOB_RUN__INIT;
	Hv__BackupUpkeep upkeep = HV__BACKUP_UPKEEP__INIT;
	Hv__VmBackup backup = HV__VM_BACKUP__INIT;

	if (!h || !happens(s, 400, "backup command") || (what % 2 && ask_start(s, h)))
		return;
	backup.name = upkeep.name = vms_of(s)->name[k];
	backup.target = upkeep.target = target_remove.name = target;
	job_remove.name = job_run.name = job;
	upkeep.verb = (Hv__BackupWork__Verb)(HV__BACKUP_WORK__VERB__VERIFY + what % 4);
	upkeep.copy_to = other_target(target);
	if (what >= 44)
		upkeep.verb = HV__BACKUP_WORK__VERB__TEST;
	job_remove.expires = what == 10;
	upkeep.point = "0123abcd";
	upkeep.acknowledges = what == 43 && gate_open(h->proc.mind->c, GATE_BACKUP_LOSS);
	if (what < 3 || !cluster_backup_target(h->proc.mind->c, target))
		ask_target(s, h, target);
	else if (what < 8 || !cluster_backup_job(h->proc.mind->c, job))
		ask_job(s, h, job, target, backup.name);
	else if (what < 11)
		ASK(s, h, BACKUP_JOB_REMOVE, backup_job_remove, job_remove);
	else if (what < 14)
		ASK(s, h, BACKUP_TARGET_REMOVE, backup_target_remove, target_remove);
	else if (what < 24)
		ASK(s, h, BACKUP_JOB_RUN, backup_job_run, job_run);
	else if (what < 34 && cluster_backups(h->proc.mind->c)->n_runs)
		ask_cancel(s, h, cluster_backups(h->proc.mind->c)->runs);
	else if (what < 50)
		ASK(s, h, BACKUP_UPKEEP, backup_upkeep, upkeep);
	else if (what < 58)
		ask_prune(s, h, target, k, what < 53);
	else if (what >= 96 && gate_open(h->proc.mind->c, GATE_BACKUP_PASSWORD))
		ask_password(s, h, target);
	else if (what >= 90 && gate_open(h->proc.mind->c, GATE_BACKUP_JOBS))
		ask_job_set(s, h, job, backup.name);
	else
		ASK(s, h, VM_BACKUP, vm_backup, backup);
}

/* As clusterd/background/backup_dates.h. Schedules end with the faults, so that the cluster comes to rest. */
static void propose_date(struct sim *s, struct host *h, const struct backup_job *job)
{
	Hv__BackupDue due = HV__BACKUP_DUE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	due.job = job->name;
	due.schedule = job->schedule;
	due.time_zone = job->time_zone;
	due.after_s = job->after_s;
	due.due_s = s->healing ? 0 : job->after_s + prng_range(chance(s), 2, 20);
	ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
	ev.backup_due = &due;
	mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
	mind_wake(h->proc.mind);
}

/* No seed lasts the hours after which a run gives up on a VM that cannot be read. */
static const struct backup_run *hopeless(const struct cluster *c)
{
	const struct backups *b = cluster_backups(c);
	hv_node_id node;

	for (size_t i = 0; i < b->n_runs; i++)
		if (b->runs[i].step_op)
			return NULL;
	for (size_t i = 0; i < b->n_runs; i++)
		if (backup_host(c, &b->runs[i], &node))
			return &b->runs[i];
	for (size_t i = 0; i < b->n_waiting; i++)
		if (backup_host(c, &b->waiting[i], &node))
			return &b->waiting[i];
	return NULL;
}

/* Nor the hour for which a summary waits for such a VM. */
static void end_summaries(struct sim *s, struct host *h)
{
	const struct backups *b = cluster_backups(h->proc.mind->c);
	Hv__BackupJobSet set = HV__BACKUP_JOB_SET__INIT;
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;

	set.job = &job;
	set.fields = (char *[]){"summary"};
	set.n_fields = 1;
	for (size_t i = 0; i < b->n_jobs && !b->n_runs; i++) {
		if (!b->jobs[i].summary_us)
			continue;
		job.name = b->jobs[i].name;
		/* Only turning it off ends the wait, also of a job that waits just for its history. */
		job.summary = (Hv__BackupJobAdd__Summary)!b->jobs[i].summary;
		ASK(s, h, BACKUP_JOB_SET, backup_job_set, set);
		return;
	}
}

static void each_second(struct sim *s, struct host *unused, uint64_t arg)
{
	struct host *h = admin_host(s);
	const struct cluster *c = h ? h->proc.mind->c : NULL;

	sim_at(s, SEC, each_second, NULL, 0);
	for (size_t i = 0; c && i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (!job->due_s && !job->dateless) {
			propose_date(s, h, job);
			return;
		}
		/* The date was set back by hours, and no seed lasts until the job is due. */
		if (s->healing && job->due_s > backup_date_s(c) + 60) {
			Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;

			remove.name = job->name;
			ASK(s, h, BACKUP_JOB_REMOVE, backup_job_remove, remove);
			return;
		}
	}
	/* Nor until a failed expiry is repeated by itself. */
	for (size_t i = 0; c && s->healing && i < cluster_backups(c)->n_removed_jobs; i++) {
		const struct removed_job *j = &cluster_backups(c)->removed_jobs[i];
		Hv__BackupJobRemove again = HV__BACKUP_JOB_REMOVE__INIT;

		again.name = j->name;
		again.target = j->target;
		again.expires = true;
		if (!j->after) {
			ASK(s, h, BACKUP_JOB_REMOVE, backup_job_remove, again);
			return;
		}
	}
	/* No seed lasts until a removed VM's points expire. */
	for (size_t i = 0; c && s->healing && i < ARRAY_SIZE(targets); i++) {
		const struct backup_target *t = cluster_backup_target(c, targets[i]);

		if (t && t->keep_removed_days) {
			ask_target(s, h, targets[i]);
			return;
		}
	}
	if (c && vms_of(s)->healed && hopeless(c))
		ask_cancel(s, h, hopeless(c));
	else if (c && vms_of(s)->healed)
		end_summaries(s, h);
}

void vms_backup_setup(struct sim *s)
{
	if (!s->options->backups)
		return;
	vms_of(s)->backups = hv_xcalloc(1, sizeof(struct sim_backups));
	if (!s->options->days)
		sim_at(s, SEC, each_second, NULL, 0);
}

/* ---- checks */

void vms_backup_before(struct mind *m, uint64_t index, const Hv__Event *ev)
{
	struct sim_backups *b = vms_of(m->s)->backups;
	struct action_list out;
	struct image *image;

	vms_replace_look(m);
	if (!b || index <= b->index || !cluster_backups(m->c)->n_runs)
		return;
	b->index = index;
	image = brain_encode(m->c);
	b->without = brain_copy(image);
	image_unref(image);
	action_list_init(&out);
	b->without->out = &out;
	backups_keep_still(b->without);
	digest_update(b->without);
	brain_step(b->without, index, ev, &out);
	action_list_done(&out);
}

static void check_test_boots(struct mind *m, uint64_t index)
{
	const struct backups *b = cluster_backups(m->c);

	for (size_t i = 0; i < b->n_runs; i++) {
		const struct backup_run *run = &b->runs[i];
		const struct node *n = cluster_node(m->c, run->node);

		if (run->verb != HV__BACKUP_WORK__VERB__TEST || !run->step_op ||
		    cluster_op(m->c, run->step_op)->cancel)
			continue;
		if (n->mem_used_mib + run->test_mib > n->mem_mib || n->starts_running ||
		    n->incoming.count)
			sim_fail(m->s, "B5: entry %llu: the test boot of %s is in the way on %s",
				 (unsigned long long)index, run->name, n->name);
	}
}

static void check_copies(struct mind *m, uint64_t index)
{
	const struct backups *b = cluster_backups(m->c);

	for (size_t i = 0; i < b->n_runs && !cluster_barrier(m->c); i++) {
		const struct backup_run *run = &b->runs[i];
		const struct vm *vm = cluster_vm(m->c, run->uuid);
		hv_node_id node;

		if (run->source && *run->job && vm && vm->backup.due &&
		    !backup_reader(m->c, vm, &node) &&
		    !(run->step_op && cluster_op(m->c, run->step_op)->cancel))
			sim_fail(m->s, "B4: entry %llu: the copy of %s holds up its backup",
				 (unsigned long long)index, run->name);
	}
}

void vms_backup_after(struct mind *m, uint64_t index)
{
	struct sim_backups *b = vms_of(m->s)->backups;
	struct cluster *without = b ? steal_ptr(b->without) : NULL;

	for (size_t i = 0; without && i < cluster_vm_count(m->c); i++) {
		const struct vm *vm = cluster_vm_at(m->c, i),
				*other = cluster_vm(without, vm->uuid);

		if (!other || other->state != vm->state || other->node != vm->node ||
		    other->target != vm->target || !other->op != !vm->op ||
		    !other->task != !vm->task)
			sim_fail(m->s, "B3: entry %llu: %s is %s, and without backups would be %s",
				 (unsigned long long)index, vm->name, vm_state_name(vm->state),
				 other ? vm_state_name(other->state) : "gone");
	}
	cluster_free(without);
	check_test_boots(m, index);
	check_copies(m, index);
	vms_backup_check_slices(m, index);
	vms_restore_list_check(m);
	vms_replace_look(m);
}

static const char *copy_waits(const struct cluster *c, char *buf, size_t size)
{
	const struct backups *b = cluster_backups(c);
	const struct backup_run any = {.uuid = (char *)CONFIGURATION_UUID,
				       .target = (char *)"",
				       .verb = HV__BACKUP_WORK__VERB__CONFIGURATION};
	hv_node_id node;

	if (backup_host(c, &any, &node))
		return NULL;
	for (size_t i = 0; i < b->n_targets; i++)
		if (b->targets[i].configuration_due) {
			snprintf(buf, size, "B4: %s waits for the configuration",
				 b->targets[i].name);
			return buf;
		}
	if (!b->copies.count)
		return NULL;
	snprintf(buf, size, "B4: %s is due for a copy",
		 ((const struct vm *)b->copies.items[0])->name);
	return buf;
}

const char *vms_backup_wrong(const struct cluster *c, char *buf, size_t size)
{
	const struct backups *b = cluster_backups(c);

	for (size_t i = 0; i < b->n_jobs; i++)
		if (!b->jobs[i].dateless) {
			snprintf(buf, size, "backup job %s has a further date", b->jobs[i].name);
			return buf;
		}
	for (size_t i = 0; i < b->queue.count; i++) {
		const struct vm *vm = b->queue.items[i];
		hv_node_id node;

		if (!backup_reader(c, vm, &node)) {
			snprintf(buf, size, "B4: %s is due for a backup", vm->name);
			return buf;
		}
	}
	return copy_waits(c, buf, size);
}
