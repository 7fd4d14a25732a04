/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings: a table of keys with defaults; they are parsed once, when they change. */
#include "fence/selfguard.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"
#include "resource/state/value.h"

struct setting {
	struct setting_info info;
	struct value_kind kind;
};

#define WORDS(key, standard, list, meaning)                                                        \
	{                                                                                          \
		{#key, standard, meaning ": " list},                                               \
		{                                                                                  \
			.words = list                                                              \
		}                                                                                  \
	}
#define SWITCH(key, standard, meaning) WORDS(key, standard, "off, on", meaning)
#define NUMBER(key, standard, least, most, meaning)                                                \
	{                                                                                          \
		{#key, standard, meaning ": " VALUE_RANGE(least, most)},                           \
		{                                                                                  \
			.min = least, .max = most                                                  \
		}                                                                                  \
	}
#define GROUP(key, since, meaning)                                                                 \
	{                                                                                          \
		{#key, "", meaning ": the name of one UNIX group, or empty"},                      \
		{                                                                                  \
			.group = true, .level = (since)                                            \
		}                                                                                  \
	}

static const struct setting table[] = {
    SWITCH(after_fence, "off", "leave a fenced host off, or power it on again"),
    {{"apart_grace_s", "60",
      "how long a host may be apart without a living "
      "guest, or without corosync's networks: 5 to 86400"},
     {.min = 5, .max = 86400, .level = 19}},
    {{"apart_limit_s", "0",
      "the longest that a host may be apart before it is fenced, even if its "
      "guests work, 0: no limit: 0 to 604800"},
     {.max = 604800, .level = 19}},
    {{"backup_parallel", "2", "how many backups a host works on at a time: 1 to 64"},
     {.min = 1, .max = BACKUP_PARALLEL_MAX, .level = 9}},
    {{"copy_replace_s", "1800",
      "a VM gets a new replica on another host when its replica's host has been away this long, "
      "and is "
      "not in maintenance, 0: never: 0 to 604800"},
     {.max = 604800, .level = 18}},
    WORDS(disk_lock, "none", "none, lockd, sanlock",
	  "the lock manager with which every host's libvirt must lock VM disks"),
    {{"disk_witness", "",
      "the storage that decides between two hosts, as 'quorum disk add' sets it: its name, or "
      "empty"},
     {.group = true, .level = 19}},
    NUMBER(drain_tries, "3", 1, 20,
	   "rounds of failed migrations of a VM before a drain reports it as held"),
    WORDS(fence_lost, "needed", "needed, always",
	  "fence a lost host when something depends on it, or always"),
    NUMBER(fence_priority_delay_ms, "3000", 0, 600000,
	   "when two halves of the cluster lose each other, how long the half with the less "
	   "important VMs waits before it fences the other"),
    WORDS(fence_proof, "any", "any, seen",
	  "what proves that a host is off: any level of its devices (any), or only a level whose "
	  "devices have all seen it off (seen)"),
    NUMBER(fence_retry_max_ms, "60000", 100, 3600000, "longest pause between rounds of fencing"),
    NUMBER(fence_retry_ms, "2000", 100, 3600000,
	   "pause after all fence levels failed, doubled each time"),
    NUMBER(fence_test_interval_s, "600", 0, 604800,
	   "how often the cluster tests each fence device, 0: only when it is new or its host has "
	   "booted"),
    NUMBER(fence_timeout_s, "60", 1, 3600, "timeout of fence devices that have none of their own"),
    NUMBER(fence_window_s, "300", 0, 86400,
	   "at most half of the hosts are fenced within this time, 0: no such limit"),
    NUMBER(frozen_timeout_s, "1800", 0, 604800,
	   "how long VMs wait for a host that went down as announced, before it counts as lost; 0: "
	   "for ever"),
    GROUP(guest_admins, 4, "users who may run programs in guests and type on their consoles"),
    {{"incident_alerts", "on",
      "new receivers of mail and chat get two messages for a host's failure, in place of one for "
      "each step: off, on"},
     {.words = "off, on", .level = 19}},
    NUMBER(join_timeout_ms, "60000", 1000, 3600000,
	   "how long a host that joined may take to report what it runs, before it is fenced"),
    {{"last_round_timeout_s", "180",
      "how long a shutdown waits for the last writes of a stopped VM to reach its replica: 0 to "
      "900"},
     {.max = 900, .level = 18}},
    {{"load_window_s", "300",
      "with placement=load, how long a change of a VM's load must last to count: 10 to 3600"},
     {.min = 10, .max = 3600, .level = 7}},
    SWITCH(maintenance_return, "on", "VMs go back to a host when its maintenance is over"),
    {{"majority_fences_at_once", "on",
      "network_outage_s does not delay the fence devices of a majority of the hosts that has kept "
      "its quorum: off, on"},
     {.words = "off, on", .level = 19}},
    NUMBER(manager_grace_ms, "10000", 0, 3600000,
	   "how long clusterd on a host may be gone while corosync still sees the host, before it "
	   "is fenced, unless its probes are heard (apart_limit_s)"),
    {{"migrate_ahead", "auto",
      "a drain prepares one more VM while its migrations send their last seconds; auto: unless "
      "migrate_parallel is set: auto, off, on"},
     {.words = "auto, off, on", .level = 20}},
    NUMBER(migrate_parallel, "2", 1, 64, "how many migrations a host takes part in at a time"),
    {{"migration_bandwidth", "off",
      "the most that one migration sends in a second: a size with a unit, 1M to 1T, or off"},
     {.mib = true, .least_but_0 = 1, .max = 1 << 20, .level = 18}},
    {{"migration_network", "",
      "the network for migrations, their disks, and replicas on other hosts: a subnet such as "
      "10.1.0.0/24, or empty for corosync's first link"},
     {.subnet = true, .level = 18}},
    WORDS(migration_tls, "required", "required, off",
	  "live migrations are encrypted and both hosts are authenticated (required), or are "
	  "neither (off)"),
    NUMBER(migrate_timeout_s, "1800", 1, 86400,
	   "time limit of a live migration, a save or a restore; if not set, only 30 minutes "
	   "without progress end it"),
    {{"network_outage_s", "0",
      "how long the network may fail without a host being reset or fenced; a failover by "
      "watchdog, or between two hosts, begins that much later: 0 to 120"},
     {.max = TIMING_OUTAGE_MAX_S, .level = 18}},
    {{"nfs_lock_release", "on",
      "an NFS server is told to drop the locks of a host that is proven off, so that its VMs need "
      "not wait for the lease: on, off"},
     {.words = "on, off", .level = 18}},
    WORDS(node_shutdown, "migrate", "conditional, freeze, failover, migrate",
	  "VMs of a host that goes down on purpose: wait for it (freeze), are started elsewhere "
	  "(failover), leave live before (migrate), or wait for a reboot and fail over otherwise "
	  "(conditional)"),
    WORDS(on_stop_failure, "block", "block, fence",
	  "a VM that cannot be stopped: stays and is tried again (block), or its host is fenced "
	  "(fence)"),
    GROUP(operators, 3, "users who may see the cluster, start, stop and move VMs, and drain hosts"),
    WORDS(placement, "balanced", "balanced, count, capacity, pack, load",
	  "where a VM is started among the hosts that fit: fewest vCPUs per CPU (balanced), fewest "
	  "VMs (count), most room left (capacity), least room left (pack), least measured use "
	  "of CPU and memory (load)"),
    SWITCH(preemption, "off", "a VM that fits on no host evicts VMs of lower priority"),
    {{"confirm_effects", "off",
      "a terminal asks first when a command stops another VM or opens a closed port: off, on"},
     {.words = "off, on", .level = 20}},
    {{"project_guards", "on", "a VM gets guard=on when it joins a project: off, on"},
     {.words = "off, on", .level = 19}},
    NUMBER(quarantine_fences, "3", 0, 8,
	   "a host that is fenced this many times within an hour gets no VMs for quarantine_s, 0: "
	   "no such limit"),
    NUMBER(quarantine_s, "14400", 0, 604800,
	   "how long the quarantine lasts, 0: until 'hvcluster host release'"),
    WORDS(quorum_loss, "auto", "freeze, stop, self-fence, ignore, auto",
	  "a host without quorum leaves its VMs running (freeze), shuts them down (stop), resets "
	  "itself (self-fence), or goes on as if it had quorum (ignore); auto is self-fence if the "
	  "cluster has only watchdogs to fence with, else freeze"),
    NUMBER(quorum_loss_grace_ms, "30000", 1000, 3600000,
	   "how long a host is without quorum before it does what quorum_loss says, unless "
	   "network_outage_s needs more"),
    NUMBER(restart_window_s, "600", 0, 86400,
	   "a VM that ends by itself sooner than this after its start is restarted with growing "
	   "pauses"),
    {{"second_factor", "off",
      "users of the cluster and of the directory who have this role or a higher one, also on a "
      "project or VM, need a second factor: off, viewer, operator, owner, administrator"},
     {.words = "off, viewer, operator, owner, administrator", .level = 20}},
    {{"snapshot_warn_count", "8",
      "'status' warns of a VM with this many snapshots, 0: never: 0 to 24"},
     {.max = VM_SNAPSHOTS_MAX, .level = 4}},
    {{"snapshot_warn_days", "7",
      "'status' warns of a snapshot that is this old, 0: never: 0 to 3650"},
     {.max = 3650, .level = 4}},
    {{"stall_timeout_s", "1800",
      "a migration, copy, merge, save, restore or backup is given up after this long without "
      "progress: 10 to 86400"},
     {.min = 10, .max = 86400, .level = 18}},
    NUMBER(start_parallel, "8", 1, 64,
	   "how many VMs a host starts at a time; if not set, fewer while its processors are busy"),
    NUMBER(start_retry_max_ms, "60000", 100, 3600000,
	   "longest pause between tries to start or stop a VM, or to ask about it"),
    NUMBER(start_retry_ms, "1000", 100, 3600000,
	   "pause after a start failed everywhere, doubled each time"),
    NUMBER(start_timeout_s, "60", 1, 3600,
	   "time limit of a VM's start; if not set, only 60 s without progress end it"),
    NUMBER(startup_grace_ms, "20000", 0, 3600000,
	   "when all members have just been started, or were without quorum, how long missing "
	   "hosts are waited for before they are fenced"),
    SWITCH(
	stickiness, "on",
	"a VM is not moved only for balance: on; off moves it where placement is clearly better"),
    {{"storage_full", "resume",
      "a VM that a full storage has paused goes on when there is room (resume), or does as its "
      "attribute io_error says (wait): resume, wait"},
     {.words = "resume, wait", .level = 19}},
    WORDS(storage_loss, "evacuate", "evacuate, stay, fence",
	  "a host on which a storage cannot be used gets no VMs that need it; those that run there "
	  "leave live while that works (evacuate), stay (stay), or leave, and the host is fenced "
	  "when they cannot: the storage hangs for a minute, or migrations fail (fence)"),
    {{"storage_warn_percent", "85",
      "a storage that is this full raises an alert and a warning, 0: never: 0 to 100"},
     {.max = 100, .level = 5}},
    NUMBER(stop_timeout_s, "180", 0, 86400,
	   "how long a guest may take to shut down before its VM is switched off"),
    {{"survive", "0",
      "admission control: a start, growth, move or rule is refused if VMs would find no place "
      "after the loss of this "
      "many hosts, 0: off: 0 to 31"},
     {.max = HV_MAX_NODES - 1, .level = 7}},
    {{"survive_zone", "off",
      "admission control: a start, growth, move or rule is refused if VMs would find no place "
      "after the loss of a "
      "zone or of one host; survive=zone also turns it on: off, on"},
     {.words = "off, on", .level = 19}},
    {{"trash_days", "3",
      "how long the disks that a command discards stay in the trash, 0: they are deleted at once: "
      "0 to 365"},
     {.max = 365, .level = 19}},
    {{"uplink_loss", "evacuate",
      "a VM that has been cut off from a network for 10 s leaves live for a host that has a link "
      "(evacuate), or stays (stay): evacuate, stay"},
     {.words = "evacuate, stay", .level = 18}},
    NUMBER(vcpus_per_cpu, "0", 0, 64, "vCPUs that may run on each CPU of a host, 0: no limit"),
    GROUP(viewers, 3, "users with read-only access"),
    {{"vm_folder", "",
      "the folder on shared storage for the disks of new VMs: a path such as /srv/vms, or empty"},
     {.folder = true, .level = 4}},
    {{"vm_storage", "",
      "the storage for new VMs and images, in place of vm_folder: its name, or empty"},
     {.group = true, .level = 16}},
};

size_t setting_count(void)
{
	return ARRAY_SIZE(table);
}

const struct setting_info *setting_at(size_t i)
{
	return i < ARRAY_SIZE(table) ? &table[i].info : NULL;
}

char *setting_choice(size_t i, size_t n)
{
	return value_choice(&table[i].kind, n);
}

static const struct setting *setting_find(const char *key)
{
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		if (table[i].info.key[0] == key[0] && strcmp(table[i].info.key, key) == 0)
			return &table[i];
	return NULL;
}

bool setting_known(const char *key)
{
	return setting_find(key) != NULL;
}

uint32_t setting_level(const char *key)
{
	return setting_find(key)->kind.level;
}

/* Defaults that have changed. A cluster from before the gate keeps the former one. */
static const struct {
	const char *key, *value;
	enum gate gate;
} former_defaults[] = {
    {"incident_alerts", "off", GATE_INCIDENTS},
    {"majority_fences_at_once", "off", GATE_DIRECT_LEASE},
    {"node_shutdown", "conditional", GATE_SITE},
    {"project_guards", "off", GATE_FIREWALL},
    {"storage_full", "wait", GATE_STORAGE_FULL},
    {"trash_days", "0", GATE_TRASH},
    {"uplink_loss", "stay", GATE_UPLINK_LOSS},
};

const char *cluster_setting_preset(const struct cluster *c, const char *key)
{
	const struct setting *s = setting_find(key);

	for (size_t i = 0; i < ARRAY_SIZE(former_defaults); i++)
		if (!gate_open(c, former_defaults[i].gate) &&
		    strcmp(key, former_defaults[i].key) == 0)
			return former_defaults[i].value;
	return s ? s->info.preset : NULL;
}

const char *cluster_setting(const struct cluster *c, const char *key)
{
	for (size_t i = 0; i < c->n_settings; i++)
		if (strcmp(c->settings[i].key, key) == 0)
			return c->settings[i].value;
	return cluster_setting_preset(c, key);
}

/* A number, or the place of its word in the list. Level 1 also took "a|b", and meant a. */
static uint64_t number(const struct cluster *c, const char *key)
{
	const char *text = cluster_setting(c, key);
	_cleanup_free_ char *first = hv_xstrndup(text, strcspn(text, "|"));
	int64_t v = 0;

	hv_assert(value_parse(&setting_find(key)->kind, first, &v));
	return (uint64_t)v;
}

static bool word_is(const struct cluster *c, const char *key, const char *word)
{
	return strcmp(cluster_setting(c, key), word) == 0;
}

void settings_load(struct cluster *c)
{
	c->tuning = (struct tuning){
	    .fence_always = word_is(c, "fence_lost", "always"),
	    .fence_seen = word_is(c, "fence_proof", "seen"),
	    .fence_priority_delay_us = number(c, "fence_priority_delay_ms") * HV_US_PER_MS,
	    .fence_window_us = number(c, "fence_window_s") * HV_US_PER_S,
	    .fence_test_interval_us = number(c, "fence_test_interval_s") * HV_US_PER_S,
	    .quarantine_us = number(c, "quarantine_s") * HV_US_PER_S,
	    .quarantine_fences = (uint32_t)number(c, "quarantine_fences"),
	    .maintenance_return = word_is(c, "maintenance_return", "on"),
	    .fence_on_stop_failure = word_is(c, "on_stop_failure", "fence"),
	    .preemption = word_is(c, "preemption", "on"),
	    .sticky = word_is(c, "stickiness", "on"),
	    .storage_loss = (enum storage_loss)number(c, "storage_loss"),
	    .full_resumes = word_is(c, "storage_full", "resume"),
	    .uplink_evacuates = word_is(c, "uplink_loss", "evacuate"),
	    .nfs_lock_release = word_is(c, "nfs_lock_release", "on"),
	    .storage_warn_percent = (uint32_t)number(c, "storage_warn_percent"),
	    .backup_parallel = (uint32_t)number(c, "backup_parallel"),
	    .node_shutdown = (enum node_shutdown)number(c, "node_shutdown"),
	    .placement = (enum placement_mode)number(c, "placement"),
	    .survive = (uint32_t)number(c, "survive"),
	    .survive_zone = word_is(c, "survive_zone", "on"),
	    .load_window_us = number(c, "load_window_s") * HV_US_PER_S,
	    .vcpus_per_cpu = (uint32_t)number(c, "vcpus_per_cpu"),
	    .frozen_timeout_us = number(c, "frozen_timeout_s") * HV_US_PER_S,
	    .join_timeout_us = number(c, "join_timeout_ms") * HV_US_PER_MS,
	    .power_on = word_is(c, "after_fence", "on"),
	    .manager_grace_us = number(c, "manager_grace_ms") * HV_US_PER_MS,
	    .startup_grace_us = number(c, "startup_grace_ms") * HV_US_PER_MS,
	    .start_retry_us = number(c, "start_retry_ms") * HV_US_PER_MS,
	    .start_retry_max_us = number(c, "start_retry_max_ms") * HV_US_PER_MS,
	    .fence_retry_us = number(c, "fence_retry_ms") * HV_US_PER_MS,
	    .fence_retry_max_us = number(c, "fence_retry_max_ms") * HV_US_PER_MS,
	    .restart_window_us = number(c, "restart_window_s") * HV_US_PER_S,
	    .quorum_loss = (unsigned)number(c, "quorum_loss"),
	    .quorum_loss_grace_us = number(c, "quorum_loss_grace_ms") * HV_US_PER_MS,
	    .network_outage_ms = (uint32_t)number(c, "network_outage_s") * 1000,
	    .majority_at_once = word_is(c, "majority_fences_at_once", "on"),
	    .apart_grace_us = number(c, "apart_grace_s") * HV_US_PER_S,
	    .apart_limit_us = number(c, "apart_limit_s") * HV_US_PER_S,
	    .copy_replace_us = number(c, "copy_replace_s") * HV_US_PER_S,
	    .last_round_us = number(c, "last_round_timeout_s") * HV_US_PER_S,
	    .start_parallel = (uint32_t)number(c, "start_parallel"),
	    .migration_mib_per_s = (uint32_t)number(c, "migration_bandwidth"),
	    .migrate_parallel = (uint32_t)number(c, "migrate_parallel"),
	    .migrate_ahead = word_is(c, "migrate_ahead", "auto")
				 ? !cluster_setting_is_set(c, "migrate_parallel")
				 : word_is(c, "migrate_ahead", "on"),
	    .stop_timeout_s = (uint32_t)number(c, "stop_timeout_s"),
	    .start_timeout_s = (uint32_t)number(c, "start_timeout_s"),
	    .migrate_timeout_s = (uint32_t)number(c, "migrate_timeout_s"),
	    .fence_timeout_s = (uint32_t)number(c, "fence_timeout_s"),
	    .drain_tries = (uint32_t)number(c, "drain_tries"),
	};
	if (c->tuning.survive_zone && !c->tuning.survive)
		c->tuning.survive = 1;
}

/* Watchdogs, and no fence device at all. */
static bool only_watchdogs(const struct cluster *c)
{
	bool any = false;

	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i]->n_devices)
			return false;
		any = any || c->nodes[i]->watch.watchdog_ms;
	}
	return any;
}

