/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * condition_list.h - the table of conditions. A condition is a lasting danger that a daemon knows
 * of on its own host (condition.h).
 *
 * status, check, protection, what-if, metrics, alerts and the Cockpit page follow from the row. A
 * host reports the whole row, so a release that lacks the row still shows it, and a new row needs
 * no gate. doc/reference/monitoring.md lists each code.
 *
 *   code        scripts match on it: never renamed or used again
 *   severity    warning or error
 *   unprotects  whose protection it takes away: none; vms, the subjects; host, all VMs of this host;
 *               cluster, all VMs; guests, nobody's, but the subjects are VMs, whose views show it
 *   sentence    the danger; the subject and the cause are appended
 *   remedy      an order
 */
#ifndef HV_PROTO_CONDITION_LIST_H
#define HV_PROTO_CONDITION_LIST_H

/* The brain chooses the holder of the cluster's address by the first two. */
#define API_DOWN_CODE "api-down"
#define API_ADDRESS_CODE "api-address-unusable"
#define API_CERTIFICATE_CODE "api-certificate"
/* `check` probes for these by itself. */
#define LINK_DOWN_CODE "corosync-link-down"
#define PING_TIMEOUT_CODE "corosync-ping-timeout"
#define NFS_UNSAFE_CODE "nfs-mount-unsafe"

/* The views of a VM look for these (clusterd/views/view_guest.h). */
#define QEMU_DEAD_CODE "qemu-dead"
#define QEMU_FROZEN_CODE "qemu-frozen"
#define IO_FAILING_CODE "io-failing"
#define OOM_KILLED_CODE "oom-killed"
#define EMULATED_CODE "emulated"

/* Commands that would stop a VM look for this one (clusterd/requests/originals.h). */
#define DISK_REPLACED_CODE "disk-replaced"

/* The brain moves VMs away from a host with this one. */
#define BAD_LINK_CODE "bad-link"
/* The brain does not fence the peer of a host with this one unasked. */
#define NEEDS_BOTH_CODE "quorum-needs-both"
/* `quorum` shows its cause. */
#define DISK_WITNESS_CODE "disk-witness"
/* The forecast of a loss counts these (clusterd/views/view_loss.h). */
#define PROBES_LOST_CODE "probes-lost"
#define LEASE_REFUSED_CODE "lease-refused"
#define LAST_HOST_CODE "last-host-needs-services"

