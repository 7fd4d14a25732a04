/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a host's own configuration is said to lack, in a folder that plays the host. */
#include "base/file.h"
#include "hypervisor/host/setup.h"
#include "pki/pki.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOCKED "0000: 00000002 00000000 00010000 0001 01 4711 /run/libvirt/virtlockd-sock\n"

static char root[64];
static struct setup_seen seen;

static char *in_root(const char *path)
{
	static char full[4][256];
	static unsigned turn;
	char *s = full[turn++ % 4];

	snprintf(s, sizeof(full[0]), "%s%s", root, path);
	return s;
}

static void folders(const char *path)
{
	char *full = in_root(path);

	for (char *p = full + strlen(root) + 1; (p = strchr(p, '/')); p++) {
		*p = '\0';
		mkdir(full, 0755);
		*p = '/';
	}
}

static void file(const char *path, const char *text)
{
	FILE *f;

	folders(path);
	f = fopen(in_root(path), "w");
	cr_assert(f, "%s", path);
	fputs(text, f);
	fclose(f);
}

/* libvirtd writes its pid file when it starts. */
static void libvirtd_started(int seconds_from_now)
{
	struct timespec times[2];

	file("/run/libvirtd.pid", "1\n");
	clock_gettime(CLOCK_REALTIME, &times[0]);
	times[0].tv_sec += seconds_from_now;
	times[1] = times[0];
	cr_assert_eq(utimensat(AT_FDCWD, in_root("/run/libvirtd.pid"), times, 0), 0);
}

static const char *hook_path = "/usr/sbin/hvcluster-qemu-hook";
/* All but these. */
static const char *unknown = "";

static bool is_known(const char *name)
{
	return !strstr(unknown, name);
}

static bool starting;

static void look_at(uint64_t now_s)
{
	struct setup_place place = {.root = root,
				    .net = in_root("/net"),
				    .hook = hook_path,
				    .host = "host1",
				    .known = is_known,
				    .now_s = now_s,
				    .starting = starting};

	setup_look(&place, &seen);
}

static void look(void)
{
	look_at(pki_now_s());
}

static void setup(void)
{
	snprintf(root, sizeof(root), "/tmp/hv-setup-XXXXXX");
	cr_assert(mkdtemp(root));
	file("/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n");
	libvirtd_started(10);
}

static void teardown(void)
{
	_cleanup_free_ char *words = hv_xasprintf("%s", root);
	pid_t child = fork();

	if (child == 0) {
		execlp("rm", "rm", "-rf", "--one-file-system", words, NULL);
		_exit(127);
	}
}

TestSuite(setup, .init = setup, .fini = teardown, .timeout = 60);

Test(setup, a_hook_that_is_not_there_is_said_with_what_to_type)
{
	look();
	cr_assert(strstr(seen.hook,
			 "mkdir -p /etc/libvirt/hooks/qemu.d; "
			 "ln -s /usr/sbin/hvcluster-qemu-hook /etc/libvirt/hooks/qemu.d/hvcluster; "
			 "systemctl restart libvirtd"));
}

Test(setup, a_script_that_calls_it_will_do_and_another_one_will_not)
{
	file("/etc/libvirt/hooks/qemu.d/other", "#!/bin/sh\nexit 0\n");
	chmod(in_root("/etc/libvirt/hooks/qemu.d/other"), 0755);
	file("/etc/libvirt/hooks/qemu.d/hvcluster", "#!/bin/sh\nexec /opt/hv/qemu-hook \"$@\"\n");
	look();
	cr_assert(strstr(seen.hook, "not installed"), "it cannot be executed");
	chmod(in_root("/etc/libvirt/hooks/qemu.d/hvcluster"), 0755);
	look();
	cr_assert_str_eq(seen.hook, "");
}

