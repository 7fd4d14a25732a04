/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Migrations of sizes and times that no lab has: the test gives libvirt's and QEMU's answers. */
#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/migration/channels.h"
#include "hypervisor/migration/steer.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <libvirt/libvirt-qemu.h>
#include <string.h>

#define MEMORY (1024 * HV_GIB)
#define DISKS 3

extern typeof(virDomainGetJobStats) __wrap_virDomainGetJobStats;
extern typeof(virDomainAbortJob) __wrap_virDomainAbortJob;
extern typeof(virDomainGetMaxMemory) __wrap_virDomainGetMaxMemory;
extern typeof(virDomainQemuMonitorCommand) __wrap_virDomainQemuMonitorCommand;

static struct {
	uint64_t pass, memory_sent, disk_total, disk_sent;
	const char *status;
	int multifd_bytes, aborts;
	json_int_t speed[DISKS];
	bool ready[DISKS];
} qemu = {.pass = 1, .status = "active"};

static Hv__MigrationTerms terms = HV__MIGRATION_TERMS__INIT;
static struct job job = {.terms = &terms, .target_name = "host2"};
static struct steering s;

int __wrap_virDomainGetJobStats(virDomainPtr d, int *type, virTypedParameterPtr *p, int *n,
				unsigned flags)
{
	uint64_t memory = qemu.pass ? MEMORY : 0, sent = qemu.memory_sent + qemu.disk_sent;
	const struct {
		const char *name;
		uint64_t value;
	} figures[] = {
	    {VIR_DOMAIN_JOB_DATA_TOTAL, memory + qemu.disk_total},
	    {VIR_DOMAIN_JOB_DATA_PROCESSED, sent},
	    {VIR_DOMAIN_JOB_DATA_REMAINING, memory + qemu.disk_total - sent},
	    {VIR_DOMAIN_JOB_MEMORY_TOTAL, memory},
	    {VIR_DOMAIN_JOB_MEMORY_PROCESSED, qemu.memory_sent},
	    {VIR_DOMAIN_JOB_MEMORY_REMAINING, memory - qemu.memory_sent},
	    {VIR_DOMAIN_JOB_MEMORY_ITERATION, qemu.pass},
	};
	int max = 0;

	*type = VIR_DOMAIN_JOB_UNBOUNDED;
	for (size_t i = 0; i < ARRAY_SIZE(figures); i++)
		virTypedParamsAddULLong(p, n, &max, figures[i].name, figures[i].value);
	return virTypedParamsAddInt(p, n, &max, VIR_DOMAIN_JOB_OPERATION,
				    VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT);
}

int __wrap_virDomainAbortJob(virDomainPtr d)
{
	qemu.aborts++;
	return 0;
}

unsigned long __wrap_virDomainGetMaxMemory(virDomainPtr d)
{
	return MEMORY / 1024;
}

static json_t *block_jobs(void)
{
	json_t *jobs = json_array();

	for (int i = 0; i < DISKS; i++)
		json_array_append_new(jobs,
				      json_pack("{so sI sb}", "device", json_sprintf("%d", i),
						"speed", qemu.speed[i], "ready", qemu.ready[i]));
	return jobs;
}

int __wrap_virDomainQemuMonitorCommand(virDomainPtr d, const char *command, char **ret,
				       unsigned flags)
{
	json_auto_t *request = json_loads(command, 0, NULL), *reply = NULL;
	const char *device;
	json_int_t speed;

	if (json_unpack(request, "{s{ss sI}}", "arguments", "device", &device, "speed", &speed) ==
	    0)
		qemu.speed[*device - '0'] = speed;
	if (strstr(command, "query-block-jobs"))
		reply = json_pack("{so}", "return", block_jobs());
	else
		reply = json_pack("{s{ss s{si}}}", "return", "status", qemu.status, "ram",
				  "multifd-bytes", qemu.multifd_bytes);
	*ret = json_dumps(reply, 0);
	return 0;
}

static void init(void)
{
	cr_assert_eq(virInitialize(), 0);
}

TestSuite(steer, .init = init);

static enum steer_verdict look(void)
{
	static uint64_t domain[32]; /* libvirt takes zeros for an invalid one */

	s.rate_us = mono_us(); /* the tests set the rate */
	steer((virDomainPtr)domain, &s, false);
	steer_show(&s, &job);
	return s.verdict;
}

static enum steer_verdict after_gib(uint64_t gib)
{
	qemu.memory_sent = gib * HV_GIB;
	return look();
}

static enum steer_verdict after_silence(unsigned seconds)
{
	s.sent_us -= seconds * HV_US_PER_S;
	return look();
}

Test(steer, one_connection_to_an_old_target_is_aborted_before_its_key_changes)
{
	steer_init(&s, &job);
	qemu.disk_total = qemu.disk_sent = 100 * HV_GIB; /* on connections of their own */
	cr_assert_eq(after_gib(23), STEER_GO_ON);
	cr_assert_eq(after_gib(24), STEER_CAPPED);
	look();
	cr_assert_eq(qemu.aborts, 1);
	steer_fail(&s, &job);
	cr_assert(job.rc == HV_REFUSED && strstr(job.text, "host2 lacks"), "%s", job.text);
}

Test(steer, a_busy_guest_gets_the_remedies_that_fit)
{
	s = (struct steering){.verdict = STEER_TOO_BUSY, .rate = HV_MIB, .most_rate = HV_GIB};
	steer_fail(&s, &job);
	cr_assert(strstr(job.text, "--save") && !strstr(job.text, "migration_bandwidth"));
	s.most_rate = HV_MIB;
	s.local_files = true;
	steer_fail(&s, &job);
	cr_assert(!strstr(job.text, "--save") && strstr(job.text, "migration_bandwidth"));
}

