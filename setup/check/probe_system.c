/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This host's CPU, addresses and services. */
#include "setup/check/probe.h"

#include "base/file.h"
#include "base/sha256.h"
#include "base/text.h"
#include "pki/conf.h"
#include "setup/address.h"
#include "setup/command.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#define MIGRATION_PORT_MAX 49215 /* libvirt's default */
#define FIRMWARE "/usr/share/OVMF/OVMF_CODE_4M.ms.fd"
#define FIRMWARE_MAX (8U << 20)

/* The first processor, with the keys of x86 and of ARM. */
static void read_cpu(Hv__SystemFacts *f)
{
	FILE *file = fopen("/proc/cpuinfo", "re");
	char line[8192];

	while (file && fgets(line, sizeof(line), file) && *line != '\n') {
		char *value = strstr(line, ": ");

		if (!value)
			continue;
		value += 2;
		value[strcspn(value, "\n")] = '\0';
		if (text_starts(line, "vendor_id") || text_starts(line, "CPU implementer"))
			message_set(&f->cpu_vendor, value);
		else if (text_starts(line, "model name") || text_starts(line, "CPU part"))
			message_set(&f->cpu_model, value);
		else if (text_starts(line, "flags") || text_starts(line, "Features"))
			message_set(&f->cpu_flags, value);
	}
	if (file)
		fclose(file);
}

static uint32_t last_migration_port(void)
{
	char word[16];
	int64_t port;

	if (conf_word("", CONF_QEMU, "migration_port_max", word, sizeof(word)) &&
	    hv_parse_number(word, 1, UINT16_MAX, &port))
		return (uint32_t)port;
	return MIGRATION_PORT_MAX;
}

static uint64_t firmware_digest(void)
{
	uint8_t hash[SHA256_DIGEST_SIZE];
	size_t len;
	_cleanup_free_ char *code = file_load(FIRMWARE, FIRMWARE_MAX, &len);
	uint64_t digest;

	if (!code)
		return 0;
	sha256_of(code, len, hash);
	memcpy(&digest, hash, sizeof(digest));
	return le64toh(digest) | 1;
}

void probe_system(void *system_facts, const void *unused _unused_)
{
	static const char *const units[] = {"corosync", "clusterd"};
	Hv__SystemFacts *f = system_facts;
	struct own_address addresses[ADDRESSES_MAX];
	size_t count = own_addresses(addresses);
	bool systemd = access("/run/systemd/system", F_OK) == 0;
	struct sysinfo system;
	struct stat st;

	message_set(&f->error, "");
	message_set(&f->version, HV_VERSION);
	read_cpu(f);
	f->kvm = stat("/dev/kvm", &st) == 0 && S_ISCHR(st.st_mode);
	f->firmware_digest = firmware_digest();
	f->no_swap = sysinfo(&system) == 0 && !system.totalswap;
	f->migration_port = last_migration_port();
	for (size_t i = 0; i < count; i++)
		MESSAGE_APPEND(f, addresses, hv_xstrdup(addresses[i].text));
	for (size_t i = 0; systemd && i < ARRAY_SIZE(units); i++)
		if (!unit_is("enabled", units[i]))
			MESSAGE_APPEND(f, disabled_units, hv_xstrdup(units[i]));
}
