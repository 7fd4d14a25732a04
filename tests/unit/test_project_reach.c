/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The devices that an owner's revert or restore in place may bring back. */
#include "hypervisor/task/reach.h"

#include "proto/message.h"

#include <criterion/criterion.h>
#include <string.h>

#define DISK(target, file, more)                                                                   \
	"<disk type='file' device='disk'><source file='" file "'/><target dev='" target "'/>" more \
	"</disk>"
#define CD(file)                                                                                   \
	"<disk type='file' device='cdrom'><source file='" file                                     \
	"'/><target dev='sda'/><readonly/></disk>"
#define NIC(bridge, more)                                                                          \
	"<interface type='bridge'><source bridge='" bridge "'/>" more "</interface>"
#define USB(id) "<hostdev type='usb'><source><vendor id='" id "'/></source></hostdev>"
#define VNC(attributes, listen) "<graphics type='vnc' " attributes ">" listen "</graphics>"
#define ANYWHERE "<listen type='address' address='0.0.0.0'/>"
#define DOMAIN(vda) "<domain><devices>" DISK("vda", vda, "") "%s</devices></domain>"

static const struct {
	const char *now, *then, *refusal;
} cases[] = {
    {"", "<serial type='pty'/><tpm><backend type='emulator'/></tpm>", NULL},
    {NIC("other", "") USB("1") CD("/x.iso"), "", NULL},
    {NIC("other", "") USB("1") CD("/x.iso"), CD("/x.iso") USB("1") NIC("other", ""), NULL},
    {"", NIC("listed", ""), NULL},
    {NIC("listed", ""), NIC("other", ""), "network"},
    {"", NIC("listed", "<vlan><tag id='7'/></vlan>"), "network"},
    {"", "<interface type='user'/>", "network"},
    {USB("1"), USB("2"), "hostdev"},
    {"", "<serial type='dev'><source path='/dev/ttyS0'/></serial>", "serial"},
    {VNC("passwd='a'", ""), VNC("", ""), "screen"},
    {VNC("passwd='a'", ""), VNC("passwd='b'", ""), "screen"},
    {VNC("passwd='a' passwdValidTo='2020'", ""), VNC("passwd='a'", ""), "screen"},
    {VNC("", ""), VNC("", ANYWHERE), "screen"},
    {VNC("", "<listen type='socket'/>"), VNC("", ""), "screen"},
    {"", VNC("listen='::'", ""), "screen"},
    {VNC("passwd='a'", ANYWHERE), VNC("passwd='a' port='5901' listen='0.0.0.0'", ""), NULL},
    {VNC("", ""), VNC("passwd='a' listen='127.0.0.1'", ""), NULL},
    {VNC("passwd='a'", ANYWHERE), VNC("", "<listen type='none'/>"), NULL},
    {"", VNC("socket='/run/a'", ""), NULL},
    {"", "<graphics type='egl-headless'/>", NULL},
    {"", CD("/one/a.iso"), NULL},
    {"", CD("/all/sub/b.iso"), NULL},
    {"", CD("/one/b.iso"), "medium"},
    {"", CD("/all/../b.iso"), "medium"},
    {"", CD("/all/db/vda.raw"), "medium"},
    {"", "</devices><os><kernel>/boot/vmlinuz</kernel></os><devices>", "kernel"},
    {DISK("vdb", "/b", "") DISK("vdc", "/c", ""), DISK("vdb", "/c", ""), "vdb would stay behind"},
    {"", DISK("vdb", "/all/b.img", "<readonly/>"), "disk or medium"},
    {DISK("vdb", "/b", "<readonly/>"), DISK("vdb", "/b", ""), "disk or medium"},
    {DISK("vdb", "/b", ""), DISK("vdb", "/b", ""), NULL},
    {DISK("vdb", "/b", ""), "", "vdb would be detached"},
};

static char *bridges[] = {"listed"}, *images[] = {"/one/a.iso", "/all/*"};
static const Hv__ProjectReach reach = {
    .bridges = bridges, .n_bridges = 1, .images = images, .n_images = 2};

static void expect(size_t i, char *why)
{
	cr_expect(cases[i].refusal ? why && strstr(why, cases[i].refusal) : !why, "case %zu: %s", i,
		  why ? why : "allowed");
	free(why);
}

Test(project_reach, reverts_and_restores_are_judged_alike)
{
	Hv__SnapshotDisk vda = {.target = "vda"}, *disks = &vda;
	const Hv__SnapshotTask d = {
	    .disks = &disks, .n_disks = 1, .replaced = &disks, .n_replaced = 1};
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	message_set(&files->folder, "/new");
	MESSAGE_APPEND(files, files, MESSAGE_NEW(new_file));
	message_set(&files->files[0]->name, "vda.qcow2");
	files->replacement = MESSAGE_NEW(replacement);
	MESSAGE_APPEND(files->replacement, old_files, hv_xstrdup("/old/vda.qcow2"));
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *now = hv_xasprintf(DOMAIN("/old/vda.qcow2"), cases[i].now);
		_cleanup_free_ char *then = hv_xasprintf(DOMAIN("/new/vda.qcow2"), cases[i].then);

		message_set(&files->replacement->xml, then);
		expect(i, reach_of_revert(&reach, now, then, &d));
		expect(i, reach_of_replacement(&reach, now, files));
	}
}

Test(project_reach, a_revert_attaches_no_disk_that_was_taken_away)
{
	Hv__SnapshotDisk vda = {.target = "vda"}, *disks = &vda;
	const Hv__SnapshotTask d = {.disks = &disks, .n_disks = 1};
	_cleanup_free_ char *then = hv_xasprintf(DOMAIN("/a"), "");
	_cleanup_free_ char *why = reach_of_revert(&reach, "<domain/>", then, &d);

	cr_expect(why && strstr(why, "no longer has"));
}