unsigned cluster_quorum_loss(const struct cluster *c, uint64_t *ret_grace_us)
{
	unsigned word = c->tuning.quorum_loss;
	uint64_t least_us = timing_patience_ms(c->tuning.network_outage_ms) * HV_US_PER_MS;

	*ret_grace_us = c->tuning.quorum_loss_grace_us;
	if (*ret_grace_us < least_us)
		*ret_grace_us = least_us;
	if (!word_is(c, "quorum_loss", "auto"))
		return word;
	return only_watchdogs(c) ? SELFGUARD_SELF_FENCE : SELFGUARD_FREEZE;
}

uint32_t cluster_network_outage_ms(const struct cluster *c)
{
	return c->tuning.network_outage_ms;
}

uint64_t cluster_last_round_us(const struct cluster *c)
{
	return c->tuning.last_round_us;
}

bool cluster_migration_tls(const struct cluster *c)
{
	return word_is(c, "migration_tls", "required");
}

const char *setting_limited_work(const char *key)
{
	if (strcmp(key, "migrate_timeout_s") == 0)
		return "a live migration, or a save or restore of memory,";
	return strcmp(key, "start_timeout_s") == 0 ? "a VM's start" : NULL;
}

bool cluster_setting_is_set(const struct cluster *c, const char *key)
{
	for (size_t i = 0; i < c->n_settings; i++)
		if (strcmp(c->settings[i].key, key) == 0)
			return true;
	return false;
}