Test(setup, a_link_to_it_will_do_unless_libvirtd_is_older)
{
	file("/opt/qemu-hook", "\177ELF");
	chmod(in_root("/opt/qemu-hook"), 0755);
	folders("/etc/libvirt/hooks/qemu");
	cr_assert_eq(symlink(in_root("/opt/qemu-hook"), in_root("/etc/libvirt/hooks/qemu")), 0);
	look();
	cr_assert_str_eq(seen.hook, "");
	libvirtd_started(-60);
	look();
	cr_assert(strstr(seen.hook, "restart libvirtd"));
}

/* ---- AppArmor */

static void apparmor(const char *mode)
{
	_cleanup_free_ char *loaded = hv_xasprintf("swtpm (enforce)\nlibvirtd (%s)\n", mode);

	file("/sys/kernel/security/apparmor/profiles", loaded);
	file("/etc/apparmor.d/usr.sbin.libvirtd",
	     "profile libvirtd /usr/sbin/libvirtd {\n  /usr/sbin/* PUx,\n"
	     "  /etc/libvirt/hooks/** rmix,\n}\n");
}

static void program(const char *path)
{
	file(path, "\177ELF");
	chmod(in_root(path), 0755);
}

static void hook_link(const char *target)
{
	folders("/etc/libvirt/hooks/qemu.d/hvcluster");
	unlink(in_root("/etc/libvirt/hooks/qemu.d/hvcluster"));
	cr_assert_eq(symlink(in_root(target), in_root("/etc/libvirt/hooks/qemu.d/hvcluster")), 0);
}

Test(setup, a_hook_that_apparmor_refuses_is_said_with_the_link_that_works)
{
	program("/usr/libexec/hvcluster/qemu-hook");
	program("/usr/sbin/hvcluster-qemu-hook");
	hook_link("/usr/libexec/hvcluster/qemu-hook");
	look();
	cr_assert_str_eq(seen.hook, "", "no AppArmor");
	apparmor("complain");
	look();
	cr_assert_str_eq(seen.hook, "", "nothing is refused");
	apparmor("enforce");
	look();
	cr_assert(strstr(seen.hook, "AppArmor does not let libvirtd run its hook "
				    "/usr/libexec/hvcluster/qemu-hook"),
		  "%s", seen.hook);
	cr_assert(strstr(seen.hook, "ln -sf /usr/sbin/hvcluster-qemu-hook "
				    "/etc/libvirt/hooks/qemu.d/hvcluster; systemctl"),
		  "%s", seen.hook);
	hook_link("/usr/sbin/hvcluster-qemu-hook");
	look();
	cr_assert_str_eq(seen.hook, "");
	/* The earlier place is a link now. */
	unlink(in_root("/usr/libexec/hvcluster/qemu-hook"));
	cr_assert_eq(symlink(in_root("/usr/sbin/hvcluster-qemu-hook"),
			     in_root("/usr/libexec/hvcluster/qemu-hook")),
		     0);
	hook_link("/usr/libexec/hvcluster/qemu-hook");
	look();
	cr_assert_str_eq(seen.hook, "");
}

Test(setup, a_script_may_run_and_what_it_calls_may_not)
{
	apparmor("enforce");
	program("/opt/qemu-hook");
	file("/etc/libvirt/hooks/qemu", "#!/bin/sh\nexec \"/opt/qemu-hook\" \"$@\"\n");
	chmod(in_root("/etc/libvirt/hooks/qemu"), 0755);
	look();
	cr_assert(strstr(seen.hook, "run its hook /opt/qemu-hook"), "%s", seen.hook);
	cr_assert(strstr(seen.hook, "call /usr/sbin/hvcluster-qemu-hook instead in "
				    "/etc/libvirt/hooks/qemu"),
		  "%s", seen.hook);
	file("/etc/libvirt/hooks/qemu", "#!/bin/sh\nexec \"$HOME/qemu-hook\" \"$@\"\n");
	look();
	cr_assert_str_eq(seen.hook, "", "nobody knows where that is");
	file("/etc/libvirt/hooks/qemu", "#!/bin/sh\nexec \"/opt/qemu-hook\" \"$@\"\n");
	file("/etc/apparmor.d/local/usr.sbin.libvirtd", "/opt/qemu-hook PUx,\n");
	look();
	cr_assert_str_eq(seen.hook, "");
}

