/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The executor's releases of NFS locks (resource/controller/fence/nfs_release.h).
 *
 * Unlike a fence job, a release is kept while the node has no quorum. Its result may be on the way,
 * and a second call must not run when that ends the operation.
 */
#include "clusterd/jobs/executor_priv.h"

#include "clusterd/process/logging.h"
#include "hypervisor/definition/places.h"
#include "hypervisor/storage/pool_place.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/controller/fence/nfs_release.h"

#define FIRST_DISK 3 /* among the program's arguments */

static void on_ended(void *user, int status, const char *output)
{
	struct job *j = user;

	j->release = NULL;
	executor_job_done(j, status == 0 ? HV_OK : HV_FAILED, output,
			  HV__OBSERVED__OBSERVED_UNKNOWN);
	log_notice("op %llu: %s of node %u: %s", (unsigned long long)j->id, op_kind_name(j->kind),
		   j->victim, j->text);
	j->owner->ops.wake(j->owner->user);
}

/* Malloc'ed. NULL: it is not on the release's server. */
static char *disk_path(const struct cluster *c, const struct operation *op, const struct kept *k)
{
	_cleanup_free_ char *place = kept_place(k);

	if (k->kind != KEPT_DISK || k->use != KEPT_OWN || k->detached || !place ||
	    !nfs_mounts_from(cluster_storage_of(c, place), op->node, op->device))
		return NULL;
	return *k->pool ? pool_volume_path(k->pool, k->path) : hv_xstrdup(k->path);
}

/* A disk that only the lost host can have locked. */
static char *first_disk(const struct cluster *c, const struct operation *op, const struct vm *vm)
{
	_cleanup_kept_ struct kept_list kept = {0};
	char *path = NULL;

	kept_read(vm->xml->data, vm->xml->len, &kept);
	if (vm->changes)
		kept_read_changes(vm->changes->data, vm->changes->len, &kept);
	for (size_t i = 0; i < kept.count && !path; i++)
		path = disk_path(c, op, &kept.at[i]);
	return path;
}

static void start(struct job *j, const struct cluster *c, const struct operation *op)
{
	char *args[HOST_CONTROL_WORDS + 1] = {"release", op->device, op->nfs_client};
	size_t count = FIRST_DISK;

	for (size_t i = 0; i < cluster_vm_count(c) && count < HOST_CONTROL_WORDS; i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		args[count] = nfs_release_is_for(c, op, vm) ? first_disk(c, op, vm) : NULL;
		count += args[count] != NULL;
	}
	j->phase = PHASE_RUNNING;
	j->release =
	    host_program_start(j->owner->loop, NFS_PROGRAM, (const char *const *)args, on_ended, j);
	while (count > FIRST_DISK)
		free(args[--count]);
}

void executor_look_at_release(struct job *j, const struct cluster *c, const struct operation *op)
{
	if (op->cancel && j->phase != PHASE_DONE) {
		host_control_cancel(steal_ptr(j->release));
		executor_job_done(j, HV_CANCELLED, NULL, HV__OBSERVED__OBSERVED_UNKNOWN);
	} else if (j->phase == PHASE_WAITING && !op->deadline_us) {
		/* The proof is old: somebody may have started guests there by hand. */
		executor_job_done(j, HV_TIMEOUT, "it is too late to call it",
				  HV__OBSERVED__OBSERVED_UNKNOWN);
	} else if (j->phase == PHASE_WAITING && !cluster_barrier(c)) {
		start(j, c, op);
	}
}
