/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node.h - a host and its fence devices in the replicated state (cluster.h). PURE. */
#ifndef HV_RESOURCE_STATE_NODE_H
#define HV_RESOURCE_STATE_NODE_H

#include "base/base.h"
#include "fence/timing.h"
#include "proto/ids.h"
#include "resource/state/reason.h"
#include "resource/state/set.h"
#include "resource/state/site.h"

#define NODE_STATE_LIST(X)                                                                         \
	X(OFFLINE, "offline",                                                                      \
	  "not a member; no VM of the cluster can run there (never seen, left cleanly, or proven " \
	  "off)")                                                                                  \
	X(JOINING, "joining", "a member that has not yet reported what it runs")                   \
	X(ONLINE, "online", "a member that may run VMs")                                           \
	X(MANAGER_DOWN, "manager-down",                                                            \
	  "no member, but corosync sees the host or its probes are heard: its VMs are left alone " \
	  "while they work, or for a grace period")                                                \
	X(LOST, "lost",                                                                            \
	  "gone, and not proven off: its VMs start elsewhere only after it is fenced")             \
	X(FENCING, "fencing", "lost, and a fence device is at work")
enum node_state {
#define X(name, text, meaning) NODE_##name,
	NODE_STATE_LIST(X)
#undef X
};
enum node_admin { NODE_ACTIVE, NODE_DRAINING, NODE_MAINTENANCE };
/* Announced: the host is about to go down on purpose. */
enum node_leaving { NODE_STAYS, NODE_SHUTS_DOWN, NODE_REBOOTS };

struct option {
	char *key, *value;
};
/* The latest test of a device by this node. */
struct fence_path {
	hv_node_id node;
	uint32_t rc;
	uint64_t wall_ms;
};
/* The latest clear answer of a device about its host while that was a member (fence_trust.h). */
enum fence_said {
	SAID_UNKNOWN, /* not asked since GATE_FENCE_TRUST opened: it counts, as before */
	SAID_NOTHING, /* it is new */
	SAID_ON,
	SAID_OFF, /* although the host lived: it is another host's device */
};
struct fence_device {
	char *name, *agent;
	uint32_t level, timeout_s;
	uint32_t delay_s, delay_random_s; /* waited before it is used */
	bool shared;			  /* of several hosts: it does one thing at a time */
	bool waited;   /* its success says that time has passed, not that the node was seen off */
	bool unfence;  /* is to be told `on` before the node gets VMs */
	bool unfenced; /* was, since the node booted or was fenced last */
	struct option options[HV_MAX_DEVICE_OPTIONS];
	size_t n_options;
	struct option secrets[HV_MAX_DEVICE_OPTIONS]; /* never in any output, dump or journal */
	size_t n_secrets;
	bool tested;
	uint32_t test_rc;
	uint64_t test_wall_ms;
	char *test_text;
	uint64_t test_us;		       /* when its latest self-test was begun */
	uint32_t test_round;		       /* of its self-tests: who runs the next */
	struct fence_path paths[HV_MAX_NODES]; /* ascending node */
	size_t n_paths;
	enum fence_said said;
	bool off_heard;	   /* it said "off", and its host is asked whether it lives */
	uint64_t said_us;  /* when it said "on" last */
	hv_node_id doubt;  /* the member that vanished while the device was at work, 0: none */
	bool unsure;	   /* that member is off now, perhaps by this device */
	hv_node_id other;  /* it says that it is in the machine of this node, 0: it does not */
	bool same_uuid;	   /* the device has told its host's UUID */
	bool named_victim; /* the same in the present pass of a fence through its level */
	bool took_host;	   /* its level has switched the running host off */
};

/* A folder or device that VMs' disks are in, and that cannot be used on a node. */
struct storage_fault {
	char *path, *text;
	bool hangs; /* it does not answer, else with errors */
	bool lasts; /* for a minute */
};

/* A lasting danger that the host has reported: a Condition of proto/log.proto. */
struct condition {
	char *code, *severity, *unprotects, *text, *remedy;
	char **vms;
	size_t n_vms;
};

enum drill_way { WAY_DEVICE = 1, WAY_WATCHDOG = 2 };

