/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/cpu_loss.h"

#include "hypervisor/xml/xpath.h"
#include "proto/cpu_features.h"
#include "proto/cpu_offer.h"
#include "proto/phrases.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/state/cluster_cpu.h"
#include "resource/state/cluster_priv.h"

/* The features that are worth a restart: wider vectors, cryptography, and fewer mitigations. */
#define INSTRUCTIONS "sse4.2 aes avx avx2 avx512f vaes amx-tile"
#define IMMUNITIES "rdctl-no mds-no ibrs-all auto-ibrs"
#define OLD_ON_PURPOSE "/domain/cpu/feature[@policy='disable' and @name='avx']"
#define PARSED_MAX 512 /* definitions in one survey, which runs in the main loop */

static bool guest_has(xmlNodePtr cpu, const struct cpu_offer *model, const char *feature)
{
	TREE_NAMED (n, cpu, "feature")
		if (tree_is(n, NULL, "name", feature))
			return !tree_is(n, NULL, "policy", "disable") &&
			       !tree_is(n, NULL, "policy", "forbid");
	return cpu_offer_implies(model, feature);
}

/* Hosts describe only a model's first version. Later ones add immunities, as does this alias. */
static const char *comparable(const char *model)
{
	return strstr(model, "-v") || strcmp(model, "Cascadelake-Server-noTSX") == 0 ? INSTRUCTIONS
										     : INSTRUCTIONS
		   " " IMMUNITIES;
}

static char *loss(const struct cluster_cpu *best, xmlDocPtr doc)
{
	_cleanup_free_ char *named = xpath_first(doc, "/domain/cpu/model");
	const char *model = named ? named : CPU_BASE_MODEL, *version = strstr(model, "-v");
	_cleanup_free_ char *first =
	    hv_xstrndup(model, version ? (size_t)(version - model) : HV_NAME_MAX);
	char name[HV_NAME_MAX + 1], lacks[HV_TEXT_MAX] = "";
	struct cpu_offer offer;

	if (!doc || !hv_name_valid(model) || xpath_node(doc, OLD_ON_PURPOSE) ||
	    xpath_node(doc,
		       "/domain[@type='qemu' or cpu/@mode!='custom' or os/type/@arch!='x86_64']"))
		return NULL;
	if (!cpu_offer_find(best->host, first, &offer))
		return hv_xasprintf("%s is no model of the hosts' %s processors", model,
				    node_cpu_vendor(best->host));
	for (const char *list = comparable(model); cpu_next_name(&list, name);)
		if (cpu_list_has(best->shared, name) &&
		    !guest_has(tree_section(doc, "cpu"), &offer, name))
			cpu_list_add(lacks, sizeof(lacks), name);
	return *lacks ? hv_xasprintf("%s lacks %s", model, lacks) : NULL;
}

/* A copy's CPU is the other site's matter. A CPU that is too new has the finding host-unfit. */
static bool is_judged(const struct vm *vm)
{
	for (size_t i = 0; i < vm->fitness.n_unfit; i++)
		if (codes_among(vm->fitness.unfit[i].unmet.codes, CODE_CPU,
				vm->fitness.unfit[i].obstacle))
			return false;
	return !vm_is_replica_copy(vm) && !vm->xml->missing;
}

char *cpu_loss_of(const struct cluster *c, const struct vm *vm, xmlDocPtr doc)
{
	struct cluster_cpu best;

	return is_judged(vm) && cluster_cpu(c, &best) && best.host ? loss(&best, doc) : NULL;
}

/* ---- all VMs */

static uint64_t mix_between(uint64_t hash, const struct content *xml, const char *from,
			    const char *to)
{
	const char *text = (const char *)xml->data, *end = text + xml->len;
	const char *first = memmem(text, xml->len, from, strlen(from));
	const char *last = first ? memmem(first, (size_t)(end - first), to, strlen(to)) : NULL;

	for (; last && first < last; first++)
		hash = (hash ^ (unsigned char)*first) * 0x100000001b3;
	return hash;
}

/* Equal for definitions in which loss() reads the same. Parsing 10,000 would take seconds. */
static uint64_t key_of(const struct vm *vm)
{
	static const char *const parts[][2] = {{"<domain", ">"},
					       {"<type", ">"},
					       {"<cpu ", ">"},
					       {"<cpu ", "</cpu>"},
					       {"<cpu>", "</cpu>"}};
	uint64_t hash = 1;

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		hash = mix_between(hash, vm->xml, parts[i][0], parts[i][1]);
	return hash;
}

static struct cpu_loss *kind_of(const struct cluster_cpu *best, const struct vm *vm,
				struct cpu_loss kinds[CPU_LOSS_KINDS], size_t *count)
{
	_cleanup_free_ char *xml = hv_xstrndup((const char *)vm->xml->data, vm->xml->len);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_free_ char *why = loss(best, doc);

	for (size_t i = 0; why && i < *count; i++)
		if (strcmp(kinds[i].why, why) == 0)
			return &kinds[i];
	if (!why || *count == CPU_LOSS_KINDS)
		return NULL;
	kinds[*count] = (struct cpu_loss){0};
	snprintf(kinds[*count].why, sizeof(kinds->why), "%s", why);
	return &kinds[(*count)++];
}

static void count_vm(struct cpu_loss *kind, const struct vm *vm)
{
	size_t len = strlen(kind->vms);

	if (kind->count++ < CPU_LOSS_NAMED)
		snprintf(kind->vms + len, sizeof(kind->vms) - len, "%s%s", len ? "," : "",
			 vm->name);
}

size_t cpu_loss_survey(const struct cluster *c, struct cpu_loss ret[CPU_LOSS_KINDS])
{
	struct cpu_loss *kinds[PARSED_MAX] = {0};
	uint64_t keys[PARSED_MAX] = {0};
	size_t count = 0, parsed = 0;
	struct cluster_cpu best;

	if (!cluster_cpu(c, &best) || !best.host)
		return 0;
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		size_t at = 0;
		uint64_t key;

		if (!is_judged(vm))
			continue;
		key = key_of(vm);
		while (at < parsed && keys[at] != key)
			at++;
		if (at == PARSED_MAX)
			continue;
		if (at == parsed) {
			keys[parsed++] = key;
			kinds[at] = kind_of(&best, vm, ret, &count);
		}
		if (kinds[at])
			count_vm(kinds[at], vm);
	}
	return count;
}
