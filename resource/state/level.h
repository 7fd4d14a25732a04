/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * level.h - levels of releases, and the gates that a new level opens.
 *
 * PURE. Every host decides by itself from the same log, so all hosts must decide alike. While a
 * cluster is upgraded host by host, releases that know different decisions take part together. Each
 * release has a level, one above that of the release before (doc/internals/releases.md). A daemon
 * says the highest level that it speaks (HV_LEVEL); the cluster has a level, too, which rises when
 * the upgrade is finished (resource/controller/maintenance/upgrade.h). What is new in a level is decided only
 * when the cluster has it.
 *
 * A changed decision, or a new command, field of a command or attribute:
 *
 *   1. Add a row to GATE_LIST, with level HV_LEVEL.
 *   2. if (gate_open(c, GATE_THAT_ROW)) decides the new way, else exactly the former one.
 *   3. What an older daemon cannot read must not be in the log: clusterd proposes a new command
 *      only when its gate is open, and the brain refuses it before.
 *   4. A new replicated field has a default that encodes as zero, and keeps it while the gate is
 *      closed.
 *
 * A gate and its former way stay for good, so that any release can follow any earlier one.
 */
#ifndef HV_RESOURCE_STATE_LEVEL_H
#define HV_RESOURCE_STATE_LEVEL_H

#include <stdbool.h>
#include <stdint.h>

#define HV_LEVEL 20 /* the highest that this program speaks */