/* A host's report on its own configuration: sentences for people, "" where all is well. */
struct host_setup {
	char *hook, *certificate;	  /* NULL: it has not said */
	char *disk_lock, *disk_lock_text; /* its lock manager; what is wrong with that */
	char *tls_address, *tcp_address;  /* of its libvirtd; "": its name leads there */
	char *memory_address;		  /* of its QEMUs, for migrations; "": libvirt tells it */
	char *tls12_file;		  /* for migrations on one connection */
	char *addresses;		  /* (migration_link.h) */
	char *host_uuid;		  /* of its libvirt */
	char *unknown_names;		  /* of other nodes, with a space between them */
	char *listener;			  /* why its libvirtd takes no connections by TLS */
	char *cpu_models, *cpu_features;  /* (cluster_cpu.h) */
	char *address_bits;
	char *cpu_vendor, *cpu_flags, *cpu_offers; /* "" before GATE_CPU_VENDOR */
	char *machines;				   /* QEMU's machine types */
	char *uncopied_vms, *uncopied_text;	   /* VMs whose firmware copy fails; the cause */
	char *lacking_networks;			   /* named ones (network.h), and why */
	uint32_t codes, lacking_at;		   /* as in HostSetup; 0 before GATE_CODES */
};
/* The texts of a host_setup, each with its greatest length. */
#define HOST_SETUP_TEXTS(X)                                                                        \
	X(hook, HV_TEXT_MAX)                                                                       \
	X(certificate, HV_TEXT_MAX)                                                                \
	X(disk_lock, HV_NAME_MAX)                                                                  \
	X(disk_lock_text, HV_TEXT_MAX)                                                             \
	X(tls_address, HV_NAME_MAX)                                                                \
	X(tcp_address, HV_NAME_MAX)                                                                \
	X(memory_address, HV_NAME_MAX)                                                             \
	X(tls12_file, HV_NAME_MAX)                                                                 \
	X(addresses, HV_OPTION_MAX)                                                                \
	X(host_uuid, HV_NAME_MAX)                                                                  \
	X(unknown_names, HV_TEXT_MAX)                                                              \
	X(cpu_models, HV_OPTION_MAX)                                                               \
	X(cpu_features, HV_TEXT_MAX)                                                               \
	X(cpu_vendor, HV_NAME_MAX)                                                                 \
	X(cpu_flags, HV_CPU_LIST_MAX)                                                              \
	X(cpu_offers, HV_CPU_LIST_MAX)                                                             \
	X(address_bits, HV_NAME_MAX)                                                               \
	X(machines, HV_OPTION_MAX)                                                                 \
	X(uncopied_vms, HV_OPTION_MAX)                                                             \
	X(uncopied_text, HV_TEXT_MAX)                                                              \
	X(lacking_networks, HV_TEXT_MAX)                                                           \
	X(listener, HV_TEXT_MAX)

/* The kind of pages that a VM's memory is made of. Stored as numbers. */
enum vm_pages {
	PAGES_UNKNOWN, /* it was added before that was asked */
	PAGES_SMALL,
	PAGES_HUGE,
	PAGES_COUNT
};

/* Units of a named device, or MiB of huge pages of one size (stock.h). */
struct stock {
	uint32_t kind;
	int32_t amount;
};

/* A node that is no member, and whose probes are heard (apart.h). */
struct apart {
	bool leased;	      /* it has not been given up, so it may feed its watchdog */
	bool spared;	      /* MANAGER_DOWN for as long as its guests work */
	uint32_t turn;	      /* chooses the member that listens */
	uint32_t hearing;     /* that member's latest word: a Hearing of proto/log.proto */
	uint32_t silent;      /* members in a row that do not hear it, */
	uint32_t off_links;   /* and those that do only by another network */
	uint64_t idle_us;     /* since when nothing speaks for sparing it; 0: something does */
	uint64_t given_up_us; /* by an entry of its own; 0: by the view, or not at all */
};

