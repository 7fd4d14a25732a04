// SPDX-License-Identifier: GPL-2.0-or-later
// Settings of the cluster and attributes of VMs by topic: a title for each, and words for values that do not explain themselves.

/** @type {import("../lib/options.js").Topics} */
export const SETTINGS = {
    "Access": {
        viewers: ["Read-only group"],
        operators: ["Operators' group (runs VMs, drains hosts)"],
        guest_admins: ["Guest administrators' group"],
        second_factor: ["Lowest role that needs a second factor"],
        confirm_effects: ["A terminal asks before a command stops another VM or opens a port", { on: "yes", off: "no" }],
        project_guards: ["Guard the interfaces of VMs that join a project", { on: "yes", off: "no" }],
    },
    "Incidents": {
        incident_alerts: ["Default for mail and chat when a host fails", { on: "a message and a summary", off: "each step" }],
    },
    "Storage and backups": {
        vm_folder: ["Folder for new VMs"],
        vm_storage: ["Storage for new VMs"],
        storage_warn_percent: ["Warn of a storage this full (%)", { 0: "never" }],
        nfs_lock_release: ["A fenced host's NFS locks", { on: "release at once", off: "wait for the lease" }],
        uplink_loss: ["When a VM's uplink fails", { evacuate: "move the VM", stay: "leave the VM" }],
        storage_full: ["When a full storage has paused a VM", { resume: "resume when there is room", wait: "as set for the VM" }],
        storage_loss: ["When a host loses a storage", { evacuate: "move its VMs", stay: "leave its VMs", fence: "move them, or fence it" }],
        disk_lock: ["Lock manager for disks"],
        trash_days: ["Keep discarded disks in the trash (days)", { 0: "delete them at once" }],
        snapshot_warn_count: ["Warn of this many snapshots", { 0: "never" }],
        snapshot_warn_days: ["Warn of a snapshot this old (days)", { 0: "never" }],
        copy_replace_s: ["Replace a replica whose host is away for", { 0: "never" }],
        last_round_timeout_s: ["A shutdown waits for a replica's last sync"],
        backup_parallel: ["Parallel backups on a host"],
    },
    "Placement": {
        placement: ["Prefer the host with", {
            balanced: "the fewest vCPUs per CPU", count: "the fewest VMs", capacity: "the most room left",
            pack: "the least room left", load: "the least measured load",
        }],
        stickiness: ["Move VMs for balance alone", { on: "no", off: "yes" }],
        load_window_s: ["A change of load counts once it has lasted"],
        survive: ["Admission control: host failures to tolerate", { 0: "off" }],
        survive_zone: ["Admission control: tolerate a zone's failure"],
        vcpus_per_cpu: ["vCPUs for each CPU", { 0: "no limit" }],
        preemption: ["Evict VMs of lower priority", { on: "yes", off: "no" }],
    },
    "Starting and stopping VMs": {
        start_parallel: ["Parallel starts on a host"],
        start_timeout_s: ["Time limit of a start", { "": "no limit" }],
        start_retry_ms: ["First pause after a failed start"],
        start_retry_max_ms: ["Longest pause after a failed start"],
        restart_window_s: ["A VM counts as crashing if it stops within"],
        stop_timeout_s: ["Time for a guest to shut down"],
        on_stop_failure: ["When a VM cannot be stopped", { block: "try again", fence: "fence its host" }],
    },
    "Migration and maintenance": {
        migration_network: ["Network for migrations and replicas", { "": "corosync's first link" }],
        migration_bandwidth: ["Bandwidth of a migration, per second", { off: "no limit" }],
        migration_tls: ["Encrypt migrations", { required: "yes", off: "no" }],
        migrate_parallel: ["Parallel migrations on a host"],
        migrate_ahead: ["A drain prepares the next VM early", { auto: "unless parallel migrations are set", on: "yes", off: "no" }],
        migrate_timeout_s: ["Time limit of a migration", { "": "no limit" }],
        stall_timeout_s: ["Give up a migration or disk copy without progress after"],
        drain_tries: ["Failed migrations before a drain is held"],
        maintenance_return: ["VMs return after maintenance", { on: "yes", off: "no" }],
        node_shutdown: ["When a host shuts down, its VMs", {
            migrate: "migrate first", failover: "start elsewhere", freeze: "wait for it", conditional: "wait only for a reboot",
        }],
        frozen_timeout_s: ["VMs wait for a host that has shut down", { 0: "no limit" }],
    },
    "Fencing": {
        fence_lost: ["Fence a lost host", { needed: "when something depends on it" }],
        fence_proof: ["Proof that a host is off", { any: "any level of its devices", seen: "it must be seen off" }],
        after_fence: ["After fencing", { off: "leave the host off", on: "power it on" }],
        fence_timeout_s: ["Time limit of a fence device"],
        fence_retry_ms: ["First pause after failed fencing"],
        fence_retry_max_ms: ["Longest pause after failed fencing"],
        fence_priority_delay_ms: ["Priority fencing delay in an even split"],
        fence_window_s: ["Fence at most half of the hosts within", { 0: "no limit" }],
        fence_test_interval_s: ["Test fence devices every", { 0: "only when new or booted" }],
        quarantine_fences: ["Fencings in an hour before quarantine", { 0: "no limit" }],
        quarantine_s: ["Quarantine lasts", { 0: "until it is released" }],
    },
    "Quorum and membership": {
        quorum_loss: ["A host without quorum", {
            "auto": "acts as its fencing needs", "freeze": "leaves its VMs running", "stop": "shuts its VMs down",
            "self-fence": "resets itself", "ignore": "goes on as with quorum",
        }],
        quorum_loss_grace_ms: ["Grace period without quorum"],
        disk_witness: ["Storage that decides between two hosts"],
        network_outage_s: ["Ride out a network outage of", { 0: "off" }],
        majority_fences_at_once: ["A majority fences without waiting out an outage"],
        startup_grace_ms: ["Wait for missing hosts at startup"],
        join_timeout_ms: ["Wait for the report of a joining host"],
        manager_grace_ms: ["Wait for a host's clusterd"],
        apart_grace_s: ["Delay fencing of a host that is apart, if no guest is alive"],
        apart_limit_s: ["Delay fencing of a host that is apart, at most", { 0: "no limit" }],
    },
};

