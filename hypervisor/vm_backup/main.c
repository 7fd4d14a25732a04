/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm-backup - writes and reads the backups of VMs. A process of its own, because a target may hang,
 * and because it has to give way at once. Standard input is a BackupRun (proto/vmbackup.proto).
 *
 *   vm-backup work       carries out a BackupWork, and prints a BackupResult in hexadecimal
 *   vm-backup target     prints a BackupTargetState likewise
 *   vm-backup rekey      carries out the target's change of password, and prints a BackupRekeyed
 *   vm-backup list       prints a BackupList, and changes nothing
 *   vm-backup inventory  prints a BackupInventory, and changes nothing
 *   vm-backup usage      prints a BackupUsage, and changes nothing
 *   vm-backup waste      prints a BackupWaste, and changes nothing
 *   vm-backup plan       prints a BackupPlan, and changes nothing
 *   vm-backup tested     prints the VM's latest BootTest, and changes nothing
 *   vm-backup configuration   prints a BackupConfiguration, and changes nothing
 *   vm-backup restore    makes the files of a VmPlan; may be repeated. A salvage prints a Salvage
 *   vm-backup files      reads a guest's files for the client on descriptor 3 (proto/guestfiles.proto)
 *   vm-backup end-jobs   ends the test boot and libvirt's jobs that were left; has no input
 *   vm-backup serve      leaves a server of the point from which the disks of a VmPlan fill
 *
 * The exit status is an enum hv_rc. Progress is printed as storage/program.h expects it.
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "backup/rekey.h"
#include "backup/repo/loss.h"
#include "backup/safety.h"
#include "base/clock.h"
#include "base/progress_mark.h"
#include "base/thread.h"
#include "hypervisor/backup/backup.h"
#include "hypervisor/backup/boot_test.h"
#include "hypervisor/backup/pull.h"
#include "hypervisor/vm_backup/test_boot.h"
#include "storage/volume.h"

#include <libvirt/virterror.h>
#include <malloc.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define PATIENCE_S 240
/*
 * Long work tries a bucket for 4/5 of this, 16 minutes. A hanging line takes a minute to notice, and
 * one for each of the last two tries: 19 < 20, so the error has the cause. stall_timeout_s is 30.
 */
#define LONG_PATIENCE_S 1200
#define TURN_SHARE 20 /* of the patience, so a minute, while the VM's replica waits for its turn */
#define WATCH_US 200000
#define IDLE_US (5 * HV_US_PER_S)
#define UNLOCK_S 5
#define MAPPED_BYTES (6 << 20) /* else glibc keeps the former tables of a growing index */
#define NICENESS 10	       /* guests and the cluster come first */

const char *_Atomic scratch_folder;
atomic_int held_turn = -1;
const char *_Atomic agent_mark;
static struct repo *_Atomic in_use;
static struct store *_Atomic target_in_use;
static pthread_mutex_t output = PTHREAD_MUTEX_INITIALIZER;
static enum hv_rc failure;
static bool answers_with_result;
static atomic_bool opens_target;
static const Hv__BackupTarget *read_from;
static uint64_t
    early_until_us; /* of unattended work: an outage before it has hardly been waited for */

static void *exit_soon(void *unused)
{
	sleep(UNLOCK_S);
	_exit((int)failure);
}

static bool print_message(const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = message ? message_pack(message) : (ProtobufCBinaryData){0};

	for (size_t i = 0; i < packed.len; i++)
		printf("%02x", packed.data[i]);
	free(packed.data);
	return fflush(stdout) == 0;
}

/* Else the cluster would not learn that the target is full, since no backup succeeds then. */
static void tell_full_target(void)
{
	_cleanup_message_ Hv__BackupResult *result = MESSAGE_NEW(backup_result);

	usage_tell(target_in_use, in_use, result);
	result->room->full = true;
	print_message(&result->base);
}

/* The first thread that fails tells why. Others wait here for the end. */
void fail_exit(enum hv_rc rc, const char *text)
{
	bool full = rc == HV_NO_CAPACITY && target_in_use && target_in_use->full;

	pthread_mutex_lock(&output);
	fprintf(stderr, "%s%s\n", text,
		rc == HV_CORRUPT && read_from && read_from->as_of_s ? VIEW_LACKS : "");
	if (restore_has_work && (rc == HV_TIMEOUT || activity.target_failed))
		rc = RESTORE_WAITS;
	else if (rc == HV_FAILED && target_was_away && mono_us() < early_until_us)
		rc = HV_HELD; /* the cluster waits for the bucket, which takes no place on a host */
	failure = rc;
	if (answers_with_result && opens_target) {
		Hv__BackupResult result = HV__BACKUP_RESULT__INIT;

		result.target_gone = true;
		print_message(&result.base);
	}
	if ((!in_use && !full) || !thread_start(exit_soon, NULL))
		_exit((int)rc);
	if (full)
		tell_full_target();
	if (in_use)
		repo_abandon_lock(in_use);
	_exit((int)rc);
}

