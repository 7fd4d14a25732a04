/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of a move that copy a disk and switch to the copy. For a running VM QEMU keeps a *mirror*:
 * it copies the whole chain and then each new write, until the *pivot*. A mirror outlives hypervisord
 * and libvirtd. If a file fails as its target it vanishes; on Ceph it waits. The guest goes on.
 * Of a disk with snapshots QEMU copies only the top, after vm-files has copied the rest.
 */
#include "base/clock.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/move/move_step.h"
#include "hypervisor/running/disk_tuning.h"
#include "hypervisor/running/original_call.h"
#include "hypervisor/snapshot/snapshot_step.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/moved_volume.h"

#include <stdio.h>
#include <string.h>

#define OUTRUN_US (10 * HV_US_PER_S)
#define ORIGINAL_LOOK_US (10 * HV_US_PER_S)

struct mirror {
	const Hv__MovedVolume *volume;
	bool on_old, on_new; /* the guest */
	bool copying, ready;
	bool aborted; /* no pivot can follow */
	virDomainBlockJobInfo job;
};

static bool is_mirrored(struct step *s)
{
	return s->domain && move_state_of(s)->volume->kind != HV__MOVED_VOLUME__KIND__SNAPSHOTS;
}

/* The disk is read after its job, because the job's end changes it. False: the step has failed. */
static bool look(struct step *s, struct mirror *ret)
{
	const Hv__MovedVolume *v = move_state_of(s)->volume;
	_cleanup_doc_ xmlDocPtr live = NULL;
	xmlNodePtr disk, mirror;
	int jobs;

	*ret = (struct mirror){.volume = v};
	if (!is_mirrored(s))
		return true;
	jobs = virDomainGetBlockJobInfo(s->domain, v->device, &ret->job, 0);
	live = pool_disks_resolved(change_read_live(s->domain));
	disk = device_find(live, v->device);
	if (!live || (disk && jobs < 0)) {
		job_finish(s->job, HV_HYPERVISOR, "libvirt does not tell the state of %s",
			   v->device);
		return false;
	}
	mirror = tree_child(disk, "mirror");
	ret->on_old = strcmp(device_source(disk), v->from) == 0;
	ret->on_new = strcmp(device_source(disk), v->to) == 0;
	ret->copying = jobs > 0 && strcmp(device_source(mirror), v->to) == 0;
	ret->ready = ret->copying && tree_is(mirror, NULL, "ready", "yes");
	ret->aborted = ret->copying && ret->on_old && tree_is(mirror, NULL, "ready", "abort");
	return true;
}

/* Is QEMU on the volume that libvirt names? A new file's name is unique from its folder on. */
static bool confirm(struct step *s, const struct mirror *m)
{
	const char *to = m->volume->to;
	const char *name =
	    *to == '/' ? to + strlen(move_state_of(s)->move->place) + 1 : basename(to);

	return !is_mirrored(s) || snapshot_confirm_name(s, name, m->on_new);
}

static enum job_step target_failed(struct step *s)
{
	const struct move_state *state = move_state_of(s);

	return job_finish(
	    s->job, HV_IO,
	    "QEMU has given up the copy of %s: check that %s has free space, and that "
	    "both storages work",
	    state->volume->device, state->move->place);
}

/* Shows why the mirror stands still, if the storage is the cause. */
static void show_progress(struct step *s, const char *doing)
{
	struct move_state *state = move_state_of(s);

	if (state->target)
		state->calls->watch(&state->pool, state->target);
	snprintf(s->job->progress, sizeof(s->job->progress), "%s %.32s%s%.400s", doing,
		 state->volume->device, *state->pool.fault ? ", which waits: " : "",
		 state->pool.fault);
}

/* ---- copy */

/* NULL: the running disk does not lie on the listed layers. */
static char *target_xml(const struct step *s, const Hv__MovedVolume *v)
{
	bool shallow = moved_base(v, v->from);
	_cleanup_free_ char *live = shallow ? live_xml(s->domain, 0) : NULL;
	_cleanup_doc_ xmlDocPtr to = tree_read(v->to_disk),
				domain = tree_read(shallow ? live : s->xml);
	xmlNodePtr target = xmlDocGetRootElement(to), disk = device_find(domain, v->device);

	if (!shallow)
		disk_tuning_apply_to_copy(target, disk);
	else if (!move_xml_put_on_layers(target, disk, v))
		return NULL;
	return tree_text(target);
}

