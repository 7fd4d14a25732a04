/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu-hook - called by libvirtd before it starts a domain (https://libvirt.org/hooks.html):
 * refuses a VM of the cluster's that clusterd has not asked for, and labels the files of one that
 * arrives by migration (owner_label.h).
 *
 *   ln -s /usr/sbin/hvcluster-qemu-hook /etc/libvirt/hooks/qemu.d/hvcluster   and restart libvirtd
 *   qemu-hook [--state-dir DIR] [--run-dir DIR] NAME OPERATION SUB-OPERATION EXTRA <XML
 *
 * The hook reads files (permit.h), and never calls the waiting libvirt. Its output replaces the
 * XML of a migration; what it says on stderr becomes libvirt's error message.
 */
#include "config.h"

#include "base/clock.h"
#include "hypervisor/migration/owner_label.h"
#include "hypervisor/running/permit.h"
#include "hypervisor/storage/pool_place.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* the migration may begin before this host has heard of the decision */
#define WAIT_US (5 * HV_US_PER_S)
#define LOOK_EVERY_MS 20

struct call {
	const char *state_dir, *run_dir, *name, *operation;
};

static bool parse(int argc, char **argv, struct call *ret)
{
	int i = 1;

	*ret = (struct call){.state_dir = HV_STATE_DIR, .run_dir = HV_RUN_DIR};
	for (; i + 1 < argc && strncmp(argv[i], "--", 2) == 0; i += 2) {
		if (strcmp(argv[i], "--state-dir") == 0)
			ret->state_dir = argv[i + 1];
		else if (strcmp(argv[i], "--run-dir") == 0)
			ret->run_dir = argv[i + 1];
		else
			return false;
	}
	if (argc - i < 2)
		return false;
	ret->name = argv[i];
	ret->operation = argv[i + 1];
	return true;
}

/*
 * True before a QEMU is started for whatever reason. A running one ("reconnect") is never refused.
 */
static bool is_a_beginning(const char *operation)
{
	static const char *const beginnings[] = {"prepare", "migrate", "restore"};

	for (size_t i = 0; i < ARRAY_SIZE(beginnings); i++)
		if (strcmp(operation, beginnings[i]) == 0)
			return true;
	return false;
}

/* A longer XML is cut off. The rest must be read, too: libvirtd waits for that. */
static const char *read_xml(void)
{
	static char xml[HV_XML_MAX + 1];
	char rest[4096];

	xml[fread(xml, 1, HV_XML_MAX, stdin)] = '\0';
	while (fread(rest, 1, sizeof(rest), stdin) > 0)
		;
	return xml;
}

/* The domain's own name and UUID come first in libvirt's XML. */
static bool find_uuid(const char *xml, char uuid[HV_UUID_LEN + 1])
{
	const char *p = strstr(xml, "<uuid>");

	if (!p || strlen(p + 6) < HV_UUID_LEN)
		return false;
	memcpy(uuid, p + 6, HV_UUID_LEN);
	uuid[HV_UUID_LEN] = '\0';
	return hv_uuid_valid(uuid);
}

/* Without output libvirt keeps the XML as it is. */
static void print_labelled(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	if (doc && owner_label_add(doc, POOL_PLACE_DIR))
		xmlDocDump(stdout, doc);
}

static bool permitted(const struct call *c, const char *uuid)
{
	uint64_t now = boot_us();

	return permit_valid(c->run_dir, PERMIT_STARTING, uuid, now) ||
	       permit_valid(c->run_dir, PERMIT_INCOMING, uuid, now);
}

static bool wait_for_permit(const struct call *c, const char *uuid)
{
	const struct timespec pause = {.tv_nsec = LOOK_EVERY_MS * 1000000L};
	bool arrives = strcmp(c->operation, "migrate") == 0;
	uint64_t end = boot_us() + (arrives ? WAIT_US : 0);

	while (!permitted(c, uuid)) {
		if (boot_us() >= end)
			return false;
		nanosleep(&pause, NULL);
	}
	return true;
}

int main(int argc, char **argv)
{
	char uuid[HV_UUID_LEN + 1] = "";
	enum permit_answer managed;
	const char *xml;
	struct call c;

	if (!parse(argc, argv, &c)) {
		fprintf(stderr, "usage: qemu-hook [--state-dir DIR] [--run-dir DIR] NAME OPERATION "
				"SUB-OPERATION EXTRA <XML   (libvirt calls it)\n");
		return 2;
	}
	xml = is_a_beginning(c.operation) ? read_xml() : "";
	if (!find_uuid(xml, uuid))
		return 0;
	managed = permit_is_managed(c.state_dir, uuid);
	if (managed == PERMIT_NO)
		return 0;
	if (wait_for_permit(&c, uuid)) {
		if (strcmp(c.operation, "migrate") == 0 &&
		    permit_valid(c.run_dir, PERMIT_INCOMING, PERMIT_LABEL, boot_us()))
			print_labelled(xml);
		return 0;
	}
	if (managed == PERMIT_UNKNOWN)
		fprintf(
		    stderr,
		    "hvcluster: whether VM %s belongs to the cluster is not known: %s/%s cannot be "
		    "read; 'systemctl restart clusterd' writes it again\n",
		    c.name, c.state_dir, PERMIT_MANAGED);
	else
		fprintf(
		    stderr,
		    "hvcluster: VM %s belongs to the cluster, which has not asked for it here: use "
		    "'hvcluster vm start %s' or 'vm migrate', or first 'hvcluster vm set %s "
		    "managed=off'\n",
		    c.name, c.name, c.name);
	return 1;
}
