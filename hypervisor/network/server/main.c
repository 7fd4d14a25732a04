/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dhcp-server makes a network namespace with one port in a bridge, and becomes dnsmasq there. The namespace has no
 * route, forwards nothing, and ends with the process.
 */
#include "base/file.h"
#include "base/host_links.h"
#include "base/text.h"
#include "hypervisor/network/dhcp_files.h"
#include "hypervisor/network/server/relay.h"

#include <grp.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>

#define DNSMASQ "/usr/sbin/dnsmasq"

static const char *folder;

static bool put(const char *name, const char *text)
{
	_cleanup_free_ char *path = path_join(folder, name);

	return file_replace(path, text, strlen(text),
			    &(struct file_options){.flags = FILE_VOLATILE});
}

/* Takes `why`, which may be NULL. */
static void check(char *why)
{
	if (!why)
		return;
	put(DHCP_FAILURE, why);
	_exit(1);
}

static void check_call(bool is_done, const char *what)
{
	check(is_done ? NULL : hv_xasprintf("cannot %s: %s", what, strerror(errno)));
}

/* A kernel without IPv6 lacks some. */
static void set(const char *setting, const char *value)
{
	_cleanup_free_ char *path = path_join("/proc/sys/net", setting);
	_cleanup_close_ int fd = open(path, O_WRONLY | O_CLOEXEC);

	check_call(fd < 0 ? errno == ENOENT : fd_write_all(fd, value, strlen(value)), setting);
}

static int ask_link(const char *name, unsigned long request, struct ifreq *r)
{
	_cleanup_close_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	snprintf(r->ifr_name, sizeof(r->ifr_name), "%s", name);
	return ioctl(fd, request, r);
}

static void run(const char *program, char *lines)
{
	check(host_links_batch(program, lines));
	free(lines);
}

/* The port has the bridge's MTU and a high MAC address, so that the bridge keeps both of its own. */
static void make_ports(int host, const char *mac, int mtu, char *addresses)
{
	struct ethtool_value off = {ETHTOOL_STXCSUM, 0};

	set("ipv4/ip_forward", "0");
	set("ipv6/conf/all/forwarding", "0");
	set("ipv6/conf/default/accept_ra", "0");
	set("ipv6/conf/default/accept_dad", "0");
	set("ipv6/conf/default/disable_ipv6", strchr(addresses, ':') ? "0" : "1");
	run("ip", hv_xasprintf(
		      "link add eth0 address %s mtu %d type veth peer name %s address fe%s mtu %d "
		      "group " OWN_LINK_GROUP " netns /proc/%d/fd/%d\n"
		      "link set lo up\nlink set eth0 up\n",
		      mac, mtu, path_base(folder), mac + 2, mtu, getpid(), host));
	/* Some DHCP clients drop a packet whose checksum was left to the adapter. */
	ask_link("eth0", SIOCETHTOOL, &(struct ifreq){.ifr_data = (void *)&off});
	for (const char *one; (one = strsep(&addresses, ","));)
		run("ip", hv_xasprintf("address add %s dev eth0%s\n", one,
				       strchr(one, ':') ? " nodad" : ""));
}

/* With a fixed entry no other port can draw the server's frames to itself. */
static void connect_port(const char *bridge, const char *mac)
{
	const char *port = path_base(folder);
	_cleanup_free_ char *ipv6 = hv_xasprintf("ipv6/conf/%s/disable_ipv6", port);

	set(ipv6, "1");
	check(IP_LINK("set", "dev", port, "master", bridge));
	check(IP_LINK("set", "dev", port, "up"));
	run("bridge", hv_xasprintf("fdb replace %s dev %s master static sticky\n", mac, port));
}

int main(int argc, char **argv)
{
	const struct passwd *user = getpwnam("dnsmasq");
	const struct group *group = user ? getgrgid(user->pw_gid) : NULL;
	const int host = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	struct ifreq bridge = {0};
	char config[PATH_MAX], as_group[NAME_MAX], pid[16];
	int own;

	if (argc != 6 || *argv[1] != '/') {
		fprintf(stderr, "usage: dhcp-server FOLDER BRIDGE MAC ADDRESSES forwards|local   "
				"(hypervisord starts it)\n");
		return 2;
	}
	folder = argv[1];
	setsid();
	check_call(put(DHCP_FAILURE, ""), "write to its folder");
	if (!group || access(DNSMASQ, X_OK) != 0) {
		check(hv_xstrdup("dnsmasq is missing: apt-get install dnsmasq-base"));
		return 1;
	}
	check_call(chown(folder, 0, user->pw_gid) == 0 && chmod(folder, 0750) == 0 &&
		       chmod(DHCP_FOLDERS, 0755) == 0,
		   "open its folder to dnsmasq");
	check_call(ask_link(argv[2], SIOCGIFMTU, &bridge) == 0, "find the bridge");
	check_call(host >= 0 && unshare(CLONE_NEWNET) == 0, "make a network namespace");
	own = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	make_ports(host, argv[3], bridge.ifr_mtu, argv[4]);
	check_call(setns(host, CLONE_NEWNET) == 0, "return to the host");
	connect_port(argv[2], argv[3]);
	check_call(setns(own, CLONE_NEWNET) == 0, "enter the namespace");
	check_call(strcmp(argv[5], "forwards") != 0 || relay_start(host, user), "forward names");
	snprintf(config, sizeof(config), "--conf-file=%s/" DHCP_CONFIG, folder);
	snprintf(as_group, sizeof(as_group), "--group=%s", group->gr_name);
	snprintf(pid, sizeof(pid), "%d", getpid());
	check_call(put(DHCP_PID, pid), "write to its folder");
	execl(DNSMASQ, "dnsmasq", config, "--keep-in-foreground", "--user=dnsmasq", as_group,
	      (char *)NULL);
	check_call(false, "run " DNSMASQ);
	return 1;
}
