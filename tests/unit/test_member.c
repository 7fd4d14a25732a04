/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Making a host a member, in a folder instead of "/", with a systemctl that only takes notes. With a
 * real systemd: tests/machines.
 */
#include "base/remove_tree.h"
#include "pki/pki.h"
#include "setup/command.h"
#include "setup/host.h"
#include "setup/member.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char root[64];
static char *why;
static struct member m;

/* ---------------------------------------------------------------- a host */

static void put(const char *name, const char *text, mode_t mode)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", root, name);
	FILE *f;

	for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path, 0755);
		*slash = '/';
	}
	f = fopen(path, "w");
	cr_assert(f, "%s", path);
	fputs(text, f);
	fclose(f);
	chmod(path, mode);
}

/* "": it is not there. */
static const char *get(const char *name)
{
	static char text[8192];
	_cleanup_free_ char *path = hv_xasprintf("%s%s", root, name);
	FILE *f = fopen(path, "r");
	size_t n = f ? fread(text, 1, sizeof(text) - 1, f) : 0;

	text[n] = '\0';
	if (f)
		fclose(f);
	return text;
}

/* Notes each call in /log; a unit is active and enabled when it is in /units. */
static const char tool[] =
    "#!/bin/sh\n"
    "cd \"$(dirname \"$0\")/..\" || exit 1\n"
    "echo \"$(basename \"$0\") $*\" >>log\n"
    "[ ! -e \"broken/$2\" ] || { echo \"$2 does not like it\" >&2; exit 1; }\n"
    "verb=$1; shift; [ \"$1\" != --quiet ] || shift\n"
    "case $verb in\n"
    "is-*) [ -e \"units/$1\" ] ;;\n"
    "start|restart) for unit; do : >\"units/$unit\"; done ;;\n"
    "stop) for unit; do rm -f \"units/$unit\"; done ;;\n"
    "-g) [ -e units/corosync ] && sed -n \"s/^ *${1#totem.}: /$1 (str) = /p\" "
    "etc/corosync/corosync.conf ;;\n"
    "esac\n";

static void setup(void)
{
	_cleanup_free_ char *path = NULL;

	snprintf(root, sizeof(root), "/tmp/hv-member-XXXXXX");
	cr_assert(mkdtemp(root));
	put("/bin/systemctl", tool, 0755);
	put("/bin/corosync-cmapctl", tool, 0755);
	put("/bin/modprobe",
	    "#!/bin/sh\nmkdir -p \"${0%/bin/*}/dev\"; : >\"${0%/bin/*}/dev/watchdog0\"\n", 0755);
	put("/bin/modinfo", "#!/bin/sh\necho softdog.ko\n", 0755);
	put("/bin/ipmitool",
	    "#!/bin/sh\necho 'IP Address Source       : Static'\n"
	    "echo 'IP Address              : 10.9.0.1'\n",
	    0755);
	put("/units/libvirtd.service", "", 0644);
	put("/etc/corosync/none", "", 0644);
	put("/etc/default/hvcluster", "CLUSTERD_OPTIONS=--watchdog-any-file\n", 0644);
	put("/etc/modules-load.d/none", "", 0644);
	path = hv_xasprintf("%s/bin:%s", root, getenv("PATH"));
	setenv("PATH", path, 1);
	m = (struct member){.root = root, .cluster = "lab"};
	cr_assert_eq(host_name(m.name, &why), HV_OK, "%s", why);
	snprintf(m.address[0], sizeof(m.address[0]), "10.0.0.1");
}

static void teardown(void)
{
	remove_tree(root);
	member_done(&m);
	free(why);
}

TestSuite(member, .init = setup, .fini = teardown, .timeout = 120);

static void run_steps(void)
{
	member_first_conf(&m);
	for (const struct member_step *s = member_first_steps; s->what; s++)
		cr_assert_eq(s->run(&m, &why), HV_OK, "%s: %s", s->what, why);
}

static enum host_before before(void)
{
	struct host_found f;
	enum host_before b;

	host_look(root, &f);
	b = f.before;
	host_found_done(&f);
	return b;
}

/* ---------------------------------------------------------------- the first host */