/* clang-format off */
#define CONDITION_LIST(X) \
	/* clusterd */ \
	X(WATCHDOG_UNSAFE, "watchdog-unsafe", error, cluster, \
	  "the watchdog's lease does not fit corosync's timeouts, so the loss of one host may reset healthy hosts", \
	  "run 'hvcluster disarm', restore the former token in corosync.conf, then run 'hvcluster arm'") \
	X(FIREWALL_TOO_LARGE, "firewall-too-large", error, none, \
	  "the firewall groups and their peers are too large for the hosts, so some VMs pass no packet", \
	  "replace rules that name large tags, projects or groups by rules with networks") \
	X(WATCHDOG_UNFED, "watchdog-unfed", error, host, \
	  "the watchdog cannot be fed, so it may reset the host, or may have stopped", \
	  "drain the host, and look for the watchdog's driver in 'journalctl -k' there") \
	X(WATCHDOG_CLOSED, "watchdog-closed", warning, none, \
	  "the watchdog device cannot be opened, so only a fence device can prove the host off", \
	  "remove the cause; clusterd tries again by itself") \
	X(WATCHDOG_STUCK, "watchdog-stuck", warning, none, \
	  "the watchdog device cannot be stopped, so the host is reset when clusterd ends", \
	  "keep clusterd running, or load the driver without nowayout") \
	X(PROBES_LOST, PROBES_LOST_CODE, warning, none, \
	  "the host does not exchange probes with all others, so a fault of corosync or clusterd may cost its VMs a restart", \
	  "allow UDP port 5420 between the hosts, and see 'systemctl status hvcluster-lease' on both ends") \
	X(LEASE_REFUSED, LEASE_REFUSED_CODE, warning, none, \
	  "a host that is apart grants this one no lease, so the loss of a third host may reset both", \
	  "bring the host that is apart back into the cluster; 'hvcluster status' says how") \
	X(BAD_LINK, BAD_LINK_CODE, error, none, \
	  "the host loses packets with all other hosts, and leaves the ring if that stalls them", \
	  "check its cable, network adapter and switch port; the condition ends after a minute without loss") \
	X(PACKET_LOSS, "packet-loss", warning, none, \
	  "packets to or from another host are lost, and no single host is to blame", \
	  "check the cables and network adapters of both, and the switch") \
	X(DEAD_APART, "vm-dead-apart", error, none, \
	  "a VM does not run, and no other host can start it while its own is apart", \
	  "bring that host back into the cluster, or run 'hvcluster fence host HOST', which restarts all of its VMs") \
	X(HUNG_APART, "storage-hangs-apart", error, guests, \
	  "a VM's disk does not answer on its host, which is apart", \
	  "repair that host's way to the storage, or run 'hvcluster fence host HOST', which restarts all of its VMs") \
	X(SMALL_MTU, "mtu-too-small", error, none, \
	  "large packets are lost on a link of corosync, which stalls decisions until corosync has adapted", \
	  "give that switch port, and the network adapters of all hosts on the link, the same MTU") \
	X(NEEDS_BOTH, NEEDS_BOTH_CODE, warning, none, \
	  "the host would have no quorum without the other one, so it cannot take over", \
	  "check corosync-qnetd on the witness and corosync-qdevice on the host, or add a witness with 'hvcluster quorum device add HOST'") \
	X(DISK_WITNESS, DISK_WITNESS_CODE, warning, none, \
	  "the disk witness does not work, so only a fence device can prove a host off", \
	  "see 'hvcluster quorum' and 'hvcluster storage list'; it counts again by itself when both hosts can write to it") \
	X(LAST_HOST, LAST_HOST_CODE, warning, none, \
	  "the host is the only member, and a restart of clusterd or corosync would stop all decisions, and may get it reset", \
	  "bring another host back before you restart or update them") \
	X(RESET_FAILED, "reset-failed", error, none, \
	  "the host had to reset itself, and could not", \
	  "reset the host by hand") \
	X(POWER_OFF_FAILED, "power-off-failed", error, none, \
	  "the host cannot be powered off", \
	  "power it off by hand, or run 'hvcluster startup'") \
	X(COROSYNC_CONF, "corosync-conf-refused", error, none, \
	  "clusterd cannot start again with the present corosync.conf, and goes on with the former one", \
	  "correct the file, then run 'corosync-cfgtool -R'") \
	X(LINK_DOWN, LINK_DOWN_CODE, error, none, \
	  "a link of corosync to a running host is down, and a host is fenced when its last link fails", \
	  "check the cable, and the firewalls for the link's UDP port; 'corosync-cfgtool -s' shows the links") \
	X(PING_TIMEOUT, PING_TIMEOUT_CODE, error, none, \
	  "corosync would change to its other link too late, so one failed cable gets a host fenced", \
	  "run 'hvcluster quorum tune'") \
	X(STATE_DIVERGED, "state-diverged", warning, none, \
	  "the host's state differed from the others' and was replaced", \
	  "report this as a bug; a restart of clusterd ends the warning") \
	X(IDENTITY_UNWRITTEN, "identity-unwritten", warning, none, \
	  "the host cannot record who it is, and may misjudge its stored state at its next start", \
	  "make the folder writable, then restart clusterd") \
	X(LOG_DISK_LOW, "log-disk-low", warning, none, \
	  "the disk of clusterd's log is nearly full", \
	  "make room on that disk") \
	X(LOG_DISK_FULL, "log-disk-full", error, none, \
	  "the disk of clusterd's log is full, and the host stores no decisions once the log's reserve is used up", \
	  "make room on that disk; clusterd then goes on by itself") \
	X(HISTORY_STOPPED, "history-stopped", warning, none, \
	  "the history for 'hvcluster replay' is no longer recorded", \
	  "make the folder writable, then restart clusterd") \
	X(HELPER_MISSING, "helper-missing", warning, none, \
	  "a program for other hosts or sites cannot be started", \
	  "install the package hvcluster again, then restart clusterd") \
	X(IPMI_PASSWORD, "ipmi-password-visible", warning, none, \
	  "fence_ipmilan would give passwords to ipmitool as arguments, which other users can see", \
	  "install the package hvcluster again, then restart clusterd") \
	X(ALERT_PROGRAMS, "alert-programs-skipped", warning, none, \
	  "some alert programs are never called", \
	  "remove programs from the folder") \
	X(ALERT_RECIPIENT, "alert-recipient-refused", warning, none, \
	  "the mail server has refused some recipients of the latest alert", \
	  "correct them with 'hvcluster alert set NAME --to ADDRESSES', or repair the mailbox") \
	X(DEVICES_NOT_KEPT, "devices-not-kept", error, vms, \
	  "the present disks of a VM cannot be kept for its next start, which would use the former ones", \
	  "undo what was changed with virsh, or bring the definition up to date with 'hvcluster vm edit'") \
	X(DISK_UNWATCHED, "disk-unwatched", warning, none, \
	  "the storage of a VM's disk is not checked", \
	  "move the disk to a folder that has other disks of the VM") \
	X(ORIGINAL_GONE, "original-unreadable", error, guests, \
	  "no host can read a file of the former product that an imported VM needs, so the running VM may have its last copy", \
	  "do not stop the VM; put the file back, or run 'hvcluster vm backup VM' and restore the VM from that") \
	X(ORIGINAL_NEEDED, "original-needed", warning, guests, \
	  "an imported VM still runs on the files of its former product, because its disks could not be moved", \
	  "keep those files, and remove the cause; then run 'hvcluster disk move VM all STORAGE'") \
	X(ORIGINAL_ALTERED, "original-changed", error, guests, \
	  "a file of the former product has changed below an imported VM, so its guest may read wrong data", \
	  "switch the VM off in the former product; then put the unchanged file back, or restore the VM from a backup") \
	X(MIGRATION_PATH, "migration-path-lost", warning, none, \
	  "a host cannot be reached in the migration network, so replication to it, and perhaps migration, shares corosync's link", \
	  "repair that network and allow TCP port 5420 there, or change migration_network") \
	X(UNDERLAY_SHARED, "private-network-on-corosync", warning, none, \
	  "private networks run over corosync's only link, so guests' traffic can get a healthy host fenced", \
	  "give the hosts a second network, and name it: 'hvcluster settings set migration_network SUBNET'") \
	X(UNDERLAY_MTU, "private-network-mtu", warning, none, \
	  "a private network's largest packets do not fit the link between the hosts", \
	  "raise that link's MTU; or run 'hvcluster network set NETWORK --mtu N', and restart its VMs") \
	X(UPLINK_LOST, "uplink-lost", error, none, \
	  "a running VM cannot reach its network", \
	  "repair the link; 'hvcluster vm explain VM' says whether the VM moves") \
	X(POINTS_VANISHED, "backup-points-vanished", error, guests, \
	  "restore points of a VM have vanished from a backup target, and the cluster has not deleted them", \
	  "find out what deletes files there; then put them back and run 'hvcluster backups verify VM', or run 'hvcluster backups acknowledge VM'") \
	X(TARGET_GONE, "backup-target-gone", error, none, \
	  "the target of a backup job cannot be opened, so nothing is backed up to it or restored from it", \
	  "mount the target or make it reachable, then run 'hvcluster backups job run JOB'; or give the job another target") \
	X(CERTIFICATE_RENEWAL, "certificate-not-renewed", warning, none, \
	  "the host's certificate cannot be renewed, and migrations and consoles fail when it expires", \
	  "start a host that has /etc/hvcluster/pki/ca-key.pem, or use 'hvcluster pki issue' and 'hvcluster pki install'") \
	X(RECORD_BEHIND, "record-behind", warning, none, \
	  "records of VMs on a storage are out of date, so 'hvcluster recover' would find an older definition there", \
	  "repair the storage or make room on it; the host tries again by itself") \
	X(RECORD_FOREIGN, "record-foreign", warning, guests, \
	  "the record beside a VM's disks is another cluster's, which may run the VM too", \
	  "remove the VM from one of the two clusters; a start in this one replaces the record") \
	X(TOKEN_EXPIRING, "token-expiring", warning, none, \
	  "an access token expires soon, and programs that use it will be refused", \
	  "extend it with 'hvcluster access token set TOKEN --valid 90d', rotate it, or remove it") \
	X(TOKEN_EXPIRED, "token-expired", warning, none, \
	  "an access token has expired, and programs that use it are refused", \
	  "extend it with 'hvcluster access token set TOKEN --valid 90d', rotate it, or remove it") \
	/* api-keeper */ \
	X(API_DOWN, API_DOWN_CODE, warning, none, \
	  "the host does not serve the remote API", \
	  "see 'journalctl -u hvcluster-api' on the host, or choose a free port with 'hvcluster api set --port PORT'") \
	X(API_ADDRESS, API_ADDRESS_CODE, warning, none, \
	  "the host cannot hold the cluster's address", \
	  "repair the host's link to that subnet, or choose another address with 'hvcluster api set --address IP/PREFIX'") \
	X(API_CERTIFICATE, API_CERTIFICATE_CODE, warning, none, \
	  "the certificate of the remote API needs attention", \
	  "replace the files on the host, or let the cluster make certificates with 'hvcluster api set --certificate none'") \
	/* hypervisord */ \
	X(HOOK_LIST, "hook-list-outdated", error, none, \
	  "libvirt's hook does not know all VMs of the cluster, so a start by hand can run one twice", \
	  "make the folder writable, then restart clusterd") \
	X(ARRIVALS_REFUSED, "arrivals-refused", warning, none, \
	  "libvirt's hook refuses migrations to the host", \
	  "make the folder writable, then restart clusterd") \
	X(JOBS_UNRECORDED, "jobs-unrecorded", warning, none, \
	  "after a crash of hypervisord a VM's start may be forgotten, or its reset done twice", \
	  "make the folder writable, then restart clusterd") \
	X(NO_FREEZE, "freeze-unavailable", warning, none, \
	  "guests cannot be frozen for snapshots and backups", \
	  "make the folder writable, then restart clusterd") \
	X(NO_QUERIES, "queries-unavailable", warning, none, \
	  "the host cannot serve consoles, screens or statistics", \
	  "make the folder writable, then restart clusterd") \
	X(CEPH_KEYS, "ceph-keys-unwritten", error, none, \
	  "the programs for backups, replicas and disks lack Ceph's present keys", \
	  "make room in /run, then restart clusterd") \
	X(ARCHIVE, "archive-unwritten", warning, none, \
	  "the host does not record load and actions, which the other hosts still do", \
	  "make room in clusterd's state folder; recording then goes on by itself") \
	X(QEMU_DEAD, QEMU_DEAD_CODE, error, guests, \
	  "a VM's QEMU has ended, and the VM is not started again while libvirt does not answer", \
	  "run 'systemctl restart libvirtd' on the host, which leaves the other VMs running") \
	X(QEMU_FROZEN, QEMU_FROZEN_CODE, error, guests, \
	  "a VM's QEMU does not respond", \
	  "check the VM's storage; if that works, run 'hvcluster vm stop VM --force' and start the VM again") \
	X(IO_FAILING, IO_FAILING_CODE, error, guests, \
	  "a VM gets I/O errors from its disk", \
	  "repair the disk's file or storage, then check the guest's file systems") \
	X(DISK_REPLACED, DISK_REPLACED_CODE, error, vms, \
	  "a running VM's disk file was replaced, so its next start would lose what the guest has written since", \
	  "do not stop the VM before 'hvcluster disk move VM DISK STORAGE' has saved the guest's data") \
	X(OOM_KILLED, OOM_KILLED_CODE, warning, guests, \
	  "a VM's QEMU was killed while the host was out of memory", \
	  "look for the OOM killer in 'journalctl -k' there, and move VMs away or stop what takes the memory") \
	X(EMULATED, EMULATED_CODE, warning, guests, \
	  "a VM is emulated in place of KVM, which is many times slower", \
	  "enable virtualization in the host's firmware and load kvm_intel or kvm_amd, then stop and start the VM") \
	X(DEVICE_UNUSABLE, "device-unusable", warning, none, \
	  "a unit of a named device cannot be given to VMs, and does not count", \
	  "repair the card, or correct its address with 'hvcluster device set NAME HOST=ADDRESS'") \
	X(DEVICE_SUSPECT, "device-suspect", warning, none, \
	  "a unit of a named device counts again, but no VM has started with it since it failed", \
	  "take it out with 'hvcluster device set NAME HOST=ADDRESS', and put it back when it works") \
	X(DEVICE_LOST, "device-lost", warning, guests, \
	  "a VM has lost a named device, and needs a restart to get it back", \
	  "plug the unit in if it is missing, then run 'hvcluster vm restart VM'") \
	X(FIREWALL_UNLOADED, "firewall-unloaded", error, none, \
	  "the firewall's present rules are not in force, so the host takes no filtered VM", \
	  "remove the cause, or drain the host; it tries again by itself") \
	X(FIREWALL_WAS_OPEN, "firewall-was-open", warning, none, \
	  "guests were not filtered for a while, because nftables was flushed while firewall-keeper did not work", \
	  "look for unwanted connections in the host's guests; the condition ends after an hour") \
	X(FIREWALL_SAVED, "firewall-saved", warning, none, \
	  "the host's saved nftables rules name the cluster's tables, so they no longer load", \
	  "delete the tables hvcluster and hvcluster_owned from the file") \
	X(FIREWALL_FLOWS, "firewall-flows-full", warning, none, \
	  "a VM has more UDP flows than the firewall remembers, so late answers to it are dropped", \
	  "allow those answers by a rule, or spread the load over more VMs") \
	X(DHCP_DOWN, "dhcp-down", error, none, \
	  "a network's DHCP and name server does not run, so this host's guests get no addresses or names", \
	  "remove the cause, or drain the host; it tries again by itself") \
	X(UNFILTERED, "nic-unfiltered", error, guests, \
	  "a VM runs with a NIC that its firewall groups and guards do not filter", \
	  "remove the NIC or put it on a Linux bridge, then stop and start the VM") \
	X(TRASH_STUCK, "trash-stuck", warning, none, \
	  "the trash of a storage cannot be emptied, so its room does not come back", \
	  "mend what the text names; the host tries again by itself") \
	X(CANNOT_GROW, "disk-cannot-grow", error, guests, \
	  "a thin disk cannot grow, so its VM is paused when the volume is full", \
	  "remove the cause, for example by making room on the storage; the disk then grows by itself") \
	X(STORAGE_READ_ONLY, "storage-read-only", error, none, \
	  "a storage no longer takes writes", \
	  "look for the cause in 'journalctl -k' and on the storage's server, then make it writable again") \
	X(NFS_UNSAFE, NFS_UNSAFE_CODE, error, none, \
	  "a storage with VMs' disks has an NFS mount that can lose writes, or keep VMs from failing over", \
	  "drain the host, and mount it there with the options hard,vers=4,lookupcache=pos only") \
	X(LUN_PATH, "lun-path-lost", warning, none, \
	  "a path to a LUN is lost, and the host loses the storage with the last one", \
	  "see 'multipath -ll' on the host, and check that path's cable, switch and port of the array; if it is gone for good, run 'hvcluster storage recount STORAGE'") \
	X(PORTAL, "array-login-failed", warning, none, \
	  "the host is not logged in at a portal of an array, and so lacks a path to its LUNs", \
	  "see 'hvcluster array list', and remove the cause; the host tries again by itself") \
	X(LUN_DAMAGED, "lun-metadata-damaged", error, none, \
	  "LVM's metadata of a storage is damaged, so no disk there can be made or grow", \
	  "find what else writes to the LUN, then run 'hvcluster storage repair STORAGE'") \
	X(LUN_SERVER, "lun-server-hung", warning, none, \
	  "lun-server has hung while its LUN answered, so no disk of that storage could start or grow on the host", \
	  "the host replaces it by itself; if this returns, report it with 'hvcluster debug bundle'") \
	X(LUN_VOLUMES, "lun-volumes-scarce", warning, none, \
	  "a storage has nearly all the volumes that it can have, and then takes no new disk or snapshot", \
	  "delete snapshots, empty the trash, or move disks to a further storage") \
	X(NO_BALLOON, "balloon-missing", warning, none, \
	  "memory_floor has no effect on a VM without a usable balloon, so the host may run out of memory", \
	  "give the VM a virtio balloon, then stop and start it; or remove its memory_floor")

