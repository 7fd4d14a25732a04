/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/dhcp.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/host_links.h"
#include "base/scope.h"
#include "base/subnet.h"
#include "base/thread.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/network/dhcp_files.h"
#include "proto/message.h"
#include "proto/network_name.h"

#include <dirent.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <qb/qblog.h>
#include <sched.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>

#define PROGRAM "dhcp-server"
#define FILE_MAX (16 << 20)
#define EVERY_MS 5000
#define REST_MS 200 /* between two passes, since a start changes the links again */
#define START_MS 20000
#define SETTLE_MS 100 /* in which dnsmasq refuses its files */
#define END_MS 2000
#define LOOK_MS 10
#define PROBE_EVERY_MS 15000
#define PROBE_MS 1000
#define PROBE_TRIES 10

static struct {
	pthread_mutex_t lock;
	int wake;	  /* an eventfd; -1: there is no thread */
	Hv__HvDhcp *news; /* NULL: the thread has taken them */
} inbox = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = -1};

static char *load(const char *folder, const char *name)
{
	_cleanup_free_ char *path = path_join(folder, name);
	size_t len;
	char *text = file_load(path, FILE_MAX, &len);

	return text ? text : hv_xstrdup("");
}

/* ---- one server's process */

/* A pidfd; -1: it does not run. Its pid may belong to another process by now. */
static int process_of(const char *folder)
{
	_cleanup_free_ char *number = load(folder, DHCP_PID), *path = NULL;
	char words[1024] = "";
	_cleanup_close_ int line = -1;
	int64_t pid;
	ssize_t len;
	int fd;

	if (!hv_parse_number(number, 2, INT32_MAX, &pid))
		return -1;
	fd = pidfd_open((pid_t)pid, 0);
	path = hv_xasprintf("/proc/%d/cmdline", (int)pid);
	line = open(path, O_RDONLY | O_CLOEXEC);
	len = line < 0 ? -1 : read(line, words, sizeof(words));
	if (fd >= 0 && len > 0 && memmem(words, (size_t)len, folder, strlen(folder)))
		return fd;
	closep(&fd);
	return -1;
}

/* The kernel removes the port with the namespace, but only some time later. */
static void stop(const char *folder)
{
	_cleanup_close_ int process = process_of(folder);
	_cleanup_free_ char *pid = path_join(folder, DHCP_PID);

	if (process >= 0 && pidfd_send_signal(process, SIGKILL, NULL, 0) == 0)
		poll(&(struct pollfd){.fd = process, .events = POLLIN}, 1, END_MS);
	if (if_nametoindex(path_base(folder)))
		free(IP_LINK("delete", "dev", path_base(folder)));
	unlink(pid);
}

static char *await_start(struct child **c, const char *folder)
{
	const uint64_t end_ms = mono_ms() + START_MS;
	const struct child_result *ended = NULL;
	_cleanup_free_ char *why = NULL;

	while (!ended && mono_ms() < end_ms) {
		_cleanup_close_ int process = process_of(folder);

		ended = child_wait(*c, process >= 0 ? SETTLE_MS : LOOK_MS);
		if (!ended && process >= 0) {
			child_detach(steal_ptr(*c));
			return NULL;
		}
	}
	why = load(folder, DHCP_FAILURE);
	if (*why)
		return steal_ptr(why);
	return ended ? hv_xasprintf("dnsmasq has ended with status %d: see clusterd's journal",
				    ended->status)
		     : hv_xstrdup(PROGRAM " does not start");
}

static char *start(const Hv__DhcpNetwork *net, const char *folder)
{
	_cleanup_free_ char *program = child_program(PROGRAM), *mac = dhcp_mac_of(net->bridge);
	_cleanup_buffer_ struct buffer addresses = {0};
	_cleanup_child_ struct child *c = NULL;
	struct ip_address ip;

	for (size_t i = 0; i < net->n_subnets; i++)
		buffer_join(&addresses, ",", "%s/%u", net->subnets[i]->server,
			    subnet_read(net->subnets[i]->subnet, &ip));
	c = child_start(&(struct child_spec){
	    .argv = OUTLIVING("--description=hvcluster: DHCP and names", program, folder,
			      net->bridge, mac, addresses.len ? addresses.data : "",
			      net->forwards ? "forwards" : "local"),
	    .in = CHILD_NOTHING,
	    .out = CHILD_NOTHING,
	    .flags = CHILD_GROUP});
	if (child_start_error(c))
		return hv_xasprintf("%s: %s", program, strerror(child_start_error(c)));
	return await_start(&c, folder);
}

