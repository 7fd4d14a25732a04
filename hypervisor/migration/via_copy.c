/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/via_copy.h"

#include "base/child.h"
#include "base/clock.h"
#include "hypervisor/backup/pull.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/migration/turn_bitmap.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/task/files.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"
#include "proto/replicawire.pb-c.h"

#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FAILURES_MAX 6 /* 15 s of pauses, in which a keeper is started again */
#define RETRY_MS 500
#define LOOK_MS 250
#define DELIVER_MS 60000 /* the guest stands still; after that it is better started again */
#define CANCELLED_MS 10000
#define DELIVERED "only what the replica lacked"

static const char *libvirt_uri, *run_folder;

void via_copy_init(const char *uri, const char *run_dir)
{
	libvirt_uri = uri;
	run_folder = run_dir;
}

/* ---- the mark is a symbolic link, which is made in one step */

static char *mark_path(const struct job *j)
{
	return hv_xasprintf("%s/replica/%s.moved", run_folder, j->uuid);
}

static char *mark_text(const struct job *j, const char *note)
{
	return hv_xasprintf("%" PRIu64 " %s %s", j->id, j->rounds->link, note);
}

void via_copy_begin(struct via_copy *v, const struct job *j)
{
	_cleanup_free_ char *path = NULL, *head = NULL;
	char text[2 * HV_TEXT_MAX] = "";

	if (!j->rounds)
		return;
	path = mark_path(j);
	head = mark_text(j, "");
	v->owes =
	    readlink(path, text, sizeof(text) - 1) < 0 || strncmp(text, head, strlen(head)) != 0;
	if (!v->owes)
		memcpy(v->note, text + strlen(head), sizeof(v->note) - 1);
}

/* Without the mark a repeated job only does more than is needed, or fails. */
static void settle(struct via_copy *v, const struct job *j)
{
	_cleanup_free_ char *path = mark_path(j), *text = mark_text(j, v->note);

	v->owes = false;
	unlink(path);
	if (symlink(text, path) != 0)
		qb_log(LOG_WARNING, "cannot create %s: %s", path, strerror(errno));
}

/* ---- the sender */

static void start(struct via_copy *v, const struct job *j, bool live)
{
	_cleanup_free_ char *path = NULL, *xml = NULL;
	Hv__ReplicaRun run = HV__REPLICA_RUN__INIT;
	Hv__ReplicaDuty duty = *j->rounds;
	ProtobufCBinaryData input;

	if (v->sender || mono_ms() < v->start_ms)
		return;
	if (duty.send)
		duty.send->live = live;
	duty.xml = xml = hv_xstrndup((char *)j->xml, j->xml_len);
	run.duty = &duty;
	run.state_dir = (char *)vm_files_state_dir();
	run.run_dir = (char *)run_folder;
	run.uri = (char *)libvirt_uri;
	input = message_pack(&run.base);
	path = child_program("vm-replica");
	v->sender =
	    program_start((const char *const[]){path, "migrate", NULL}, input.data, input.len);
	free(input.data);
}

static bool has_failed(const struct via_copy *v)
{
	return v->sender && program_wait(v->sender, 0) && program_error(v->sender);
}

static void take_failure(struct via_copy *v, uint64_t pause_ms)
{
	snprintf(v->why, sizeof(v->why), "%s", program_error(v->sender));
	program_free(steal_ptr(v->sender));
	v->start_ms = mono_ms() + pause_ms;
}

bool via_copy_is_broken(const struct via_copy *v)
{
	return v->owes && (!v->sender || has_failed(v));
}

void via_copy_stop(struct via_copy *v, virDomainPtr d)
{
	program_free(steal_ptr(v->sender));
	if (v->owes)
		pull_end_left(d, PULL_REPLICA);
}