/*
 * The rows about a host's configuration: code, severity, and the meaning for VMs. Their sentences and
 * remedies follow from the state (clusterd/requests/setup_condition.h), so they hold for a host of
 * any release. None takes protection away by itself: fitness and firmware are judged for each VM.
 */
#define SETUP_CONDITION_LIST(X) \
	X(HOOK, "hook-missing", error, "A VM that is started by hand can run twice and destroy its disks.") \
	X(APPARMOR, "hook-apparmor", error, "libvirt refuses to start any VM on the host.") \
	X(CERTIFICATE, "tls-certificate", error, "Live migrations need a valid certificate on both hosts.") \
	X(LISTENER, "tls-listener", error, "Live migrations to the host fail.") \
	X(DISK_LOCK, "disk-lock", error, "Disk locks protect a VM only if they work on every host.") \
	X(FIRMWARE_COPY, "firmware-copy", error, "After a failover an encrypted guest may ask for its recovery key.") \
	X(NETWORK, "network-missing", error, "VMs on that network cannot run on the host.") \
	X(MIGRATION_NETWORK, "migration-network", warning, "Migrations and replication can crowd out corosync.") \
	X(SAME_UUID, "host-uuid-same", error, "libvirt takes the two hosts for one.") \
	X(NAME_UNKNOWN, "name-unknown", error, "Live migrations to the unknown host fail.")
/* clang-format on */

enum condition_id {
#define X(id, ...) CONDITION_##id,
	CONDITION_LIST(X)
#undef X
};

#endif