/* A UDP socket in the server's namespace; -1: there is none. Only this thread goes there. */
static int socket_beside(int process)
{
	_cleanup_close_ int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
	int fd;

	if (own < 0 || setns(process, CLONE_NEWNET) != 0)
		return -1;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	hv_assert(setns(own, CLONE_NEWNET) == 0);
	return fd;
}

/*
 * dnsmasq has one loop for names and leases, and answers a name without a dot itself (domain-needed).
 * A server that cannot be asked is left alone.
 */
static bool is_hung(int process)
{
	static const uint8_t question[] = {0, 1, 0, 0,	 0, 1, 0, 0, 0, 0,
					   0, 0, 1, '_', 0, 0, 1, 0, 1};
	const struct sockaddr_in server = {AF_INET, htons(53),
					   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	_cleanup_close_ int fd = socket_beside(process);

	for (int i = 0; i < PROBE_TRIES; i++)
		if (fd < 0 ||
		    sendto(fd, question, sizeof(question), MSG_DONTWAIT,
			   (const struct sockaddr *)&server, sizeof(server)) < 0 ||
		    poll((struct pollfd[]){{fd, POLLIN, 0}, {process, POLLIN, 0}}, 2, PROBE_MS) !=
			0)
			return false;
	return true;
}

static void stop_if_hung(const Hv__DhcpNetwork *net)
{
	_cleanup_free_ char *port = dhcp_port_of(net->bridge),
			    *folder = path_join(DHCP_FOLDERS, port);
	_cleanup_close_ int process = process_of(folder);

	if (process < 0 || !is_hung(process))
		return;
	qb_log(LOG_WARNING, "network %s: dnsmasq has not answered for %d s, and is started again",
	       net->name, PROBE_TRIES * PROBE_MS / 1000);
	stop(folder);
}

/* ---- one network */

static bool is_connected(const char *port, const char *bridge)
{
	_cleanup_free_ char *path = hv_xasprintf("/sys/class/net/%s/brif/%s", bridge, port);
	_cleanup_close_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq link = {0};

	snprintf(link.ifr_name, sizeof(link.ifr_name), "%s", port);
	return access(path, F_OK) == 0 &&
	       (ioctl(fd, SIOCGIFFLAGS, &link) != 0 || (link.ifr_flags & IFF_UP));
}

static bool store(const char *folder, const char *name, const char *text, bool *has_changed)
{
	_cleanup_free_ char *path = path_join(folder, name), *former = load(folder, name);

	if (strcmp(former, text) == 0 && access(path, F_OK) == 0)
		return true;
	*has_changed = true;
	return file_replace(path, text, strlen(text),
			    &(struct file_options){.mode = 0644, .flags = FILE_VOLATILE});
}

/*
 * dnsmasq gives no address that it has leased to another NIC, and a lease keeps the name that its
 * address had. So it starts anew when a lease or a name goes.
 */
static bool renew_files(const Hv__DhcpNetwork *net, const char *folder)
{
	_cleanup_(dhcp_files_done) struct dhcp_files f = dhcp_files_of(net, folder);
	_cleanup_free_ char *config = load(folder, DHCP_CONFIG),
			    *leases = load(folder, DHCP_LEASES), *names = load(folder, DHCP_NAMES);
	_cleanup_close_ int process = -1;
	bool has_changed = false;

	if (strcmp(config, f.config) != 0 || !dhcp_only_adds(leases, f.leases) ||
	    !dhcp_only_adds(names, f.names))
		stop(folder);
	mkdir(DHCP_FOLDERS, 0755);
	mkdir(folder, 0750);
	if (!store(folder, DHCP_CONFIG, f.config, &has_changed) ||
	    !store(folder, DHCP_LEASES, f.leases, &has_changed) ||
	    !store(folder, DHCP_NAMES, f.names, &has_changed))
		return false;
	process = has_changed ? process_of(folder) : -1;
	if (process >= 0)
		pidfd_send_signal(process, SIGHUP, NULL, 0);
	return true;
}

/* Returns why the server does not run, or NULL. A missing bridge is the network's own fault. */
static char *keep(const Hv__DhcpNetwork *net, bool is_new)
{
	_cleanup_free_ char *port = dhcp_port_of(net->bridge),
			    *folder = path_join(DHCP_FOLDERS, port);
	_cleanup_close_ int process = process_of(folder);

	if (!is_new && process >= 0 && is_connected(port, net->bridge))
		return NULL;
	if (!renew_files(net, folder)) {
		char *why = hv_xasprintf("%s cannot be written: %s", folder, strerror(errno));

		stop(folder);
		return why;
	}
	closep(&process);
	process = process_of(folder);
	if (process >= 0 && is_connected(port, net->bridge))
		return NULL;
	stop(folder);
	return if_nametoindex(net->bridge) ? start(net, folder) : NULL;
}

/* ---- all networks */

static bool is_wanted(const Hv__HvDhcp *wanted, const char *port)
{
	for (size_t i = 0; wanted && i < wanted->n_networks; i++) {
		_cleanup_free_ char *its = dhcp_port_of(wanted->networks[i]->bridge);

		if (strcmp(its, port) == 0)
			return true;
	}
	return false;
}

static void remove_former(const Hv__HvDhcp *wanted)
{
	static const char *const names[] = {DHCP_CONFIG, DHCP_LEASES, DHCP_NAMES, DHCP_FAILURE};
	DIR *all = opendir(DHCP_FOLDERS);

	for (const struct dirent *e; all && (e = readdir(all));) {
		_cleanup_free_ char *folder = path_join(DHCP_FOLDERS, e->d_name);

		if (!text_starts(e->d_name, SERVER_PORT_PREFIX) || is_wanted(wanted, e->d_name))
			continue;
		stop(folder);
		for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
			_cleanup_free_ char *path = path_join(folder, names[i]);

			unlink(path);
		}
		rmdir(folder);
	}
	if (all)
		closedir(all);
}

