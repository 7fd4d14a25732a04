/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Findings about the hosts themselves: answers, releases, clocks, CPUs, services. */
#include "setup/check/judge_priv.h"

#include "proto/ipc.h"
#include "proto/phrases.h"
#include "setup/corosync_conf.h"

#include <stdio.h>
#include <string.h>

#define FLAGS_LEN 100 /* of a list of CPU flags in a finding */

size_t judge_reference(const void *const items[HV_MAX_NODES],
		       bool (*agree)(const void *a, const void *b))
{
	size_t best = 0, most = 0;

	for (size_t i = 0; i < HV_MAX_NODES; i++) {
		size_t count = 0;

		for (size_t k = 0; items[i] && k < HV_MAX_NODES; k++)
			count += items[k] && (k == i || agree(items[i], items[k]));
		if (count > most) {
			best = i;
			most = count;
		}
	}
	return best;
}

static void judge_answer(const char *name, const Hv__HostFacts *f, Hv__CheckReport *r)
{
	if (!f)
		return;
	/* Without its node list a host cannot tell members from strangers, and refuses with that reason. */
	if (phrases_from_file(f->error, COROSYNC_CONF))
		judge_invalid_conf(name, phrases_from_file(f->error, COROSYNC_CONF), r);
	else if (*f->error)
		finding_fix(report_add(r, CHECK_HOST_UNREACHABLE, name,
				       "the host cannot be asked: %s", f->error),
			    "on %s: systemctl status clusterd; hvcluster pki show; allow TCP port "
			    "%d in the firewall",
			    name, JOIN_PORT);
	if (f->system && *f->system->error)
		finding_fix(
		    report_add(r, CHECK_INCOMPLETE, name, "CPU and services: %s", f->system->error),
		    "on %s: systemctl status", name);
	if (f->corosync && *f->corosync->error)
		finding_fix(
		    report_add(r, CHECK_INCOMPLETE, name, "corosync: %s", f->corosync->error),
		    "on %s: systemctl status corosync", name);
}

/* ---- clocks */

/* The least by which a's clock is ahead of b's. A slow answer widens the bounds, and so is no finding. */
static int64_t ahead_ms(const Hv__HostFacts *a, const Hv__HostFacts *b)
{
	return (int64_t)((uint64_t)a->ahead_min_ms - (uint64_t)b->ahead_max_ms);
}

static bool same_clock(const void *a, const void *b)
{
	return ahead_ms(a, b) <= JUDGE_CLOCK_MS && ahead_ms(b, a) <= JUDGE_CLOCK_MS;
}

static void judge_clocks(const struct survey *s, Hv__CheckReport *r)
{
	const void *all[HV_MAX_NODES] = {0};
	size_t ref;

	for (size_t i = 0; i < s->plan->n_nodes; i++)
		all[i] = s->own[i] && !*s->own[i]->error ? s->own[i] : NULL;
	ref = judge_reference(all, same_clock);
	for (size_t i = 0; all[ref] && i < s->plan->n_nodes; i++) {
		int64_t ahead, behind;

		if (!all[i] || i == ref || same_clock(all[i], all[ref]))
			continue;
		ahead = ahead_ms(all[i], all[ref]);
		behind = ahead_ms(all[ref], all[i]);
		finding_fix(report_add(r, CHECK_CLOCK, node_name(s, i),
				       "the clock is at least %lld s %s that of %s",
				       (long long)(ahead > 0 ? ahead : behind) / 1000,
				       ahead > 0 ? "ahead of" : "behind", node_name(s, ref)),
			    "on each host: timedatectl set-ntp true");
	}
}

/* ---- CPUs */

static const char *next_word(const char *p)
{
	p += strcspn(p, " ");
	return p + strspn(p, " ");
}

static bool has_word(const char *list, const char *word, size_t len)
{
	for (const char *p = list; *p; p = next_word(p))
		if (strcspn(p, " ") == len && strncmp(p, word, len) == 0)
			return true;
	return false;
}

/* The first flags that `a` has and `b` lacks, each behind a space. */
static void extra_flags(const char *a, const char *b, char ret[FLAGS_LEN])
{
	size_t at = 0;

	*ret = '\0';
	for (const char *p = a; *p; p = next_word(p)) {
		size_t len = strcspn(p, " ");

		if (has_word(b, p, len))
			continue;
		if (at + 1 + len + sizeof(" ...") > FLAGS_LEN) {
			snprintf(ret + at, FLAGS_LEN - at, " ...");
			return;
		}
		at += (size_t)snprintf(ret + at, FLAGS_LEN - at, " %.*s", (int)len, p);
	}
}

/* Model names are not compared: CPUs that differ only in cores or speed exchange VMs. */
static bool same_cpu(const void *left, const void *right)
{
	const Hv__SystemFacts *a = left, *b = right;

	return strcmp(a->cpu_vendor, b->cpu_vendor) == 0 && strcmp(a->cpu_flags, b->cpu_flags) == 0;
}

