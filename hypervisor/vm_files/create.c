/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The definition that `vm create` gives a VM. */
#include "hypervisor/vm_files/vm_files.h"

#include "base/size.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/vm_files/foreign_image.h"
#include "hypervisor/vm_files/volumes.h"

#include <inttypes.h>
#include <string.h>

#define FREE_PORTS 8 /* for hotplug: q35 cannot add ports while it runs */
#define DISKS_MAX 16
#define BOOT_ORDER "disk,cdrom,network"

struct draft {
	FILE *out;
	unsigned ports;	  /* in use */
	unsigned sd_used; /* targets sda, sdb ..., which SATA and SCSI share */
	const Hv__VmSpec *spec;
	const struct guest_os *os;
	const char *bus; /* of the disks */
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
		"  %s\n"
		"  <memory unit='MiB'>%" PRIu64 "</memory>\n"
		"  <currentMemory unit='MiB'>%" PRIu64 "</currentMemory>\n"
		"  <vcpu current='%u'>%u</vcpu>\n"
		"  <os>\n"
		"    <type arch='x86_64' machine='q35'>hvm</type>\n"
		"  </os>\n"
		"  <features><acpi/><apic/></features>\n"
		"  %s\n"
		"  <clock offset='utc'>\n"
		"    <timer name='rtc' tickpolicy='catchup'/>\n"
		"    <timer name='pit' tickpolicy='delay'/>\n"
		"  </clock>\n"
		"  <on_crash>preserve</on_crash>\n"
		"  <pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='no'/></pm>\n",
		d->os->hyperv ? "<genid/>" : "", s->max_memory_mib, s->memory_mib, s->vcpus,
		s->max_vcpus, s->cpu_xml);
}

void create_check_size(const char *image, uint64_t image_bytes, uint64_t disk_bytes)
{
	if (disk_bytes && disk_bytes < image_bytes)
		fail(HV_BAD_INPUT, "the image %s needs a disk of %s: give a larger --disk, or none",
		     image, HV_SIZE_TEXT(image_bytes));
}

static bool on_bus(const struct draft *d, const char *bus)
{
	return strcmp(d->bus, bus) == 0;
}

static void put_disk(struct draft *d, size_t index, uint64_t bytes)
{
	_cleanup_free_ char *name =
	    hv_xasprintf("%s%c.qcow2", on_bus(d, "virtio") ? "vd" : "sd", (char)('a' + index));
	const char *image = index == 0			      ? d->spec->image
			    : index <= d->spec->n_more_images ? d->spec->more_images[index - 1]
							      : "";
	Hv__NewFile *file = files_add(d->files, HV__NEW_FILE__KIND__DISK, name, image);

	if (*image)
		file->source_bytes = volumes_verbs_at(image)->check_image(image, bytes);
	file->bytes = bytes;
	fprintf(d->out,
		"    <disk type='file' device='disk'>\n"
		"      <driver name='qemu' type='qcow2'/>\n"
		"      <source file='%s'/>\n"
		"      <target dev='%.3s' bus='%s'/>\n",
		name, name, d->bus);
	if (on_bus(d, "virtio")) {
		end_pci_device(d, "disk");
		return;
	}
	if (on_bus(d, "scsi")) /* else libvirt adds a controller for every seventh disk */
		fprintf(d->out, "      <address type='drive' controller='0' unit='%zu'/>\n", index);
	fputs("    </disk>\n", d->out);
	d->sd_used++;
}

static void put_cdrom(struct draft *d, const char *file)
{
	_cleanup_xml_ char *path = (char *)xmlEncodeSpecialChars(NULL, BAD_CAST file);

	fputs("    <disk type='file' device='cdrom'>\n"
	      "      <driver name='qemu' type='raw'/>\n",
	      d->out);
	if (*path)
		fprintf(d->out, "      <source file=\"%s\"/>\n", path);
	fprintf(d->out,
		"      <target dev='sd%c' bus='sata'/>\n"
		"      <readonly/>\n"
		"    </disk>\n",
		(char)('a' + d->sd_used++));
}

/* The drives are there without a medium too: SATA drives cannot be added live. */
static void put_drives(struct draft *d)
{
	put_cdrom(d, d->spec->cdrom);
	for (size_t i = 0; i < d->spec->n_more_cdroms || i + 1 < d->os->drives; i++)
		put_cdrom(d, i < d->spec->n_more_cdroms ? d->spec->more_cdroms[i] : "");
}

/* The kernels of Linux cloud images may lack a driver for SATA, and other systems one for virtio. */
static bool seed_is_disk(const struct draft *d)
{
	return strcmp(d->os->disk_bus, "virtio") == 0;
}