struct node {
	hv_node_id id;
	char *name; /* "node7" until the node list told us */
	uint32_t votes;
	bool configured; /* in corosync's nodelist */
	char *zone;	 /* (zone.h); NULL: none */
	enum node_state state;
	enum node_admin admin;
	uint64_t since_us;    /* of this state */
	uint64_t deadline_us; /* MANAGER_DOWN: grace ends; LOST: the fence is tried again */
	char *boot_id;
	uint64_t incarnation; /* of its clusterd, from the view */
	uint32_t feature;     /* the highest level that it spoke, from the view (level.h) */
	char *version;	      /* of its clusterd, for people; NULL: it has not said */
	uint64_t mem_mib;
	uint64_t huge_mib;	 /* of mem_mib: reserved for huge pages */
	bool memory_warned;	 /* the journal has said that it is short of memory */
	uint32_t other_load_mib; /* of mem_mib: taken by other programs (vm_load.h) */
	uint32_t cpus;
	struct stock *stock; /* as the host has reported it */
	size_t n_stock;
	uint32_t default_page_kib; /* 0: it has not reported its stock */
	bool inventory_known, hypervisor_ok;
	char *health_text;
	uint64_t
	    log_lost_us; /* since when its disk does not take the log (log_loss.h), 0: it does */
	struct storage_fault *bad_storage; /* ascending path (storage.h) */
	size_t n_bad_storage;
	char *storage_boot;   /* the boot in which it has shown storages (storage.h); NULL: never */
	uint32_t fitness_bit; /* stands for it in vm->fitness; 0: it has given no verdict yet */
	struct host_setup setup; /* (setup.h) */
	bool barrier;		 /* lost member of a reduced-quorum epoch, not yet proven off */
	uint64_t seen_incarnation, seen_seq; /* highest event of this proposer that was applied */
	struct fence_device *devices[HV_MAX_FENCE_DEVICES];
	size_t n_devices;
	uint32_t fence_attempt;		    /* attempts since it was lost */
	uint32_t fence_level, fence_device; /* where its fencing stands (fence/fence_plan.h) */
	hv_op_id fence_op, drain_op;
	uint64_t fence_began_us;   /* of the first attempt */
	uint64_t fence_took_us;	   /* from there to the latest proof by a device; 0: not known */
	uint32_t drain_deaths;	   /* guests that have died during its drain */
	char *drain_dead;	   /* the VM of the first; NULL: none */
	uint64_t link_bytes_per_s; /* as its latest long migration has measured it; 0: none has */
	enum node_leaving leaving;
	bool boot_expected;   /* announced, or fenced by a device (node_reset.h) */
	hv_op_id leaving_op;  /* what the announcer waits for, 0 none */
	bool frozen;	      /* its VMs wait for its return (setting node_shutdown) */
	bool fence_wanted;    /* is fenced although it is a member */
	bool fence_forced;    /* an administrator asked for it: no brake holds it */
	bool fence_delayed;   /* the delay of the device that is next has been waited for */
	bool braked;	      /* LOST: not fenced yet (fence_window.h) */
	bool waited_only;     /* LOST: fenced, but only by devices that wait and do not see */
	uint32_t seen_levels; /* bit N: level N demands to have seen it off (fencing.h) */
	struct timing watch;  /* its watchdog, as it said (watchdog.h); all 0: none */
	bool both_go_on;      /* and feeds it without the others, too: time proves nothing */
	uint32_t witness;     /* the disk witness that it is bound to (fence/witness.h); 0: none */
	uint64_t away_index, away_us; /* since the view of this entry it is no member; 0: it is one
				       */
	uint64_t fences_us[8];	      /* latest proven fences, for the brakes */
	size_t n_fences;
	bool found_off; /* its latest fence found it off already */
	/* When the journal last said that it is not fenced (member_fence.h); 0: never. */
	uint64_t spared_us;
	/* Until then it is not fenced for its storage (storage_loss.h). */
	uint64_t storage_grace_us;
	bool quarantined;	/* holds no VMs before it is released */
	uint64_t quarantine_us; /* when that is over, 0: for ever */
	hv_op_id unfence_op;	/* a device of it is being told `on` */
	uint64_t unfence_us;	/* when that is tried again, 0 at once */
	uint32_t unfence_tries;
	uint64_t
	    unobserved_ms; /* the cluster was down, and the node's VMs are not accounted for yet */
	char **alert_programs; /* installed there (alert.h) */
	size_t n_alert_programs;
	struct condition *conditions; /* (node_condition.h) */
	size_t n_conditions;
	struct reason reason;
	uint64_t origin_ms; /* by its own clock (calendar.h); 0: not known */
	bool clock_wrong;
	struct apart apart;
	/* The entry that removed a VM of this node, which may not know that (whereabouts.h); 0: none. */
	uint64_t disowned_index;
	bool bad_link;	    /* it has that condition, so VMs migrate away and not to it */
	bool blocks_growth; /* its VMs leave, and it is to be fenced (lun_blocker.h) */
	/* as a client of NFS (nfs_release.h) */
	char *nfs_client;      /* the first name that it has reported in this boot; NULL: none */
	bool nfs_uncertain;    /* a server may know it by another name */
	bool nfs_held;	       /* a release may hit it: it gets no VM and no job */
	uint64_t nfs_doubt_us; /* until then a server may still act on a release; 0: none can */
	/* in corosync's node list (host_list.h) */
	bool listed;	       /* the cluster wants it there */
	uint32_t list_votes;   /* with so many votes */
	uint32_t list_version; /* of the corosync.conf that it has got */
	char **addresses;      /* of link 0, 1 and so on; "": none */
	size_t n_addresses;
	hv_op_id list_op;  /* it is writing that file */
	bool in_transit;   /* joins or leaves: gets no VMs */
	bool never_online; /* since it came into the list: it can hold nothing of the cluster's */
	bool in_ring;	   /* no member, but corosync sees it */
	bool said_goodbye; /* drained or going, and its clusterd has ended on purpose */
	bool link_checked; /* has passed the check of this phase (list_address.h) */
	char *replaces;	   /* an unfinished replacement of the node of this name (node_replace.h) */
	bool update_open;  /* a roll has ended while its update program may have run (roll.h) */
	/* its latest drill (drill.h) */
	uint64_t drill_wall_ms;
	bool drill_by_watchdog, drill_failed;
	uint32_t drill_failures;  /* the ways (drill_way) whose latest drill has failed */
	uint32_t drill_disproved; /* those that counted as done while the host ran on: no proof */
	/* in a shutdown (site_shutdown.h) */
	enum node_going going;
	uint64_t off_order;    /* its incarnation when it was ordered to power off; 0: it is not */
	bool watchdog_closing; /* has yet to say that it has closed its watchdog */
	/* derived, rebuilt on decode, never encoded: */
	uint64_t mem_used_mib; /* VMs that run here, start here, or migrate here */
	uint32_t vcpus_used, vm_count;
	uint32_t reservations;		     /* of vm_count: VMs that wait to start here */
	uint64_t vms_load_cpu, vms_load_mib; /* what those VMs use */
	uint32_t starts_running;
	uint32_t migrations_running, migrations_ending; /* counted at both ends */
	uint32_t stale_ops;		 /* copies that may be here and are to be destroyed */
	uint64_t stale_mem_mib;		 /* what they hold until then */
	uint32_t task_steps;		 /* steps of VM tasks that may be writing here */
	uint32_t backup_steps;		 /* the same of backups */
	uint32_t nfs_releases;		 /* that it is to carry out */
	uint32_t lun_locks, lun_holds;	 /* that it has (lun.h) */
	uint32_t keepers;		 /* copies of other sites' VMs that it keeps */
	uint32_t cut_off_vms;		 /* that it owns, with uplink.fault */
	uint64_t pages_mib[PAGES_COUNT]; /* all of that, by kind */
	struct stock *taken;		 /* of `stock`, likewise */
	size_t n_taken;
	struct set by_rank;  /* the same as owned, by priority descending, then name */
	struct set owned;    /* VMs whose owner this is, by name */
	struct set incoming; /* VMs whose migration's target this is, by name */
	uint64_t hash;	     /* in the digest */
	bool touched;	     /* changed in this step */
};

static inline bool node_is_spared(const struct node *n)
{
	return n->state == NODE_MANAGER_DOWN && n->apart.spared;
}

/* May it write to a shared LUN, or have a volume of one mapped? */
static inline bool node_has_claims(const struct node *n)
{
	return n->lun_locks || n->lun_holds;
}

/* Is the end of its clusterd expected, so that an empty node need not be fenced for it? */
static inline bool node_may_say_goodbye(const struct node *n)
{
	return n->admin != NODE_ACTIVE || (n->going && !n->leaving_op);
}

/* Of the ways that the node still has. */
static inline uint32_t node_drill_failures(const struct node *n)
{
	return n->drill_failures &
	       ((n->n_devices ? WAY_DEVICE : 0) | (n->watch.watchdog_ms ? WAY_WATCHDOG : 0));
}

#endif