void dhcp_stop_all(void)
{
	remove_former(NULL);
	rmdir(DHCP_FOLDERS);
}

static bool is_stamped_earlier(const char *network _unused_, uint64_t stamp, const void *began_us)
{
	return stamp < *(const uint64_t *)began_us;
}

/* False: a server does not run. The guard comes before the first server, and goes after the last. */
static bool pass(const Hv__HvDhcp *wanted, bool is_new)
{
	const uint64_t began_us = mono_us();
	_cleanup_free_ char *unguarded = NULL;
	bool all_run = true;

	if (is_new)
		remove_former(wanted);
	unguarded = firewall_guard_servers(wanted->n_networks);
	for (size_t i = 0; i < wanted->n_networks; i++) {
		const Hv__DhcpNetwork *net = wanted->networks[i];
		_cleanup_free_ char *why = unguarded ? hv_xstrdup(unguarded) : keep(net, is_new);

		condition_set(CONDITION_DHCP_DOWN, net->name, why);
		condition_stamp(CONDITION_DHCP_DOWN, net->name, mono_us());
		all_run &= !why;
	}
	condition_clear_if(CONDITION_DHCP_DOWN, is_stamped_earlier, &began_us);
	return all_run;
}

static Hv__HvDhcp *take_news(void)
{
	Hv__HvDhcp *news;
	eventfd_t count;

	pthread_mutex_lock(&inbox.lock);
	eventfd_read(inbox.wake, &count);
	news = steal_ptr(inbox.news);
	pthread_mutex_unlock(&inbox.lock);
	return news;
}

/* A server that ends takes its port along, and that wakes the thread. */
static void *run(void *data _unused_)
{
	struct pollfd fds[] = {{.fd = inbox.wake, .events = POLLIN},
			       {.fd = host_links_watch(), .events = POLLIN}};
	uint64_t probe_ms = mono_ms() + PROBE_EVERY_MS;
	Hv__HvDhcp *wanted = NULL;

	for (bool all_run = true;;) {
		Hv__HvDhcp *news = take_news();

		if (news) {
			message_freep(&wanted);
			wanted = news;
		}
		host_links_watch_clear(fds[1].fd);
		all_run = !wanted || pass(wanted, news || !all_run);
		if (wanted && mono_ms() >= probe_ms) {
			for (size_t i = 0; i < wanted->n_networks; i++)
				stop_if_hung(wanted->networks[i]);
			probe_ms = mono_ms() + PROBE_EVERY_MS;
		}
		poll(fds, 1, REST_MS);
		poll(fds, all_run ? 2 : 1, EVERY_MS);
	}
	return NULL;
}

void dhcp_want(const Hv__HvDhcp *wanted)
{
	const bool starts = inbox.wake < 0;

	if (starts && !wanted->n_networks && access(DHCP_FOLDERS, F_OK) != 0)
		return;
	if (starts)
		inbox.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	pthread_mutex_lock(&inbox.lock);
	message_freep(&inbox.news);
	inbox.news = message_copy(&wanted->base);
	eventfd_write(inbox.wake, 1);
	pthread_mutex_unlock(&inbox.lock);
	if (starts)
		hv_assert(thread_start(run, NULL));
}