static void put_seed(struct draft *d)
{
	files_add(d->files, HV__NEW_FILE__KIND__SEED, SEED_NAME, "");
	d->files->user_data = hv_xstrdup(d->spec->user_data);
	if (!seed_is_disk(d)) {
		put_cdrom(d, SEED_NAME);
		return;
	}
	fputs("    <disk type='file' device='disk'>\n"
	      "      <driver name='qemu' type='raw'/>\n"
	      "      <source file='" SEED_NAME "'/>\n"
	      "      <target dev='vdz' bus='virtio'/>\n"
	      "      <readonly/>\n",
	      d->out);
	end_pci_device(d, "disk");
}

static void put_storage(struct draft *d)
{
	const Hv__VmSpec *spec = d->spec;
	size_t images = *spec->image ? 1 + spec->n_more_images : 0;

	for (size_t i = 0; i < spec->n_disk_bytes || i < images; i++)
		put_disk(d, i, i < spec->n_disk_bytes ? spec->disk_bytes[i] : 0);
	if (*spec->user_data && seed_is_disk(d))
		put_seed(d);
	put_drives(d);
	if (*spec->user_data && !seed_is_disk(d)) /* the firmware boots from the first drive */
		put_seed(d);
	if (!on_bus(d, "scsi"))
		return;
	fputs("    <controller type='scsi' index='0' model='virtio-scsi'>\n", d->out);
	end_pci_device(d, "controller");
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
	      "    <memballoon model='virtio' autodeflate='on' freePageReporting='on'>\n"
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

/* Returns the word as `words`, which are separated by spaces, spell it. Malloc'ed. */
static char *choose(const char *option, const char *words, const char *given, const char *usual)
{
	const char *word = *given ? given : usual;

	for (const char *at = words; *at; at += strspn(at, " ")) {
		size_t len = strcspn(at, " ");

		if (len == strlen(word) && strncasecmp(at, word, len) == 0)
			return hv_xstrndup(at, len);
		at += len;
	}
	fail(HV_BAD_INPUT, "%s cannot be '%.40s', only: %s", option, word, words);
}

static void put_interfaces(struct draft *d)
{
	_cleanup_free_ char *model =
	    choose("--nic-model", GUEST_NIC_MODELS, d->spec->nic_model, d->os->nic_model);

	for (size_t i = 0; i < d->spec->n_networks; i++) {
		fprintf(d->out, "    <interface><mac/><source/><model type='%s'/>\n", model);
		end_pci_device(d, "interface");
	}
}

/* Returns the definition with all that `vm set` can change later, indented afresh. */
static char *with_hardware(const struct draft *d, const char *xml)
{
	const Hv__VmSpec *spec = d->spec;
	const char *variables = hardware_nvram_template(spec->secure_boot);
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);
	struct verdict v = {.rc = HV_OK};

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk))
			disk_driver_set_defaults(disk);
		else if (*device_source(disk))
			volumes_attach(disk, device_source(disk));
	if (*spec->os)
		hardware_set_os(doc, d->os);
	if (spec->uefi || spec->secure_boot) {
		if (!file_exists(variables))
			fail(HV_NOT_FOUND, "UEFI needs the package ovmf on every host");
		hardware_set_firmware(doc, NVRAM_NAME, spec->secure_boot);
		files_add(d->files, HV__NEW_FILE__KIND__NVRAM, NVRAM_NAME, variables);
	}
	hardware_set_tpm(doc, spec->tpm);
	if (!hardware_set_boot(doc, *spec->boot ? spec->boot : BOOT_ORDER, &v))
		fail(v.rc, "%s", v.why);
	return tree_text(xmlDocGetRootElement(doc));
}

xmlDocPtr create_definition(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	_cleanup_free_ char *os = choose("--os", GUEST_OS_NAMES, spec->os, guest_os_at(0)->name);
	_cleanup_free_ char *bus = NULL, *xml = NULL, *whole = NULL;
	struct draft d = {.spec = spec, .os = guest_os_find(os), .files = files};
	size_t len;

	hv_assert(d.os);
	d.bus = bus = choose("--disk-bus", GUEST_DISK_BUSES, spec->disk_bus, d.os->disk_bus);
	if (spec->n_disk_bytes > DISKS_MAX || spec->n_more_images >= DISKS_MAX ||
	    spec->n_more_cdroms >= GUEST_DRIVES_MAX)
		fail(HV_BAD_INPUT, "a new VM can have at most %d disks and %d CD drives", DISKS_MAX,
		     GUEST_DRIVES_MAX);
	d.out = open_memstream(&xml, &len);
	hv_assert(d.out);
	fputs("<domain type='kvm'>\n", d.out);
	put_machine(&d);
	fputs("  <devices>\n", d.out);
	put_interfaces(&d);
	put_storage(&d);
	put_standard_devices(&d);
	fputs("  </devices>\n</domain>\n", d.out);
	fclose(d.out);
	whole = with_hardware(&d, xml);
	return xml_read(whole);
}
