/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_load.h - guests that use CPU and memory, measured by clusterd's own load_mirror and moved by
 * its balancer. With --balance administrators turn balance on, and loads change among the faults.
 */
#ifndef HV_TESTS_SIM_VMS_LOAD_H
#define HV_TESTS_SIM_VMS_LOAD_H

#include "clusterd/background/balancer.h"
#include "clusterd/mirrors/load_mirror.h"
#include "tests/sim/vms_host.h"

struct sim_loads {
	uint32_t cpu[VMS], mib[VMS];
	unsigned noise_percent; /* each sample is off by up to this, and each minute as well */
	uint64_t interval_us;	/* of samples; 0: there are none */
};

struct mind_load {
	struct load_mirror mirror;
	struct balancer balancer;
	Hv__BalancePlan *plan; /* that the forecast's thread is about to deliver */
};

void vms_load_setup(struct sim *s);
void vms_load_measure(struct sim *s, uint64_t interval_us);
void mind_load_look(struct mind *m); /* when all is settled */
void mind_load_free(struct mind *m);
/* An operation that this entry has begun: no move for balance at a bad time. */
void vms_load_begun(struct mind *m, uint64_t index, const struct operation *op);

/* spread_cases.c: hvsim spread. Returns the exit status. */
int spread_cases(uint64_t first, uint64_t last, unsigned hours, FILE *trace);

#endif
