/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A command before it is proposed: what the host that was asked finds wrong with it. */
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/task_prepare.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "resource/state/level.h"

#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define UUID "0000000a-0000-4000-8000-000000000001"
#define CHANNEL                                                                                    \
	"<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"

static void add_xml(struct small *s, const char *xml)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = "web1";
	add.uuid = UUID;
	add.xml = (char *)xml;
	add.mem_mib = 1;
	add.vcpus = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	small_command(s, &cmd);
	cr_assert(cluster_vm_by_name(s->c, "web1"));
}

static void add_vm(struct small *s, const char *devices)
{
	char xml[1024];

	snprintf(xml, sizeof(xml),
		 "<domain type='kvm'><name>web1</name><uuid>" UUID "</uuid>"
		 "<memory>1024</memory><devices>%s</devices></domain>",
		 devices);
	add_xml(s, xml);
}

static enum hv_rc set(const struct small *s, const char *vm, const char *key, const char *value,
		      struct command_plan *plan)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmSet body = HV__VM_SET__INIT;
	Hv__KeyValue other = HV__KEY_VALUE__INIT, kv = HV__KEY_VALUE__INIT, *list[] = {&other, &kv};

	other.key = "priority";
	other.value = "7";
	kv.key = (char *)key;
	kv.value = (char *)value;
	body.name = (char *)vm;
	body.attributes = list;
	body.n_attributes = 2;
	cmd.body_case = HV__COMMAND__BODY_VM_SET;
	cmd.vm_set = &body;
	return command_prepare(s->c, &cmd, plan);
}

static const struct {
	const char *devices, *key, *value, *wrong; /* wrong: what is said; NULL: fine */
} sets[] = {
    {"", "heartbeat_s", "30", "<channel type='unix'>"},
    {"", "heartbeat_s", "0", NULL},
    {CHANNEL, "heartbeat_s", "30", NULL},
    {"", "guest_panic", "reset", "<panic model='isa'/>"},
    {"", "guest_panic", "report", NULL},
    {"<panic model='isa'/>", "guest_panic", "reset", NULL},
    {"", "guest_watchdog", "reset", "<watchdog model='i6300esb' action='none'/>"},
    {"", "guest_watchdog", "report", NULL},
    {"<watchdog model='i6300esb'/>", "guest_watchdog", "reset", "acts by itself"},
    {"<watchdog model='i6300esb' action='none'/>", "guest_watchdog", "reset", NULL},
    {"", "heartbeat_idle_s", "30", NULL},
    {"", "io_error", "resume", NULL},
    {"", "priority", "3", NULL},
};

Test(command, health_needs_its_device_in_the_xml)
{
	for (size_t i = 0; i < ARRAY_SIZE(sets); i++) {
		_cleanup_small_ struct small s = small_online();
		struct command_plan plan;
		enum hv_rc rc;

		add_vm(&s, sets[i].devices);
		rc = set(&s, "web1", sets[i].key, sets[i].value, &plan);
		cr_assert_eq(rc, sets[i].wrong ? HV_BAD_INPUT : HV_OK, "%s=%s with %s: %s",
			     sets[i].key, sets[i].value, sets[i].devices, plan.text);
		if (sets[i].wrong) {
			cr_assert(strstr(plan.text, sets[i].wrong), "%s", plan.text);
			cr_assert(strstr(plan.text, "web1") && strstr(plan.text, sets[i].key));
			cr_assert_not_null(plan.hint);
		}
		command_plan_done(&plan);
	}
}

/* ---- a new definition, and the attributes that the VM has */

#define BALLOON "<memballoon model='virtio' autodeflate='on'/>"
#define WEB1(devices)                                                                              \
	"<domain type='kvm'><name>web1</name><uuid>" UUID                                          \
	"</uuid><memory unit='MiB'>512</memory><devices>" devices "</devices></domain>"

