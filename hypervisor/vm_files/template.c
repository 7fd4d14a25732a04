/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The definition that `vm create` gives a VM. */
#include "hypervisor/vm_files/vm_files.h"

#include "hypervisor/disk/qemu_img.h"
#include "hypervisor/definition/domain_guest.h"
#include "proto/size.h"

#include <inttypes.h>

#define FREE_PORTS 8 /* for hotplug: q35 cannot add ports while it runs */
#define DISKS_MAX 16
#define OVMF_CODE "/usr/share/OVMF/OVMF_CODE_4M.fd"
#define OVMF_VARS "/usr/share/OVMF/OVMF_VARS_4M.fd"

struct draft {
	FILE *out;
	unsigned ports; /* in use */
	const Hv__VmSpec *spec;
	Hv__VmFiles *files;
};

/* Fixed addresses keep the guest's device names when other devices come and go. */
static void end_pci_device(struct draft *d, const char *element)
{
	fprintf(
	    d->out,
	    "      <address type='pci' domain='0x0000' bus='0x%02x' slot='0x00' function='0x0'/>\n"
	    "    </%s>\n",
	    ++d->ports, element);
}

static void put_machine(struct draft *d)
{
	const Hv__VmSpec *s = d->spec;

	fprintf(d->out,
		"  <name/>\n"
		"  <uuid/>\n"
		"  <memory unit='MiB'>%" PRIu64 "</memory>\n"
		"  <currentMemory unit='MiB'>%" PRIu64 "</currentMemory>\n"
		"  <vcpu current='%u'>%u</vcpu>\n"
		"  <os>\n"
		"    <type arch='x86_64' machine='q35'>hvm</type>\n",
		s->max_memory_mib, s->memory_mib, s->vcpus, s->max_vcpus);
	if (s->uefi) {
		if (!file_exists(OVMF_VARS))
			fail(HV_NOT_FOUND, "--uefi needs the package ovmf on every host");
		fputs("    <loader readonly='yes' type='pflash'>" OVMF_CODE "</loader>\n"
		      "    <nvram template='" OVMF_VARS "'>" NVRAM_NAME "</nvram>\n",
		      d->out);
		files_add(d->files, HV__NEW_FILE__KIND__NVRAM, NVRAM_NAME, OVMF_VARS);
	}
	fprintf(d->out,
		"    <boot dev='hd'/>\n"
		"    <boot dev='cdrom'/>\n"
		"    <boot dev='network'/>\n"
		"  </os>\n"
		"  <features><acpi/><apic/></features>\n"
		"  %s\n"
		"  <clock offset='utc'>\n"
		"    <timer name='rtc' tickpolicy='catchup'/>\n"
		"    <timer name='pit' tickpolicy='delay'/>\n"
		"  </clock>\n"
		"  <on_crash>preserve</on_crash>\n"
		"  <pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='no'/></pm>\n",
		s->cpu_xml);
}

static void check_image(const char *path, uint64_t disk_bytes)
{
	struct disk_image image;
	char *why;

	if (qemu_img_info(path, untrusted_image_format(path), &image, &why) != HV_OK)
		fail(HV_BAD_INPUT, "%s", why);
	if (disk_bytes && disk_bytes < image.virtual_bytes)
		fail(HV_BAD_INPUT, "the image %s needs a disk of %s: give a larger --disk, or none",
		     path, HV_SIZE_TEXT(image.virtual_bytes));
}

static void put_disk(struct draft *d, size_t index, uint64_t bytes)
{
	_cleanup_free_ char *name = hv_xasprintf("vd%c.qcow2", (char)('a' + index));
	const char *image = index == 0 ? d->spec->image : "";

	if (*image)
		check_image(image, bytes);
	files_add(d->files, HV__NEW_FILE__KIND__DISK, name, image)->bytes = bytes;
	fprintf(d->out,
		"    <disk type='file' device='disk'>\n"
		"      <driver name='qemu' type='qcow2' cache='none' discard='unmap'/>\n"
		"      <source file='%s'/>\n"
		"      <target dev='%.3s' bus='virtio'/>\n",
		name, name);
	end_pci_device(d, "disk");
}