static void judge_cpu(const char *name, const Hv__SystemFacts *f, const char *ref_name,
		      const Hv__SystemFacts *ref, Hv__CheckReport *r)
{
	char lacks[FLAGS_LEN], adds[FLAGS_LEN];

	extra_flags(ref->cpu_flags, f->cpu_flags, lacks);
	extra_flags(f->cpu_flags, ref->cpu_flags, adds);
	if (*lacks || *adds || strcmp(f->cpu_vendor, ref->cpu_vendor) != 0)
		finding_fix(report_add(r, CHECK_CPU, name,
				       "the CPU (%s) differs from that of %s (%s)%s%s%s%s",
				       f->cpu_model, ref_name, ref->cpu_model,
				       *lacks ? "; missing flags:" : "", lacks,
				       *adds ? "; extra flags:" : "", adds),
			    "give the VMs the <cpu> that 'hvcluster cpu --xml' prints");
}

static void report_kvm(const char *name, Hv__CheckReport *r)
{
	finding_fix(
	    report_add(r, CHECK_KVM, name, "/dev/kvm is missing, which other hosts have"),
	    "on %s: enable virtualization in the firmware; modprobe kvm_intel || modprobe kvm_amd",
	    name);
}

/* ---- all hosts */

static const Hv__SystemFacts *system_of(const Hv__HostFacts *f)
{
	return f && f->system && !*f->system->error ? f->system : NULL;
}

static bool same_version(const void *left, const void *right)
{
	const Hv__SystemFacts *a = left, *b = right;

	return strcmp(a->version, b->version) == 0;
}

static bool same_firmware(const void *left, const void *right)
{
	const Hv__SystemFacts *a = left, *b = right;

	return a->firmware_digest == b->firmware_digest;
}

/* A host without firmware is unfit for VMs that need it, which is another finding. */
static void judge_firmware(const struct survey *s, Hv__CheckReport *r)
{
	const void *all[HV_MAX_NODES] = {0};
	size_t ref;

	for (size_t i = 0; i < s->plan->n_nodes; i++)
		if (system_of(s->own[i]) && s->own[i]->system->firmware_digest)
			all[i] = s->own[i]->system;
	ref = judge_reference(all, same_firmware);
	for (size_t i = 0; all[ref] && i < s->plan->n_nodes; i++)
		if (all[i] && !same_firmware(all[i], all[ref]))
			finding_fix(
			    report_add(r, CHECK_FIRMWARE, node_name(s, i),
				       "the UEFI firmware for guests differs from that of %s",
				       node_name(s, ref)),
			    "have the guests' recovery keys at hand, then install the same "
			    "version of the package ovmf on each host");
}

static void judge_systems(const struct survey *s, Hv__CheckReport *r)
{
	const void *all[HV_MAX_NODES] = {0};
	size_t cpu, version;
	bool kvm = false;

	for (size_t i = 0; i < s->plan->n_nodes; i++) {
		all[i] = system_of(s->own[i]);
		kvm = kvm || (all[i] && s->own[i]->system->kvm);
	}
	cpu = judge_reference(all, same_cpu);
	version = judge_reference(all, same_version);
	for (size_t i = 0; all[cpu] && all[version] && i < s->plan->n_nodes; i++) {
		const Hv__SystemFacts *f = all[i];
		const char *name = node_name(s, i);

		if (!f)
			continue;
		judge_cpu(name, f, node_name(s, cpu), all[cpu], r);
		if (kvm && !f->kvm)
			report_kvm(name, r);
		if (f->no_swap && s->plan->nodes[i]->overcommitted)
			finding_fix(
			    report_add(r, CHECK_NO_SWAP, name,
				       "the host has no swap space, and its VMs may use more "
				       "memory than it has"),
			    "on %s: add swap space; or raise the VMs' memory_floor", name);
		if (!same_version(f, all[version]))
			finding_fix(report_add(r, CHECK_VERSION, name,
					       "the host runs hvcluster %s, and %s runs %s",
					       f->version, node_name(s, version),
					       s->own[version]->system->version),
				    "install the same release on each host; hvcluster upgrade");
		for (size_t k = 0; k < f->n_disabled_units; k++)
			finding_fix(report_add(r, CHECK_SERVICE, name, "%s does not start at boot",
					       f->disabled_units[k]),
				    "on %s: systemctl enable %s", name, f->disabled_units[k]);
	}
}

void judge_cluster(const struct survey *s, Hv__CheckReport *r)
{
	for (size_t i = 0; i < s->plan->n_nodes; i++) {
		judge_answer(node_name(s, i), s->own[i], r);
		judge_answer(node_name(s, i), s->peers[i], r);
	}
	judge_clocks(s, r);
	judge_systems(s, r);
	judge_firmware(s, r);
	judge_corosync(s, r);
	judge_network(s, r);
	judge_storage(s, r);
	report_sort(r);
}

void judge_newcomer(const char *name, const Hv__HostFacts *facts, const char *member_name,
		    const Hv__HostFacts *member, Hv__CheckReport *r)
{
	const Hv__SystemFacts *own = system_of(facts), *other = system_of(member);

	if (own && other)
		judge_cpu(name, own, member_name, other, r);
	if (own && other && other->kvm && !own->kvm)
		report_kvm(name, r);
	for (size_t i = 0; i < facts->n_storage && i < member->n_storage; i++)
		judge_new_storage(name, facts->storage[i], member_name, member->storage[i], r);
	report_sort(r);
}
