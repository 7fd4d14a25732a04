/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_fitness.h - hosts that cannot start some VMs (--fitness), reported by clusterd's own
 * fitness_mirror. Verdicts come late. Of some VMs all hosts say wrongly, and for good, that they
 * cannot start them; those must run nevertheless.
 */
#ifndef HV_TESTS_SIM_VMS_FITNESS_H
#define HV_TESTS_SIM_VMS_FITNESS_H

#include "clusterd/mirrors/fitness_mirror.h"
#include "resource/placement/fitness.h"
#include "tests/sim/vms_host.h"

/* Bit k stands for VM k. */
struct world_fitness {
	uint64_t unable[SIM_HOSTS], misjudged;
};
struct mind_fitness {
	struct fitness_mirror *mirror; /* NULL without the option */
	uint64_t due_us;	       /* host's clock */
	uint64_t serial[VMS];	       /* of the definitions that hypervisord has; 0: none */
	bool untaken;
};

struct mind;
void mind_fitness_start(struct mind *m);
void mind_fitness_look(struct mind *m, bool current);
bool vms_unable(struct sim *s, hv_node_id host, int k);
void vms_fitness_step(struct sim *s);
void vms_fitness_heal(struct sim *s);
void vms_fitness_check(struct mind *m, uint64_t index, const struct operation *op);
/* True: `buf` says why the state is not yet what the hosts see. */
bool vms_fitness_wrong(struct sim *s, const struct cluster *c, char *buf, size_t size);

#endif
