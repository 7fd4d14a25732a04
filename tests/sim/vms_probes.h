/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_probes.h - the direct lease in the rack. Nothing of it acts without --probes.
 *
 * I6  no direct lease begins after a working member has begun to count the host's deadline. Each
 *     rests on a majority of one node list, and no grant on an entry that is undone later.
 * I11 (--gray) no host with a running VM is reset or fenced while it exchanges packets with a majority.
 */
#ifndef HV_TESTS_SIM_VMS_PROBES_H
#define HV_TESTS_SIM_VMS_PROBES_H

#include "clusterd/fence/lease/binding.h"
#include "fence/departure.h"
#include "tests/sim/vms.h"

#define LATE_PROBES 64
#define WITNESS_STORAGES 2
#define LAST_HOST_SPEAKS 20 /* former releases keep no note, and their keeper opens no device */

/* A host's way to the disk witness. */
struct witness_round {
	struct witness_write {
		struct witness_reply *medium; /* NULL: none is under way */
		struct witness_request request;
	} write, late;
	struct witness_reply reply, local;
	uint64_t incarnation; /* of the clusterd that waits for the reply */
	uint64_t began_us, reply_us, won_us, hangs_until_us;
	unsigned fails_permille;
	bool slow, unmounted;
};

struct keeper {
	struct lease_orders orders; /* the board, which only a boot empties */
	struct lease lease;
	struct binding binding;	      /* on the board, too */
	struct rl_alone note;	      /* beside it */
	struct departures departures; /* beside it, too */
	struct witness_round round;
	uint64_t powers; /* when a story of vms_ties.c began */
	uint64_t hangs_until_us;
	bool has_dog;
	bool locked;			/* stopped between its check and its feed */
	unsigned loss_permille;		/* of its cable */
	uint32_t deaf_to;		/* bits of node ids */
	uint64_t worked_us;		/* its host was last seen as a working member */
	uint64_t granted_us[SIM_HOSTS]; /* when each host's latest grant came, by its own clock */
	uint64_t answered_us[STORAGES]; /* when its reader last had no read that waits */
	struct rl_entry granted_by;	/* the last applied entry when it last gave a grant back */
};
struct probes {
	struct keeper hosts[SIM_HOSTS];
	bool second_network; /* which no partition parts */
	bool only_rings_part;
	struct witness_reply media[WITNESS_STORAGES];
	Hv__Probe late[LATE_PROBES];
	uint64_t n_late;
	bool excused; /* a host without guests was given up, and has not been a member since */
};

void probes_setup(struct sim *s);
void probes_heal(struct sim *s);
void probes_power_off(struct sim *s, struct host *h); /* before its VMs are gone */
void probes_keeper_crashes(struct sim *s, struct host *h);
bool probes_lease_holds(struct sim *s, const struct host *h);
bool probes_is_witnessed(struct sim *s, const struct host *h);
bool probes_keeper_has_dog(struct sim *s, const struct host *h);
bool probes_keeper_gives_dog(struct sim *s, const struct host *h);
bool probes_keeper_has_lock(struct sim *s, const struct host *h);

/* As clusterd/fence/lease_acts.c. */
void mind_probes_list(struct mind *m);
void mind_probes_look(struct mind *m);
void mind_probes_writes(struct mind *m, const struct rl_write *w);
bool mind_probes_hears(struct mind *m, hv_node_id node);

/* vms_disk_witness.c, vms_ties.c */
void disk_witness_start(struct sim *s);
void disk_witness_add(struct sim *s, struct host *h); /* by commands on `h` */
void disk_witness_fault(struct sim *s, uint64_t for_us);
void mind_witness_look(struct mind *m);
void mind_witness_work(struct mind *m);
void mind_witness_feeds(struct mind *m, struct feeder_now *now);
uint32_t mind_witness_won(struct mind *m);
/* At the victim's deadline. False: it still writes. */
bool mind_witness_proves(struct mind *m, hv_node_id victim);
void ties_start(struct sim *s);

/* vms_last_host.c */
struct rl_alone mind_last_host_found(struct mind *m);
void mind_last_host_writes(struct mind *m);
void mind_last_host_look(struct mind *m);
bool last_host_feeds(struct sim *s, const struct host *h);
void last_host_check(struct sim *s, const struct host *h);

/* vms_gray.c */
void gray_start(struct sim *s);
void gray_judge_power_off(struct sim *s, const struct host *h);

/* vms_hung.c */
void hung_start(struct sim *s);
void hung_judge_end(struct sim *s, const struct host *h); /* it is given up, or goes off */
void hung_reader_looks(struct sim *s, const struct host *h, struct keeper *k);
enum lease_disks hung_disks_of(const struct sim *s, const struct keeper *k, int vm);

/* vms_marks.c */
void marks_start(struct sim *s);

#endif
