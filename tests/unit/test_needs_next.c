/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The needs of a VM's next start, probed with the real qemu-img, loopback and libvirt's test driver. */
#include "hypervisor/compat/needs.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define VM(devices) "<domain><devices>" devices "</devices></domain>"
#define DISK(inside) "<disk><target dev='vda'/>" inside "</disk>"
#define QCOW2(source) "<driver type='qcow2'/><source " source "/>"

/* `value` or `use` NULL: any. */
static bool needs(const char *xml, enum need_kind kind, const char *value, const char *use)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_needs_ struct need_list list = {0};

	cr_assert_not_null(doc, "%s", xml);
	kept_read_doc(doc, &kept);
	needs_read_next(doc, &kept, &list);
	for (const struct need *n = list.at; n < list.at + list.count; n++)
		if (n->kind == kind && (!value || (strcmp(n->value, value) == 0 &&
						   (!use || strcmp(n->use, use) == 0))))
			return true;
	return false;
}

/* `words` NULL: no obstacle. */
static void expect(enum need_kind kind, const char *value, const char *words)
{
	virConnectPtr v = virConnectOpen("test:///default");
	_cleanup_needs_ struct need_list list = {0};
	const char *obstacle;

	needs_add(&list, kind, value);
	needs_probe(kind == NEED_SERVERS ? NULL : v, &list);
	obstacle = list.at[0].obstacle;
	cr_assert(list.at[0].answered);
	cr_assert(words ? obstacle && strstr(obstacle, words) : !obstacle, "%s: %s", value,
		  obstacle ? obstacle : "no obstacle");
	virConnectClose(v);
}

Test(needs_next, a_header_is_followed_where_the_xml_ends)
{
	const char *two = VM(DISK(QCOW2("file='/a'") "<backingStore><format type='qcow2'/>"
						     "<source file='/b'/></backingStore>"));

	cr_assert(needs(two, NEED_FILE, "/a", "qwih") && needs(two, NEED_FILE, "/b", "qich"));
	cr_assert(needs(VM(DISK("<source file='/a'/><readonly/>")), NEED_FILE, "/a", "q"));
	cr_assert(needs(VM(DISK(QCOW2("pool='p' volume='a'"))), NEED_VOLUME, "p/a", "qwich"));
	cr_assert(needs(VM(DISK(QCOW2("pool='p' volume='a'"))), NEED_LISTED, "p/a", ""));
}

#define NODES "/sys/devices/system/node/node"
#define CPUS "/sys/devices/system/cpu/cpu"
#define NUMA(mode, set)                                                                            \
	"<domain><numatune><memory mode='" mode "' nodeset='" set "'/></numatune></domain>"

Test(needs_next, both_ends_of_a_set_of_numa_nodes_or_cpus_are_needed)
{
	const char *pinned = "<domain><vcpu cpuset='12,8-11, ^8'>2</vcpu></domain>";

	cr_assert(needs(NUMA("interleave", "0-1"), NEED_NUMA_NODE, NODES "1", NULL));
	cr_assert(needs(NUMA("strict", "0,3"), NEED_NUMA_NODE, NODES "3", NULL));
	cr_assert_not(needs(NUMA("strict", "0-1,^1"), NEED_NUMA_NODE, NULL, NULL));
	cr_assert_not(needs(NUMA("preferred", "0"), NEED_NUMA_NODE, NULL, NULL));
	cr_assert(needs(VM("<memory><source><nodemask>0-2</nodemask></source></memory>"),
			NEED_NUMA_NODE, NODES "2", NULL));
	cr_assert(needs(pinned, NEED_DEVICE, CPUS "9", NULL));
	cr_assert(needs(pinned, NEED_DEVICE, CPUS "12", NULL));
	cr_assert_not(needs(pinned, NEED_DEVICE, CPUS "8", NULL));
}

Test(needs_next, labels_say_who_opens_a_file)
{
	cr_assert(needs(VM(DISK("<source file='/a'><seclabel model='dac' relabel='no'/></source>")),
			NEED_FILE, "/a", "qwo"));
	cr_assert(needs("<domain><os><kernel>/k</kernel></os><seclabel model='dac' type='static' "
			"relabel='yes'><label>vm:vms</label></seclabel></domain>",
			NEED_FILE, "/k", "q=vm:vms"));
	cr_assert(needs("<domain><seclabel type='dynamic' model='selinux'/></domain>",
			NEED_SECURITY, "selinux", ""));
}

Test(needs_next, an_original_is_needed_with_its_stamp)
{
	cr_assert(
	    needs("<domain><metadata><h:bases xmlns:h='urn:hvcluster:bases'><base overlay='/a' "
		  "file='/b' format='raw' original-bytes='512' original-written='7'/></h:bases>"
		  "</metadata><devices>" DISK(QCOW2("file='/a'")) "</devices></domain>",
		  NEED_FILE, "/b", "qo@512:7"));
}

