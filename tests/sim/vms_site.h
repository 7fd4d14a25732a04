/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vms_site.h - shutdowns of the site in the simulator (option --site). */
#ifndef HV_TESTS_SIM_VMS_SITE_H
#define HV_TESTS_SIM_VMS_SITE_H

#include "clusterd/maintenance/going_down.h"
#include "tests/sim/sim.h"

/* Of one process. */
struct mind_site {
	struct going_down *going; /* NULL without --site */
	uint64_t due_us;	  /* host's clock */
	uint64_t began_us;	  /* when systemd told it to end; 0: it has not */
};
struct site_world {
	uint64_t order_index, order_us; /* the latest `shutdown`, and when it was first applied */
};

/* Shutdowns are all that happens to hosts and their network. */
static inline bool vms_site_is_calm(const struct sim *s)
{
	return s->options->site && s->options->calm && !s->options->witness && !s->options->law;
}

struct mind;
void vms_site_setup(struct sim *s);
void vms_site_systemd_stops(struct sim *s, struct host *h, uint64_t reboot);
void mind_site_goodbye(struct mind *m); /* as clusterd that is told to end */
void mind_site_start(struct mind *m, const char *boot_id);
void mind_site_applied(struct mind *m, uint64_t index, const Hv__Event *ev);
void mind_site_look(struct mind *m); /* when all is settled */
/* The cluster that a process begins with. */
struct cluster *vms_site_new_cluster(const struct sim *s);

#endif
