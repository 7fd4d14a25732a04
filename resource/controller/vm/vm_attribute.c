/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the administrator sets of a VM: a table of keys, how each is read, shown and stored. */
#include "resource/controller/vm/vm_attribute.h"

#include "proto/device_names.h"
#include "proto/tags.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/firewall.h"
#include "resource/state/guest_facts.h"
#include "resource/state/level.h"
#include "resource/state/nic_addresses.h"
#include "resource/state/value.h"

/* An attribute that is a text in place of a number. */
struct text_kind {
	size_t member;	  /* of struct vm: a text that may be NULL */
	const char *none; /* shown for NULL */
	bool (*valid)(const char *value);
	bool (*set)(struct cluster *c, struct vm *vm, const char *key, const char *value);
};

struct attribute {
	struct vm_attribute_info info;
	struct value_kind kind;
	int64_t (*get)(const struct vm *vm);
	void (*set)(struct cluster *c, struct vm *vm, int64_t value);
	const struct text_kind *text; /* in place of `get` and `set` */
};

/* A member of struct vm that nothing else depends on. */
#define PLAIN(key, member, type)                                                                   \
	static int64_t get_##key(const struct vm *vm)                                              \
	{                                                                                          \
		return vm->member;                                                                 \
	}                                                                                          \
	static void set_##key(struct cluster *c, struct vm *vm, int64_t value)                     \
	{                                                                                          \
		(void)c;                                                                           \
		vm->member = (type)value;                                                          \
	}

PLAIN(failback, failback, bool)
PLAIN(freeze, never_frozen, bool)
PLAIN(freeze_timeout_s, freeze_timeout_s, uint32_t)
PLAIN(guest_shutdown, stays_off, bool)
PLAIN(memory_ceiling, memory_ceiling_mib, uint32_t)
PLAIN(memory_priority, memory_priority, int32_t)
PLAIN(offline_move, saved.for_moves, bool)
PLAIN(stop_timeout_s, stop_timeout_s, uint32_t)

/* Another limit is another chance for what was given up. */
#define LIMIT(member)                                                                              \
	static int64_t get_##member(const struct vm *vm)                                           \
	{                                                                                          \
		return vm->member;                                                                 \
	}                                                                                          \
	static void set_##member(struct cluster *c, struct vm *vm, int64_t value)                  \
	{                                                                                          \
		vm->member = (uint32_t)value;                                                      \
		if (vm->given_up)                                                                  \
			vm_forget_failures(c, vm);                                                 \
	}

LIMIT(max_relocate)
LIMIT(start_retries)
PLAIN(restart_limit, restart_limit, uint32_t)

/* Another way to move is another chance for a guest that was too busy. */
#define MOVE(member, type)                                                                         \
	static int64_t get_##member(const struct vm *vm)                                           \
	{                                                                                          \
		return vm->member;                                                                 \
	}                                                                                          \
	static void set_##member(struct cluster *c, struct vm *vm, int64_t value)                  \
	{                                                                                          \
		vm->member = (type)value;                                                          \
		vm_migration_reconsider(c, vm);                                                    \
	}

MOVE(live_migration, bool)
MOVE(max_pause_ms, uint32_t)

static int64_t get_managed(const struct vm *vm)
{
	return vm->managed;
}

static void set_managed(struct cluster *c, struct vm *vm, int64_t value)
{
	vm_set_managed(c, vm, value);
}

static int64_t get_memory_floor(const struct vm *vm)
{
	return vm->memory_floor_mib;
}

static void set_memory_floor(struct cluster *c, struct vm *vm, int64_t value)
{
	vm_count_memory(c, vm, false);
	vm->memory_floor_mib = (uint32_t)value;
	vm_count_memory(c, vm, true);
}

static int64_t get_priority(const struct vm *vm)
{
	return vm->priority;
}

static void set_priority(struct cluster *c, struct vm *vm, int64_t value)
{
	vm_set_priority(c, vm, (int32_t)value);
}

/* Of its guest's health. */
#define GUEST(key, member, type)                                                                   \
	static int64_t get_##key(const struct vm *vm)                                              \
	{                                                                                          \
		return vm->guest.member;                                                           \
	}                                                                                          \
	static void set_##key(struct cluster *c, struct vm *vm, int64_t value)                     \
	{                                                                                          \
		vm->guest.member = (type)value;                                                    \
		vm->guest.held = false;                                                            \
		guest_index(c, vm);                                                                \
	}