uint32_t cluster_start_parallel(const struct cluster *c)
{
	return cluster_setting_is_set(c, "start_parallel") ? c->tuning.start_parallel : 0;
}

uint32_t cluster_stall_timeout_s(const struct cluster *c)
{
	return (uint32_t)number(c, "stall_timeout_s");
}

uint32_t cluster_trash_days(const struct cluster *c)
{
	return gate_open(c, GATE_TRASH) ? (uint32_t)number(c, "trash_days") : 0;
}

uint32_t cluster_survive(const struct cluster *c)
{
	return c->tuning.survive;
}

uint32_t cluster_stop_timeout_s(const struct cluster *c, const struct vm *vm)
{
	return vm->stop_timeout_s ? vm->stop_timeout_s : c->tuning.stop_timeout_s;
}

_Static_assert(ARRAY_SIZE(table) <= HV_MAX_SETTINGS, "the state must have room for every setting");

static void setting_store(struct cluster *c, const char *key, const char *value)
{
	size_t i = 0;

	while (i < c->n_settings && strcmp(c->settings[i].key, key) < 0)
		i++;
	if (i == c->n_settings || strcmp(c->settings[i].key, key) != 0) {
		hv_assert(c->n_settings < HV_MAX_SETTINGS);
		memmove(c->settings + i + 1, c->settings + i,
			(c->n_settings - i) * sizeof(*c->settings));
		c->settings[i] = (struct option){.key = hv_xstrdup(key)};
		c->n_settings++;
	}
	free(c->settings[i].value);
	c->settings[i].value = hv_xstrdup(value);
}

