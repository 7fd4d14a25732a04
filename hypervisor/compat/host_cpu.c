/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/host_cpu.h"

#include "hypervisor/compat/cpu_policy.h"
#include "hypervisor/definition/machine.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "hypervisor/xml/xpath.h"
#include "proto/cpu_features.h"
#include "proto/cpu_offer.h"

#include <fcntl.h>
#include <linux/io_uring.h>
#include <linux/kvm.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#ifdef __x86_64__
#include <cpuid.h>
#endif

/* QEMU drops the dozens of vmx-* together with vmx. */
#define NO_VMX "[not(starts-with(., 'vmx-'))]"
#define FEATURES "/cpu/feature[@policy='require']/@name" NO_VMX
#define MODELS "//cpu/mode[@name='custom']/model[not(@deprecated='yes')]"
#define USABLE_MODELS MODELS "[@usable='yes']"
#define MACHINES "//guest/arch[@name='x86_64']/machine"

struct model {
	const char *name;
	size_t features; /* 0: of no use */
	size_t lacks;
	bool foreign; /* not of the host's vendor */
	char *offer;  /* (proto/cpu_offer.h) */
};

bool host_allows_emulation(void)
{
	const char *allowed = getenv("HVCLUSTER_ALLOW_EMULATION");

	return allowed && strcmp(allowed, "1") == 0;
}

bool host_has_kvm(void)
{
	int fd = open("/dev/kvm", O_RDWR | O_CLOEXEC), version;

	if (fd < 0)
		return false;
	version = ioctl(fd, KVM_GET_API_VERSION, 0);
	close(fd);
	return version == KVM_API_VERSION;
}

/* kernel.io_uring_disabled=1 lets root pass, but not QEMU's user. */
bool host_has_io_uring(void)
{
	FILE *f = fopen("/proc/sys/kernel/io_uring_disabled", "re");
	bool disabled = f && fgetc(f) != '0';
	struct io_uring_params params = {0};
	int ring = disabled ? -1 : (int)syscall(SYS_io_uring_setup, 1, &params);

	if (f)
		fclose(f);
	if (ring >= 0)
		close(ring);
	return ring >= 0;
}

/* The kernel's figure lacks the bits that memory encryption takes; that of CPUID has them. */
unsigned host_address_bits(void)
{
	FILE *f = fopen("/proc/cpuinfo", "re");
	unsigned bits = 0;
	char line[256];

	if (!f)
		return 0;
	while (fgets(line, sizeof(line), f) && sscanf(line, "address sizes : %u", &bits) != 1)
		;
	fclose(f);
	return bits;
}

/*
 * Has libvirt list the CPU's features, with those that its model implies. Features of QEMU's model
 * that the host lacks are listed as disabled, also if libvirt's model of that name is without them.
 */
static xmlDocPtr expand(virConnectPtr v, const char *type, const char *xml)
{
	_cleanup_free_ char *expanded =
	    xml ? virConnectBaselineHypervisorCPU(v, NULL, NULL, NULL, type, &xml, 1,
						  VIR_CONNECT_BASELINE_CPU_EXPAND_FEATURES)
		: NULL;

	return libvirt_doc_read(expanded);
}

static struct xpath_values features_of(virConnectPtr v, const char *type, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = expand(v, type, xml);

	return xpath_all(doc, FEATURES);
}

static bool includes(const struct xpath_values *names, const char *name)
{
	for (size_t i = 0; i < names->count; i++)
		if (strcmp(names->at[i], name) == 0)
			return true;
	return false;
}

char *host_cpu_xml(virConnectPtr v, const char *domain_type)
{
	_cleanup_free_ char *caps =
	    virConnectGetDomainCapabilities(v, NULL, NULL, NULL, domain_type, 0);
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(caps);
	xmlNodePtr cpu = xpath_node(doc, "//cpu/mode[@name='host-model' and model]");
	xmlNodePtr clock = xpath_node(doc, "//cpu/mode/feature[@name='invtsc']");

	if (!cpu)
		return NULL;
	if (clock)
		tree_set(clock, NULL, "policy", "disable");
	xmlNodeSetName(cpu, (const xmlChar *)"cpu");
	return xpath_xml(doc, "//cpu/cpu");
}

/* `disabled`: features, with spaces between them. */
static char *model_xml(const char *model, const char *disabled)
{
	_cleanup_free_ char *body = hv_xasprintf("<model>%s</model>", model);

	for (const char *p = disabled; *p; p += strcspn(p, " "), p += *p == ' ') {
		_cleanup_free_ char *head = body;

		body = hv_xasprintf("%s<feature policy='disable' name='%.*s'/>", head,
				    (int)strcspn(p, " "), p);
	}
	return hv_xasprintf("<cpu mode='custom' match='exact'>%s</cpu>", body);
}