GUEST(heartbeat_s, heartbeat_s, uint32_t)
GUEST(heartbeat_idle_s, heartbeat_idle_s, uint32_t)
GUEST(heartbeat_uptime_s, heartbeat_uptime_s, uint32_t)
GUEST(reset_limit, reset_limit, uint32_t)
GUEST(reset_window_s, reset_window_s, uint32_t)
GUEST(guest_panic, panic_reset, bool)
GUEST(guest_watchdog, watchdog_reset, bool)
GUEST(io_error, io_resume, bool)

static bool disks_valid(const char *list)
{
	size_t len = strlen(list);

	return len <= HV_NAME_MAX && strspn(list, "abcdefghijklmnopqrstuvwxyz0123456789,") == len &&
	       *list != ',' && !strstr(list, ",,") && (!len || list[len - 1] != ',');
}

static bool set_text(struct cluster *c, struct vm *vm, char **member, const char *text)
{
	if (strcmp(text, *member ? *member : "") == 0)
		return false;
	free(*member);
	*member = *text ? hv_xstrdup(text) : NULL;
	vm_touch(c, vm);
	return true;
}

static bool set_disks(struct cluster *c, struct vm *vm, const char *key, const char *list)
{
	return set_text(c, vm, &vm->backup.skip, strcmp(list, "none") == 0 ? "" : list);
}

static bool set_devices(struct cluster *c, struct vm *vm, const char *key, const char *list)
{
	bool changed;

	vm_count_memory(c, vm, false);
	changed = set_text(c, vm, &vm->devices, strcmp(list, "none") == 0 ? "" : list);
	vm_count_memory(c, vm, true);
	if (changed) /* its reserved host may lack them */
		vm_set_reserved(c, vm, 0);
	return changed;
}

static bool set_notes(struct cluster *c, struct vm *vm, const char *key, const char *notes)
{
	return set_text(c, vm, &vm->notes, notes);
}

static bool tags_readable(const char *value)
{
	_cleanup_free_ char *list = tags_parse(value);

	return list;
}

static bool set_tags(struct cluster *c, struct vm *vm, const char *key, const char *value)
{
	_cleanup_free_ char *list = tags_after(vm->tags, key, value);

	return vm_set_tags(c, vm, list);
}

static bool set_firewall(struct cluster *c, struct vm *vm, const char *key, const char *value)
{
	const uint64_t before = firewall_vm_hash(vm);

	vm_firewall_put(&vm->firewall, key, value);
	vm_touch(c, vm);
	return firewall_vm_hash(vm) != before;
}

/* An empty value is refused, because an unset variable of a script must not open a VM. */
#define FIREWALL(member, none)                                                                     \
	static bool member##_valid(const char *value)                                              \
	{                                                                                          \
		return *value &&                                                                   \
		       vm_firewall_valid(&(struct vm_firewall){.member = (char *)value});          \
	}                                                                                          \
	static const struct text_kind member##_text = {offsetof(struct vm, firewall.member), none, \
						       member##_valid, set_firewall}

FIREWALL(groups, "none");
FIREWALL(guard, "off");
FIREWALL(nics, "none");

static bool addresses_valid(const char *value)
{
	struct nic_addresses all;

	return *value && nic_addresses_read(value, &all);
}

static bool set_addresses(struct cluster *c, struct vm *vm, const char *key, const char *value)
{
	struct nic_addresses all;

	nic_addresses_read(value, &all);
	return nic_addresses_store(c, vm, &all);
}

static const struct text_kind addresses_text = {offsetof(struct vm, nic_addresses), "none",
						addresses_valid, set_addresses};
static const struct text_kind disks_text = {offsetof(struct vm, backup.skip), "none", disks_valid,
					    set_disks};
static const struct text_kind devices_text = {offsetof(struct vm, devices), "none",
					      device_wishes_valid, set_devices};
static const struct text_kind notes_text = {offsetof(struct vm, notes), "", notes_valid, set_notes};
static const struct text_kind tags_text = {offsetof(struct vm, tags), "none", tags_readable,
					   set_tags};

