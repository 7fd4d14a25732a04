/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/enrol.h"

#include "hypervisor/definition/hardware.h"
#include "hypervisor/vm_files/uefi_keys.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/code_list.h"
#include "storage/program.h"

static const struct {
	const char *name;
	bool kek;
} needed[] = {{MICROSOFT_KEK_2023, true}, {WINDOWS_CA_2023, false}, {THIRD_PARTY_CA_2023, false}};

static void bytes_done(ProtobufCBinaryData *bytes)
{
	free(bytes->data);
}
#define _cleanup_bytes_ _cleanup_(bytes_done)

static bool is_needed(const Hv__BootCertificate *certificate)
{
	for (size_t i = 0; i < ARRAY_SIZE(needed); i++)
		if (uefi_certificate_is_named(certificate->der, needed[i].name))
			return true;
	return false;
}

/* Malloc'ed; "": none. */
static char *missing_in(ProtobufCBinaryData nvram, const Hv__BootCertificateAdd *offer,
			const char *separator)
{
	struct buffer names = {0};

	if (!uefi_keys_enforced(nvram))
		return hv_xstrdup("");
	for (size_t i = 0; i < ARRAY_SIZE(needed); i++)
		if (!uefi_keys_have_named(nvram, needed[i].kek, needed[i].name))
			buffer_join(&names, separator, "%s", needed[i].name);
	for (size_t i = 0; offer && i < offer->n_certificates; i++)
		if (!is_needed(offer->certificates[i]) &&
		    !uefi_keys_have(nvram, offer->certificates[i]))
			buffer_join(&names, separator, "%s", offer->certificates[i]->name);
	return buffer_take(&names);
}

/* Returns NULL, or why `nvram` must not be written. */
static const char *add_all(ProtobufCBinaryData nvram, const Hv__BootCertificateAdd *offer,
			   unsigned *added)
{
	const char *fault = NULL;

	for (size_t i = 0; offer && !fault && i < offer->n_certificates; i++) {
		if (uefi_keys_have(nvram, offer->certificates[i]))
			continue;
		fault = uefi_keys_add(nvram, offer->certificates[i]);
		++*added;
	}
	return fault;
}

/* The NVRAM of the VM's next start. */
static ProtobufCBinaryData next_nvram(const Hv__FirmwareJob *job)
{
	ProtobufCBinaryData nvram = firmware_nvram_read(job);

	if (!nvram.len && *job->nvram_template) {
		free(nvram.data);
		nvram = file_get(job->nvram_template);
	}
	if (!nvram.len)
		fail(HV_REFUSED, "the VM has no UEFI settings yet: start it once");
	if (uefi_keys_fault(nvram))
		fail(HV_REFUSED, "%s: see %s", uefi_keys_fault(nvram), job->files->nvram);
	return nvram;
}

void enrol_print_missing(const Hv__FirmwareJob *job)
{
	_cleanup_bytes_ ProtobufCBinaryData nvram = next_nvram(job);
	_cleanup_free_ char *names = missing_in(nvram, job->enrols, "\n");

	fputs(names, stdout);
}

void enrol_print_unavailable(const Hv__FirmwareJob *job)
{
	_cleanup_bytes_ ProtobufCBinaryData nvram = file_get(hardware_nvram_template(true));
	_cleanup_free_ char *names = NULL;
	unsigned added = 0;

	add_all(nvram, job->enrols, &added);
	names = missing_in(nvram, job->enrols, "\n");
	fputs(names, stdout);
}

/* Returns how many were added. */
static unsigned extend(const Hv__FirmwareJob *job, ProtobufCBinaryData nvram)
{
	unsigned added = 0;
	const char *fault = add_all(nvram, job->enrols, &added);

	if (fault)
		fail(HV_REFUSED,
		     "%s, so nothing was enrolled: manage the keys in the firmware's menu", fault);
	if (added)
		firmware_nvram_write(job, nvram);
	return added;
}

void enrol_stopped(const Hv__FirmwareJob *job)
{
	_cleanup_bytes_ ProtobufCBinaryData nvram = next_nvram(job);
	unsigned added = extend(job, nvram);
	_cleanup_free_ char *missing = missing_in(nvram, job->enrols, ", ");

	if (*missing && !added)
		fail(HV_REFUSED, "the cluster lacks %s: run '" BOOT_ADD_COMMAND "' first", missing);
	if (*missing)
		printf(HV_WARNING "the cluster still lacks %s; ", missing);
	if (added)
		printf("%u certificate%s added; %sBitLocker and the like ask for their recovery "
		       "key unless they were suspended",
		       added, added == 1 ? "" : "s", *missing ? "" : HV_WARNING);
}

void enrol_blank(const Hv__FirmwareJob *job)
{
	_cleanup_bytes_ ProtobufCBinaryData nvram = file_get(job->nvram_template);

	if (nvram.len)
		extend(job, nvram);
}

static bool has_part(const Hv__VmFiles *files, Hv__FirmwarePart__Kind kind)
{
	_cleanup_free_ char *path = path_join(files->folder, firmware_file_name(kind));

	return file_exists(path);
}

/* NULL: nothing speaks against an enrolment that nobody has asked for. */
static const char *why_kept(const Hv__VmFiles *files, ProtobufCBinaryData nvram)
{
	if (has_part(files, HV__FIRMWARE_PART__KIND__TPM2) ||
	    has_part(files, HV__FIRMWARE_PART__KIND__TPM12))
		return "keys in its TPM may depend on the present ones";
	if (files->keeps_identity && *files->archive && !foreign_has_bundle(files))
		return "it is an existing VM";
	if (!uefi_keys_have_named(nvram, true, MICROSOFT_KEK_2011) &&
	    !uefi_keys_have_named(nvram, true, MICROSOFT_KEK_2023))
		return "the guest has keys of its own in place of Microsoft's";
	return NULL;
}

void enrol_new_vm(const Hv__VmPlan *plan)
{
	_cleanup_doc_ xmlDocPtr doc = plan->enrols ? tree_read(plan->xml) : NULL;
	_cleanup_free_ char *path = path_join(plan->files->folder, NVRAM_NAME);
	_cleanup_bytes_ ProtobufCBinaryData nvram = {0};
	const char *kept, *fault, *template = hardware_nvram_template(true);
	unsigned added = 0;

	if (!doc || !hardware_of(doc).secure_boot)
		return;
	nvram = file_get(path);
	if (!nvram.data && strcmp(hardware_template_of(doc), template) == 0)
		nvram = file_get(template); /* the original has never run */
	if (!uefi_keys_enforced(nvram))
		return;
	kept = why_kept(plan->files, nvram);
	fault = add_all(nvram, plan->enrols, &added);
	if (added && (kept || fault)) {
		program_tell_codes(CODE_WARNS);
		printf("%s" HV_WARNING "it gets no new certificates for Secure Boot, because %s: "
		       "see 'hvcluster help vm enrol'",
		       firmware_remark_separator(), kept ? kept : fault);
	} else if (added) {
		file_put(path, nvram.data, nvram.len, NULL);
	}
}
