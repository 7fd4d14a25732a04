/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/move_job.h"

#include "hypervisor/definition/originals.h"
#include "proto/compat.pb-c.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"

#include <string.h>

/* The address that the target has reported (hypervisor/migration/addresses.h), else its name. */
char *migration_uri(const struct node *target, bool tls)
{
	const char *address = tls ? target->setup.tls_address : target->setup.tcp_address;
	const char *host = address && *address ? address : target->name;

	return hv_xasprintf(strchr(host, ':') ? "qemu+%s://[%s]/system" : "qemu+%s://%s/system",
			    tls ? "tls" : "tcp", host);
}

bool move_job_fill(const struct cluster *c, const struct vm *vm, const struct operation *op,
		   Hv__HvJob *job)
{
	const struct vm_saved *saved = &vm->saved;

	job->check_target = cluster_node(c, op->target) && gate_open(c, GATE_OBSTACLES);
	job->restarts = job->check_target && (op->kind == OP_VM_STOP || (op->flags & OP_F_OFFLINE));
	job->set_clock = op->kind == OP_VM_RESUME && saved->set_clock;
	if (op->kind == OP_VM_START && saved->file)
		job->memory_file = saved->file;
	if (op->kind == OP_VM_SAVE && saved->leftover)
		job->memory_file = saved->leftover;
	if ((op->kind == OP_VM_START || op->kind == OP_VM_RESUME) && saved->leftover)
		job->leftover = saved->leftover;
	if (op->kind == OP_VM_MIGRATE && vm->xml &&
	    originals_mentioned(vm->xml->data, vm->xml->len))
		return true; /* for originals_migration_obstacle() */
	return op->kind == OP_VM_START || job->restarts || *job->memory_file || *job->leftover;
}

/* libvirtd's addresses come first, because qemu.conf may name the migration network, too. */
static char *ring_address(const struct node *n)
{
	if (*n->setup.tls_address)
		return n->setup.tls_address;
	return *n->setup.tcp_address ? n->setup.tcp_address : n->setup.memory_address;
}

bool move_job_terms(const struct cluster *c, const struct vm *vm, const struct operation *op,
		    Hv__MigrationTerms *terms)
{
	const struct node *target = cluster_node(c, op->target);
	_cleanup_free_ char *address = NULL;

	terms->mib_per_s = migration_mib_per_s(c);
	if (!vm || !target || op->kind != OP_VM_MIGRATE)
		return op->kind == OP_TASK_STEP;
	address = migration_address(c, vm->node, target->id);
	terms->own_network = address != NULL;
	terms->max_pause_ms = vm->max_pause_ms ? vm->max_pause_ms : VM_MAX_PAUSE_MS;
	terms->gives_up = gate_open(c, GATE_BUSY_GUEST);
	if (!target->setup.hook)
		return true;
	terms->target_machines = target->setup.machines;
	terms->target_tls12_file = target->setup.tls12_file;
	terms->fallback_address = ring_address(target);
	return true;
}

/* The host to which the operation takes a stopped VM's local disks, or NULL. */
static const struct node *carried_to(const struct cluster *c, const Hv__HvTask *task)
{
	_cleanup_message_ Hv__CarryTask *carry = NULL;

	if (task && strcmp(task->kind, "carry") == 0)
		carry = message_unpack(&hv__carry_task__descriptor, task->data);
	return carry ? cluster_node_by_name(c, carry->target) : NULL;
}

char *move_job_address(const struct cluster *c, const struct operation *op, const Hv__HvTask *task)
{
	const struct node *keeper = carried_to(c, task), *target = cluster_node(c, op->target);
	char *address = migration_address(c, op->node, keeper ? keeper->id : op->target);

	if (address)
		return address;
	return hv_xstrdup(!keeper && target && target->setup.hook ? target->setup.memory_address
								  : "");
}