#define ROW(name, help, ...) {{#name, help}, {__VA_ARGS__}, get_##name, set_##name, NULL}
#define WORDS(name, list, meaning) ROW(name, meaning ": " list, .words = list)
#define SWITCH(name, meaning) WORDS(name, "off, on", meaning)
#define NUMBER(name, least, most, meaning)                                                         \
	ROW(name, meaning ": " VALUE_RANGE(least, most), .min = least, .max = most)
#define MEMORY(name, meaning)                                                                      \
	ROW(name, meaning ": a size with a unit, 32M to 16T, or off", .mib = true,                 \
	    .least_but_0 = 32, .max = 1 << 24, .level = 4)

static const struct attribute table[] = {
    {{"backup_skip", "disks that backups leave out: their names, such as vdb,vdc, or none"},
     {.level = 9},
     .text = &disks_text},
    {{"devices", "named devices of a stopped VM, each once, in up to 63 bytes: such as "
		 "a100:2,dongle for two units and one, or none"},
     {.level = 19},
     .text = &devices_text},
    SWITCH(failback,
	   "the VM goes back to a host that its rules prefer, when that host is available again"),
    {{"firewall", "firewall groups beside those that select the VM, such as db,team:web, or none"},
     {.level = 19},
     .text = &groups_text},
    ROW(freeze, "the guest's agent freezes its file systems for snapshots and backups: on, off",
	.words = "on, off", .level = 10),
    ROW(freeze_timeout_s,
	"how long the guest may take to freeze its file systems, 0: 10 s, Windows 60 s: 0, or 10 "
	"to 90",
	.max = 90, .least_but_0 = 10, .level = 5),
    {{"guard", "keeps the guest from posing as another machine: " GUARDS_FORM},
     {.level = 19},
     .text = &guard_text},
    WORDS(guest_panic, "report, reset",
	  "a guest that panics (pvpanic, on_crash preserve) is shown, or reset"),
    ROW(guest_shutdown,
	"a guest that shuts itself down is started again, or stays off until somebody starts it: "
	"restart, stay-off",
	.words = "restart, stay-off", .level = 2),
    WORDS(guest_watchdog, "report, reset",
	  "a guest whose watchdog fires (action pause or none) is shown, or reset"),
    NUMBER(heartbeat_idle_s, 10, 86400,
	   "for heartbeat_s: seconds without disk or network I/O before the guest is reset"),
    ROW(heartbeat_s,
	"the guest is reset when its agent has not answered for this many seconds, 0: never: 0, or "
	"10 to 86400",
	.max = 86400, .least_but_0 = 10),
    NUMBER(
	heartbeat_uptime_s, 0, 86400,
	"for heartbeat_s: seconds that the VM must have run on its host before the guest is reset"),
    WORDS(io_error, "wait, resume",
	  "a guest that an I/O error has paused waits for an administrator, or is resumed when its "
	  "storage works"),
    SWITCH(live_migration, "the VM is moved live (on), or shut down and started elsewhere (off)"),
    SWITCH(managed, "the cluster controls the VM (on), or only watches it (off)"),
    ROW(max_pause_ms,
	"how long a live migration may pause a busy guest, 0: two seconds: 0, or 10 to 600000",
	.max = 600000, .least_but_0 = 10, .level = 18),
    ROW(max_relocate,
	"how many other hosts a failed start is tried on before the VM is given up: 0 to 32, or "
	"unlimited",
	.max = HV_MAX_NODES, .unlimited = VM_RELOCATE_UNLIMITED),
    MEMORY(memory_ceiling, "for memory_floor: the most memory that the guest is given"),
    MEMORY(memory_floor, "turns dynamic memory on; the guest is guaranteed this much"),
    ROW(memory_priority,
	"for memory_floor: guests of higher priority grow first and shrink last: -100 to 100",
	.min = -100, .max = 100, .level = 4),
    {{NIC_ADDRESSES_KEY, "the NICs' addresses from subnets, as 'nic set' changes them: MAC "
			 "on=NETWORK ip=10.0.7.4; MAC ..., or none"},
     {.level = 20},
     .text = &addresses_text},
    {{"nic_guards", "what 'nic set' has stored for single NICs: MAC guard=on addresses=10.0.7.4; "
		    "MAC ..., or none"},
     {.level = 19},
     .text = &nics_text},
    {{"notes", "text for people, of up to 8192 bytes; see also 'hvcluster vm notes'"},
     {.level = 13},
     .text = &notes_text},
    ROW(offline_move,
	"with live_migration=off the VM is moved by a shutdown and a start, or by save and "
	"restore: restart, save",
	.words = "restart, save", .level = 4),
    NUMBER(priority, -1000000, 1000000, "VMs of higher priority are recovered first"),
    NUMBER(reset_limit, 1, 10,
	   "how many times the guest is reset within reset_window_s, before it is left as it is"),
    NUMBER(restart_limit, 0, 100,
	   "how many times a VM that keeps crashing is restarted on a host, before another host is "
	   "tried"),
    NUMBER(reset_window_s, 60, 86400, "see reset_limit"),
    NUMBER(start_retries, 0, 100, "how many times a failed start is tried again on the same host"),
    NUMBER(stop_timeout_s, 0, 86400,
	   "how long the guest may take to shut down, 0: as the setting says"),
    {{"tags", "words that select the VM, such as web,prod, or none; " TAG_FORM},
     {.level = 13},
     .text = &tags_text},
};