Test(steer, the_cap_includes_what_the_pause_would_send)
{
	steer_init(&s, &job);
	s.rate = HV_GIB;
	s.converge.pause_ms = 10000;
	cr_assert_eq(after_gib(13), STEER_GO_ON);
	cr_assert_eq(after_gib(14), STEER_CAPPED);
}

Test(steer, clear_text_tls_1_2_and_parallel_connections_have_no_cap)
{
	for (int way = 0; way < 3; way++) {
		job.clear_text = way == 0;
		terms.target_tls12_file = (char *)(way == 1 ? TLS12_FILE : "");
		qemu.multifd_bytes = way == 2;
		steer_init(&s, &job);
		cr_assert_eq(after_gib(1000), STEER_GO_ON, "%d", way);
	}
}

Test(steer, a_minute_of_silence_ends_parallel_connections)
{
	steer_init(&s, &job);
	s.parallel = s.own_network = true;
	cr_assert_eq(after_silence(50), STEER_GO_ON);
	after_gib(1);
	cr_assert_eq(after_silence(50), STEER_GO_ON);
	cr_assert_eq(after_silence(10), STEER_SILENT);
	look();
	cr_assert_eq(qemu.aborts, 1);
	cr_assert_eq(steer_fallback(&s, "aborted", "10.1.0.2"), FALLBACK_SINGLE);
}

Test(steer, silence_ends_one_connection_only_if_there_is_another_network)
{
	steer_init(&s, &job);
	cr_assert_eq(after_silence(600), STEER_GO_ON);
	s.own_network = true;
	cr_assert_eq(look(), STEER_SILENT);
	cr_assert_eq(steer_fallback(&s, "aborted", "10.1.0.2"), FALLBACK_NETWORK);
}

Test(steer, a_qemu_that_has_nothing_to_send_is_not_silent)
{
	steer_init(&s, &job);
	s.parallel = true;
	qemu.status = "pre-switchover";
	cr_assert_eq(after_silence(600), STEER_GO_ON);
}

Test(steer, only_errors_of_the_connections_have_a_fallback)
{
	s.parallel = s.own_network = true;
	cr_assert_eq(steer_fallback(&s, "Multifd is not supported", "10.1.0.2"), FALLBACK_SINGLE);
	cr_assert_eq(
	    steer_fallback(&s, "unable to connect to server at '10.1.0.2:49152'", "10.1.0.2"),
	    FALLBACK_NETWORK);
	cr_assert_eq(steer_fallback(&s, "Cannot allocate memory", "10.1.0.2"), FALLBACK_NONE);
	s.verdict = STEER_TOO_BUSY;
	cr_assert_eq(steer_fallback(&s, "multifd", "10.1.0.2"), FALLBACK_NONE);
}

Test(steer, the_progress_of_disks_leaves_room_for_later_disks_and_the_memory)
{
	qemu.pass = 0;
	s.rate = HV_GIB;
	qemu.disk_total = qemu.disk_sent = MEMORY;
	look();
	cr_assert_eq(job.permille, 499);
	qemu.disk_total = 3 * MEMORY;
	look();
	cr_assert_eq(job.permille, 249);
	cr_assert_eq(job.figures.left_s, 3 * 1024 + 1);
	qemu.disk_sent = qemu.disk_total;
	qemu.pass = 1;
	after_gib(512);
	cr_assert_eq(job.permille, 874);
	cr_assert_str_eq(job.progress,
			 "pass 1, 524288 of 4194304 MiB to go, 1 GiB/s, about 8 min left");
}

Test(steer, the_disks_that_are_still_copied_share_the_bandwidth)
{
	terms.mib_per_s = 600;
	steer_init(&s, &job);
	qemu.pass = 0;
	qemu.disk_total = HV_GIB;
	qemu.speed[0] = qemu.speed[1] = qemu.speed[2] = 600 << 20;
	look();
	cr_assert(qemu.speed[0] == 200 << 20 && qemu.speed[2] == 200 << 20);
	qemu.ready[0] = true;
	look();
	cr_assert(qemu.speed[1] == 300 << 20 && qemu.speed[2] == 300 << 20);
}

Test(steer, the_mirrors_do_not_age_while_libvirtd_is_away)
{
	steer_init(&s, &job);
	qemu.pass = 0;
	qemu.disk_total = HV_GIB;
	look();
	cr_assert(s.mirrors_us);
	steer(NULL, &s, false);
	cr_assert_eq(s.mirrors_us, 0);
}

Test(steer, only_an_emulated_guest_of_an_old_qemu_is_fragile)
{
	const char *emulated = "<domain id='1' type='qemu'><cpu/></domain>";

	cr_assert(steer_is_fragile(emulated, 8002002));
	cr_assert_not(steer_is_fragile(emulated, 9000000));
	cr_assert_not(steer_is_fragile("<domain type='kvm'/>", 7002000));
	cr_assert_not(steer_is_fragile(NULL, 7002000));
	cr_assert_not(steer_is_fragile(
	    "<domain type='qemu'><cpu><feature policy='disable' name='apic'/></cpu></domain>",
	    7002000));
}

Test(steer, a_fragile_guest_gets_a_warning_unless_emulation_is_allowed)
{
	unsetenv("HVCLUSTER_ALLOW_EMULATION");
	cr_assert_str_empty(steer_warning(&(struct steering){0}));
	cr_assert_str_not_empty(steer_warning(&(struct steering){.fragile = true}));
	setenv("HVCLUSTER_ALLOW_EMULATION", "1", 1);
	cr_assert_str_empty(steer_warning(&(struct steering){.fragile = true}));
}
