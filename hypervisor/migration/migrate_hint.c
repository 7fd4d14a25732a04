/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/migrate_hint.h"

#include <string.h>

#define SEE_PKI "; see 'hvcluster pki show' on both hosts"
#define GO_COLD                                                                                    \
	"; with 'hvcluster vm set NAME live_migration=off' it is shut down and started elsewhere"
#define STUCK "; the VM's QEMU hangs in an earlier migration: if that lasts, restart the VM"

const char *migrate_hint(const char *error, bool encrypted)
{
	static const struct {
		const char *said, *hint;
		bool encrypted; /* applies to encrypted migrations only */
	} rows[] = {
	    {"ertificate", SEE_PKI, true},
	    {"TLS", SEE_PKI, true},
	    {"x509", SEE_PKI, true},
	    {".pem", SEE_PKI, true},
	    {"': Permission denied", "; QEMU's user needs the same uid on both hosts", false},
	    {"failed: No space left",
	     "; the target's local storage is full: make room there, and migrate again", false},
	    {"cannot migrate domain: ", GO_COLD, false}, /* QEMU's messages about its devices */
	    {"cannot migrate a domain with", GO_COLD, false},
	    {"cannot be migrated", GO_COLD, false},
	    {"device is not supported", GO_COLD, false},
	    {"duplicate yank instance", STUCK, false},
	    {"migration process in progress", STUCK, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if ((encrypted || !rows[i].encrypted) && strstr(error, rows[i].said))
			return rows[i].hint;
	return "";
}