/*
 * libvirt must make a new top itself. It opens a reused one without its base until the pivot, and a
 * blocking write of less than a cluster would then get zeros around it.
 */
static unsigned flags_of(const struct move_state *state)
{
	return VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB |
	       (moved_base(state->volume, state->volume->from) ? VIR_DOMAIN_BLOCK_COPY_SHALLOW
							       : VIR_DOMAIN_BLOCK_COPY_REUSE_EXT) |
	       (state->blocking ? VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES : 0);
}

/* False: the job has failed. */
static bool open_target(struct step *s, const Hv__MovedVolume *v, char **xml)
{
	_cleanup_doc_ xmlDocPtr live = change_read_live(s->domain), to = tree_read(*xml);
	struct coming_writes copy = {.path = v->to,
				     .format = tree_get(xmlDocGetRootElement(to), "driver", "type"),
				     .from = device_find(live, v->device),
				     .with_bases = !moved_base(v, v->from)};
	virDomainBlockInfo info;

	if (virDomainGetBlockInfo(s->domain, v->device, &info, 0) == 0)
		copy.disk_bytes = info.capacity;
	return host_open_xml(OPENING(s->job, s->v), xml) && host_prepare_writes(s->job, &copy);
}

static enum job_step begin_mirror(struct step *s)
{
	struct move_state *state = move_state_of(s);
	virTypedParameter limit = {.field = VIR_DOMAIN_BLOCK_COPY_BANDWIDTH,
				   .type = VIR_TYPED_PARAM_ULLONG,
				   .value.ul = state->move->bytes_per_s};
	_cleanup_free_ char *xml = NULL;
	enum job_step instead;

	if (!move_run(s, "move-make", &instead))
		return instead;
	xml = target_xml(s, state->volume);
	if (!xml)
		return job_finish(s->job, HV_REFUSED,
				  "%s does not run on the files of its snapshots: stop the VM, and "
				  "repeat the command",
				  state->volume->device);
	if (!open_target(s, state->volume, &xml))
		return JOB_DONE;
	state->asked = true;
	state->replaced = false;
	job_next_phase(s->job);
	if (virDomainBlockCopy(s->domain, state->volume->device, xml, &limit, 1, flags_of(state)) !=
	    0)
		return step_libvirt_failed(s, "beginning the copy");
	return job_wait(s->job, MOVE_POLL_MS);
}

/*
 * A blocking mirror always ends, but its guest hangs with the target. QEMU before 8.2 cannot change the
 * mode without beginning again. So that waits until the first mirror has copied twice its data.
 */
static bool is_outrun(struct move_state *state, const virDomainBlockJobInfo *job)
{
	if (!job->cur || state->blocking)
		return false;
	if (!state->first_total) {
		state->first_total = job->end;
		stall_begin(&state->behind, mono_us());
	}
	stall_note(&state->behind, job->end - job->cur, mono_us());
	return job->cur / 2 > state->first_total &&
	       stall_lasted_us(&state->behind, mono_us()) > OUTRUN_US;
}

/*
 * A copy of a changed original would make its damage permanent. During the copy only a change ends the
 * step; `at_end` any doubt does. False: the job has failed.
 */
static bool original_is_unchanged(struct step *s, bool at_end)
{
	struct move_state *state = move_state_of(s);
	_cleanup_free_ char *xml = NULL, *why = NULL;
	_cleanup_doc_ xmlDocPtr doc = NULL;
	enum hv_rc rc;

	if (!at_end && mono_us() < state->original_us + ORIGINAL_LOOK_US)
		return true;
	state->original_us = mono_us();
	doc = tree_read(s->xml);
	if (!original_of(device_find(doc, state->volume->device)).file)
		return true;
	xml = hv_xstrdup(s->xml);
	rc = originals_prepare(&xml, &why);
	if (rc == HV_OK || (!at_end && rc != HV_CORRUPT))
		return true;
	job_finish(s->job, rc == HV_TIMEOUT ? HV_IO : rc, "%s", why);
	return false;
}

static enum job_step watch_mirror(struct step *s, const struct mirror *m)
{
	struct move_state *state = move_state_of(s);