/* A virtio disk, because the kernels of cloud images may lack a driver for SATA. */
static void put_seed(struct draft *d)
{
	files_add(d->files, HV__NEW_FILE__KIND__SEED, SEED_NAME, "");
	d->files->user_data = hv_xstrdup(d->spec->user_data);
	fputs("    <disk type='file' device='disk'>\n"
	      "      <driver name='qemu' type='raw'/>\n"
	      "      <source file='" SEED_NAME "'/>\n"
	      "      <target dev='vdz' bus='virtio'/>\n"
	      "      <readonly/>\n",
	      d->out);
	end_pci_device(d, "disk");
}

/* The drive is there without a medium too: SATA drives cannot be added live. */
static void put_cdrom(struct draft *d)
{
	_cleanup_xml_ char *path = (char *)xmlEncodeSpecialChars(NULL, BAD_CAST d->spec->cdrom);

	fputs("    <disk type='file' device='cdrom'>\n"
	      "      <driver name='qemu' type='raw'/>\n",
	      d->out);
	if (*path)
		fprintf(d->out, "      <source file=\"%s\"/>\n", path);
	fputs("      <target dev='sda' bus='sata'/>\n"
	      "      <readonly/>\n"
	      "    </disk>\n",
	      d->out);
}

/* VNC listens on a socket in libvirt's private folder: a TCP port is open to every local user. */
static void put_standard_devices(struct draft *d)
{
	fputs("    <serial type='pty'><target port='0'/></serial>\n"
	      "    <channel type='unix'><target type='virtio' name='" DOMAIN_AGENT_CHANNEL
	      "'/></channel>\n"
	      "    <input type='tablet' bus='usb'/>\n"
	      "    <graphics type='vnc'><listen type='socket'/></graphics>\n"
	      "    <video><model type='vga'/></video>\n"
	      "    <panic model='isa'/>\n"
	      "    <watchdog model='i6300esb' action='none'>\n"
	      "      <address type='pci' domain='0x0000' bus='0x00' slot='0x10' function='0x0'/>\n"
	      "    </watchdog>\n"
	      "    <memballoon model='virtio' autodeflate='on'>\n"
	      "      <stats period='10'/>\n",
	      d->out);
	end_pci_device(d, "memballoon");
	fputs("    <rng model='virtio'>\n"
	      "      <backend model='random'>/dev/urandom</backend>\n",
	      d->out);
	end_pci_device(d, "rng");
	fputs("    <controller type='virtio-serial' index='0'>\n", d->out);
	end_pci_device(d, "controller");
	fputs("    <controller type='usb' index='0' model='qemu-xhci'>\n", d->out);
	end_pci_device(d, "controller");
	fputs("    <controller type='pci' index='0' model='pcie-root'/>\n", d->out);
	for (unsigned i = 1; i <= d->ports + FREE_PORTS; i++)
		fprintf(d->out, "    <controller type='pci' index='%u' model='pcie-root-port'/>\n",
			i);
}

xmlDocPtr template_make(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	_cleanup_free_ char *xml = NULL;
	size_t len;
	struct draft d = {.out = open_memstream(&xml, &len), .spec = spec, .files = files};

	hv_assert(d.out);
	if (spec->n_disk_bytes > DISKS_MAX)
		fail(HV_BAD_INPUT, "a new VM can have at most %d disks", DISKS_MAX);
	fputs("<domain type='kvm'>\n", d.out);
	put_machine(&d);
	fputs("  <devices>\n", d.out);
	for (size_t i = 0; i < spec->n_networks; i++) {
		fputs("    <interface>\n      <mac/>\n      <source/>\n      <model "
		      "type='virtio'/>\n",
		      d.out);
		end_pci_device(&d, "interface");
	}
	if (*spec->image && !spec->n_disk_bytes)
		put_disk(&d, 0, 0);
	for (size_t i = 0; i < spec->n_disk_bytes; i++)
		put_disk(&d, i, spec->disk_bytes[i]);
	if (*spec->user_data)
		put_seed(&d);
	put_cdrom(&d);
	put_standard_devices(&d);
	fputs("  </devices>\n</domain>\n", d.out);
	fclose(d.out);
	return xml_read(xml);
}
