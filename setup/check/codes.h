/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * codes.h - the findings of `hvcluster check`: code, severity, and what the finding means for VMs.
 *
 * Scripts match on the codes: none is renamed or used again. doc/reference/check.md lists each.
 */
#ifndef HV_SETUP_CHECK_CODES_H
#define HV_SETUP_CHECK_CODES_H

#include "proto/condition_list.h"

#define CHECK_STORAGE_MAX 128 /* folders and devices of one check: their facts fit in one message */

/* clang-format off */
#define CHECK_CODE_LIST(X) \
	SETUP_CONDITION_LIST(X) \
	X(HOST_UNREACHABLE, "host-unreachable", error, "The host's own configuration was not checked.") \
	X(HOST_NOT_READY, "host-not-ready", error, "The host cannot take over VMs.") \
	X(NO_QUORUM, "no-quorum", error, "This host decides nothing, and its view of the cluster may be old.") \
	X(DISARMED, "disarmed", error, "No VM is recovered when a host fails.") \
	X(INCOMPLETE, "check-incomplete", warning, "There may be faults that this report does not show.") \
	X(VERSION, "version-differs", warning, "New features stay off until all hosts run the same release.") \
	X(SERVICE, "service-disabled", warning, "The host does not return to the cluster after a reboot.") \
	X(CLOCK, "clock-differs", warning, "Logs cannot be compared, and a guest's clock jumps when it moves.") \
	X(NAME_WRONG, "name-wrong", warning, "Connections by name reach another machine, or none.") \
	X(PORT_JOIN, "port-join", warning, "New hosts, and hosts that missed a change of the node list, get no answer there.") \
	X(PORT_LIBVIRT, "port-libvirt", error, "Live migrations to the host fail.") \
	X(PORT_MIGRATION, "port-migration", error, "Live migrations to the host begin and then time out.") \
	X(MTU_DIFFERS, "mtu-differs", warning, "Large packets may be dropped between the hosts.") \
	X(MTU_PATH, "mtu-path", error, "Migrations and storage traffic stall, although ping works.") \
	X(PORT_TUNNEL, "port-private-network", error, "Guests of private networks on these hosts do not reach each other.") \
	X(MTU_TUNNEL, "mtu-private-network", error, "Connections in private networks stall, although ping works.") \
	X(LOSS, "packet-loss", warning, "corosync may lose a healthy host, which is then fenced.") \
	X(LINK_DOWN, LINK_DOWN_CODE, error, "When its last link fails, a host is fenced.") \
	X(TIMERS, "corosync-timers", warning, "Packet loss on one host's cable can reset all hosts.") \
	X(PING_TIMEOUT, PING_TIMEOUT_CODE, error, "When that link fails, a host is fenced although its other link works.") \
	X(MINORITY, "corosync-minority", warning, "Commands that a few hosts have committed can be lost, and an outage of the network resets hosts.") \
	X(CONF_INVALID, "corosync-conf-invalid", error, "corosync may not start after the next reboot.") \
	X(CONF_DIFFERS, "corosync-conf-differs", error, "The next reload or reboot may split the cluster.") \
	X(KEY_DIFFERS, "corosync-key-differs", error, "After the next reload or reboot the host is cut off from the others.") \
	X(KEY_EXPOSED, "corosync-key-exposed", warning, "A user who can read the key can control the cluster.") \
	X(UNENCRYPTED, "corosync-unencrypted", warning, "Fence passwords and commands cross the network in clear text.") \
	X(HANDSHAKE, "tls-handshake", error, "Live migrations between these hosts fail.") \
	X(TLS_OFF, "tls-off", warning, "The memory of guests crosses the network in clear text.") \
	X(STORAGE_MISSING, "storage-missing", error, "VMs with disks there cannot start on the host.") \
	X(STORAGE_HANGS, "storage-hangs", error, "VMs with disks there freeze on the host.") \
	X(STORAGE_READ_ONLY, "storage-read-only", error, "VMs on the host cannot write to their disks there.") \
	X(STORAGE_DIFFERS, "storage-differs", error, "After a failover a VM finds no disk, or another one.") \
	X(MOUNTED_TWICE, "storage-mounted-twice", error, "Each host overwrites what the other has written, which destroys the file system.") \
	X(STORAGE_CLOCK, "storage-clock", warning, "After a failover a VM may get the older of two firmware states.") \
	X(STORAGE_SLOW, "storage-slow", warning, "Guests are slow, and may time out when many start at once.") \
	X(LUN_PATHS, "lun-single-path", warning, "One failed cable or controller takes the storage from the host.") \
	X(LUN_QUEUEING, "lun-no-queueing", warning, "A short outage of the array gives guests I/O errors.") \
	X(LUN_LOGIN, "lun-manual-login", error, "After a reboot the host lacks that path, or the whole storage.") \
	X(NFS_VERSION, "nfs-version", error, "A dead host keeps its locks until it is back, so its VMs do not start elsewhere.") \
	X(NFS_LOCAL_LOCKS, "nfs-local-locks", error, "No lock keeps a second QEMU off a disk.") \
	X(NFS_SOFT, "nfs-soft", error, "A slow file server gives guests I/O errors, and writes may be lost.") \
	X(NFS_LEASE, "nfs-lease", warning, "When the host fails, its VMs wait for the NFS server's lease before they start elsewhere.") \
	X(NFS_LOOKUP_CACHE, "nfs-lookup-cache", warning, "A file that another host has made may stay invisible for half a minute.") \
	X(ROOT_SQUASH, "root-squash", error, "Creating, cloning and snapshots fail, or leave files that QEMU cannot open.") \
	X(STORAGE_FULL, "storage-nearly-full", warning, "VMs with thin disks or snapshots pause when it is full.") \
	X(DISK_LOCAL, "disk-local", error, "VMs with disks there do not survive the loss of their host.") \
	X(SECURE_BOOT, "secure-boot-certificates", warning, "New VMs refuse loaders that are signed only with these.") \
	X(SECURE_BOOT_VM, "secure-boot-outdated", warning, "A guest may not boot after an update of its loader.") \
	X(SNAPSHOT_FILES, "snapshot-files", error, "The VM may not start, or a snapshot may be lost.") \
	X(RECORD_FAULTY, "record-faulty", warning, "After the loss of all hosts, this record would not bring its VM back.") \
	X(RECORD_DISPLACED, "record-displaced", warning, "A recovery would not find the disks that belong to this record.") \
	X(RECORD_TWICE, "record-twice", warning, "A recovery may be unable to tell which disks are the VM's latest.") \
	X(OTHER_CLUSTER, "vms-of-other-cluster", warning, "Another cluster may write to these disks, or was lost and has left them.") \
	X(VM_UNKNOWN, "vm-not-in-cluster", warning, "Nothing starts or backs up this VM, and its disks take room.") \
	X(HOST_UNFIT, "host-unfit", warning, "The VM does not fail over to the host, nor start there again.") \
	X(CPU, "cpu-differs", warning, "VMs that use the host's CPU model may not migrate live.") \
	X(CPU_VENDORS, "cpu-vendors", warning, "VMs move between these hosts only by a restart, and new ones get a generic CPU.") \
	X(CPU_OUTDATED, "cpu-outdated", warning, "The guests are slower than they could be.") \
	X(FIRMWARE, "firmware-differs", warning, "An encrypted guest that starts on the other host may wait for its recovery key.") \
	X(NO_SWAP, "swap-missing", warning, "When the guests need their memory at once, the kernel kills one of them.") \
	X(KVM, "kvm-missing", error, "KVM guests cannot start on the host.") \
	X(FENCE_MISSING, "fence-missing", error, "When the host fails, its VMs wait for 'hvcluster fence confirm'.") \
	X(FENCE_STORAGE_ONLY, "fence-storage-only", warning, "A fenced host's guests keep their network and their other disks, and so may run twice.") \
	X(FENCE_SLOW, "fence-slow", warning, "If the two hosts lose contact, both can be switched off.") \
	X(FENCE_UNVERIFIED, "fence-unverified", error, "A device counts only after it has seen its host on.") \
	X(FENCE_WRONG, "fence-wrong-host", error, "The device would power off another machine, so it proves nothing.") \
	X(FENCE_FAILS, "fence-test-failed", error, "Fencing may fail, and the host's VMs then stay down.") \
	X(UNPROTECTED, "vm-unprotected", warning, "The loss of one host can keep the VM from running.") \
	X(ZONE, "zone-at-risk", warning, "VMs stay down when the whole zone fails.") \
	X(MEMORY, "failover-capacity", warning, "Some VMs stay down when the host fails.")
/* clang-format on */

enum check_code {
#define X(id, name, severity, meaning) CHECK_##id,
	CHECK_CODE_LIST(X)
#undef X
};

static inline const char *check_code_name(enum check_code code)
{
	static const char *const names[] = {
#define X(id, name, severity, meaning) name,
	    CHECK_CODE_LIST(X)
#undef X
	};

	return names[code];
}

/* The checklist's step that is done when a backup target is safe. */
#define STEP_SAFE_COPY "safe-copy"

#endif
