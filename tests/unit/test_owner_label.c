/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The labels that keep libvirt from changing the owners of a migrated VM's files. */
#include "base/remove_tree.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/migration/owner_label.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define QEMU 64055
#define LABEL "<seclabel model='dac' relabel='no'/>"
#define DISK(source, more) "<disk><source " source "/>" more "<target dev='vda'/></disk>"
#define ON(source) "<backingStore><source " source "/><backingStore/></backingStore>"
#define DOMAIN(parts) "<domain><devices>" parts "</devices></domain>"

static char dir[] = "/tmp/hv-label-XXXXXX";

static void put(const char *name, uid_t owner, mode_t mode, const char *text)
{
	int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, mode);

	cr_assert(fd >= 0 && fchmod(fd, mode) == 0 && dprintf(fd, "%s", text) >= 0);
	cr_assert(geteuid() != 0 || fchown(fd, owner, (gid_t)-1) == 0);
	close(fd);
}

static void setup(void)
{
	_cleanup_free_ char *pool = NULL;

	cr_assert(mkdtemp(dir) && chdir(dir) == 0);
	pool = hv_xasprintf("<pool type='dir'><target><path>%s</path></target></pool>", dir);
	put("files.xml", 0, 0600, pool);
	put("lvm.xml", 0, 0600, "<pool type='logical'><target><path>/dev</path></target></pool>");
	put("qemus", QEMU, 0600, "");
	put("roots", 0, 0600, "");
	put("public", 0, 0644, "");
}

static void teardown(void)
{
	remove_tree(dir);
}

TestSuite(owner_label, .init = setup, .fini = teardown, .timeout = 60);

Test(owner_label, only_files_that_qemu_has_already_are_labelled)
{
	static const struct {
		const char *xml;
		bool labelled;
	} cases[] = {
	    {DOMAIN(DISK("file='qemus'", "")), true},
	    {DOMAIN(DISK("pool='files' volume='qemus'", "")), true},
	    {DOMAIN(DISK("file='qemus'", ON("file='qemus'"))), true},
	    {DOMAIN(DISK("file='qemus'", ON("file='public'"))), true},
	    {"<domain><os><nvram>qemus</nvram></os></domain>", true},
	    {"<domain><os><nvram type='file'><source file='qemus'/></nvram></os></domain>", true},
	    {"<domain><os><nvram>roots</nvram></os></domain>", false},
	    {"<domain><os><nvram>missing</nvram></os></domain>", false},
	    {DOMAIN(DISK("file='roots'", "")), false},
	    {DOMAIN(DISK("dev='/dev/null'", "")), false},
	    {DOMAIN(DISK("pool='lvm' volume='null'", "")), false},
	    {DOMAIN(DISK("file='qemus'", ON("file='roots'"))), false},
	    {DOMAIN(DISK("file='qemus'", ON("dev='/dev/null'"))), false},
	    {DOMAIN(DISK("file='qemus'", "<readonly/>")), false},
	    {"<domain>" LABEL "<devices>" DISK("file='qemus'", "") "</devices></domain>", false},
	};

	if (geteuid() != 0)
		cr_skip_test("only root can give files to another user");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_doc_ xmlDocPtr doc = tree_read(cases[i].xml);
		_cleanup_free_ char *text = NULL;

		cr_expect_eq(owner_label_add(doc, dir), cases[i].labelled, "%s", cases[i].xml);
		cr_expect_not(owner_label_add(doc, dir), "twice: %s", cases[i].xml);
		if (!cases[i].labelled)
			continue;
		owner_label_drop_all(doc, NULL);
		text = tree_text(xmlDocGetRootElement(doc));
		cr_expect(strstr(text, "qemus") && !strstr(text, "seclabel"), "%s", text);
	}
}

Test(owner_label, an_nvram_that_is_roots_on_this_host_loses_its_label)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read("<domain><os><nvram type='file'><source file='roots'>" LABEL
		      "</source></nvram></os></domain>");
	_cleanup_free_ char *text = NULL;

	if (geteuid() != 0)
		cr_skip_test("only root makes files of root");
	cr_assert(owner_label_add(doc, dir));
	text = tree_text(xmlDocGetRootElement(doc));
	cr_assert(strstr(text, "roots") && !strstr(text, "seclabel"), "%s", text);
}

#define LABELLED(file) "<disk><source file='" file "'>" LABEL "</source><target dev='vda'/></disk>"

Test(owner_label, a_label_gets_into_the_definition_only_if_that_had_one)
{
	static const char *const given[] = {DOMAIN(""), DOMAIN(DISK("file='/a'", "")),
					    DOMAIN(LABELLED("/a"))};

	for (size_t i = 0; i < ARRAY_SIZE(given); i++) {
		_cleanup_free_ char *changes = NULL, *why = NULL;

		cr_assert_eq(definition_changes(given[i], strlen(given[i]),
						"<devices>" LABELLED("/b") "</devices>", &changes,
						&why),
			     HV_OK);
		cr_expect_eq(!strstr(changes, "seclabel"), !strstr(given[i], "seclabel"), "%s",
			     changes);
	}
}