Test(member, a_bare_host_becomes_a_cluster_of_one)
{
	struct ring_conf conf = {0};

	snprintf(m.watchdog.path, sizeof(m.watchdog.path), "/dev/watchdog1");
	cr_expect_eq(before(), HOST_NEW);
	run_steps();
	cr_assert_eq(ring_conf_read(get(COROSYNC_CONF), &conf, &why), HV_OK, "%s", why);
	cr_expect_eq(conf.version, 1);
	cr_expect_eq(conf.n_nodes, 1);
	cr_expect_str_eq(conf.nodes[0].name, m.name);
	cr_expect_str_eq(conf.nodes[0].address[0], "10.0.0.1");
	cr_expect_null(conf.nodes[0].address[1]);
	ring_conf_done(&conf);
	cr_expect_null(pki_fault(root, m.name, pki_now_s()));
	cr_expect(pki_covers(root, "10.0.0.1"));
	cr_expect_str_eq(get("/etc/default/hvcluster"),
			 "CLUSTERD_OPTIONS=\"--watchdog-any-file --watchdog=/dev/watchdog1\"\n");
	cr_expect(strstr(get("/log"), "systemctl restart corosync\n"), "%s", get("/log"));
	cr_expect(strstr(get("/log"), "systemctl stop libvirtd.socket libvirtd.service\n"));
	cr_expect(strstr(get("/log"), "systemctl start libvirtd-tls.socket libvirtd.service\n"));
	cr_expect_eq(before(), HOST_MEMBER);
}

Test(member, the_same_again_changes_nothing)
{
	_cleanup_free_ char *conf = NULL, *key = NULL, *cert = NULL;

	run_steps();
	conf = hv_xstrdup(get(COROSYNC_CONF));
	key = hv_xstrdup(get("/etc/corosync/authkey"));
	cert = hv_xstrdup(get("/etc/pki/libvirt/servercert.pem"));
	put("/log", "", 0644);
	run_steps();
	cr_expect_str_eq(get(COROSYNC_CONF), conf);
	cr_expect_str_eq(get("/etc/corosync/authkey"), key);
	cr_expect_str_eq(get("/etc/pki/libvirt/servercert.pem"), cert);
	cr_expect_null(strstr(get("/log"), "restart corosync"), "%s", get("/log"));
	cr_expect_null(strstr(get("/log"), "stop libvirtd"));
}

Test(member, a_try_that_stopped_half_way_goes_on_with_another_address)
{
	struct ring_conf conf = {0};

	member_first_conf(&m);
	cr_assert_eq(member_write_corosync_conf(&m, &why), HV_OK, "%s", why);
	cr_expect_eq(before(), HOST_BEGUN);
	snprintf(m.address[0], sizeof(m.address[0]), "10.0.0.7");
	run_steps();
	cr_assert_eq(ring_conf_read(get(COROSYNC_CONF), &conf, &why), HV_OK, "%s", why);
	cr_expect_eq(conf.version, 2, "corosync would not see that it is another file");
	ring_conf_done(&conf);
}

Test(member, the_timers_follow_the_number_of_links)
{
	member_first_conf(&m);
	cr_expect(strstr(m.corosync_conf, "knet_ping_timeout: 3000\n"));
	snprintf(m.address[1], sizeof(m.address[1]), "10.1.0.1");
	member_first_conf(&m);
	cr_expect_null(strstr(m.corosync_conf, "knet_p"));
	cr_expect(strstr(m.corosync_conf, "token_retransmits_before_loss_const: 20\n"));
	cr_expect(strstr(m.corosync_conf, "seqno_unchanged_const: 4\n"));
}

Test(member, a_step_that_fails_says_what_the_program_said)
{
	put("/broken/corosync", "", 0644);
	member_first_conf(&m);
	cr_assert_eq(member_run_corosync(&m, &why), HV_FAILED);
	cr_expect_str_eq(
	    why, "'systemctl restart corosync' failed (status 1): corosync does not like it");
	free(why);
	why = NULL;
	cr_assert_eq(command_run(ARGV("hv-no-such-program"), &why), HV_FAILED);
	cr_expect(strstr(why, "'hv-no-such-program' cannot be run: No such file"), "%s", why);
}