/* name, level, what changes */
#define GATE_LIST(X)                                                                               \
	X(UPGRADE_FINISH, 2, "the command 'upgrade finish'")                                       \
	X(BRAKE_AWAY, 2, "hosts that are back do not count for the brake on fencing")              \
	X(MEMBER_FENCE, 19, "a living host is fenced only on fresh evidence, and with a quorum")   \
	X(LOCK_ENDS, 2, "a lock ends when the VM's host has booted")                               \
	X(MIGRATE_ELSEWHERE, 2, "a migration that failed is tried to another host next")           \
	X(LEADERS_STAY, 2, "no VM leaves for one that follows it through a group")                 \
	X(LEADER_FIRST, 2, "a VM that has to stop to move does not wait for those that follow it") \
	X(RIVALS, 2, "of two groups on one host that must be apart one leaves as a whole")         \
	X(CLOSING_FEEDS, 2, "a watchdog that is closed is fed once more: time is a proof later")   \
	X(FENCE_TRUST, 2, "a fence device has to say that its host is on before it is a proof")    \
	X(VM_REBOOT, 2, "the command 'vm reboot'")                                                 \
	X(ARM_WAITS, 2, "'arm' waits for hosts that still run the release of level 1")             \
	X(WHEREABOUTS, 2, "a new VM is looked for on every host before it is started")             \
	X(VM_DEFINITION, 2,                                                                        \
	  "disks and network interfaces that a VM has got while it ran are kept")                  \
	X(VM_OVERLAY, 2, "overlays that a lost host did not report are looked for")                \
	X(NODE_GONE, 2, "a host that left corosync.conf is forgotten when nothing depends on it")  \
	X(VM_FIXED, 2, "'vm add --live-migration'")                                                \
	X(MANY_STORAGES, 2, "more than 64 storages that fail on a host are told")                  \
	X(POOLS, 2, "storage pools of libvirt count as storage")                                   \
	X(SETTING_UNSET, 2, "a setting without a value is taken back, not set to its default")     \
	X(TEST_REMEMBERED, 3,                                                                      \
	  "the digest covers when a fence device last reported a running host as off")             \
	X(DOUBT_BETWEEN, 3,                                                                        \
	  "a fence device is doubted, too, when another host vanishes right after the device "     \
	  "failed")                                                                                \
	X(LOCK_WAIT, 5, "a recovered VM waits for the storage to drop its lost host's lock")       \
	X(SURVIVE, 7, "the setting 'survive'; a snapshot records the size of its VM")              \
	X(ZONES, 19, "zones")                                                                      \
	X(HUGE_PAGES, 3, "reserved huge pages are no room for other VMs")                          \
	X(DYNAMIC_MEMORY, 4, "dynamic memory")                                                     \
	X(DOWNTIME, 3, "the downtime ledger")                                                      \
	X(ALERTS, 3, "calling alert programs")                                                     \
	X(GUEST_ACCESS, 4, "audited access to guests")                                             \
	X(FENCE_MACHINE, 3, "a BMC that says that it is in another host's machine is no proof")    \
	X(VM_RESTORE, 3, "restoring a VM from a backup")                                           \
	X(VM_SAVE, 4, "saving a VM's memory to a file")                                            \
	X(OBSTACLES, 4, "the target of a move is checked before the move begins")                  \
	X(RELOCATE_ROOM, 3, "room is kept for a VM that stops to be started on another host")      \
	X(SOUGHT_OVERLAY, 3,                                                                       \
	  "overlays are looked for when a host is lost before it has said whether it runs a new "  \
	  "VM")                                                                                    \
	X(STOP_NOTE, 4, "recording who stopped a VM and why")                                      \
	X(VICTIM_NAME, 4, "a failover's report keeps the name of the lost host")                   \
	X(SNAPSHOT_FILES, 5, "snapshots are compared with their files, and may leave disks out")   \
	X(VM_TASK, 4, "creating and changing VMs")                                                 \
	X(ALL_KEPT, 5,                                                                             \
	  "NVRAM and TPM state are deleted on every host; a start's warning is an event")          \
	X(PROTECTION_ALERT, 7, "an event when VMs lose their protection, and when it is back")     \
	X(COPY_EVENT, 6, "a failing copy of NVRAM or TPM state is an event")                       \
	X(SNAPSHOT_REVIEW, 6, "snapshots are checked after a detach or a failed step")             \
	X(LATEST_BRANCH, 6, "'vm overlay VM latest'")                                              \
	X(TASK_HOST, 6, "a task's host is chosen by all storages that the task needs")             \
	X(TASK_OUTSIDE, 6, "a task waits for a lost host's lock, and keeps a pause from outside")  \
	X(CONDITIONS, 18, "hosts report lasting dangers")                                          \
	X(NETWORK_OUTAGE, 18, "an outage of the network is ridden out")                            \
	X(UNCLEAN_ENDS, 18, "events for guests that are switched off, and hosts that are reset")   \
	X(HOST_DEVICES, 19, "the models of passed-through devices are recorded")                   \
	X(START_MODELS, 20, "a start records the models of the VM's devices")                      \
	X(STOCK, 19, "named devices, and huge pages by size")                                      \
	X(FITNESS, 7, "hosts report whether they can start each VM")                               \
	X(CONSEQUENCES, 20, "history and events tell of a command's side effects")                 \
	X(RECORDS, 20, "the cluster's id, and VMs' records beside their disks")                    \
	X(CODES, 20, "verdicts and results have codes, and no sentence decides")                   \
	X(FACTORS, 20, "setup codes, and second factors of the directory's users")                 \
	X(DIRECTORY_OPTIONS, 20, "a directory's primary groups and time limit")                    \
	X(RESERVATION, 7, "a failover chooses the hosts of all its VMs at once")                   \
	X(READINESS, 7, "an 'after' rule that waits for an agent or a delay")                      \
	X(CALENDAR, 7, "the date follows most hosts' clocks, and may go back")                     \
	X(ROUTES, 7, "events of a move name source and target")                                    \
	X(AUDIT, 7, "every accepted command leaves a line with its user's name")                   \
	X(LOAD, 7, "balance by measured load")                                                     \
	X(SITE, 7, "shutting down the whole site")                                                 \
	X(OFF_ALREADY, 7, "a device that finds a member off already proves nothing")               \
	X(STORAGES, 5, "named storages, which each host has to show")                              \
	X(ROLL, 7, "updating the hosts one after the other")                                       \
	X(DRILL, 18, "a drill of a host")                                                          \
	X(ROLL_CEPH, 18, "a rolling update waits for Ceph's recovery")                             \
	X(RESUME_ONCE, 8, "a resume or pause that is over is not carried out later")               \
	X(DISK_PLACES, 8, "a VM stays tied to its local disk while its other places change")       \
	X(BUSY_GUEST, 18, "a migration keeps the VM's longest pause, and reports its figures")     \
	X(DRAIN_DEATHS, 18, "a drain in which a guest died fails")                                 \
	X(MOVE_LAYERS, 18, "moving snapshots, LUNs and a running VM's NVRAM to another storage")   \
	X(ONE_FILE, 18, "a detached branch of a disk becomes a file of its own")                   \
	X(DISK_MOVE, 15, "moving disks to another storage")                                        \
	X(LOCAL_STORAGE, 15, "local storages")                                                     \
	X(ADD_DISK_HOST, 18, "an added VM belongs to the host of its local disks")                 \
	X(CARRY_LAYERS, 18, "migrating local disks with snapshots or backing files")               \
	X(CARRY_STOPPED, 17, "migrating a stopped VM with its local disks")                        \
	X(RESTORE_DISK_HOST, 17, "a restored VM is tied to the host of its local disks")           \
	X(LOCAL_STAYS, 17, "a local storage keeps the kind and the hosts that its VMs rely on")    \
	X(DISK_GUESS, 17,                                                                          \
	  "a first start without an answer ties no VM to a host without its disks")                \
	X(BACKUP, 9, "backups of VMs")                                                             \
	X(REPLACE, 10, "restoring a VM in place or at once")                                       \
	X(RESTORE_PLACES, 18, "a restore to several folders, with a bandwidth, or of many VMs")    \
	X(BOOT_TEST, 10, "test boots of backups")                                                  \
	X(BACKUP_JOBS, 18, "changing and pausing a backup job, and its new options")               \
	X(JOB_EXPIRY, 19, "the expiry of a removed job's restore points")                          \
	X(BACKUP_COPY, 10, "copies of backups, and the configuration on backup targets")           \
	X(BACKUP_VERSIONS, 18, "reading a backup target as it was at a date")                      \
	X(BACKUP_PASSWORD, 18, "changing a backup target's password")                              \
	X(BACKUP_CARE, 10,                                                                         \
	  "full backups, backups of failed VMs, and warnings about restore points")                \
	X(BACKUP_ROOM, 18, "pruning by hand, and a backup target's capacity and expiry")           \
	X(REPLICA, 11, "other sites, and replicas")                                                \
	X(FAILOVER_WAIT, 12, "a failover at another site also holds up a waiting or removed VM")   \
	X(REPLICA_REMAP, 12, "a map of bridges that is given after a failover moves interfaces")   \
	X(VIA_COPY, 17, "migrations that send only what the replica lacks")                        \
	X(HOST_COPY, 16, "replicas on other hosts of the cluster")                                 \
	X(COPY_LAYERS, 18, "snapshots and thin clones with a replica on a host")                   \
	X(LOSS_DRIFT, 17, "a fast clock does not shrink the loss of a replica on a host")          \
	X(COPY_DAMAGE, 18, "a damaged replica is reported")                                        \
	X(LAST_COPY, 19, "a replica is kept while the VM's own disks are damaged or away")         \
	X(BACKUP_LOSS, 19, "the watch for vanished restore points and targets")                    \
	X(SALVAGE, 19, "'vm restore --salvage'")                                                   \
	X(CONFLICTS, 18, "a VM that fails over to its replica stays managed and unlocked")         \
	X(TEST_NAMED, 18, "the disks of a test failover are named after its VM's UUID")            \
	X(LAST_ROUND, 18, "an orderly shutdown loses no writes of a VM with a replica")            \
	X(ONE_HOST_FIRST, 18, "a failover first places the VMs that have one possible host")       \
	X(COPY_DISKS, 18, "the disks that a replica has are recorded")                             \
	X(NEW_COPY, 18, "moving a replica to another host")                                        \
	X(RESCUE, 18, "a VM with a replica starts on disks that were rescued from its host")       \
	X(PROOF_TIME, 18, "a replica's protection counts the real time of fencing")                \
	X(COPY_KEPT, 17, "a replica or old disks that are still needed are reported")              \
	X(NEW_VM_STOP, 13, "'vm stop' calls off the start of a VM that is being made")             \
	X(VM_RESTART, 18, "the command 'vm restart'")                                              \
	X(RESTART_ROOM, 20, "a VM keeps its room and devices while it waits for a restart")        \
	X(SAME_REQUEST, 20, "a repeated start or stop joins the one that is under way")            \
	X(AWAITS_START, 18, "'vm reboot' warns of changes that wait for a start")                  \
	X(RUNS_ON, 18, "a VM that a task pauses for a moment keeps its uptime")                    \
	X(PLAIN_CAUSES, 18, "sentences that say why no host takes a VM")                           \
	X(POWER_ON, 19, "'host power on'")                                                         \
	X(FENCE_SET, 13, "'fence set'")                                                            \
	X(FENCE_UUID, 19, "a fence device that tells its host's UUID needs no further test")       \
	X(SECURE_BOOT, 19, "certificates for Secure Boot")                                         \
	X(STALL, 18, "no time limit for work that makes progress")                                 \
	X(REPLICA_OVERLAYS, 12, "a replica's sender looks for the overlays of a lost host's VM")   \
	X(NEWEST_CHAIN, 20, "each disk gets its newest whole chain of overlays")                   \
	X(RBD, 15, "Ceph as a storage")                                                            \
	X(INSTANT_IMPORT, 19, "'vm import --instant', and 'disk add' with an image")               \
	X(STORAGE_DRAIN, 18, "'storage drain'")                                                    \
	X(SEED_CHANGE, 19, "'vm cloud-init set'")                                                  \
	X(RESTORE_LIST, 19, "'backups restore' and 'backups prune' as operations")                 \
	X(RESTORE_MOVES, 19, "a drain moves a restore to another host")                            \
	X(REPLICA_RESTORE, 18, "'replica failover --point'")                                       \
	X(RECOVERY, 19, "'recover', and the restore of a template")                                \
	X(FORMER_SOURCES, 18, "disks follow their storage's monitors and user")                    \
	X(VM_FOLDERS, 18, "a file in a VM's folder belongs to the storage above")                  \
	X(RBD_BACKUP, 16, "restores and replicas on Ceph")                                         \
	X(SUBCLUSTERS, 18, "overlays with subclusters")                                            \
	X(RBD_SNAPSHOTS, 16, "snapshots of disks on Ceph")                                         \
	X(POOL_FILES, 16, "firmware state, seeds and images in a Ceph pool")                       \
	X(BLOCKLIST, 16, "fenced hosts on Ceph's blocklist")                                       \
	X(NFS_RELEASE, 18, "NFS servers drop the locks of fenced hosts at once")                   \
	X(ALERT_RECEIVERS, 18, "mail and webhooks as settings of the cluster")                     \
	X(FEWER_ALERTS, 18, "one alert for a rolling update, and none for a refused change")       \
	X(INCIDENTS, 19, "a receiver's format, or its grouping into incidents")                    \
	X(ACKNOWLEDGE, 19, "'report acknowledge'")                                                 \
	X(JOB_RUNS, 19, "the results of a backup job's runs")                                      \
	X(HOST_WORD, 18, "the texts of reasons name hosts as the commands do")                     \
	X(API, 18, "the remote API, and access tokens")                                            \
	X(TOKEN_SET, 19, "changing and rotating access tokens, and --redfish-list")                \
	X(API_PROXIES, 19, "trusted proxies of the remote API")                                    \
	X(HOLDER_DRAINS, 19, "a host keeps the cluster's address until its drain has ended")       \
	X(LOGINS, 18, "single sign-on")                                                            \
	X(PASSWORDS, 19, "users with a password, and an LDAP directory")                           \
	X(PROJECTS, 18, "projects and grants")                                                     \
	X(DATA_QUOTAS, 19, "quotas for backups and for the data of snapshots")                     \
	X(PROJECT_LIMITS, 19, "a project's limits for disks, interfaces and CPU time")             \
	X(WHOLE_REMOVAL, 19, "removing a VM together with its snapshots and its replica")          \
	X(TIMERS, 19, "'quorum tune'")                                                             \
	X(HUNG_HOST, 20, "a host whose guests' storage hangs is given up")                         \
	X(DIRECT_LEASE, 19, "a host that is still heard keeps its VMs")                            \
	X(HEARD_OWNER, 20, "no start elsewhere while a host that is heard may run the VM")         \
	X(ARM_AT_BARRIER, 20, "arming without a majority of the hosts")                            \
	X(FORCED_DOUBT, 20, "the search for overlays after a forced quorum")                       \
	X(NAMES_FOLLOW, 20, "replicas follow their VMs when these exchange their names")           \
	X(FOLLOWER_WAITS, 20, "a follower waits for its leader when their host goes down")         \
	X(FROZEN_VACANT, 20, "the goodbye of a host whose VMs wait for it lifts the barrier")      \
	X(GROWTH_WISH, 20, "a quota judges the growth of a disk before a host measures it")        \
	X(PROOF_KIND, 20, "a proof records that its host runs on")                                 \
	X(DISK_WITNESS, 19, "the disk witness")                                                    \
	X(BAD_LINK, 19, "VMs leave a host that loses packets")                                     \
	X(CPU_VENDOR, 19, "a guest's memory stays with processors of one vendor")                  \
	X(VERIFY_LOSS, 20, "a verification warns of restore points that have vanished")            \
	X(REVERT_NEEDS, 20, "a revert is judged by its own processor, size and devices")           \
	X(NETWORKS, 13, "named networks")                                                          \
	X(PRIVATE_NETWORKS, 19, "private networks")                                                \
	X(PLAIN_WORDS, 19, "reasons use the usual terms, and shorten long lists of hosts")         \
	X(LUN, 19, "storages on shared LUNs")                                                      \
	X(LUN_SHRINK, 20, "volumes on a shared LUN shrink")                                        \
	X(LUN_UNMAP, 20, "a storage tells its array of freed room")                                \
	X(ARRAYS, 20, "the cluster logs in to arrays, and counts each host's paths")               \
	X(PROXY, 20, "the proxy")                                                                  \
	X(SUBNETS, 20, "subnets, and NICs' addresses from them")                                   \
	X(RULE_WORDS, 20, "a firewall group's blocks, defaults, networks and new words")           \
	X(PEER_PLACES, 20, "a firewall's peer is a network and an address")                        \
	X(DRAIN_CLAIMS, 20, "a drain waits until the host holds nothing on a shared LUN")          \
	X(MIGRATE_AHEAD, 20, "a drain prepares the next VM while the former ones finish")          \
	X(RECOVERY_DEADLINE, 20, "a recovery whose list never arrives ends")                       \
	X(RESTART_MOVES, 20, "rules and other moves heed a VM that moves by a restart")            \
	X(MOVES_IN_ROUND, 20, "rules are repaired while a VM waits that preemption cannot help")   \
	X(FOLLOWERS_HOLD, 20, "a drain or 'vm migrate' leaves no running follower behind")         \
	X(CLAIMS_END, 20, "preemption keeps and clears no room for a VM that cannot use it")       \
	X(START_AWAITS_ROOM, 20, "a start's request waits for the evictions that it causes")       \
	X(CRASH_KEEPS_HOST, 20, "a crashed VM that no host takes restarts where it ran")           \
	X(TEST_EACH_WAY, 20, "after a good 'fence test' the hosts that had failed try again")      \
	X(TRASH, 19, "the trash")                                                                  \
	X(WHOLE_UNDO, 20, "'trash restore --swap' and '--start', and the return of a VM's ties")   \
	X(COMPARE_FOR_BACKUP, 20,                                                                  \
	  "a backup has a restored VM's snapshots compared with their files")                      \
	X(POINTS_RETURN, 20, "a VM that returns has its restore points again")                     \
	X(FIREWALL, 19, "the firewall")                                                            \
	X(STORAGE_FULL, 19, "a VM that a full storage has paused goes on when there is room")      \
	X(UPLINK_LOSS, 18, "a VM whose uplink has failed moves")                                   \
	X(TAGS, 13, "tags and notes of VMs")                                                       \
	X(TEMPLATES, 15, "templates, and clones of snapshots and of running VMs")                  \
	X(RBD_CLONES, 16, "templates and clones of VMs on Ceph")                                   \
	X(IMAGES, 13, "adding and removing images")                                                \
	X(UNDO_OWN, 14,                                                                            \
	  "a forced new VM that fails is also cleaned up on the host that was asked")              \
	X(NODE_LIST, 3, "adding and removing hosts while the cluster runs")                        \
	X(REBOOT_ONLY, 19, "'roll --reboot only'")                                                 \
	X(ROLL_FITNESS, 20, "a rolling update stops if an updated host cannot start some VMs")     \
	X(LEAVE_TOGETHER, 20, "removing several hosts at once")                                    \
	X(REPLACE_ZONE, 20, "a machine that replaces a host gets its zone")                        \
	X(ROLL_LONG_START, 20, "a rolling update waits for a start as long as that lasts")

