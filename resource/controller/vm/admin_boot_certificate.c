/* SPDX-License-Identifier: GPL-2.0-or-later */
/* secure-boot add, secure-boot remove. */
#include "resource/controller/admin.h"

#include "resource/state/boot_certificate.h"
#include "resource/state/journal.h"

#define ALL_CERTIFICATES "hvcluster secure-boot list"

static struct answer check_add(const struct cluster *c, const Hv__BootCertificateAdd *cmd)
{
	size_t count = c->n_boot_certificates;

	if (!boot_certificate_add_is_valid(cmd))
		return answer_no(
		    HV_BAD_INPUT, "hvcluster help secure-boot add",
		    "give 1 to %u certificates with different names, of at most %u bytes each",
		    BOOT_CERTIFICATES_MAX, BOOT_CERTIFICATE_BYTES);
	for (size_t i = 0; i < cmd->n_certificates; i++) {
		const struct boot_certificate *old =
		    cluster_boot_certificate(c, cmd->certificates[i]->name);

		if (old && !boot_certificate_is(old, cmd->certificates[i]))
			return answer_no(HV_EXISTS, ALL_CERTIFICATES,
					 "another certificate is called " SUBJECT
					 ": remove that first",
					 old->name);
		count += !old;
	}
	if (count > BOOT_CERTIFICATES_MAX)
		return answer_no(HV_LIMIT, ALL_CERTIFICATES,
				 "the cluster takes at most %u certificates",
				 BOOT_CERTIFICATES_MAX);
	return answer_ok(0);
}

struct answer admin_boot_certificate_add(struct cluster *c, const char *actor,
					 const Hv__BootCertificateAdd *cmd)
{
	struct answer a = check_add(c, cmd);

	for (size_t i = 0; a.rc == HV_OK && i < cmd->n_certificates; i++) {
		const Hv__BootCertificate *one = cmd->certificates[i];

		if (cluster_boot_certificate(c, one->name))
			continue;
		journal_why(c, SEV_NOTICE, "boot certificate", one->name, "new", "added",
			    WHY(ADMIN, .subject = actor));
		boot_certificate_put(c, one);
	}
	return a;
}

struct answer admin_boot_certificate_remove(struct cluster *c, const char *actor,
					    const Hv__BootCertificateRemove *cmd)
{
	const struct boot_certificate *stored = cluster_boot_certificate(c, cmd->name);

	if (!stored)
		return answer_no(HV_NOT_FOUND, ALL_CERTIFICATES,
				 "the cluster stores no certificate " SUBJECT,
				 hv_name_valid(cmd->name) ? cmd->name : "?");
	journal_why(c, SEV_NOTICE, "boot certificate", stored->name, "added", "removed",
		    WHY(ADMIN, .subject = actor));
	boot_certificate_delete(c, stored);
	return answer_ok(0);
}
