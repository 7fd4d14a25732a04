/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt makes a missing NVRAM only as a file, and QEMU must get a device. */
#include "storage/lvm/host/lun_host.h"

#include "hypervisor/compat/qemu_command.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/running/firmware_watch.h"
#include "proto/message.h"

#include <glob.h>
#include <jansson.h>

#define DESCRIPTORS "/{etc,usr/share}/qemu/firmware/*.json" /* QEMU, docs/interop/firmware.json */

/* QEMU's command line tells which firmware libvirt chooses, and its descriptor has the template. */
static char *chosen_template(virConnectPtr v, const char *xml)
{
	_cleanup_free_ char *command = qemu_command_of(v, xml);
	char *template = NULL;
	glob_t found;

	if (!command || glob(DESCRIPTORS, GLOB_BRACE, NULL, &found) != 0)
		return NULL;
	for (size_t i = 0; !template && i < found.gl_pathc; i++) {
		json_auto_t *descriptor = json_load_file(found.gl_pathv[i], 0, NULL);
		const char *code, *variables;

		if (json_unpack(descriptor, "{s{s{ss} s{ss}}}", "mapping", "executable", "filename",
				&code, "nvram-template", "filename", &variables) == 0 &&
		    strstr(command, code))
			template = hv_xstrdup(variables);
	}
	globfree(&found);
	return template;
}

char *lun_nvram_make(virConnectPtr v, xmlDocPtr domain)
{
	_cleanup_free_ char *xml = tree_text(xmlDocGetRootElement(domain));
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	const char *named = hardware_template_of(domain);
	_cleanup_free_ char *template = *named ? hv_xstrdup(named) : chosen_template(v, xml);
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;
	char *why = NULL;

	if (!files || !template)
		return hv_xstrdup(
		    "it is missing: give <nvram> a template with 'hvcluster vm edit'");
	job.files = files;
	job.nvram_template = template;
	program_run(firmware_program("provide", job), FIRMWARE_COPY_MS, &why);
	return why;
}