#define CEPH                                                                                       \
	VM(DISK("<source protocol='rbd' name='p/a'><host name='m1'/><host name='m2' port='1'/>"    \
		"<auth><secret type='ceph' usage='client.vm'/></auth></source>"))

Test(needs_next, a_network_disk_needs_driver_secret_and_server)
{
	const char *local =
	    VM(DISK("<source protocol='nbd'><host transport='unix' socket='/s'/></source>"));

	cr_assert(needs(CEPH, NEED_DRIVER, "rbd", ""));
	cr_assert(needs(CEPH, NEED_SECRET, "client.vm", "ceph"));
	cr_assert(needs(CEPH, NEED_SERVERS, "m1:3300 m1:6789 m2:1", NULL));
	cr_assert(needs(VM(DISK(QCOW2("file='/a'") "<backingStore><source protocol='nbd'><host "
						   "name='::1'/></source></backingStore>")),
			NEED_SERVERS, "::1:10809", ""));
	cr_assert(needs(local, NEED_FILE, "/s", "") && !needs(local, NEED_SERVERS, NULL, NULL));
	cr_assert(needs(VM(DISK("<source file='/a'><encryption format='luks'><secret "
				"type='passphrase' usage='/a'/></encryption></source>")),
			NEED_SECRET, "/a", "volume"));
}

Test(needs_next, disks_that_fill_need_their_backup)
{
	static const char *const cases[][2] = {
	    {"/srv/backup/u", "/srv/backup/u/config"},
	    {"s3:https://s3.example.org/b/u", "s3.example.org:443"},
	    {"s3:http://nas:9000/b/u", "nas:9000"},
	    {"s3:http://[::1]/b/u", "::1:80"},
	    {"s3:https://[::1]:9/b/u", "::1:9"}};
	_cleanup_needs_ struct need_list list = {0};

	needs_read_repository("", &list);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		needs_read_repository(cases[i][0], &list);
		cr_assert(list.count == i + 1 && list.at[i].kind == (i ? NEED_SERVERS : NEED_FILE));
		cr_expect_str_eq(list.at[i].value, cases[i][1]);
	}
}

Test(needs_next, devices_need_programs_and_sockets)
{
	cr_assert(needs(VM("<tpm><backend type='emulator'/></tpm>"), NEED_PROGRAM, "swtpm", ""));
	cr_assert(needs(VM("<interface><bandwidth><inbound average='1'/></bandwidth></interface>"),
			NEED_PROGRAM, "tc", ""));
	cr_assert(needs(VM("<serial type='unix'><source mode='connect' path='/s'/></serial>"),
			NEED_FILE, "/s", ""));
	cr_assert_not(needs(VM("<serial type='unix'><source mode='connect' path='/s'><reconnect "
			       "enabled='yes'/></source></serial>"),
			    NEED_FILE, NULL, NULL));
	cr_assert(
	    needs(VM("<disk type='nvme'><source type='pci'><address bus='0x3'/></source></disk>"),
		  NEED_PCI, "0000:03:00.0", "unmanaged"));
	expect(NEED_PROGRAM, "sh", NULL);
	expect(NEED_PROGRAM, "no-such-program", "is not installed");
}

#define USB(policy)                                                                                \
	VM("<hostdev type='usb'><source startupPolicy='" policy                                    \
	   "'><vendor id='1'/></source></hostdev>")

Test(needs_next, a_requisite_device_is_needed_for_a_boot)
{
	cr_assert(needs(USB("requisite"), NEED_USB, NULL, NULL));
	cr_assert_not(needs(USB("optional"), NEED_USB, NULL, NULL));
	cr_assert(needs(VM(DISK("<source file='/a' startupPolicy='requisite'/>")), NEED_FILE, NULL,
			NULL));
}

Test(needs_next, libvirt_and_qemu_are_asked_what_they_have)
{
	expect(NEED_DRIVER, "nbd", NULL);
	expect(NEED_DRIVER, "none", "QEMU has no driver for none");
	expect(NEED_LISTED, "default-pool/a", "virsh pool-refresh default-pool");
	expect(NEED_SECURITY, "selinux", "security driver selinux is not in use");
}

/* A port of this test's own on loopback, which refuses connections until it listens. */
static int bind_port(unsigned *ret_port)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(at);

	cr_assert(fd >= 0 && bind(fd, (struct sockaddr *)&at, len) == 0 &&
		  getsockname(fd, (struct sockaddr *)&at, &len) == 0);
	*ret_port = ntohs(at.sin_port);
	return fd;
}

Test(needs_next, one_server_that_takes_a_connection_is_enough)
{
	unsigned ports[2];
	int first = bind_port(&ports[0]), second = bind_port(&ports[1]);
	_cleanup_free_ char *servers =
	    hv_xasprintf("127.0.0.1:%u 127.0.0.1:%u", ports[0], ports[1]);

	expect(NEED_SERVERS, servers, "no server of its network disk takes a connection");
	cr_assert_eq(listen(second, 1), 0);
	expect(NEED_SERVERS, servers, NULL);
	close(first);
	close(second);
}
