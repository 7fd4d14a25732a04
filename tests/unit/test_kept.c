/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files that a VM keeps, by its definition. */
#include "hypervisor/definition/given_addresses.h"
#include "hypervisor/storage/save_path.h"

#include <criterion/criterion.h>

#define UUID "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211"
#define TPM "<tpm><backend type='emulator'/></tpm>"
#define DISK(file, more) "<disk><source file='" file "'/>" more "</disk>"
#define CD(file, more) "<disk device='cdrom'><source file='" file "'/>" more "</disk>"
#define VDA DISK("/srv/a/vda", "")

static struct kept_list read_vm(const char *os, const char *devices)
{
	_cleanup_free_ char *xml =
	    hv_xasprintf("<domain><name>web</name><uuid>0B7C1C2E1E3845AD9A3C0413E4FAE211</uuid>%s"
			 "<devices>%s</devices></domain>",
			 os, devices);
	struct kept_list list = {0};

	kept_read(xml, strlen(xml), &list);
	return list;
}

static const char *path_of(const struct kept_list *list, enum kept_kind kind)
{
	return kept_first(list, kind) ? kept_first(list, kind)->path : "";
}

Test(kept, local_firmware_state_has_a_copy_beside_the_disks)
{
	static const struct {
		const char *os, *devices, *nvram, *copy;
	} cases[] = {
	    {"", VDA, "", ""},
	    {"", "<tpm><backend type='passthrough'/></tpm>" VDA, "", ""},
	    {"", TPM CD("/iso/x", "") VDA, "", "/srv/a/" UUID ".firmware"},
	    {"", TPM, "", KEPT_SPARE_FOLDER "/" UUID ".firmware"},
	    {"<os firmware='efi'/>", VDA, "/var/lib/libvirt/qemu/nvram/web_VARS.fd",
	     "/srv/a/" UUID ".firmware"},
	    {"<os><loader type='pflash'>/c</loader><nvram template='/t'/></os>", VDA,
	     "/var/lib/libvirt/qemu/nvram/web_VARS.fd", "/srv/a/" UUID ".firmware"},
	    {"<os firmware='efi'><nvram>/var/lib/libvirt/qemu/nvram/old</nvram></os>", VDA,
	     "/var/lib/libvirt/qemu/nvram/old", "/srv/a/" UUID ".firmware"},
	    {"<os firmware='efi'><nvram>/srv/a/nvram.fd</nvram></os>", VDA, "/srv/a/nvram.fd", ""},
	    {"<os><nvram>/etc/vm/x.fd</nvram></os>", VDA, "/etc/vm/x.fd",
	     "/srv/a/" UUID ".firmware"},
	    {"<os><nvram>/s/web-1.hvm/nvram.fd</nvram></os>", "", "/s/web-1.hvm/nvram.fd", ""},
	    {"<os firmware='efi'><loader stateless='yes'/></os>", VDA, "", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_kept_ struct kept_list list = read_vm(cases[i].os, cases[i].devices);

		cr_expect_str_eq(path_of(&list, KEPT_NVRAM), cases[i].nvram, "case %zu", i);
		cr_expect_str_eq(path_of(&list, KEPT_FIRMWARE), cases[i].copy, "case %zu", i);
	}
}

Test(kept, the_own_seed_and_saved_memory_die_with_the_vm)
{
	_cleanup_kept_ struct kept_list list = read_vm(
	    "", DISK("/s/old-1.hvm/vda", "") DISK("/s/old-1.hvm/seed.iso", "<readonly/>")
		    DISK("/s/web-2.hvm/seed.iso", "<readonly/>")
			DISK("/s/web-db-3.hvm/seed.iso", "<readonly/>") CD("/s/seed.iso", "")
			    DISK("/dev/lun", "") DISK("/s/both", "<shareable/>") TPM);
	_cleanup_free_ char *dying = hv_xstrdup("");

	kept_add_memory("web.save", &list);
	for (size_t i = 0; i < list.count; i++) {
		_cleanup_free_ char *before = dying;

		dying = kept_dies_with_vm(&list.at[i])
			    ? hv_xasprintf("%s %s", before, list.at[i].path)
			    : hv_xstrdup(before);
	}
	cr_assert_str_eq(dying, " /s/old-1.hvm/vda /s/old-1.hvm/seed.iso /s/web-2.hvm/seed.iso "
				"/s/old-1.hvm/" UUID ".firmware /s/old-1.hvm/web.save");
}

Test(kept, a_medium_is_optional_unless_it_is_the_only_thing_to_boot_from)
{
#define ISO CD("/iso", "")
#define BOOT(dev) "<boot dev='" dev "'/>"
	static const struct {
		const char *os, *devices;
		bool optional;
	} cases[] = {
	    {"", ISO, false},
	    {"", ISO VDA, true},
	    {"", ISO DISK("/s/seed.iso", "<readonly/>"), false},
	    {"", CD("/live", "") ISO, true},
	    {"<os><kernel>/k</kernel></os>", ISO, true},
	    {"<os>" BOOT("cdrom") "</os>", ISO VDA, false},
	    {"<os>" BOOT("cdrom") BOOT("hd") "</os>", ISO VDA, true},
	    {"<os>" BOOT("network") "</os>", ISO "<interface/>", true},
	    {"<os>" BOOT("hd") BOOT("cdrom") BOOT("network") "</os>", ISO "<interface/>", false},
	    {"", CD("/iso", "<boot order='1'/>") VDA, false},
	    {"", CD("/iso", "<boot order='1'/>") DISK("/d", "<boot order='2'/>"), true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_kept_ struct kept_list list = read_vm(cases[i].os, cases[i].devices);

		cr_expect_eq(kept_find(&list, "/iso")->optional, cases[i].optional, "case %zu", i);
	}
}

Test(kept, the_stored_note_of_a_thin_clone_names_its_base)
{
	static const char note[] =
	    "<metadata><hvcluster:bases xmlns:hvcluster='urn:hvcluster:bases'>"
	    "<base overlay='/srv/a/vda' file='/srv/gold/vda' format='qcow2'/>"
	    "</hvcluster:bases></metadata>";
	_cleanup_kept_ struct kept_list clone = read_vm(note, VDA);
	_cleanup_kept_ struct kept_list moved = read_vm(note, DISK("/srv/b/vda", ""));

	cr_assert_str_eq(path_of(&clone, KEPT_BASE), "/srv/gold/vda");
	cr_assert_str_eq(path_of(&moved, KEPT_BASE), "");
}

Test(kept, the_stored_note_of_addresses_counts_while_the_vm_has_their_interface)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read("<domain><metadata>"
		      "<hvcluster:addresses xmlns:hvcluster='urn:hvcluster:addresses'>"
		      "<address mac='52:0a:1b:2c:3d:4e' ip='192.0.2.10'/>"
		      "<address mac='52:0a:1b:2c:3d:4f' ip='192.0.2.11'/>"
		      "</hvcluster:addresses></metadata><devices><interface>"
		      "<mac address='52:0a:1b:2c:3d:4e'/></interface></devices></domain>");
	_cleanup_values_ struct xpath_values given = given_addresses_of(doc);

	cr_assert_eq(given.count, 1);
	cr_assert_str_eq(given.at[0], "192.0.2.10");
}

#define IMAGE(name, more)                                                                          \
	"<disk type='network'><source protocol='rbd' name='vms/" name "'/>" more "</disk>"

Test(kept, a_vm_on_ceph_has_its_firmware_state_in_the_pool_unless_it_has_a_folder)
{
	_cleanup_kept_ struct kept_list pool =
	    read_vm("", IMAGE("common", "<shareable/>") IMAGE("a-1-vda", "") TPM);
	_cleanup_kept_ struct kept_list level15 =
	    read_vm("<os><nvram>/srv/a-1.hvm/nvram.fd</nvram></os>", IMAGE("a-1-vda", "") TPM);

	cr_assert_str_eq(path_of(&pool, KEPT_FIRMWARE), "rbd:vms/a-1-vda/" UUID ".firmware");
	cr_assert_str_eq(path_of(&level15, KEPT_FIRMWARE), "/srv/a-1.hvm/" UUID ".firmware");
}

Test(kept, a_seed_on_ceph_belongs_to_the_vm_in_its_name)
{
	_cleanup_kept_ struct kept_list own =
	    read_vm("", IMAGE("a-1-" UUID ".seed.iso", "<readonly/>"));
	_cleanup_kept_ struct kept_list other =
	    read_vm("", IMAGE("a-1-other.seed.iso", "<readonly/>"));
	_cleanup_kept_ struct kept_list stored =
	    read_vm("", IMAGE("hvcluster-image-" UUID ".seed.iso", "<readonly/>"));

	cr_assert(own.at[0].seed && !other.at[0].seed && !stored.at[0].seed);
}