static void *watch(void *data)
{
	const Hv__BackupRun *run = data;
	uint32_t patience_s = run->patience_s;
	uint64_t beats = 0, beat_us = mono_us();

	for (;; usleep(WATCH_US)) {
		const char *scratch = scratch_folder;
		_cleanup_free_ char *lack =
		    scratch ? path_lacks_room(scratch, 0, ROOM_SCRATCH) : NULL;
		bool beaten = beats != activity.beats;

		if (beaten) {
			beats = activity.beats;
			beat_us = mono_us();
		}
		if (mono_us() - beat_us > patience_s * HV_US_PER_S)
			fail(HV_TIMEOUT,
			     "no answer for %u s from backup target '%s' (%s) or %s: "
			     "check them",
			     patience_s, run->work->target->name, run->work->target->location,
			     run->work->source ? run->work->source->location : "the VM's storage");
		/* The cluster repeats READ, which then waits for the target without a job of libvirt. */
		if (scratch && mono_us() - beat_us > patience_s * HV_US_PER_S / TURN_SHARE &&
		    pull_turn_is_wanted(held_turn))
			fail(HV_TRY_AGAIN,
			     "backup target '%s' or the VM's storage does not answer, and the VM's "
			     "replica waits",
			     run->work->target->name);
		if (scratch && pull_yields_to_port(scratch, agent_mark, PULL_BACKUP))
			fail(HV_TRY_AGAIN, "the guest's agent has started or stopped");
		if (lack)
			fail(HV_NO_CAPACITY, "a backup must keep what the guest overwrites, and %s",
			     lack);
		pthread_mutex_lock(&output);
		/* Pruning and loading an index have no total, but each request leaves one less to make. */
		if (beaten && mono_us() > activity.idle_us + IDLE_US)
			progress_mark();
		if (activity.total)
			progress(activity.done, activity.total + 1);
		pthread_mutex_unlock(&output);
	}
	return NULL;
}

struct store *open_target(const Hv__BackupRun *run, bool create)
{
	opens_target = true;
	target_in_use = store_open(run->work->target, create);
	opens_target = false;
	return target_in_use;
}

struct repo *open_repo(struct store *s, const char *uuid, bool create)
{
	if (!hv_uuid_valid(uuid))
		fail(HV_PROTOCOL, "the VM's UUID is malformed");
	in_use = repo_need(s, uuid, create);
	return in_use;
}

static Hv__BackupTargetState *check_target(const Hv__BackupRun *run)
{
	safety_need_versions(run->work->target);
	struct store *s = open_target(run, run->query->create);
	Hv__BackupTargetState *state = MESSAGE_NEW(backup_target_state);

	state->created = s->created;
	if (run->query->safety)
		safety_judge(s, run->query->new_target != NULL, state);
	if (s->target->kind->free_bytes)
		state->free_bytes = s->target->kind->free_bytes(s->target);
	return state;
}

/* Other threads still run, so the program ends without its exit handlers. */
static _noreturn_ void finish(const ProtobufCMessage *message)
{
	if (in_use)
		repo_unlock(in_use);
	pthread_mutex_lock(&output);
	_exit(print_message(message) ? HV_OK : HV_IO);
}

static Hv__BackupResult *work_on_repository(const Hv__BackupRun *run)
{
	Hv__BackupResult *result;

	if (run->work->makes_room)
		make_room(run);
	result = run->work->verb == HV__BACKUP_WORK__VERB__READ ? read_vm(run) : keep_points(run);
	usage_tell(target_in_use, in_use, result);
	if (run->work->surveys)
		usage_survey(target_in_use, run->work, result);
	return result;
}

static Hv__BackupRun *read_run(void)
{
	static uint8_t input[2 * HV_HV_FRAME_MAX];
	size_t len = fread(input, 1, sizeof(input), stdin);
	Hv__BackupRun *run = len < sizeof(input) ? hv__backup_run__unpack(NULL, len, input) : NULL;

	if (!run || !run->work || !run->work->target)
		fail(HV_PROTOCOL, "the input names no backup target");
	return run;
}

/*
 * A fill's server is no long work: its end pauses the guest and raises a warning, and the fill goes on
 * with the next server. A test boot would blame the guest for the delay.
 */
