/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host1 runs web1, and restarts it in place while nothing can be decided. */
#include "clusterd/jobs/own_guests.h"

#include "proto/lun_place.h"
#include "resource/state/cluster_priv.h"
#include "tests/unit/replica_world.h"

#define CRASHED HV__CAUSE__CAUSE_CRASHED

static struct intake *in;
static struct own_guests *g;
static struct own_guests_now now;
static Hv__HvJob job; /* the latest */
static unsigned starts, cancels;

static bool start(void *user, const struct vm *v, Hv__HvJob sent)
{
	job = sent;
	starts++;
	intake_starting(in, v->uuid);
	return true;
}

static void cancel(void *user, hv_op_id id)
{
	cancels += id == job.id;
}

static uint64_t commit(void *user, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	step(w, &copy, 1);
	return 1;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void ask_libvirt(void *user, uint64_t number)
{
}

static Hv__VmDefinition *compare(const struct cluster *c, const struct vm *v, const char *devices)
{
	Hv__VmDefinition *d = MESSAGE_NEW(vm_definition);

	message_set(&d->changes, strcmp(devices, "as defined") == 0 ? "" : devices);
	return d;
}

static void has_devices(const char *devices)
{
	Hv__HvDevices seen = HV__HV_DEVICES__INIT;

	seen.uuid = (char *)uuid_of("web1");
	seen.devices = (char *)devices;
	intake_devices(in, &seen);
}

static void guest_is(Hv__Observed observed, Hv__Cause cause)
{
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;

	seen.uuid = (char *)uuid_of("web1");
	seen.observed = observed;
	seen.cause = cause;
	intake_domain(in, &seen);
}

/* clusterd's turn, a second after the last. */
static void turn(void)
{
	now.c = w->c;
	now.now_us += HV_US_PER_S;
	own_guests_look(g, &now);
	if (!now.current || now.barrier)
		return;
	intake_definitions(in, w->c, now.now_us);
	intake_reconcile(in, w->c, now.now_us);
}

static unsigned starts_within(unsigned seconds)
{
	unsigned before = starts;

	while (seconds--)
		turn();
	return starts - before;
}

static void hypervisord_reports(void)
{
	Hv__HvInventory inventory = HV__HV_INVENTORY__INIT;
	Hv__HvHealth health = HV__HV_HEALTH__INIT;

	inventory.complete = health.libvirt_ok = true;
	intake_inventory(in, &inventory);
	intake_health(in, &health, now.now_us);
	guest_is(RUNNING, HV__CAUSE__CAUSE_NONE);
	has_devices("as defined");
}

/* web1 runs in `w`. */
static void attach(void)
{
	static const struct intake_ops ops = {
	    .propose = commit, .pending = pending, .look = ask_libvirt, .compare = compare};

	now = (struct own_guests_now){.self = 1,
				      .incarnation = w->incarnation[1],
				      .current = true,
				      .leased = true,
				      .hypervisor_up = true};
	in = intake_new(node(w, 1)->boot_id, &ops, NULL);
	intake_set_self(in, 1, now.incarnation);
	g = own_guests_new(in, &(struct own_guests_ops){start, cancel}, NULL);
	hypervisord_reports();
	turn();
	assert_vm(w, "web1", VM_RUNNING, 1);
	now.current = false;
}

static void begin(uint32_t level)
{
	w = world_of_level(3, level);
	running_vm(w, "web1", 1);
	attach();
}

static void setup(void)
{
	begin(HV_LEVEL);
}

static void teardown(void)
{
	own_guests_free(g);
	intake_free(in);
	world_free(w);
}

TestSuite(own_guests, .init = setup, .fini = teardown);

static void crash_and_restart(void)
{
	guest_is(ABSENT, CRASHED);
	cr_assert_eq(starts_within(60), 1);
}

static void start_succeeds(void)
{
	guest_is(RUNNING, HV__CAUSE__CAUSE_NONE);
	has_devices("as defined");
	cr_assert(own_guests_result(g, job.id, RUNNING, now.now_us));
	turn();
}

static void assert_stays_down(void)
{
	guest_is(ABSENT, CRASHED);
	cr_assert_eq(starts_within(60), 0);
}

static bool is_journalled(void)
{
	return journal_has(w, "vm web1", "crashed", "restarted in place");
}

/* As a change of the running VM leaves it. */
static void change_waits(struct vm_size size)
{
	struct vm *v = vm_find_name(w->c, "web1");

	v->awaits_start = true;
	v->next_size = size;
	vm_touch(w->c, v);
	digest_update(w->c);
}

static struct vm_size size_plus(int mem_mib, int vcpus)
{
	return (struct vm_size){.mem_mib = (uint32_t)((int)vm(w, "web1")->mem_mib + mem_mib),
				.vcpus = (uint32_t)((int)vm(w, "web1")->vcpus + vcpus)};
}

static void begin_on_a_lun(void)
{
	Hv__StorageAdd san = HV__STORAGE_ADD__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	teardown();
	w = world_new(3);
	san.name = "san";
	san.kind = "lvm";
	san.place = LUN_PLACES "san";
	san.source = "36001405aa";
	SEND(STORAGE_ADD, storage_add, san);
	assert_ok();
	add.name = "web1";
	add.uuid = (char *)uuid_of("web1");
	add.xml = "<domain/>";
	add.mem_mib = 512;
	add.vcpus = 1;
	add.storage = &san.place;
	add.n_storage = 1;
	SEND(VM_ADD, vm_add, add);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	attach();
}

static void begin_replicated(bool starts_unasked)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;

	teardown();
	with_sites();
	running_vm(AT(east), "web1", 1);
	settings.starts_unasked = starts_unasked;
	replica_add("web1", &settings);
	assert_ok();
	sites_talk();
	world_free(west);
	AT(east);
	attach();
}