static const struct {
	const char *edited, *key, *value;
	enum hv_rc rc;
	const char *said; /* in the refusal, or in the new definition */
} edits[] = {
    {"", "memory", "320M", HV_OK, ">512</memory>"},
    {"", "memory", "1G", HV_OK, ">1024</memory>"},
    {"", "max_memory", "512M", HV_OK, ">512</memory>"},
    {WEB1(CHANNEL), NULL, NULL, HV_REFUSED, "memory_floor="},
    {WEB1(BALLOON), NULL, NULL, HV_REFUSED, "heartbeat_s=30"},
    {"<domain type='kvm'><name>web1</name><uuid>" UUID
     "</uuid><memory unit='MiB'>256</memory><devices>" CHANNEL BALLOON "</devices></domain>",
     NULL, NULL, HV_REFUSED, "below its memory_floor"},
};

Test(command, a_change_leaves_the_attributes_what_they_need)
{
	for (size_t i = 0; i < ARRAY_SIZE(edits); i++) {
		_cleanup_small_ struct small s = small_online();
		_cleanup_message_ Hv__VmChange *asked = MESSAGE_NEW(vm_change);
		_cleanup_message_ Hv__VmTask *task = MESSAGE_NEW(vm_task);
		struct command_plan plan = {0};
		struct vm *vm;

		add_xml(&s, WEB1(CHANNEL BALLOON));
		vm = (struct vm *)cluster_vm_by_name(s.c, "web1");
		vm->memory_floor_mib = 300;
		vm->guest.heartbeat_s = 30;
		message_set(&asked->verb, edits[i].key ? "vm set" : "vm edit");
		message_set(&asked->xml, edits[i].edited);
		if (edits[i].key) {
			MESSAGE_APPEND(asked, settings, MESSAGE_NEW(key_value));
			message_set(&asked->settings[0]->key, edits[i].key);
			message_set(&asked->settings[0]->value, edits[i].value);
		}
		message_set(&task->name, "web1");
		task->data = message_pack(&asked->base);
		cr_expect_eq(prepare_change(s.c, task, &plan), edits[i].rc, "%zu: %s", i,
			     plan.text);
		cr_expect(plan.text ? strstr(plan.text, edits[i].said)
				    : memmem(task->data.data, task->data.len, edits[i].said,
					     strlen(edits[i].said)),
			  "%zu: %s", i, plan.text);
		command_plan_done(&plan);
	}
}

#define VDA(file)                                                                                  \
	"<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='" file      \
	"'/><target dev='vda' bus='virtio'/></disk>"

Test(command, an_edit_that_gives_a_disk_another_file_is_a_warning)
{
	const char *const edited[] = {WEB1(VDA("/srv/now.img") CHANNEL), WEB1(VDA("/srv/old.img"))};

	for (size_t i = 0; i < ARRAY_SIZE(edited); i++) {
		_cleanup_small_ struct small s = small_online();
		_cleanup_message_ Hv__VmChange *asked = MESSAGE_NEW(vm_change);
		_cleanup_message_ Hv__VmTask *task = MESSAGE_NEW(vm_task);
		_cleanup_(command_plan_done) struct command_plan plan = {0};

		add_xml(&s, WEB1(VDA("/srv/now.img")));
		message_set(&asked->verb, "vm edit");
		message_set(&asked->xml, edited[i]);
		message_set(&task->name, "web1");
		task->data = message_pack(&asked->base);
		cr_assert_eq(prepare_change(s.c, task, &plan), HV_OK, "%s", plan.text);
		cr_expect_eq(plan.warning && strstr(plan.warning, "so far is in /srv/now.img"), i);
	}
}

Test(command, ignoring_the_quorum_is_a_warning)
{
	_cleanup_small_ struct small s = small_online();
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__SettingSet body = HV__SETTING_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	body.key = "quorum_loss";
	body.value = "ignore";
	cmd.body_case = HV__COMMAND__BODY_SETTING_SET;
	cmd.setting_set = &body;
	cr_assert_eq(command_prepare(s.c, &cmd, &plan), HV_OK);
	cr_expect(strstr(plan.warning, "run twice"));
}