/* ---------------------------------------------------------------- what was there before */

#define SAMPLE(cluster, name, address)                                                             \
	"totem {\n\tversion: 2\n\tcluster_name: " cluster "\n}\nquorum {\n\tprovider: "            \
	"corosync_votequorum\n}\nnodelist {\n\tnode {\n\t\tname: " name                            \
	"\n\t\tnodeid: 1\n\t\tring0_addr: " address "\n\t}\n}\n"

Test(member, debians_sample_is_no_cluster_and_stays_beside)
{
	put(COROSYNC_CONF, SAMPLE("debian", "node1", "127.0.0.1"), 0644);
	cr_expect_eq(before(), HOST_NEW);
	run_steps();
	cr_expect_str_eq(get(COROSYNC_CONF ".orig"), SAMPLE("debian", "node1", "127.0.0.1"));
	snprintf(m.address[0], sizeof(m.address[0]), "10.0.0.7");
	run_steps();
	cr_expect_str_eq(get(COROSYNC_CONF ".orig"), SAMPLE("debian", "node1", "127.0.0.1"));
}

Test(member, another_cluster_is_named)
{
	struct host_found f;

	put(COROSYNC_CONF, SAMPLE("prod", "db1", "10.0.0.1"), 0644);
	host_look(root, &f);
	cr_expect_eq(f.before, HOST_OTHER);
	cr_expect_str_eq(f.cluster, "prod");
	cr_expect_str_eq(f.members, "db1");
	host_found_done(&f);
	put(COROSYNC_CONF, "totem {\n  version\n}\n", 0644);
	host_look(root, &f);
	cr_expect_eq(f.before, HOST_OTHER);
	cr_expect(strstr(f.why, "line 2: 'version'"), "%s", f.why);
	host_found_done(&f);
}

Test(member, another_manager_of_vms_is_named)
{
	const char *name = NULL, *unit = NULL;

	cr_expect_not(host_rival(&name, &unit));
	put("/units/pacemaker", "", 0644);
	cr_expect(host_rival(&name, &unit));
	cr_expect_str_eq(name, "Pacemaker");
}

Test(member, a_bmc_is_found)
{
	char address[64];

	cr_expect_not(host_bmc(root, address));
	put("/dev/ipmi0", "", 0644);
	cr_expect(host_bmc(root, address));
	cr_expect_str_eq(address, "10.9.0.1");
}

/* ---------------------------------------------------------------- watchdogs */

Test(member, the_hardwares_watchdog_comes_before_softdog)
{
	struct watchdog_device w;

	watchdog_device_find(root, &w);
	cr_expect(w.software && w.load && !*w.path);
	put("/dev/watchdog0", "", 0644);
	put("/sys/class/watchdog/watchdog0/identity", "Software Watchdog\n", 0644);
	watchdog_device_find(root, &w);
	cr_expect(w.software && !w.load);
	cr_expect_str_eq(w.path, "/dev/watchdog0");
	put("/dev/watchdog1", "", 0644);
	put("/sys/class/watchdog/watchdog1/identity", "iTCO_wdt\n", 0644);
	watchdog_device_find(root, &w);
	cr_expect_str_eq(w.path, "/dev/watchdog1");
	cr_expect_str_eq(w.identity, "iTCO_wdt");
	put("/sys/class/watchdog/watchdog1/state", "active\n", 0644);
	watchdog_device_find(root, &w);
	cr_expect_str_eq(w.path, "/dev/watchdog0");
	cr_expect_str_eq(w.busy, "iTCO_wdt");
	put("/etc/default/hvcluster", "", 0644);
	cr_expect_eq(watchdog_device_look(root, "/dev/watchdog1", &w), HV_NOT_FOUND,
		     "a plain file is no watchdog");
}

static void put_watchdog(int number, const char *identity)
{
	_cleanup_free_ char *device = hv_xasprintf("/dev/watchdog%d", number);
	_cleanup_free_ char *file = hv_xasprintf("/sys/class/watchdog/watchdog%d/identity", number);

	put(device, "", 0644);
	put(file, identity, 0644);
}