Test(setup, a_hook_outside_of_what_apparmor_allows_needs_a_rule_first)
{
	apparmor("enforce");
	hook_path = "/usr/local/sbin/hvcluster-qemu-hook";
	look();
	cr_assert(strstr(seen.hook, "echo '/usr/local/sbin/hvcluster-qemu-hook PUx,' >>"
				    "/etc/apparmor.d/local/usr.sbin.libvirtd; apparmor_parser -r"),
		  "%s", seen.hook);
	cr_assert(strstr(seen.hook, "; systemctl restart libvirtd"), "all of it fits");
}

Test(setup, the_lock_manager_is_the_first_one_that_is_set)
{
	look();
	cr_assert_str_eq(seen.disk_lock, "none");
	file("/etc/libvirt/qemu.conf", "#lock_manager = \"lockd\"\nlock_manager_x = \"a\"\n");
	look();
	cr_assert_str_eq(seen.disk_lock, "none");
	cr_assert_str_eq(seen.disk_lock_text, "");
	file("/etc/libvirt/qemu.conf",
	     "  lock_manager = \"sanlock\" # ours\nlock_manager=\"nop\"\n");
	look();
	cr_assert_str_eq(seen.disk_lock, "sanlock");
	cr_assert(strstr(seen.disk_lock_text, "sanlock does not run"));
}

Test(setup, virtlockd_must_listen_and_reach_other_hosts)
{
	file("/etc/libvirt/qemu.conf", "lock_manager = \"lockd\"\n");
	look();
	cr_assert_str_eq(seen.disk_lock, "lockd");
	cr_assert(strstr(seen.disk_lock_text, "virtlockd does not run"));
	file("/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n" LOCKED);
	look();
	cr_assert(strstr(seen.disk_lock_text, "file_lockspace_dir"), "%s", seen.disk_lock_text);
	file("/etc/libvirt/qemu-lockd.conf", "file_lockspace_dir = \"/srv/locks\"\n");
	look();
	cr_assert_str_eq(seen.disk_lock_text, "");
	libvirtd_started(-60);
	look();
	cr_assert(strstr(seen.disk_lock_text, "changed after libvirtd was started"));
}