/* That is the brain's to say, and the same on all nodes. */
Test(command, a_vm_that_is_not_there_is_not_judged_here)
{
	_cleanup_small_ struct small s = small_online();
	struct command_plan plan;

	cr_assert_eq(set(&s, "web2", "heartbeat_s", "30", &plan), HV_OK);
	command_plan_done(&plan);
	small_vm_add(&s, "web1", UUID, false);
	cr_assert_eq(set(&s, "web1", "heartbeat_s", "30", &plan), HV_OK, "its XML cannot be read");
	command_plan_done(&plan);
}

/* ---- disks and MAC addresses of two VMs */

#define LUN(path, more) "<disk type='block'><source dev='" path "'/>" more "</disk>"
#define IMAGE(path, more) "<disk type='file'><source file='" path "'/>" more "</disk>"
#define RBD(name, host)                                                                            \
	"<disk type='network'><source protocol='rbd' name='" name "'><host name='" host            \
	"'/></source></disk>"

static const struct {
	const char *there, *added, *wrong; /* wrong: what is said; NULL: fine */
} clashes[] = {
    {LUN("/dev/lun1", ""), LUN("/dev/lun1", ""), "disk /dev/lun1 is that of VM web1"},
    {LUN("/dev/lun1", ""), LUN("/dev/lun10", ""), NULL},
    {LUN("/dev/lun1", ""), LUN("/dev/../dev//./lun1", ""), "/dev/lun1"},
    {LUN("/dev/vg-a/data-1", ""), LUN("/dev/mapper/vg--a-data--1", ""), "web1"},
    {LUN("/dev/lun1", "<shareable/>"), LUN("/dev/lun1", "<shareable/>"), NULL},
    {LUN("/dev/lun1", "<shareable/>"), LUN("/dev/lun1", ""), "/dev/lun1"},
    {LUN("/dev/lun1", ""), LUN("/dev/lun1", "<readonly/>"), "/dev/lun1"},
    {IMAGE("/srv/a &amp; b.img", ""), IMAGE("/srv//a &#38; b.img", ""), "/srv/a & b.img"},
    {IMAGE("/srv/a.img", ""), IMAGE("/other/a.img", ""), NULL},
    {"<disk device='cdrom'><source file='/iso/x.iso'/></disk>",
     "<disk device='cdrom'><source file='/iso/x.iso'/></disk>", NULL},
    {RBD("vms/a", "mon1"), RBD("vms/a", "mon1"), "rbd vms/a on mon1"},
    {RBD("vms/a", "mon1"), RBD("vms/b", "mon1"), NULL},
    {"<disk type='volume'><source pool='p' volume='v'/></disk>",
     "<disk type='volume'><source pool='p' volume='v'/></disk>", "volume v of pool p"},
    {"<disk device='cdrom'/>", "<disk device='cdrom'/>", NULL},
};

static const char *wish = ""; /* for live_migration */
static char proposed_live[16];
static size_t proposed_storages;

static enum hv_rc add_another(const struct small *s, const char *devices, struct command_plan *plan)
{
	Hv__Command cmd = HV__COMMAND__INIT, *unpacked;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	uint8_t bytes[2048];
	enum hv_rc rc;

	add.xml = hv_xasprintf("<domain type='kvm'><name>web2</name><memory>1024</memory>"
			       "<devices>%s</devices></domain>",
			       devices);
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	add.live_migration = (char *)wish;
	cmd.vm_add = &add;
	unpacked = hv__command__unpack(NULL, hv__command__pack(&cmd, bytes), bytes);
	free(add.xml);
	rc = command_prepare(s->c, unpacked, plan);
	snprintf(proposed_live, sizeof(proposed_live), "%s", unpacked->vm_add->live_migration);
	proposed_storages = unpacked->vm_add->n_storage;
	hv__command__free_unpacked(unpacked, NULL);
	return rc;
}

Test(command, a_disk_of_another_vm_is_refused)
{
	for (size_t i = 0; i < ARRAY_SIZE(clashes); i++) {
		_cleanup_small_ struct small s = small_online();
		struct command_plan plan;
		enum hv_rc rc;

		add_vm(&s, clashes[i].there);
		rc = add_another(&s, clashes[i].added, &plan);
		cr_assert_eq(rc, clashes[i].wrong ? HV_REFUSED : HV_OK, "%s after %s: %s",
			     clashes[i].added, clashes[i].there, plan.text);
		if (clashes[i].wrong)
			cr_assert(strstr(plan.text, clashes[i].wrong), "%s", plan.text);
		command_plan_done(&plan);
	}
}