/* QEMU calls some models usable that libvirt refuses at a start, so libvirt is asked as well. */
static bool accepts(virConnectPtr v, const char *type, const char *model, const char *disabled)
{
	_cleanup_free_ char *xml = model_xml(model, disabled);

	return virConnectCompareHypervisorCPU(v, NULL, NULL, NULL, type, xml, 0) > 0;
}

static size_t count_features(virConnectPtr v, const char *type, const char *model)
{
	_cleanup_free_ char *xml = accepts(v, type, model, "svm") ? model_xml(model, "svm") : NULL;
	_cleanup_values_ struct xpath_values features = features_of(v, type, xml);

	return includes(&features, "lm") ? features.count : 0;
}

static int best_first(const void *a, const void *b)
{
	const struct model *x = a, *y = b;

	if (x->foreign != y->foreign)
		return x->foreign ? 1 : -1;
	if (x->features != y->features)
		return x->features > y->features ? -1 : 1;
	if (x->lacks != y->lacks)
		return x->lacks < y->lacks ? -1 : 1;
	return strcmp(x->name, y->name);
}

static struct xpath_values models_of(xmlDocPtr caps, const char *vendor)
{
	_cleanup_free_ char *path = hv_xasprintf(MODELS "[@vendor='%s']", vendor);

	return xpath_all(caps, path);
}

/* The models that run as they are, for emulators and for hosts of earlier releases. */
static void read_models(virConnectPtr v, const char *type, xmlDocPtr caps, struct host_cpu *cpu)
{
	_cleanup_values_ struct xpath_values names = xpath_all(caps, USABLE_MODELS);
	_cleanup_values_ struct xpath_values own = models_of(caps, cpu->vendor);
	_cleanup_free_ struct model *models = hv_xcalloc(names.count + 1, sizeof(*models));

	for (size_t i = 0; i < names.count; i++)
		models[i] = (struct model){.name = names.at[i],
					   .features = count_features(v, type, names.at[i]),
					   .foreign = !includes(&own, names.at[i])};
	qsort(models, names.count, sizeof(*models), best_first);
	for (size_t i = 0; i < names.count; i++)
		if (models[i].features)
			cpu_list_add(cpu->models, sizeof(cpu->models), models[i].name);
}

/* Nested KVM may list features that it cannot give: QEMU then dies with "failed to set MSR". */
static bool kvm_is_nested(const char *type)
{
#ifdef __x86_64__
	const unsigned under_hypervisor = 1U << 31;
	unsigned a, b, c, d;

	return strcmp(type, "kvm") == 0 && __get_cpuid(1, &a, &b, &c, &d) && (c & under_hypervisor);
#else
	(void)type;
	return false;
#endif
}

static void read_flags(virConnectPtr v, const char *type, xmlDocPtr caps, struct host_cpu *cpu)
{
	_cleanup_free_ char *vendor = xpath_first(caps, "//cpu/mode[@name='host-model']/vendor");
	_cleanup_free_ char *xml = host_cpu_xml(v, type);
	_cleanup_values_ struct xpath_values all = features_of(v, type, xml);

	/* Only QEMU's emulator has both. Its vendor means nothing, and further features slow it. */
	if (!vendor || !hv_name_valid(vendor) || (includes(&all, "3dnow") && includes(&all, "mpx")))
		return;
	snprintf(cpu->vendor, sizeof(cpu->vendor), "%s", vendor);
	if (kvm_is_nested(type))
		return;
	for (size_t i = 0; i < all.count; i++)
		if (cpu_feature_lasts(vendor, all.at[i]))
			cpu_list_add(cpu->flags, sizeof(cpu->flags), all.at[i]);
}

/* Adds those of `wanted` that guests do not get. False: the model is of a later generation. */
static bool add_lacking(const struct host_cpu *cpu, const struct xpath_values *wanted,
			char lacks[HV_TEXT_MAX])
{
	for (size_t i = 0; i < wanted->count; i++) {
		if (cpu_list_has(cpu->flags, wanted->at[i]))
			continue;
		if (!cpu_feature_is_optional(cpu->vendor, wanted->at[i]))
			return false;
		cpu_list_add(lacks, HV_TEXT_MAX, wanted->at[i]);
	}
	return true;
}