static void expect_stored(const char *name)
{
	_cleanup_free_ char *stored = NULL;

	put(WATCHDOG_DEFAULTS, "CLUSTERD_OPTIONS=--watchdog-any-file\n", 0644);
	watchdog_device_find(root, &m.watchdog);
	cr_assert_eq(member_set_watchdog(&m, &why), HV_OK, "%s", why);
	stored = watchdog_option(get(WATCHDOG_DEFAULTS));
	cr_expect_str_eq(stored, name);
}

Test(member, a_watchdog_is_found_again_under_another_number)
{
	struct watchdog_device w;

	put_watchdog(0, "iamt_wdt\n");
	put_watchdog(1, "HPE iLO2+ HW\n");
	expect_stored("id:HPE_iLO2__HW");
	put_watchdog(0, "HPE iLO2+ HW\n");
	expect_stored("/dev/watchdog0"); /* two of a kind */
	put_watchdog(1, "iamt_wdt\n");
	cr_assert_eq(watchdog_device_look(root, "id:HPE_iLO2__HW", &w), HV_OK);
	cr_expect_str_eq(w.path, "/dev/watchdog0");
	cr_expect_eq(watchdog_device_look(root, "id:", &w), HV_NOT_FOUND);
}

Test(member, the_watchdog_of_ipmi_is_taken_if_it_resets)
{
	put("/dev/watchdog", "", 0644);
	put_watchdog(1, "Software Watchdog\n");
	put_watchdog(2, "bell\n");
	put("/sys/class/watchdog/watchdog2/options", "0x8480\n", 0644);
	expect_stored("id:Software_Watchdog");
	put("/sys/module/ipmi_watchdog/parameters/action", "none\n", 0644);
	expect_stored("id:Software_Watchdog");
	put("/sys/module/ipmi_watchdog/parameters/action", "reset\n", 0644);
	expect_stored("id:IPMI");
	put_watchdog(0, "iamt_wdt\n"); /* /dev/watchdog is this one's now */
	expect_stored("id:Software_Watchdog");
}

/* Runs the unit's ExecStartPre on a host that has just booted. True: it has a watchdog then. */
static bool unit_loads_softdog(void)
{
	static const char script[] = "rm -f $0/dev/watchdog0; "
				     "eval \"$(sed -n \"s|/etc/|$0&|; s/^ExecStartPre=-+//p\" "
				     "$1)\"; test -e $0/dev/watchdog0";
	_cleanup_free_ char *ignored = NULL;

	return command_run(ARGV("sh", "-c", script, root, UNIT), &ignored) == HV_OK;
}

Test(member, softdog_is_loaded_now_and_at_each_boot)
{
	cr_expect_not(unit_loads_softdog(), "not on a host that has not chosen it");
	watchdog_device_find(root, &m.watchdog);
	cr_assert_eq(member_set_watchdog(&m, &why), HV_OK, "%s", why);
	cr_expect_str_eq(get("/etc/default/hvcluster"),
			 "CLUSTERD_OPTIONS=\"--watchdog-any-file --watchdog=/dev/watchdog0\"\n");
	cr_expect(strstr(get("/etc/modules-load.d/hvcluster.conf"), "\nsoftdog\n"));
	cr_expect(unit_loads_softdog());
}

static void option(const char *before_it, const char *after)
{
	_cleanup_free_ char *text = watchdog_option_add(before_it, "/dev/watchdog0");

	cr_expect_str_eq(text, after);
}

Test(member, clusterds_other_options_stay)
{
	const char *debian = "# Options\n# CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog0\"\n"
			     "CLUSTERD_OPTIONS=\"\"\n";

	cr_expect_null(watchdog_option(debian));
	option(debian, "# Options\n# CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog0\"\n"
		       "CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog0\"\n");
	option("CLUSTERD_OPTIONS='--history=0'\nX=1\n",
	       "CLUSTERD_OPTIONS=\"--history=0 --watchdog=/dev/watchdog0\"\nX=1\n");
	option("CLUSTERD_OPTIONS=--history=0\n",
	       "CLUSTERD_OPTIONS=\"--history=0 --watchdog=/dev/watchdog0\"\n");
	option("X=1", "X=1\nCLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog0\"\n");
	option("CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog3\"\n",
	       "CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog3\"\n");
}