static bool is_long_work(const char *verb, const Hv__BackupWork *work)
{
	if (strcmp(verb, "work") != 0)
		return strcmp(verb, "restore") == 0;
	return work->verb != HV__BACKUP_WORK__VERB__TEST &&
	       work->verb != HV__BACKUP_WORK__VERB__PIN &&
	       work->verb != HV__BACKUP_WORK__VERB__CONFIGURATION;
}

static void set_patience(const char *verb, Hv__BackupRun *run)
{
	bool is_long = is_long_work(verb, run->work);

	if (!run->patience_s)
		run->patience_s = is_long ? LONG_PATIENCE_S : PATIENCE_S;
	store_outage_s = is_long ? run->patience_s / 5 * 4 : 0;
	/* Other work has nothing to lose yet, and would keep the backups to other targets waiting. */
	store_opens_patiently =
	    strcmp(verb, "restore") == 0 || run->work->verb == HV__BACKUP_WORK__VERB__COMMIT;
	if (!store_opens_patiently &&
	    (*run->work->job || run->work->verb == HV__BACKUP_WORK__VERB__CONFIGURATION))
		early_until_us = mono_us() + PATIENCE_S * HV_US_PER_S;
}

static void keep_quiet(void *user, virErrorPtr error)
{
}

static void note_beat(void *unused)
{
	activity.beats++;
}

static int end_jobs(void)
{
	virConnectPtr v;

	boot_test_clear();
	/* A connection would start a libvirtd that has stopped. */
	if (!pull_any())
		return HV_OK;
	v = virConnectOpen("qemu:///system");
	if (!v)
		return HV_HYPERVISOR_DOWN;
	pull_end_all(v);
	virConnectClose(v);
	return HV_OK;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";
	Hv__BackupRun *run;

	signal(SIGPIPE, SIG_IGN);
	virSetErrorFunc(NULL, keep_quiet);
	if (strcmp(verb, "end-jobs") == 0)
		return end_jobs();
	if (argc != 2 || *verb == '-')
		fail(HV_USAGE,
		     "vm-backup is a helper of hypervisord: see 'hvcluster help backups'");
	run = read_run();
	set_patience(verb, run);
	answers_with_result = strcmp(verb, "work") == 0;
	read_from = run->work->source ? run->work->source : run->work->target;
	volumes_learn(run->images, run->n_images);
	progress_on_beat(note_beat, NULL);
	mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES);
	mallopt(M_TRIM_THRESHOLD, MAPPED_BYTES);
	if (strcmp(verb, "serve") == 0)
		fill_server_detach();
	crypto_init();
	if (strcmp(verb, "work") == 0)
		setpriority(PRIO_PROCESS, 0, NICENESS);
	if (!thread_start(watch, run))
		fail(HV_LIMIT, "no thread could be made");
	if (strcmp(verb, "work") == 0 && run->work->verb == HV__BACKUP_WORK__VERB__TEST)
		finish(&test_boot(run)->base);
	if (strcmp(verb, "tested") == 0 && run->query)
		finish(&test_record_load(run)->base);
	if (strcmp(verb, "work") == 0)
		finish(&work_on_repository(run)->base);
	if (strcmp(verb, "usage") == 0)
		finish(&usage_read(open_target(run, false))->base);
	if (strcmp(verb, "waste") == 0 && run->query)
		finish(&prune_waste(run)->base);
	if (strcmp(verb, "target") == 0 && run->query)
		finish(&check_target(run)->base);
	if (strcmp(verb, "rekey") == 0)
		finish(&rekey_target(open_target(run, false))->base);
	if (strcmp(verb, "files") == 0 && run->query) {
		serve_files(run);
		finish(NULL);
	}
	if (strcmp(verb, "serve") == 0) {
		fill_server_run(run);
		finish(NULL);
	}
	if (strcmp(verb, "list") == 0 && run->query)
		finish(
		    &list_points(open_target(run, false), run->query->vm, run->query->uuids)->base);
	if (strcmp(verb, "inventory") == 0 && run->query)
		finish(&inventory_read(run)->base);
	if (strcmp(verb, "configuration") == 0 && run->query)
		finish(&configuration_read(run)->base);
	if (strcmp(verb, "plan") == 0 && run->query && run->query->spec)
		finish(&(*run->query->spec->source_xml ? replace_plan : restore_plan)(run)->base);
	if (strcmp(verb, "restore") != 0 || !run->plan || !run->plan->files ||
	    !run->plan->files->backup)
		fail(HV_PROTOCOL, "the request is not understood");
	finish((ProtobufCMessage *)restore_files(run));
}
