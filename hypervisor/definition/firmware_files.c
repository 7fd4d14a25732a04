/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/firmware_files.h"

#include "hypervisor/definition/domain_xml.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <string.h>

Hv__FirmwareFiles *firmware_files(const void *xml, size_t len)
{
	_cleanup_kept_ struct kept_list kept = {0};
	const struct kept *nvram, *tpm, *copy;
	Hv__FirmwareFiles *files;
	struct domain_info info;

	kept_read(xml, len, &kept);
	nvram = kept_first(&kept, KEPT_NVRAM);
	tpm = kept_first(&kept, KEPT_TPM);
	copy = kept_first(&kept, KEPT_FIRMWARE);
	if ((!nvram && !tpm) || domain_xml_parse(xml, len, &info, NULL) != HV_OK)
		return NULL;
	files = MESSAGE_NEW(firmware_files);
	message_set(&files->uuid, info.uuid);
	message_set(&files->name, info.name);
	message_set(&files->nvram, nvram && *nvram->path == '/' ? nvram->path : "");
	files->nvram_local = nvram && nvram->local;
	message_set(&files->tpm, tpm ? tpm->path : "");
	message_set(&files->copy, copy ? copy->path : "");
	return files;
}

/* Which version a TPM has where the XML names none depends on libvirt's release, so both are kept. */
char *firmware_path(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind)
{
	if (kind == HV__FIRMWARE_PART__KIND__NVRAM)
		return *files->nvram ? hv_xstrdup(files->nvram) : NULL;
	if (!*files->tpm)
		return NULL;
	return hv_xasprintf("%s/%s-00.permall", files->tpm,
			    kind == HV__FIRMWARE_PART__KIND__TPM2 ? "tpm2/tpm2" : "tpm1.2/tpm");
}

bool firmware_is_local(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind)
{
	return kind == HV__FIRMWARE_PART__KIND__NVRAM ? files->nvram_local : *files->tpm;
}

const struct kept *firmware_nvram_beside(const struct kept_list *kept)
{
	const struct kept *nvram = kept_first(kept, KEPT_NVRAM);
	bool beside = nvram && kept->folder && storage_lies_in(nvram->path, kept->folder);

	return beside && kept_dies_with_vm(nvram) ? nvram : NULL;
}

const char *firmware_words(const Hv__FirmwareFiles *files)
{
	if (!*files->tpm)
		return "UEFI settings";
	return files->nvram_local ? "UEFI settings and TPM state" : "TPM state";
}

char *firmware_without_folder(const Hv__FirmwareFiles *files)
{
	_cleanup_free_ char *file = files ? kept_firmware_file(files->copy) : NULL;

	if (!files || (!files->nvram_local && !*files->tpm) ||
	    !storage_lies_in(file, KEPT_SPARE_FOLDER))
		return NULL;
	return hv_xasprintf(
	    "the VM has no disk file to keep its %s beside: a start on another host "
	    "loses that, unless " KEPT_SPARE_FOLDER " is a link to a shared folder on every host",
	    firmware_words(files));
}
