/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/vm_sample.h"

#include "base/clock.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/tree.h"

#include <string.h>
#include <sys/param.h>

#define STEERED_PERIOD_S 1
#define RELEASED_PERIOD_S 10
#define REPORT_MAX_AGE_S 60

static void read_cpu_and_size(virDomainPtr d, struct vm_sample *s)
{
	virDomainInfo info;

	if (virDomainGetInfo(d, &info) != 0)
		return;
	s->vcpus = info.nrVirtCpu;
	s->readings.value[FIGURE_CPU] = info.cpuTime / 1000;
	s->readings.value[FIGURE_MEMORY] = info.memory >> 10;
}

static void read_type(virDomainPtr d, struct vm_sample *s)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	s->type_known = doc != NULL;
	s->emulated = tree_is(xmlDocGetRootElement(doc), NULL, "type", "qemu");
}

static uint64_t sum_of(const virDomainStatsRecord *record, const char *suffix)
{
	uint64_t sum = 0;

	for (int i = 0; i < record->nparams; i++)
		if (record->params[i].type == VIR_TYPED_PARAM_ULLONG &&
		    strstr(record->params[i].field, suffix))
			sum += record->params[i].value.ul;
	return sum;
}

static void read_network(virDomainPtr d, struct readings *r)
{
	virDomainPtr list[] = {d, NULL};
	virDomainStatsRecordPtr *records = NULL;

	if (virDomainListGetStats(list, VIR_DOMAIN_STATS_INTERFACE, &records, 0) == 1) {
		r->value[FIGURE_NET_IN] = sum_of(records[0], ".rx.bytes");
		r->value[FIGURE_NET_OUT] = sum_of(records[0], ".tx.bytes");
	}
	virDomainStatsRecordListFree(records);
}

static void read_disks(virDomainPtr d, struct readings *r)
{
	virDomainBlockStatsStruct all;

	if (virDomainBlockStats(d, "", &all, sizeof(all)) != 0)
		return;
	r->value[FIGURE_DISK_READ] = (uint64_t)all.rd_bytes;
	r->value[FIGURE_DISK_WRITE] = (uint64_t)all.wr_bytes;
}

static void read_memory(virDomainPtr d, struct vm_sample *s)
{
	virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
	int n = virDomainMemoryStats(d, stats, ARRAY_SIZE(stats), 0);
	uint64_t usable_mib = FIGURE_UNKNOWN, stamp = 0;

	for (int i = 0; i < n; i++) {
		if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON)
			s->balloon_mib = stats[i].val >> 10;
		else if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_RSS)
			s->readings.value[FIGURE_MEMORY_RESIDENT] = stats[i].val >> 10;
		else if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_USABLE)
			usable_mib = stats[i].val >> 10;
		else if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_LAST_UPDATE)
			stamp = stats[i].val;
	}
	if (s->balloon_mib > DOMAIN_XML_MEM_MAX_MIB) /* the guest's driver writes this number */
		s->balloon_mib = 0;
	if (!s->balloon_mib)
		return;
	s->readings.value[FIGURE_MEMORY] = s->balloon_mib;
	if (usable_mib > s->balloon_mib || stamp + REPORT_MAX_AGE_S < wall_ms() / 1000)
		return;
	s->usable_mib = usable_mib;
	s->report_stamp = stamp;
	s->readings.value[FIGURE_MEMORY_USED] = s->balloon_mib - usable_mib;
}

/* A call to a busy monitor would wait, and hold one of libvirtd's workers meanwhile. */
static bool monitor_is_free(virDomainPtr d, struct vm_sample *s)
{
	virDomainControlInfo control;

	if (virDomainGetControlInfo(d, &control, 0) != 0)
		return false;
	s->hung =
	    control.state == VIR_DOMAIN_CONTROL_OCCUPIED && control.stateTime >= VM_SAMPLE_HUNG_MS;
	return control.state == VIR_DOMAIN_CONTROL_OK;
}

/* The running QEMU counts: the stored definition may have been changed since the start. */
static void check_balloon(virDomainPtr d, struct vm_sample *s)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	struct domain_info info;

	if (!xml)
		return;
	s->steerable = domain_xml_parse(xml, strlen(xml), &info, NULL) == HV_OK &&
		       !domain_guest_missing(&info, DOMAIN_NEEDS_BALLOON);
	s->checked = !s->steerable || virDomainSetMemoryStatsPeriod(d, STEERED_PERIOD_S,
								    VIR_DOMAIN_AFFECT_LIVE) == 0;
}

static bool set_balloon(virDomainPtr d, uint64_t target_mib)
{
	uint64_t kib = virDomainGetMaxMemory(d);

	if (target_mib == BALLOON_RELEASE)
		virDomainSetMemoryStatsPeriod(d, RELEASED_PERIOD_S, VIR_DOMAIN_AFFECT_LIVE);
	else
		kib = MIN(kib, target_mib << 10);
	return kib && virDomainSetMemoryFlags(d, kib, VIR_DOMAIN_AFFECT_LIVE) == 0;
}

void vm_sample(virConnectPtr c, const char *uuid, const struct vm_sample_request *request,
	       struct vm_sample *ret)
{
	_cleanup_domain_ virDomainPtr d = c ? virDomainLookupByUUIDString(c, uuid) : NULL;

	*ret = (struct vm_sample){0};
	readings_init(&ret->readings, mono_ms());
	if (!d)
		return;
	ret->run = virDomainGetID(d);
	if (request->ask_type)
		read_type(d, ret);
	if (request->counters) {
		read_cpu_and_size(d, ret);
		read_network(d, &ret->readings);
	}
	if (!monitor_is_free(d, ret) || !request->ask_qemu)
		return;
	if (request->counters)
		read_disks(d, &ret->readings);
	if (request->dynamic && request->checked_run != ret->run)
		check_balloon(d, ret);
	if (request->target_mib && request->checked_run == ret->run)
		ret->target_set = set_balloon(d, request->target_mib);
	else
		read_memory(d, ret);
}