static struct model offer_of(virConnectPtr v, const char *type, const struct host_cpu *cpu,
			     const char *name)
{
	_cleanup_free_ char *xml = model_xml(name, "");
	_cleanup_doc_ xmlDocPtr doc = expand(v, type, xml);
	_cleanup_values_ struct xpath_values implied = xpath_all(doc, FEATURES);
	_cleanup_values_ struct xpath_values named = xpath_all(doc, "/cpu/feature/@name" NO_VMX);
	char lacks[HV_TEXT_MAX] = "", mask[HV_CPU_LIST_MAX / CPU_MASK_BITS] = "";
	struct model m = {.name = name};

	if (!includes(&implied, "lm") || !add_lacking(cpu, &named, lacks) ||
	    !accepts(v, type, name, lacks))
		return m;
	for (size_t i = 0; i < implied.count; i++) {
		int at = cpu_list_index(cpu->flags, implied.at[i]);

		if (at < 0)
			continue;
		for (int k = at / CPU_MASK_BITS; k >= 0 && !mask[k]; k--)
			mask[k] = CPU_MASK_ZERO;
		mask[at / CPU_MASK_BITS] =
		    (char)(mask[at / CPU_MASK_BITS] + (1 << at % CPU_MASK_BITS));
		m.features++;
	}
	for (char *space = strchr(lacks, ' '); space; space = strchr(space, ' '))
		*space = ',';
	m.lacks = named.count - m.features;
	m.offer = hv_xasprintf("%s:%s:%s", name, mask, lacks);
	return m;
}

/* Versions such as EPYC-v4 are left out: libvirt 9 has none, and the flags give their features. */
static void read_offers(virConnectPtr v, const char *type, xmlDocPtr caps, struct host_cpu *cpu)
{
	_cleanup_values_ struct xpath_values names = models_of(caps, cpu->vendor);
	_cleanup_free_ struct model *models = hv_xcalloc(names.count + 1, sizeof(*models));
	size_t count = 0;

	for (size_t i = 0; i < names.count; i++)
		if (hv_name_valid(names.at[i]) && !strstr(names.at[i], "-v"))
			models[count++] = offer_of(v, type, cpu, names.at[i]);
	qsort(models, count, sizeof(*models), best_first);
	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *offer = models[i].offer;

		if (offer)
			cpu_list_add(cpu->offers, sizeof(cpu->offers), offer);
	}
}

/* Asked one by one, because libvirt lists a host's features only if it supports some model whole. */
static void read_features(virConnectPtr v, const char *type, struct host_cpu *cpu)
{
	char names[] = CPU_BASE_FEATURES " " CPU_EXTRA_FEATURES, *rest = names;

	while (rest) {
		const char *name = strsep(&rest, " ");
		_cleanup_free_ char *xml = hv_xasprintf(
		    "<cpu mode='custom' match='exact'><model>486</model><feature policy='disable' "
		    "name='vme'/><feature policy='require' name='%s'/></cpu>",
		    name);

		if (virConnectCompareHypervisorCPU(v, NULL, NULL, NULL, type, xml, 0) > 0)
			cpu_list_add(cpu->features, sizeof(cpu->features), name);
	}
}

static int newest_first(const void *a, const void *b)
{
	return strverscmp(*(char *const *)b, *(char *const *)a);
}

/* The types behind "q35" and "pc" come first: a distribution may name them after its release. */
static void read_machines(virConnectPtr v, struct host_cpu *cpu)
{
	_cleanup_free_ char *caps = virConnectGetCapabilities(v);
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(caps);
	_cleanup_values_ struct xpath_values usual =
	    xpath_all(doc, MACHINES "[.='q35' or .='pc']/@canonical");
	_cleanup_values_ struct xpath_values all = xpath_all(
	    doc, MACHINES
	    "[not(@deprecated='yes') and contains(., '.') and (starts-with(., '" MACHINE_Q35
	    "') or starts-with(., '" MACHINE_PC "'))]");

	for (size_t i = 0; i < usual.count; i++)
		cpu_list_add(cpu->machines, sizeof(cpu->machines), usual.at[i]);
	if (all.count)
		qsort(all.at, all.count, sizeof(*all.at), newest_first);
	for (size_t i = 0; i < all.count; i++)
		cpu_list_add(cpu->machines, sizeof(cpu->machines), all.at[i]);
}

bool host_cpu_read(virConnectPtr v, struct host_cpu *ret)
{
	const char *type = host_has_kvm() ? "kvm" : "qemu";
	_cleanup_free_ char *caps = virConnectGetDomainCapabilities(v, NULL, NULL, NULL, type, 0);
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(caps);
	struct host_cpu cpu = {0};

	if (!caps)
		return false;
	read_machines(v, &cpu);
	snprintf(cpu.address_bits, sizeof(cpu.address_bits), "%.0u", host_address_bits());
	read_features(v, type, &cpu);
	read_flags(v, type, doc, &cpu);
	read_models(v, type, doc, &cpu);
	if (*cpu.flags)
		read_offers(v, type, doc, &cpu);
	if (virConnectIsAlive(v) != 1)
		return false;
	*ret = cpu;
	return true;
}