Test(own_guests, a_crashed_guest_is_restarted_and_the_cluster_finds_it_running)
{
	uint64_t epoch = vm(w, "web1")->epoch;

	guest_is(ABSENT, CRASHED);
	cr_assert_eq(starts_within(2), 0, "a new epoch may be about to begin");
	cr_assert_eq(starts_within(2), 1);
	cr_assert(job.find_overlays);
	start_succeeds();
	now.current = true;
	cr_assert_eq(starts_within(20), 0);
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert_eq(vm(w, "web1")->epoch, epoch);
	cr_assert(is_journalled());
	epoch = w->index;
	starts_within(60);
	cr_assert_eq(w->index, epoch, "the restart is reported once");
}

Test(own_guests, a_barrier_stops_decisions_too)
{
	now.current = now.barrier = true;
	crash_and_restart();
}

Test(own_guests, an_end_that_may_be_in_the_log_is_left_to_it)
{
	guest_is(ABSENT, CRASHED);
	now.current = true;
	now.c = w->c;
	own_guests_look(g, &now); /* the proposal of this turn is lost, as far as this host knows */
	now.current = false;
	cr_assert_eq(starts_within(60), 0);
	guest_is(UNKNOWN, HV__CAUSE__CAUSE_NONE);
	assert_stays_down();
}

Test(own_guests, only_a_crash_counts)
{
	static const Hv__Cause others[] = {HV__CAUSE__CAUSE_GUEST_SHUTDOWN,
					   HV__CAUSE__CAUSE_MIGRATED, HV__CAUSE__CAUSE_DESTROYED,
					   HV__CAUSE__CAUSE_NONE};

	for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
		guest_is(ABSENT, others[i]);
		cr_assert_eq(starts_within(60), 0);
		guest_is(RUNNING, HV__CAUSE__CAUSE_NONE);
	}
	intake_stopping(in, uuid_of("web1"));
	assert_stays_down();
}

Test(own_guests, a_lease_is_needed_until_the_job_has_ended)
{
	now.leased = false;
	assert_stays_down();
	now.leased = true;
	cr_assert_eq(starts_within(60), 1);
	now.leased = false;
	starts_within(5);
	cr_assert_eq(cancels, 1);
}

Test(own_guests, a_vm_with_an_operation_stays_down)
{
	vm_migrate(w, "web1", "host2");
	assert_stays_down();
}

Test(own_guests, a_locked_vm_stays_down)
{
	vm_lock(w, "web1", "backup by hand");
	assert_stays_down();
}

