/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The judge of `hvcluster check`: which host is named, and what is no finding. */
#include "setup/check/judge.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static struct survey s;

static Hv__HostFacts *with_storage(void)
{
	Hv__HostFacts *f = MESSAGE_NEW(host_facts);

	MESSAGE_APPEND(f, storage, MESSAGE_NEW(storage_facts));
	f->storage[0]->marked = true;
	f->storage[0]->markers_seen = 07;
	return f;
}

static void add_peer(Hv__HostFacts *f, uint32_t node)
{
	Hv__PeerFacts *peer = MESSAGE_NEW(peer_facts);

	peer->node = node;
	MESSAGE_APPEND(peer, pings, MESSAGE_NEW(ping_facts));
	peer->pings[0]->mtu = 1500;
	peer->pings[0]->sent = peer->pings[0]->received = 50;
	peer->pings[0]->large_received = 5;
	MESSAGE_APPEND(f, peers, peer);
}

/* Three sound hosts with one shared folder. */
static void setup(void)
{
	s.plan = MESSAGE_NEW(check_plan);
	MESSAGE_APPEND(s.plan, storage, MESSAGE_NEW(check_storage));
	for (uint32_t i = 0; i < 3; i++) {
		MESSAGE_APPEND(s.plan, nodes, MESSAGE_NEW(check_node));
		s.plan->nodes[i]->name = hv_xasprintf("host%u", i + 1);
		s.own[i] = with_storage();
		s.own[i]->system = MESSAGE_NEW(system_facts);
		s.own[i]->system->kvm = true;
		message_set(&s.own[i]->system->cpu_flags, "avx avx2");
		s.peers[i] = with_storage();
		add_peer(s.peers[i], (i + 1) % 3);
		add_peer(s.peers[i], (i + 2) % 3);
	}
}

static void teardown(void)
{
	for (size_t i = 0; i < 3; i++) {
		message_freep(&s.own[i]);
		message_freep(&s.peers[i]);
	}
	message_freep(&s.plan);
}

TestSuite(judge, .init = setup, .fini = teardown);

/* "CODE NODE;" for each finding. */
static void expect_in(const Hv__CheckReport *r, const char *wanted)
{
	char text[1024] = "";

	for (size_t i = 0; i < r->n_findings; i++) {
		cr_expect(*r->findings[i]->fix && *r->findings[i]->meaning);
		snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s %s;",
			 r->findings[i]->code, r->findings[i]->node);
	}
	cr_expect_str_eq(text, wanted);
}

static void expect(const char *wanted)
{
	_cleanup_message_ Hv__CheckReport *r = MESSAGE_NEW(check_report);

	judge_cluster(&s, r);
	expect_in(r, wanted);
}

static void expect_of_newcomer(const char *wanted)
{
	_cleanup_message_ Hv__CheckReport *r = MESSAGE_NEW(check_report);

	judge_newcomer("host2", s.own[1], "host1", s.own[0], r);
	expect_in(r, wanted);
}

Test(judge, the_minority_is_named_and_errors_come_first)
{
	expect("");
	message_set(&s.own[0]->system->cpu_flags, "avx2");
	message_set(&s.own[1]->system->version, "9");
	s.own[2]->system->kvm = false;
	expect("kvm-missing host3;cpu-differs host1;version-differs host2;");
}

Test(judge, another_model_with_the_same_flags_is_no_finding)
{
	message_set(&s.own[0]->system->cpu_model, "more cores");
	message_set(&s.own[0]->system->cpu_flags, "avx2 avx");
	expect("");
}

Test(judge, a_slow_answer_is_no_clock_offset)
{
	s.own[1]->ahead_max_ms = 9000;
	expect("");
	s.own[1]->ahead_min_ms = JUDGE_CLOCK_MS + 1;
	expect("clock-differs host2;");
}

Test(judge, another_build_of_the_firmware_is_named_but_no_missing_one)
{
	s.own[0]->system->firmware_digest = s.own[1]->system->firmware_digest = 5;
	expect("");
	s.own[2]->system->firmware_digest = 7;
	expect("firmware-differs host3;");
}

Test(judge, only_an_overcommitted_host_needs_swap)
{
	s.own[0]->system->no_swap = s.own[1]->system->no_swap = true;
	s.plan->nodes[1]->overcommitted = s.plan->nodes[2]->overcommitted = true;
	expect("swap-missing host2;");
}

Test(judge, the_clock_of_a_file_server)
{
	s.own[0]->storage[0]->ahead_ms = JUDGE_CLOCK_MS;
	s.own[1]->storage[0]->ahead_ms = -JUDGE_CLOCK_MS - 1;
	s.own[2]->storage[0]->ahead_ms = INT64_MIN;
	expect("storage-clock host2;storage-clock host3;");
}