Test(command, the_nvram_that_libvirt_names_after_a_vm_is_that_vms)
{
	_cleanup_small_ struct small s = small_online();
	_cleanup_free_ char *clash = NULL;

	add_xml(&s, "<domain><name>web1</name><os firmware='efi'/></domain>");
	clash = clash_nvram(
	    s.c, small_vm_add(&s, "db", "0000000a-0000-4000-8000-000000000002", false),
	    "<domain><os><nvram>/var/lib/libvirt/qemu/nvram/web1_VARS.fd</nvram></os></domain>");
	cr_assert(clash && strstr(clash, "is that of VM web1"));
}

static void rise(struct small *s)
{
	Hv__Event up = HV__EVENT__INIT;
	Hv__RaiseFeature raise = HV__RAISE_FEATURE__INIT;

	raise.level = HV_LEVEL;
	up.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	up.raise_feature = &raise;
	small_step(s, &up);
}

static bool warns(const struct small *s, Hv__Command *cmd, const char *words)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	cr_assert_eq(command_prepare(s->c, cmd, &plan), HV_OK);
	return plan.warning && strstr(plan.warning, words);
}

Test(command, backups_and_updates_warn_of_what_they_do_to_a_windows_guest)
{
	for (int is_windows = 0; is_windows < 2; is_windows++) {
		_cleanup_small_ struct small s = small_online();
		Hv__Command cmd = HV__COMMAND__INIT;
		Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;
		Hv__Roll roll = HV__ROLL__INIT;

		small_view_of_level(&s, HV_LEVEL);
		rise(&s);
		add_vm(&s,
		       is_windows
			   ? "<tpm/></devices><clock><timer name='hypervclock'/></clock><devices>"
			   : "");
		cmd.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
		cmd.backup_job_add = &job;
		cr_expect_not(warns(&s, &cmd, "VssOption"));
		job.all = true;
		cr_expect_eq(warns(&s, &cmd, "VssOption"), is_windows);
		cmd.body_case = HV__COMMAND__BODY_ROLL;
		cmd.roll = &roll;
		cr_expect_eq(warns(&s, &cmd, "recovery key"), is_windows);
		roll.reboot = HV__ROLL_REBOOT__REBOOT_ONLY;
		cr_expect_not(warns(&s, &cmd, "recovery key"));
	}
}

static void change(struct small *s, const char *changes)
{
	Hv__Event ev = HV__EVENT__INIT, seen = HV__EVENT__INIT;
	Hv__DomainSeen domain = HV__DOMAIN_SEEN__INIT;
	Hv__VmObserved observed = HV__VM_OBSERVED__INIT;
	Hv__VmDefinition body = HV__VM_DEFINITION__INIT;

	rise(s);
	domain.uuid = UUID;
	domain.observed = HV__OBSERVED__OBSERVED_RUNNING;
	observed.node = 1;
	observed.domain = &domain;
	seen.body_case = HV__EVENT__BODY_VM_OBSERVED;
	seen.vm_observed = &observed;
	small_step(s, &seen);
	body.epoch = cluster_vm_by_name(s->c, "web1")->epoch;
	body.node = 1;
	body.uuid = UUID;
	body.changes = (char *)changes;
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &body;
	small_step(s, &ev);
	cr_assert(cluster_vm_by_name(s->c, "web1")->changes);
}

static const struct {
	const char *path;
	bool taken;
} since[] = {{"/a.img", true}, {"/a.snapshot", true}, {"/b.img", false}, {"/c.img", true}};