Test(own_guests, a_change_that_waits_is_applied_and_the_log_learns_it)
{
	const struct vm_size smaller = size_plus(-128, 0);

	change_waits(smaller);
	crash_and_restart();
	start_succeeds();
	now.current = true;
	turn();
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert(!vm(w, "web1")->awaits_start && !vm(w, "web1")->next_size.mem_mib);
	cr_assert_eq(vm(w, "web1")->mem_mib, smaller.mem_mib);
}

Test(own_guests, a_late_report_applies_no_later_change)
{
	crash_and_restart();
	start_succeeds();
	guest_is(PAUSED, HV__CAUSE__CAUSE_NONE);
	now.current = true;
	turn();
	change_waits(size_plus(-128, 0));
	guest_is(RUNNING, HV__CAUSE__CAUSE_NONE);
	turn();
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert(vm(w, "web1")->awaits_start);
}

Test(own_guests, level_19_knows_no_report_of_a_restart)
{
	teardown();
	begin(19);
	observed(w, 1, "web1", RUNNING, CRASHED);
	cr_assert_not(is_journalled());
}

Test(own_guests, a_larger_size_needs_room)
{
	struct vm_size huge_pages = size_plus(0, 0);

	change_waits(size_plus(1, 0));
	assert_stays_down();
	change_waits(size_plus(-128, 1));
	assert_stays_down();
	huge_pages.pages = vm(w, "web1")->pages + 1;
	change_waits(huge_pages);
	assert_stays_down();
}

Test(own_guests, a_vm_on_a_lun_is_restarted_unless_a_change_waits)
{
	begin_on_a_lun();
	crash_and_restart();
	start_succeeds();
	change_waits((struct vm_size){0});
	assert_stays_down();
}

Test(own_guests, another_site_may_have_taken_the_vm_over)
{
	begin_replicated(false);
	assert_stays_down();
}

Test(own_guests, a_source_that_never_waits_is_restarted)
{
	begin_replicated(true);
	crash_and_restart();
}

Test(own_guests, a_disarmed_cluster_restarts_nothing)
{
	disarm(w, false);
	assert_stays_down();
}

Test(own_guests, a_host_that_goes_down_restarts_nothing)
{
	now.going_down = true;
	assert_stays_down();
}

Test(own_guests, level_19_would_force_a_start_beside_it)
{
	teardown();
	begin(19);
	assert_stays_down();
}

Test(own_guests, a_new_clusterd_has_an_old_state)
{
	now.incarnation++;
	assert_stays_down();
}

Test(own_guests, a_new_hypervisord_knows_no_firewall)
{
	own_guests_hypervisor_gone(g);
	intake_hypervisor_gone(in, "killed", now.now_us);
	hypervisord_reports();
	intake_devices_are_known(in, w->c, vm(w, "web1"));
	assert_stays_down();
}

Test(own_guests, a_disk_that_the_state_lacks_keeps_it_down)
{
	has_devices("<changes/>");
	assert_stays_down();
}

Test(own_guests, a_change_of_the_restarted_guest_is_reported_after_its_end)
{
	crash_and_restart();
	start_succeeds();
	has_devices("<changes/>");
	assert_stays_down();
	now.current = true;
	turn();
	cr_assert(vm(w, "web1")->changes);
}

Test(own_guests, it_is_not_absent_while_its_start_is_under_way)
{
	crash_and_restart();
	guest_is(ABSENT, CRASHED);
	now.current = true;
	starts_within(20);
	assert_vm(w, "web1", VM_RUNNING, 1);
	view(w, "23", "1", false);
	view(w, "123", "", false);
	starts_within(2);
	assert_vm(w, "web1", VM_CHECKING, 1);
}

Test(own_guests, a_failed_start_is_left_to_the_cluster)
{
	crash_and_restart();
	own_guests_result(g, job.id, ABSENT, now.now_us);
	cr_assert_eq(starts_within(60), 0);
	now.current = true;
	turn();
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
}

Test(own_guests, restarts_in_a_row_are_limited)
{
	for (unsigned i = 0; i <= VM_RESTART_LIMIT; i++) {
		crash_and_restart();
		start_succeeds();
		if (!i)
			now.now_us += w->c->tuning.restart_window_us;
	}
	assert_stays_down();
	cr_assert_eq(starts_within(3600), 0);
}
