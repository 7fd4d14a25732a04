/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a record's definition would get of the host, asked of the program vm-files about real images. */
#include "base/text.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"
#include "proto/remains.pb-c.h"
#include "proto/text_digest.h"
#include "storage/program.h"

#include <criterion/criterion.h>
#include <unistd.h>

#define DISK(format, more)                                                                         \
	"<disk type='file' device='disk'><driver name='qemu' type='" format "'/>"                  \
	"<source file='@/vms/disk'/><target dev='vda' bus='virtio'/>" more "</disk>"
#define QCOW2 DISK("qcow2", "")
#define SCRIPT "<interface type='bridge'><source bridge='br0'/><script path='/tmp/x'/></interface>"

static char folder[] = "/tmp/host-uses-XXXXXX";

static void shell(const char *script)
{
	_cleanup_free_ char *why = NULL;
	_cleanup_free_ char *all = hv_xasprintf(
	    "on() { qemu-img create -q -u -f qcow2 -F ${3:-qcow2} -b $2 $1 1M; }; %s", script);

	cr_assert_eq(
	    program_run(program_start((const char *const[]){"sh", "-ec", all, NULL}, NULL, 0),
			120000, &why),
	    HV_OK, "%s: %s", script, why);
}

static void enter(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
}

static void leave(void)
{
	shell("rm -r $PWD");
}

TestSuite(host_uses, .init = enter, .fini = leave);

/* Each '@' stands for the test's folder. */
static char *domain(const char *devices, const char *os)
{
	_cleanup_free_ char *xml = hv_xasprintf(
	    "<domain type='kvm'><name>web</name><uuid>11111111-1111-1111-1111-111111111111</uuid>"
	    "<memory>65536</memory><os><type>hvm</type>%s</os><devices>%s</devices></domain>",
	    os ? os : "", devices);
	_cleanup_buffer_ struct buffer whole = {0};

	for (const char *at = xml; *at; at++)
		buffer_add(&whole, *at == '@' ? folder : at, *at == '@' ? strlen(folder) : 1);
	return buffer_take(&whole);
}

static Hv__RemainsQuery *question(const char *devices, const char *os)
{
	Hv__RemainsQuery *q = MESSAGE_NEW(remains_query);

	q->xml = domain(devices, os);
	q->untrusted = MESSAGE_NEW(untrusted_definition);
	MESSAGE_APPEND(q, places, path_join(folder, "vms"));
	return q;
}

/* `words` NULL: it uses nothing. */
static void expect(const Hv__RemainsQuery *q, const char *words)
{
	ProtobufCBinaryData packed = message_pack(&q->base);
	_cleanup_program_ struct program *p = program_start(
	    (const char *const[]){VM_FILES, "remains", NULL}, packed.data, packed.len);
	_cleanup_message_ Hv__Remains *answer = NULL;
	_cleanup_free_ char *uses = NULL;

	cr_assert(program_wait(p, 120000));
	free(packed.data);
	cr_assert(!program_error(p), "%s: %s", q->xml, program_error(p));
	answer = vm_files_output(p, &hv__remains__descriptor);
	if (answer->n_unchecked)
		MESSAGE_APPEND(answer, host_uses, hv_xstrdup("unchecked"));
	uses = names_joined(answer->host_uses, answer->n_host_uses);
	cr_expect(words ? strstr(uses, words) != NULL : !*uses, "%s: '%s'", q->xml, uses);
}

static const struct {
	const char *files, *devices, *os, *use;
} cases[] = {
    {"on vms/disk base; on vms/base $PWD/vms/raw raw; on vms/raw /etc/passwd",
     "<emulator>/usr/bin/qemu-system-x86_64</emulator>" QCOW2,
     "<nvram>/var/lib/libvirt/qemu/nvram/web.fd</nvram>", NULL},
    {"on vms/disk /etc/passwd", DISK("raw", ""), NULL, NULL},
    {"on vms/disk base; on vms/base /etc/passwd raw", QCOW2, NULL, "reads /etc/passwd"},
    {"on vms/disk ../secret raw", QCOW2, NULL, "secret"},
    {"on vms/disk base vmdk", QCOW2, NULL, "as vmdk"},
    {"on vms/disk nbd://127.0.0.1/x", QCOW2, NULL, "nbd:"},
    {"qemu-img create -q -f qcow2 -o data_file=$PWD/data vms/disk 1M", QCOW2, NULL, "data file"},
    {"ln -s /etc/passwd vms/disk", DISK("raw", ""), NULL, "which is /etc/passwd"},
    {"ln -s /etc/not-yet vms/disk", DISK("raw", ""), NULL, "writes to"},
    {"", DISK("vmdk", ""), NULL, "as vmdk"},
    {"",
     DISK("qcow2", "<backingStore type='file'><format type='raw'/><source file='/etc/passwd'/>"
		   "</backingStore>"),
     NULL, "reads /etc/passwd"},
    {"", "<disk type='block' device='disk'><source dev='/dev/null'/><target dev='vda'/></disk>",
     NULL, "/dev/null"},
    {"", "<emulator>@/vms/qemu</emulator>", NULL, "emulator"},
    {"", SCRIPT, NULL, "/tmp/x"},
    {"", "<filesystem><source dir='/'/><target dir='x'/></filesystem>", NULL, "filesystem"},
    {"", "<serial type='pty'><log file='/etc/x'/></serial>", NULL, "/etc/x"},
    {"", "", "<nvram>/var/lib/libvirt/qemu/nvram/../x</nvram>", "writes to"},
    {"", "", "<kernel>/etc/passwd</kernel>", "kernel"},
};

Test(host_uses, all_that_leads_out_of_the_storages_is_named)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_message_ Hv__RemainsQuery *q = question(cases[i].devices, cases[i].os);

		shell("rm -rf ./*; mkdir vms");
		shell(cases[i].files);
		expect(q, cases[i].use);
	}
}

Test(host_uses, a_model_allows_only_the_same)
{
	_cleanup_message_ Hv__RemainsQuery *q = question(SCRIPT, NULL);

	MESSAGE_APPEND(q->untrusted, models, MESSAGE_NEW(trusted_definition));
	q->untrusted->models[0]->xml = domain(SCRIPT, NULL);
	expect(q, NULL);
	*strstr(q->xml, "x'/></interface>") = 'y';
	expect(q, "/tmp/y");
}

Test(host_uses, snapshots_bring_nothing_in)
{
	_cleanup_message_ Hv__RemainsQuery *q = question(DISK("raw", ""), NULL);
	_cleanup_free_ char *then = domain(SCRIPT, NULL);
	_cleanup_free_ char *script = hv_xasprintf("printf %%s \"%s\" >vms/then.xml", then);
	Hv__KeyValue *definition = MESSAGE_NEW(key_value);

	shell("mkdir vms; touch vms/disk");
	definition->key = path_join(folder, "vms/then.xml");
	definition->value = text_digest(then);
	MESSAGE_APPEND(q->untrusted, definitions, definition);
	expect(q, "unchecked");
	shell(script);
	expect(q, "/tmp/x");
	MESSAGE_APPEND(q->untrusted, files, hv_xstrdup("/etc/passwd"));
	expect(q, "writes to /etc/passwd");
}