Test(command, disks_that_a_vm_has_got_since_are_its_own_too)
{
	_cleanup_small_ struct small s = small_online();

	add_vm(&s, "<disk><source file='/a.img'/><target dev='vda'/></disk>"
		   "<disk><source file='/b.img'/><target dev='vdb'/></disk>");
	change(&s, "<changes><disk><source file='/a.snapshot'/><target dev='vda'/></disk>"
		   "<disk><source file='/c.img'/><target dev='vdc'/></disk>"
		   "<gone disk='vdb'/></changes>");
	for (size_t i = 0; i < ARRAY_SIZE(since); i++) {
		_cleanup_free_ char *disk =
		    hv_xasprintf("<disk><source file='%s'/></disk>", since[i].path);
		struct command_plan plan;

		cr_assert_eq(add_another(&s, disk, &plan), since[i].taken ? HV_REFUSED : HV_OK,
			     "%s", since[i].path);
		command_plan_done(&plan);
	}
}

#define NIC(mac) "<interface type='bridge'><mac address='" mac "'/></interface>"

Test(command, a_mac_address_of_another_vm_is_a_warning)
{
	_cleanup_small_ struct small s = small_online();
	struct command_plan plan;

	add_vm(&s, NIC("52:54:00:AB:00:01"));
	cr_assert_eq(add_another(&s, NIC("52:54:00:ab:00:01"), &plan), HV_OK);
	cr_assert_str_eq(plan.warning, "MAC address 52:54:00:ab:00:01 is that of VM web1");
	command_plan_done(&plan);
	cr_assert_eq(add_another(&s, NIC("52:54:00:ab:00:02"), &plan), HV_OK);
	cr_assert_null(plan.warning);
	command_plan_done(&plan);
}

/* ---- VMs that cannot be migrated live */

#define SHMEM "<shmem name='frames'/>"

static const struct {
	const char *devices, *wish;
	bool risen;
	enum hv_rc rc;
	const char *kept, *said; /* what is proposed, and said; NULL: nothing */
} lives[] = {
    {"", "", true, HV_OK, "", NULL},
    {SHMEM, "", true, HV_OK, "off", "<shmem>) cannot be migrated live, so live_migration=off"},
    {SHMEM, "", false, HV_OK, "", "'hvcluster vm set web2 live_migration=off'"},
    {SHMEM, "on", true, HV_OK, "on", "as requested"},
    {SHMEM, "off", true, HV_OK, "off", NULL},
    {"", "off", true, HV_OK, "off", NULL},
    {"", "off", false, HV_REFUSED, "off", NULL},
    {"", "maybe", true, HV_BAD_INPUT, "maybe", NULL},
};

Test(command, a_vm_that_cannot_be_migrated_live_is_added_as_such)
{
	for (size_t i = 0; i < ARRAY_SIZE(lives); i++) {
		_cleanup_small_ struct small s = small_online();
		struct command_plan plan;

		if (lives[i].risen)
			rise(&s);
		wish = lives[i].wish;
		cr_assert_eq(add_another(&s, lives[i].devices, &plan), lives[i].rc, "%zu: %s", i,
			     plan.text);
		cr_assert_str_eq(proposed_live, lives[i].kept, "%zu", i);
		if (lives[i].said)
			cr_assert(plan.warning && strstr(plan.warning, lives[i].said), "%zu: %s", i,
				  plan.warning);
		else
			cr_assert_null(plan.warning);
		command_plan_done(&plan);
	}
}

Test(command, live_migration_that_cannot_be_is_a_warning)
{
	_cleanup_small_ struct small s = small_online();
	struct command_plan plan;

	add_vm(&s, SHMEM);
	cr_assert_eq(set(&s, "web1", "live_migration", "on", &plan), HV_OK);
	cr_assert(plan.warning && strstr(plan.warning, "<shmem>"));
	command_plan_done(&plan);
}

/* ---- pools */

Test(command, hosts_of_level_1_hear_of_no_pools)
{
	static const char disk[] = "<disk type='volume'><source pool='images' volume='v'/></disk>"
				   "<disk type='file'><source file='/srv/a.img'/></disk>";
	_cleanup_small_ struct small s = small_online();
	struct command_plan plan;

	cr_assert_eq(add_another(&s, disk, &plan), HV_OK);
	cr_assert_eq(proposed_storages, 1);
	command_plan_done(&plan);
	rise(&s);
	cr_assert_eq(add_another(&s, disk, &plan), HV_OK);
	cr_assert_eq(proposed_storages, 2);
	command_plan_done(&plan);
}