	if (!original_is_unchanged(s, false))
		return JOB_DONE;
	if (!s->task->want_paused)
		host_resume_grown(s->domain);
	if (is_outrun(state, &m->job))
		state->blocking = state->replaced = true;
	if (state->replaced && !m->aborted)
		virDomainBlockJobAbort(s->domain, m->volume->device,
				       VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
	/* Until then each copied byte is progress. */
	job_remainder(s->job, (state->blocking ? m->job.end : UINT64_MAX) - m->job.cur);
	s->job->permille = m->job.end ? (uint32_t)(m->job.cur * 1000 / m->job.end) : 0;
	show_progress(s, state->blocking ? "slowing the guest's writes to move" : "moving");
	if (state->pool.full)
		return job_finish(s->job, HV_IO, "%s", state->pool.fault);
	if (!state->target && room_watch_poll(&state->folder, state->move->place, ROOM_ORDINARY))
		return job_finish(s->job, HV_IO, "%s", state->folder.lack);
	return job_wait(s->job, 2 * MOVE_POLL_MS);
}

enum job_step move_copy_step(struct step *s)
{
	struct move_state *state = move_state_of(s);
	enum job_step instead;
	struct mirror m;

	/* In one step, so that the VM cannot run between the copy and the switch. */
	if (!is_mirrored(s))
		return move_run(s, "move-make", &instead) ? move_switched(s) : instead;
	if (state->program)
		return begin_mirror(s);
	if (step_cancelled(s))
		return job_finish(s->job, HV_CANCELLED, "cancelled");
	if (!look(s, &m))
		return JOB_DONE;
	if ((m.ready && !state->replaced) || m.on_new)
		return m.on_new || original_is_unchanged(s, true) ? step_done(s) : JOB_DONE;
	if (!m.on_old)
		return job_finish(s->job, HV_REFUSED,
				  "%s cannot move in this run of the VM: stop the VM, and repeat "
				  "the command",
				  m.volume->device);
	if (m.copying)
		return watch_mirror(s, &m);
	return state->asked && !state->replaced ? target_failed(s) : begin_mirror(s);
}

/* ---- switch, abort */

enum job_step move_switch_step(struct step *s)
{
	struct mirror m;

	if (!look(s, &m))
		return JOB_DONE;
	if (m.on_new && !host_name_bases(s->domain, m.volume->device))
		return step_libvirt_failed(s, "naming the copy's backing file");
	if (m.on_new)
		return confirm(s, &m) ? move_switched(s) : JOB_DONE;
	if (!m.copying)
		return target_failed(s);
	if (!m.ready) /* an earlier pivot is under way */
		return job_wait(s->job, MOVE_POLL_MS);
	/* The guest was resumed from outside. The brain must hear so, or it would leave it paused. */
	if (s->task->want_paused && s->job->observed == HV__OBSERVED__OBSERVED_RUNNING) {
		step_set_next(s, "move-copy");
		return step_done(s);
	}
	/* The limit would prolong the pause. */
	if (move_state_of(s)->move->bytes_per_s)
		virDomainBlockJobSetSpeed(s->domain, m.volume->device, 0, 0);
	if (virDomainSuspend(s->domain) != 0 ||
	    virDomainBlockJobAbort(s->domain, m.volume->device, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) !=
		0)
		return step_libvirt_failed(s, "switching to the copy");
	return job_wait(s->job, 1);
}

/* QEMU ends a mirror only after its writes, and those wait for room, as do all guests on the pool. */
static void give_room_back(struct move_state *state)
{
	if (!state->pool.full || (state->program && !program_wait(state->program, 0)))
		return;
	program_free(state->program);
	state->program = state->calls->start_by_way(VOLUME_DROP_DATA, state->target);
	state->pool.full = false; /* until the next probe */
}

enum job_step move_abort_step(struct step *s)
{
	struct mirror m;

	if (!look(s, &m))
		return JOB_DONE;
	if (m.copying) {
		show_progress(s, "giving up the copy of");
		if (m.aborted)
			give_room_back(move_state_of(s));
		virDomainBlockJobAbort(s->domain, m.volume->device,
				       VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
		return job_wait(s->job, MOVE_POLL_MS);
	}
	if (!m.on_new)
		return confirm(s, &m) ? snapshot_resume_step(s) : JOB_DONE;
	/* The pivot has happened after all: the guest stays paused until the definition follows. */
	step_set_next(s, "move-switch");
	return step_done(s);
}