Test(judge, a_local_file_system_that_two_kernels_have_mounted)
{
	for (size_t i = 0; i < 3; i++) {
		s.own[i]->storage[0]->local = true;
		message_set(&s.own[i]->storage[0]->identity,
			    i ? "naa.1, inode 2" : "naa.2, inode 2");
	}
	expect("");
	for (size_t i = 0; i < 3; i++)
		s.peers[i]->storage[0]->markers_seen = 1U << i;
	expect("disk-local ;storage-mounted-twice host3;");
}

Test(judge, lost_pings)
{
	s.peers[0]->peers[0]->pings[0]->received = 49;
	expect("");
	s.peers[0]->peers[0]->pings[0]->received = 48;
	expect("packet-loss host2;");
	s.peers[0]->peers[0]->pings[0]->received = 0;
	s.peers[2]->peers[1]->pings[0]->received = 0;
	expect("check-incomplete host2;");
}

Test(judge, a_host_may_export_its_own_disk)
{
	s.own[0]->storage[0]->local = true;
	expect("");
}

Test(judge, hosts_with_a_bare_mount_point_are_named_also_if_they_are_most)
{
	for (size_t i = 0; i < 3; i++) {
		s.own[i]->storage[0]->local = i < 2;
		s.peers[i]->storage[0]->markers_seen = 1U << i;
	}
	expect("storage-differs host1;storage-differs host2;");
	s.own[2]->storage[0]->local = true;
	expect("disk-local ;");
}

Test(judge, a_folder_may_be_read_only_on_all_hosts)
{
	for (size_t i = 0; i < 3; i++) {
		s.own[i]->storage[0]->marked = false;
		message_set(&s.own[i]->storage[0]->write_error, "Read-only file system");
		s.peers[i]->storage[0]->markers_seen = 0;
	}
	expect("");
}

Test(judge, the_options_of_nfs)
{
	static const char *const cases[][2] = {
	    {"rw,vers=4.2,hard,lookupcache=pos,local_lock=none", ""},
	    {"rw,vers=4.1,hard,softreval,lookupcache=none,local_lock=flock", ""},
	    {"rw,vers=4.2,hard,local_lock=none", "nfs-lookup-cache host2;"},
	    {"rw,vers=4.2,soft,lookupcache=pos", "nfs-soft host2;"},
	    {"rw,vers=4.2,softerr,lookupcache=pos", "nfs-soft host2;"},
	    {"rw,vers=3,hard,mountvers=3,lookupcache=pos,local_lock=none", "nfs-version host2;"},
	    {"rw,vers=3,hard,nolock,lookupcache=pos,local_lock=all", "nfs-local-locks host2;"},
	    {"rw,vers=4.2,hard,lookupcache=pos,local_lock=posix", "nfs-local-locks host2;"},
	    {"ro,vers=3,soft", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		message_set(&s.own[1]->storage[0]->mount_options, cases[i][0]);
		expect(cases[i][1]);
	}
}

Test(judge, a_host_that_does_not_use_a_storage_is_not_judged_by_it)
{
	message_set(&s.own[2]->storage[0]->error, "No such file or directory");
	expect("storage-missing host3;");
	s.plan->storage[0]->excluded = 04;
	expect("");
}

Test(judge, another_lun_at_the_same_path)
{
	for (size_t i = 0; i < 3; i++)
		message_set(&s.own[i]->storage[0]->device, i ? "naa.1" : "naa.2");
	expect("storage-differs host1;");
}

Test(judge, incomplete_and_malformed_facts)
{
	message_freep(&s.own[0]);
	s.own[0] = MESSAGE_NEW(host_facts);
	message_set(&s.own[0]->error, "refused");
	s.peers[1]->peers[0]->node = 1000;
	expect("host-unreachable host1;");
}

Test(judge, a_newcomer_must_see_the_members_file)
{
	message_set(&s.own[0]->storage[0]->sample, "web1.img");
	expect_of_newcomer("storage-differs host2;");
	s.own[1]->storage[0]->sample_seen = true;
	expect_of_newcomer("");
	message_set(&s.own[1]->storage[0]->error, "No such file or directory");
	message_set(&s.own[1]->system->cpu_vendor, "other");
	expect_of_newcomer("storage-missing host2;cpu-differs host2;");
}

Test(judge, the_manual_lists_every_code_with_its_severity)
{
	static char page[65536];
	FILE *file = fopen(MANUAL, "re");

	cr_assert(file && fread(page, 1, sizeof(page) - 1, file));
	fclose(file);
#define X(id, name, severity, meaning)                                                             \
	cr_expect(strstr(page, "| `" name "` | " #severity " |"), name);
	CHECK_CODE_LIST(X)
#undef X
}