/* The copy has no layers, so the target's QEMU could not open it as the top of a chain. */
static bool has_layers(const struct job *j, virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = xml ? tree_read(xml) : NULL;

	TREE_NAMED (disk, doc ? tree_section(doc, "devices") : NULL, "disk")
		if (disk_is_own(disk) && tree_child(tree_child(disk, "backingStore"), "source"))
			return true;
	return j->scope && (j->scope->n_images || j->scope->n_files);
}

bool via_copy_is_ready(struct via_copy *v, struct job *j, virDomainPtr d)
{
	uint32_t permille;

	if (has_failed(v)) {
		v->source_damaged = program_status(v->sender) == HV_CORRUPT;
		take_failure(v, (uint64_t)RETRY_MS << v->failures++);
		via_copy_stop(v, d);
	}
	if (v->source_damaged)
		return false;
	if (v->owes && v->failures == FAILURES_MAX) {
		snprintf(v->note, sizeof(v->note), "all data, as the replica was of no use: %s",
			 v->why);
		settle(v, j);
	}
	if (v->owes && !v->sender && has_layers(j, d)) {
		snprintf(v->note, sizeof(v->note), "with their layers, which the replica lacks");
		settle(v, j);
		return false; /* the job sends them first */
	}
	if (!v->owes)
		return true;
	start(v, j, true);
	if (v->sender)
		job_advanced(j, program_progress_us(v->sender));
	permille = v->sender ? program_permille(v->sender) : 0;
	if (permille % 1000)
		snprintf(j->progress, sizeof(j->progress),
			 "comparing the disks with the replica, %u %%", permille / 10);
	else
		snprintf(j->progress, sizeof(j->progress), "sending what the replica lacks%s%s",
			 *v->why ? ", again: " : "", v->why);
	return permille == 1000;
}

/* ---- after the VM has left */

/* libvirt's log was written last at the handover, which this hypervisord may not have seen. */
static void date_handover(struct job *j)
{
	_cleanup_free_ char *log = hv_xasprintf(DOMAIN_LOG_DIR "/%s.log", j->name);
	uint64_t ago_ms = UINT64_MAX;
	struct stat st;

	if (stat(log, &st) == 0)
		ago_ms =
		    wall_ms() - (uint64_t)(st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000);
	if (ago_ms < mono_ms())
		j->ended_us = mono_us() - ago_ms * HV_US_PER_MS;
}

static void give_up_within(struct via_copy *v, uint64_t ms)
{
	if (!v->give_up_ms || mono_ms() + ms < v->give_up_ms)
		v->give_up_ms = mono_ms() + ms;
}

/* A new sender reads the files, which QEMU has closed with their bitmaps. */
enum job_step via_copy_deliver(struct via_copy *v, struct job *j)
{
	bool cancelled = atomic_load(&j->cancel) || job_expired(j);

	give_up_within(v, cancelled ? CANCELLED_MS : DELIVER_MS);
	if (v->owes)
		start(v, j, false);
	if (v->sender && !cancelled)
		job_advanced(j, program_progress_us(v->sender));
	if (v->sender && program_wait(v->sender, LOOK_MS) && !program_error(v->sender)) {
		snprintf(v->note, sizeof(v->note), DELIVERED);
		settle(v, j);
	}
	if (!v->owes) {
		if (strcmp(v->note, DELIVERED) != 0)
			turn_bitmap_mark(j, run_folder);
		date_handover(j);
		return job_finish(j, HV_OK, "%s", v->note);
	}
	if (has_failed(v))
		take_failure(v, RETRY_MS);
	if (atomic_load(&j->superseded) ||
	    (mono_ms() >= v->give_up_ms && (!v->sender || cancelled)))
		return job_finish(
		    j, HV_FAILED,
		    "the VM's last writes have not reached %s, so its former disks count: %s",
		    j->target_name, *v->why ? v->why : "cancelled");
	snprintf(j->progress, sizeof(j->progress), "sending the last writes");
	return job_wait(j, v->sender ? 1 : RETRY_MS);
}
