/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hvstatsbench calls|bulk INTERVAL_MS - reads the statistics of all running VMs without hypervisord,
 * until standard input ends, and prints the number of samples after each round.
 *
 *   calls  the libvirt calls that hypervisord makes, on one thread and without an event loop
 *   bulk   the same figures by virConnectGetAllDomainStats()
 */
#include "base/clock.h"
#include "hypervisor/stats/vm_sample.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

static int round_of_calls(virConnectPtr c, virDomainPtr *domains)
{
	const struct vm_sample_request request = {.counters = true, .ask_qemu = true};
	int n = 0;

	for (; *domains; domains++) {
		char uuid[VIR_UUID_STRING_BUFLEN];
		struct vm_sample sample;

		virDomainGetUUIDString(*domains, uuid);
		vm_sample(c, uuid, &request, &sample);
		n += sample.run != 0;
	}
	return n;
}

static int bulk_round(virConnectPtr c)
{
	virDomainStatsRecordPtr *records = NULL;
	int n = virConnectGetAllDomainStats(c,
					    VIR_DOMAIN_STATS_CPU_TOTAL | VIR_DOMAIN_STATS_BALLOON |
						VIR_DOMAIN_STATS_BLOCK | VIR_DOMAIN_STATS_INTERFACE,
					    &records, 0);

	virDomainStatsRecordListFree(records);
	return n;
}

int main(int argc, char **argv)
{
	struct pollfd input = {.fd = 0, .events = POLLIN};
	virDomainPtr *domains = NULL;
	int64_t interval_ms, left_ms, samples = 0;
	virConnectPtr c;

	if (argc != 3 || !hv_parse_number(argv[2], 1, 10000, &interval_ms)) {
		fputs("usage: hvstatsbench calls|bulk INTERVAL_MS\n", stderr);
		return 2;
	}
	c = virConnectOpen("qemu:///system");
	if (!c || virConnectListAllDomains(c, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE) <= 0)
		return 1;
	do {
		uint64_t began_ms = mono_ms();

		samples +=
		    strcmp(argv[1], "bulk") == 0 ? bulk_round(c) : round_of_calls(c, domains);
		fprintf(stderr, "statistics: %lld samples\n", (long long)samples);
		left_ms = interval_ms - (int64_t)(mono_ms() - began_ms);
	} while (poll(&input, 1, left_ms > 0 ? (int)left_ms : 0) == 0);
	return 0;
}