const YES_NO = { on: "yes", off: "no" };
const ON_FAULT = { report: "only report it", reset: "reset the guest" };

/** @type {import("../lib/options.js").Topics} */
export const ATTRIBUTES = {
    "Failover": {
        managed: ["The cluster controls the VM", { on: "yes", off: "no, it only watches" }],
        priority: ["Priority (higher is recovered first)"],
        failback: ["Return to a preferred host", YES_NO],
        devices: ["Named devices that its host must have"],
        start_retries: ["Retries of a start on the same host"],
        max_relocate: ["Other hosts to try after that", { unlimited: "no limit" }],
        restart_limit: ["Restarts after crashes before another host is tried"],
    },
    "Shutdown and migration": {
        guest_shutdown: ["When the guest shuts itself down", { "restart": "start it again", "stay-off": "leave it off" }],
        stop_timeout_s: ["Time to shut down", { 0: "the cluster's setting" }],
        live_migration: ["Live migration", YES_NO],
        max_pause_ms: ["Longest pause of a live migration", { 0: "2 s" }],
        offline_move: ["Without live migration", { restart: "shut down and start", save: "save and restore" }],
    },
    "Backups and snapshots": {
        backup_skip: ["Disks left out of backups"],
        freeze: ["Freeze the guest's file systems", YES_NO],
        freeze_timeout_s: ["Time to freeze them", { 0: "10 s, Windows 60 s" }],
    },
    "Health of the guest": {
        guest_panic: ["When the guest panics", ON_FAULT],
        guest_watchdog: ["When its watchdog fires", ON_FAULT],
        io_error: ["After an I/O error", { wait: "wait for an administrator", resume: "resume when the storage works" }],
        heartbeat_s: ["Reset when the agent is silent for", { 0: "never" }],
        heartbeat_idle_s: ["…and disks and network are idle for"],
        heartbeat_uptime_s: ["…and the VM has run for"],
        reset_limit: ["Resets before the guest is left alone"],
        reset_window_s: ["Resets are counted over"],
    },
    "Firewall": {
        firewall: ["Groups that the VM names"],
        guard: ["Guards against posing as another machine", { on: "all", off: "none" }],
        nic_addresses: ["Addresses from networks' subnets"],
        nic_guards: ["Guards and addresses of single interfaces"],
    },
    "Dynamic memory": {
        memory_floor: ["Guaranteed memory"],
        memory_ceiling: ["Maximum memory"],
        memory_priority: ["Priority (higher grows first)"],
    },
};
