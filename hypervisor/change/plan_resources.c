/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm set`: memory, vCPUs, weights and limits in the domain XML. */
#include "base/size.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/huge_pages.h"

#include <string.h>

#define MEMORY_MIN_MIB 16

struct resources resources_of(xmlDocPtr doc)
{
	_cleanup_free_ char *xml = doc ? tree_text(xmlDocGetRootElement(doc)) : hv_xstrdup("");
	xmlNodePtr cpu = tree_section(doc, "cputune");
	uint64_t period = tree_number(tree_child(cpu, "global_period"));
	struct domain_info info;

	if (domain_xml_parse(xml, strlen(xml), &info, NULL) != HV_OK)
		return (struct resources){0};
	return (struct resources){
	    .memory = info.current_mem_mib,
	    .max_memory = info.mem_mib,
	    .vcpus = info.current_vcpus,
	    .max_vcpus = info.vcpus,
	    .cpu_weight = tree_number(tree_child(cpu, "shares")),
	    .cpu_limit = tree_number(tree_child(cpu, "global_quota")) * 100 /
			 (period ? period : CPU_PERIOD_US),
	    .io_weight = tree_number(tree_child(tree_section(doc, "blkiotune"), "weight")),
	};
}

static bool read_memory(struct plan *p, const char *key, uint64_t *mib)
{
	const char *text = change_setting(p->change, key);
	uint64_t bytes;

	if (!text)
		return true;
	if (!plan_size(p, text, &bytes))
		return false;
	*mib = bytes / HV_MIB;
	return *mib >= MEMORY_MIN_MIB ||
	       plan_refuse(p, HV_BAD_INPUT, TYPED("%s") " must be at least %dM", key,
			   MEMORY_MIN_MIB);
}

/* A maximum without headroom follows the value both ways. Another one only rises with it. */
static bool fit_maximum(struct plan *p, const char *key, bool headroom, uint64_t value,
			uint64_t *max)
{
	if (!change_setting(p->change, key) && (!headroom || value > *max))
		*max = value;
	return value <= *max ||
	       plan_refuse(p, HV_BAD_INPUT, TYPED("%s") " cannot be below %s: set both", key,
			   key + strlen("max_"));
}

/* Sockets and threads stay, because licences of guests count sockets. */
static bool fit_cores(struct plan *p, xmlNodePtr topology, uint64_t old_vcpus, uint64_t vcpus)
{
	uint64_t product = strtoull(tree_get(topology, NULL, "cores"), NULL, 10) * vcpus;
	_cleanup_free_ char *cores = NULL;

	if (!old_vcpus || product % old_vcpus)
		return plan_refuse(
		    p, HV_REFUSED,
		    "%llu vCPUs do not fit the <topology> of VM %s: change both with " QUOTED_CMD(
			"hvcluster vm edit"),
		    (unsigned long long)vcpus, p->vm);
	cores = hv_xasprintf("%llu", (unsigned long long)(product / old_vcpus));
	tree_set(topology, NULL, "cores", cores);
	return true;
}

/* The next number of vCPUs that gives each socket the same number of whole cores. */
static uint64_t round_to_cores(xmlNodePtr topology, uint64_t old_vcpus, uint64_t vcpus)
{
	uint64_t cores = strtoull(tree_get(topology, NULL, "cores"), NULL, 10);
	uint64_t step = cores ? old_vcpus / cores : 0;
	uint64_t rounded = step ? (vcpus + step - 1) / step * step : vcpus;

	return vcpus <= UINT8_MAX && rounded > UINT8_MAX ? vcpus : rounded; /* more need an IOMMU */
}

static void write_mib(xmlNodePtr n, uint64_t mib)
{
	tree_set(n, NULL, "unit", "MiB");
	tree_set_number(n, mib);
}

static void write_changed(xmlNodePtr root, const struct resources *old, const struct resources *r)
{
	_cleanup_free_ char *online = hv_xasprintf("%llu", (unsigned long long)r->vcpus);

	if (r->memory != old->memory || r->max_memory != old->max_memory) {
		write_mib(tree_ensure(root, "memory"), r->max_memory);
		write_mib(xmlAddNextSibling(tree_child(root, "memory"),
					    tree_ensure(root, "currentMemory")),
			  r->memory);
	}
	if (r->vcpus != old->vcpus || r->max_vcpus != old->max_vcpus) {
		tree_set(root, "vcpu", "current", online);
		tree_set_number(tree_child(root, "vcpu"), r->max_vcpus);
		tree_drop(tree_child(root, "vcpus")); /* the state of each one */
	}
	if (r->cpu_limit != old->cpu_limit) {
		tree_set_tuning(root, "cputune", "global_period", 0);
		tree_set_tuning(root, "cputune", "global_quota",
				r->cpu_limit * CPU_PERIOD_US / 100);
	}
	tree_set_tuning(root, "cputune", "shares", r->cpu_weight);
	tree_set_tuning(root, "blkiotune", "weight", r->io_weight);
}

static bool set_huge_pages(struct plan *p, uint64_t old_mib, uint64_t mib)
{
	const char *old = huge_pages_word(p->doc), *word = old;
	uint64_t page_mib;

	if (!plan_word(p, "hugepages", "off on 2M 1G", &word))
		return false;
	if (change_setting(p->change, "hugepages") && strcmp(word, "off") != 0)
		huge_pages_use_hugetlbfs(p->doc);
	if (strcmp(word, old) != 0) {
		if (strcmp(word, "off") != 0 && p->change->dynamic_memory)
			return plan_refuse(
			    p, HV_REFUSED,
			    "a balloon frees no huge pages: set memory_floor=off first");
		huge_pages_set(p->doc, word);
	} else if (mib == old_mib) {
		return true;
	}
	page_mib = domain_page_kib(p->doc) / 1024;
	return !page_mib || mib % page_mib == 0 ||
	       plan_refuse(p, HV_BAD_INPUT,
			   "%llu MiB are no whole number of huge pages of %llu MiB: change memory "
			   "or max_memory",
			   (unsigned long long)mib, (unsigned long long)page_mib);
}

bool plan_resources(struct plan *p)
{
	struct resources old = resources_of(p->doc), r = old;
	xmlNodePtr cpu = tree_section(p->doc, "cpu");
	bool numa = tree_child(cpu, "numa"), topology = tree_child(cpu, "topology");

	if (!read_memory(p, "memory", &r.memory) || !read_memory(p, "max_memory", &r.max_memory) ||
	    !plan_number(p, "vcpus", 1, DOMAIN_XML_VCPUS_MAX, NULL, &r.vcpus) ||
	    !plan_number(p, "max_vcpus", 1, DOMAIN_XML_VCPUS_MAX, NULL, &r.max_vcpus) ||
	    !plan_number(p, "cpu_weight", 2, 10000, "default", &r.cpu_weight) ||
	    !plan_number(p, "cpu_limit", 1, 100L * DOMAIN_XML_VCPUS_MAX, "unlimited",
			 &r.cpu_limit) ||
	    !plan_number(p, "io_weight", 100, 1000, "default", &r.io_weight) ||
	    !fit_maximum(p, "max_memory",
			 numa || old.memory < old.max_memory || p->change->dynamic_memory, r.memory,
			 &r.max_memory) ||
	    !fit_maximum(p, "max_vcpus", old.vcpus < old.max_vcpus || numa, r.vcpus, &r.max_vcpus))
		return false;
	if (numa && (r.max_memory != old.max_memory || r.max_vcpus != old.max_vcpus))
		return plan_refuse(
		    p, HV_REFUSED,
		    "the NUMA cells of VM %s fix its size: change them with " QUOTED_CMD(
			"hvcluster vm edit"),
		    p->vm);
	if (topology && r.max_vcpus != old.max_vcpus && !change_setting(p->change, "max_vcpus"))
		r.max_vcpus =
		    round_to_cores(tree_child(cpu, "topology"), old.max_vcpus, r.max_vcpus);
	if (topology && r.max_vcpus != old.max_vcpus &&
	    !fit_cores(p, tree_child(cpu, "topology"), old.max_vcpus, r.max_vcpus))
		return false;
	write_changed(xmlDocGetRootElement(p->doc), &old, &r);
	return set_huge_pages(p, old.max_memory, r.max_memory);
}