static void setting_forget(struct cluster *c, const char *key)
{
	size_t i = 0;

	while (i < c->n_settings && strcmp(c->settings[i].key, key) != 0)
		i++;
	if (i == c->n_settings)
		return;
	record_clear(&record_option, &c->settings[i]);
	c->n_settings--;
	memmove(c->settings + i, c->settings + i + 1, (c->n_settings - i) * sizeof(*c->settings));
	c->settings[c->n_settings] = (struct option){0};
}

enum hv_rc setting_check(const char *key, const char *value, const char **ret_why)
{
	const struct setting *s = setting_find(key);
	int64_t v;

	if (!s)
		return HV_NOT_FOUND;
	*ret_why = s->info.help;
	return !*value || value_parse(&s->kind, value, &v) ? HV_OK : HV_BAD_INPUT;
}

enum hv_rc setting_set(struct cluster *c, const char *key, const char *value, const char **ret_why)
{
	const struct setting *s = setting_find(key);
	_cleanup_free_ char *text = NULL;
	int64_t v = 0;

	if (!s)
		return HV_NOT_FOUND;
	if (!value_parse(&s->kind, *value ? value : cluster_setting_preset(c, key), &v)) {
		*ret_why = s->info.help;
		return HV_BAD_INPUT;
	}
	text = s->kind.group || s->kind.folder || s->kind.subnet ? hv_xstrdup(value)
								 : value_text(&s->kind, v);
	if (!*value && gate_open(c, GATE_SETTING_UNSET))
		setting_forget(c, key);
	else
		setting_store(c, key, text);
	settings_load(c);
	return HV_OK;
}

void settings_enter_level(struct cluster *c, uint32_t level)
{
	bool existed = c->feature || c->vms.count;

	for (size_t i = 0; existed && i < ARRAY_SIZE(former_defaults); i++) {
		enum gate gate = former_defaults[i].gate;

		if (!gate_open(c, gate) && level >= gate_level(gate) &&
		    !cluster_setting_is_set(c, former_defaults[i].key))
			setting_store(c, former_defaults[i].key, former_defaults[i].value);
	}
	c->feature = level;
	settings_load(c);
}

bool setting_restore(struct cluster *c, const char *key, const char *value)
{
	const struct setting *s = setting_find(key);
	_cleanup_free_ char *first = hv_xstrndup(value, strcspn(value, "|"));
	int64_t v = 0;

	if (!s || !value_parse(&s->kind, first, &v))
		return false;
	setting_store(c, key, value);
	settings_load(c);
	return true;
}