Test(setup, a_certificate_that_ends_within_30_days_is_said)
{
	_cleanup_free_ char *why = NULL;
	_cleanup_free_ char *ca = hv_xstrdup(in_root("/ca")),
			    *of_host = hv_xstrdup(in_root("/ca/host1"));
	uint64_t now = pki_now_s();

	look();
	cr_assert(strstr(seen.certificate, "hvcluster pki issue host1"), "%s", seen.certificate);
	folders("/ca/x");
	cr_assert_eq(pki_make_ca(ca, "test", PKI_CA_DAYS, now, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_issue(ca, "host1", NULL, 0, 40, now, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_install(of_host, root, "host1", now, &why), HV_OK, "%s", why);
	look_at(now);
	cr_assert_str_eq(seen.certificate, "");
	look_at(now + 12 * 86400);
	cr_assert(strstr(seen.certificate, "in 28 days"), "%s", seen.certificate);
	cr_assert(strstr(seen.certificate, "hvcluster pki issue host1"));
	look_at(now + 41 * 86400);
	cr_assert(strstr(seen.certificate, "has expired"), "%s", seen.certificate);
}

/* ---- how the other hosts reach this one */

#define TCP_HEAD                                                                                   \
	"  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n"
#define ROW(address, port, state)                                                                  \
	"   0: " address ":" port " 00000000:0000 " state                                          \
	" 00000000:00000000 00:00000000 00000000\n"
#define ANY "00000000"
#define RING "02004D0A"	 /* 10.77.0.2 */
#define OTHER "0200A8C0" /* 192.168.0.2 */
#define TLS "4082"
#define TCP "407D"

static void corosync_conf(void)
{
	file("/etc/corosync/corosync.conf",
	     "totem {\n  version: 2\n  interface {\n    linknumber: 0\n  }\n}\n"
	     "nodelist {\n  node {\n    name: host1.example.org\n    nodeid: 1\n"
	     "    ring0_addr: 10.77.0.2\n    ring1_addr: 10.78.0.2\n  }\n"
	     "  # node {\n  node {\n    ring0_addr: 10.77.0.3\n    name: host2\n  }\n}\n");
}

static void certificate(const char *const *names, size_t n)
{
	_cleanup_free_ char *why = NULL, *ca = hv_xstrdup(in_root("/ca")),
			    *of_host = hv_xstrdup(in_root("/ca/host1"));
	uint64_t now = pki_now_s();

	folders("/ca/x");
	if (access(in_root("/ca/ca-cert.pem"), F_OK) != 0)
		cr_assert_eq(pki_make_ca(ca, "test", PKI_CA_DAYS, now, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_issue(ca, "host1", names, n, 400, now, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_install(of_host, root, "host1", now, &why), HV_OK, "%s", why);
}

Test(setup, libvirtd_is_reached_by_its_address_where_its_certificate_has_it)
{
	static const char *const names[] = {"10.77.0.2"};

	corosync_conf();
	certificate(NULL, 0);
	file("/net/tcp", TCP_HEAD ROW(ANY, TLS, "0A"));
	look();
	cr_assert_str_eq(seen.at.tls, "", "the certificate is for the name alone");
	cr_assert_str_eq(seen.at.memory, "10.77.0.2");
	certificate(names, 1);
	look();
	cr_assert_str_eq(seen.at.tls, "10.77.0.2");
	cr_assert_str_eq(seen.at.tcp, "", "nothing listens in clear text");
}

Test(setup, an_address_that_libvirtd_does_not_listen_on_is_not_told)
{
	static const char *const names[] = {"10.77.0.2"};

	corosync_conf();
	certificate(names, 1);
	file("/net/tcp", TCP_HEAD ROW(OTHER, TLS, "0A") ROW(RING, TLS, "01") ROW(RING, TCP, "0A"));
	look();
	cr_assert_str_eq(seen.at.tls, "");
	cr_assert_str_eq(seen.at.tcp, "10.77.0.2");
	file("/net/tcp6", TCP_HEAD ROW(ANY ANY ANY ANY, TLS, "0A"));
	look();
	cr_assert_str_eq(seen.at.tls, "10.77.0.2", "systemd's sockets take both families");
}

Test(setup, the_kernel_names_the_listeners_that_proc_names)
{
	struct sockaddr_in at = {AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t len = sizeof(at);
	_cleanup_close_ int fd = socket(AF_INET, SOCK_STREAM, 0);

	cr_assert(bind(fd, (struct sockaddr *)&at, len) == 0 &&
		  getsockname(fd, (struct sockaddr *)&at, &len) == 0);
	for (int listens = 0; listens < 2; listens++) {
		_cleanup_free_ char *asked = addresses_listeners(ADDRESSES_OWN_NET),
				    *read = addresses_listeners("/proc/self/net");

		cr_assert_eq(addresses_listens(asked, "127.0.0.1", ntohs(at.sin_port)), listens);
		cr_assert_eq(addresses_listens(read, "127.0.0.1", ntohs(at.sin_port)), listens);
		cr_assert(!addresses_listens(asked, "127.0.0.2", ntohs(at.sin_port)));
		cr_assert_eq(listen(fd, 1), 0);
	}
}

#define LIBVIRTD "0000: 00000002 00000000 00010000 0001 01 4712 /run/libvirt/libvirt-sock\n"

Test(setup, a_libvirtd_that_takes_no_migrations_is_said_with_what_opens_its_port)
{
	corosync_conf();
	file("/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n" LIBVIRTD);
	file("/net/tcp", TCP_HEAD ROW(ANY, TCP, "0A"));
	look();
	cr_assert_str_eq(seen.listener, "", "certificates come first: without them it ends");
	certificate(NULL, 0);
	look();
	cr_assert(strstr(seen.listener, "--listen"), "%s", seen.listener);
	file("/run/systemd/system/x", "");
	file("/lib/systemd/system/libvirtd-tls.socket", "");
	look();
	cr_assert(strstr(seen.listener, "systemctl enable libvirtd-tls.socket; "), "%s",
		  seen.listener);
	folders("/etc/systemd/system/x");
	cr_assert_eq(symlink("/dev/null", in_root("/etc/systemd/system/libvirtd.socket")), 0);
	look();
	cr_assert(strstr(seen.listener, "--listen"), "%s", seen.listener);
	file("/net/tcp", TCP_HEAD ROW(OTHER, TLS, "0A"));
	look();
	cr_assert_str_eq(seen.listener, "");
	file("/net/tcp", TCP_HEAD);
	file("/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n");
	look();
	cr_assert_str_eq(seen.listener, "", "there is no libvirtd to ask");
}

Test(setup, no_socket_is_missed_before_libvirtd_has_answered)
{
	corosync_conf();
	certificate(NULL, 0);
	file("/etc/libvirt/qemu.conf", "lock_manager = \"lockd\"\n");
	file("/etc/libvirt/qemu-lockd.conf", "file_lockspace_dir = \"/srv/locks\"\n");
	file("/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n" LIBVIRTD);
	file("/net/tcp", TCP_HEAD);
	starting = true;
	look();
	cr_assert(!*seen.listener && !*seen.disk_lock_text, "%s", seen.disk_lock_text);
	starting = false;
	look();
	cr_assert(*seen.listener && strstr(seen.disk_lock_text, "virtlockd does not run"));
}

Test(setup, qemu_conf_chooses_the_network_for_migrations)
{
	corosync_conf();
	file("/etc/libvirt/qemu.conf", "migration_address = \"0.0.0.0\"\n");
	look();
	cr_assert_str_eq(seen.at.memory, "10.77.0.2");
	file("/etc/libvirt/qemu.conf", "migration_address = \"192.168.0.2\"\n");
	look();
	cr_assert_str_eq(seen.at.memory, "192.168.0.2");
	file("/etc/libvirt/qemu.conf",
	     "migration_address = \"0.0.0.0\"\nmigration_host = \"host1-fast\"\n");
	look();
	cr_assert_str_eq(seen.at.memory, "host1-fast");
}

Test(setup, names_that_lead_nowhere_are_told_but_not_the_own_one)
{
	corosync_conf();
	unknown = "host1.example.org host2";
	look();
	cr_assert_str_eq(seen.unknown_names, "host2");
	unknown = "";
	look();
	cr_assert_str_eq(seen.unknown_names, "");
}

Test(setup, the_uuid_is_the_one_that_libvirt_takes)
{
	look();
	cr_assert_str_eq(seen.host_uuid, "");
	file("/sys/class/dmi/id/product_uuid", "03000200-0400-0500-0006-000700080009\n");
	look();
	cr_assert_str_eq(seen.host_uuid, "03000200-0400-0500-0006-000700080009");
	file("/etc/machine-id", "0123456789abcdef0123456789abcdef\n");
	file("/etc/libvirt/libvirtd.conf", "host_uuid_source = \"machine-id\"\n");
	look();
	cr_assert_str_eq(seen.host_uuid, "01234567-89ab-cdef-0123-456789abcdef");
	file("/etc/libvirt/libvirtd.conf",
	     "host_uuid = \"A1234567-89AB-CDEF-0123-456789ABCDEF\"\n");
	look();
	cr_assert_str_eq(seen.host_uuid, "a1234567-89ab-cdef-0123-456789abcdef");
	file("/etc/libvirt/libvirtd.conf", "");
	file("/sys/class/dmi/id/product_uuid", "FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF\n");
	look();
	cr_assert_str_eq(seen.host_uuid, "", "libvirt makes one up at each start");
}