_Static_assert(GUEST_RESETS_MAX == 10, "reset_limit: as many as a guest remembers");

size_t vm_attribute_count(void)
{
	return ARRAY_SIZE(table);
}

const struct vm_attribute_info *vm_attribute_at(size_t i)
{
	return i < ARRAY_SIZE(table) ? &table[i].info : NULL;
}

char *vm_attribute_choice(size_t i, size_t n)
{
	return value_choice(&table[i].kind, n);
}

static const char *text_of(const struct attribute *a, const struct vm *vm)
{
	return *(char *const *)((const char *)vm + a->text->member);
}

char *vm_attribute_text(const struct vm *vm, size_t i)
{
	const struct attribute *a = &table[i];

	hv_assert(i < ARRAY_SIZE(table));
	if (a->text)
		return hv_xstrdup(text_of(a, vm) ? text_of(a, vm) : a->text->none);
	return value_text(&a->kind, a->get(vm));
}

bool vm_attribute_is_default(const struct vm *vm, size_t i)
{
	struct vm *fresh = vm_new();
	_cleanup_free_ char *usual = vm_attribute_text(fresh, i), *own = vm_attribute_text(vm, i);

	vm_free(fresh);
	return strcmp(own, usual) == 0;
}

bool vm_attribute_in_backup(const struct vm *vm, size_t i)
{
	if (table[i].text)
		return text_of(&table[i], vm);
	return table[i].kind.level <= gate_level(GATE_VM_RESTORE) || table[i].get(vm) != 0;
}

static const struct attribute *find(const char *key)
{
	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		if (strcmp(table[i].info.key, attribute_is_tags(key) ? "tags" : key) == 0)
			return &table[i];
	return NULL;
}

uint32_t vm_attribute_level(const char *key)
{
	return find(key)->kind.level;
}

enum hv_rc vm_attribute_check(const char *key, const char *value, const char **ret_help)
{
	const struct attribute *a = find(key);
	int64_t v;

	if (!a)
		return HV_NOT_FOUND;
	*ret_help = a->info.help;
	if (a->text)
		return a->text->valid(value) ? HV_OK : HV_BAD_INPUT;
	return value_parse(&a->kind, value, &v) ? HV_OK : HV_BAD_INPUT;
}

int64_t vm_attribute_value(const char *key, const char *value)
{
	const struct attribute *a = find(key);
	int64_t v = 0;

	hv_assert(a && value_parse(&a->kind, value, &v));
	return v;
}

bool vm_attribute_set(struct cluster *c, struct vm *vm, const char *key, const char *value)
{
	const struct attribute *a = find(key);
	int64_t v;

	if (a->text)
		return a->text->set(c, vm, key, value);
	v = vm_attribute_value(key, value);
	if (a->get(vm) == v)
		return false;
	a->set(c, vm, v);
	vm_touch(c, vm);
	vm_dirty(c, vm);
	return true;
}