enum gate {
	GATE_NONE, /* of what was always there */
#define X(name, level, what) GATE_##name,
	GATE_LIST(X)
#undef X
	    GATE_COUNT
};

/* A command's gate is in its row (command_list.h); an attribute's or a setting's says the level. */
struct cluster;
bool gate_open(const struct cluster *c, enum gate gate);
uint32_t gate_level(enum gate gate);
const char *gate_what(enum gate gate);
/* The codes of a report (proto/code_list.h) that count at the cluster's level, and may be stored. */
static inline uint32_t codes_at_level(const struct cluster *c, uint32_t codes)
{
	return gate_open(c, GATE_CODES) ? codes : 0;
}
/*
 * A literal with the word "host" that reaches the text or the subject of a WHY(). Hosts compare
 * those, so it has the word of the earlier releases while one of them may take part.
 */
#define WITH_HOST(c, before, after)                                                                \
	(gate_open(c, GATE_HOST_WORD) ? before "host" after : before "node" after)
/* The same for any literal whose terms have changed with level 19. */
#define WORDED(c, now, before) (gate_open(c, GATE_PLAIN_WORDS) ? now : before)
/* The gate that this command (Hv__Command__BodyCase) waits for; GATE_NONE: it may be proposed. */
enum gate command_closed(const struct cluster *c, int body);

#endif
