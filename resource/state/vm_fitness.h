/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_fitness.h - the hosts' verdicts on a VM's next definition: can they start it?
 *
 * PURE. Verdicts are about one definition, and count only while the VM has it. Sets of hosts are bit
 * masks (node->fitness_bit), and hosts with the same obstacle share its text. So a VM that all hosts
 * can start takes a few bytes. placement/fitness.h says what follows from the verdicts.
 */
#ifndef HV_RESOURCE_STATE_VM_FITNESS_H
#define HV_RESOURCE_STATE_VM_FITNESS_H

#include "base/base.h"
#include "proto/code_list.h"

struct unfit_hosts {
	uint32_t hosts;
	char *obstacle; /* "bridge br7 does not exist" */
	struct unmet unmet;
};

struct vm_fitness {
	uint64_t definition; /* vm_definition() of what was checked */
	uint32_t checked;    /* the hosts that have given a verdict */
	struct unfit_hosts *unfit;
	size_t n_unfit;
	uint32_t disk_places;  /* bit N: the VM writes to a disk in vm->storage[N] */
	uint32_t disk_host;    /* has got its local disks since it ran last; 0: its last host has */
	uint32_t guessed_host; /* became `disk_host` only by a first start without an answer */
	char *devices; /* of hosts, with which it has run (proto/device_models.h); NULL: none */
	uint32_t named_host; /* by the latest `vm start`, until the VM runs */
};

/* The running guest's way to its networks (controller/uplink_loss.h). */
struct vm_uplink {
	char *fault;	  /* on its present host; NULL: it has none */
	uint32_t moves;	  /* away from a fault, in a row */
	uint64_t rest_us; /* the brake: no further move before then */
};

struct cluster;
struct node;
struct vm;

/* Identifies the definition of the VM's next start. */
uint64_t vm_definition(const struct vm *vm);
/* The host's obstacle; "": it has none; NULL: it has not checked the present definition. */
const char *vm_verdict(const struct vm *vm, const struct node *n);
/* The same as codes; all 0: it has no obstacle, or that came without codes. */
struct unmet vm_verdict_unmet(const struct vm *vm, const struct node *n);
/* False also for a host that has not checked. */
bool vm_verdict_has(const struct vm *vm, const struct node *n, enum code code);
/* Have both hosts the same obstacles, in whatever words? */
bool vm_verdicts_agree(const struct vm *vm, const struct node *a, const struct node *b);
/* Of the present definition; `obstacle` as above. */
void vm_set_verdict(struct cluster *c, struct vm *vm, struct node *n, const char *obstacle,
		    struct unmet unmet);
void verdicts_forget_node(struct cluster *c, struct node *n);
/* The verdicts were about the former models, and end with them. */
void vm_set_devices(struct cluster *c, struct vm *vm, const char *models);

#endif
