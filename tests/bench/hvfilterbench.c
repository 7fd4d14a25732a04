/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hvfilterbench: the CPU time of a packet between two guests with and without the firewall, and of loading
 * rules. JSON lines. The guests are sockets in namespaces behind veth pairs, so QEMU's own cost is left out.
 *
 * hvfilterbench [--short] flows: a name server behind the filter, and clients that each ask once.
 */
#include "tests/integration/firewall_wire.h"

#include "base/clock.h"
#include "base/file.h"

#include <poll.h>
#include <sched.h>
#include <string.h>
#include <time.h>

#define ROUNDS 9
#define EXCHANGES 20000
#define RULES 20
#define MANY 150
#define PORT 5000
#define FLOWS_A_SECOND 5000
#define FLOW_SECONDS 240 /* longer than a flow is remembered */

enum { UDP, TCP, PROTOCOLS };
static int sockets[PROTOCOLS][2], open_sockets[2];

static double cpu_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static void emit(const char *name, const char *variant, double value, const char *unit)
{
	printf(
	    "{\"bench\":\"filter\",\"metric\":\"%s%s\",\"value\":%.3f,\"unit\":\"%s\",\"n\":%d}\n",
	    name, variant, value, unit, ROUNDS);
}

#define ADDRESS(guest)                                                                             \
	(struct sockaddr *)&(struct sockaddr_in){AF_INET, htons(PORT),                             \
						 .sin_addr = {htonl(0x0a000001 + (guest))}},       \
	    sizeof(struct sockaddr_in)

static void add_guest(int i)
{
	_cleanup_close_ int host = open("/proc/self/ns/net", O_RDONLY);

	hv_assert(unshare(CLONE_NEWNET) == 0);
	command("ip link add eth0 address 52:54:00:00:00:%02x up type veth peer name hvt%d netns "
		"/proc/%d/fd/%d",
		i, i, getpid(), host);
	command("ip address add 10.0.0.%d/24 dev eth0", i + 1);
	command("ip link set lo up");
	command("ip route add %s", i ? "default via 10.0.0.1" : "local 10.128.0.0/9 dev lo");
	for (int p = 0; p < PROTOCOLS; p++) {
		sockets[p][i] = socket(AF_INET, p == UDP ? SOCK_DGRAM : SOCK_STREAM, 0);
		hv_assert(bind(sockets[p][i], ADDRESS(i)) == 0);
	}
	open_sockets[i] = socket(AF_INET, SOCK_DGRAM, 0);
	hv_assert(bind(open_sockets[i],
		       (struct sockaddr *)&(struct sockaddr_in){AF_INET,
								.sin_port = htons(i ? 53 : 50000)},
		       sizeof(struct sockaddr_in)) == 0);
	hv_assert(connect(sockets[UDP][i], ADDRESS(!i)) == 0 && setns(host, CLONE_NEWNET) == 0);
	command("ip link set hvt%d master br0 up", i);
}

/* Each NIC has all guards, an address, and a group whose last rules match. Returns the milliseconds. */
static double filter(int nics)
{
	_cleanup_message_ Hv__FilterPlan *plan = new_plan();
	Hv__FilterGroup *group = add_group(plan, "app");
	Hv__FilterPeer *taken = add_peer(plan, "bridge:br0"), *tag = add_peer(plan, "tag:app");
	double began;

	for (int i = RULES; i--;)
		MESSAGE_APPEND(
		    group, allow,
		    hv_xasprintf("%s/%d,from=tag:app", i % 2 ? "tcp" : "udp", PORT + i / 2));
	for (int i = 0; i < nics; i++) {
		_cleanup_free_ char *tap = hv_xasprintf("hvt%d", i);

		MESSAGE_APPEND(tag, macs, hv_xasprintf("52:54:00:00:00:%02x", i));
		MESSAGE_APPEND(taken, addresses, hv_xasprintf("10.0.0.%d", i + 1));
		MESSAGE_APPEND(tag, placed, hv_xasprintf("br0 %s", taken->addresses[i]));
		MESSAGE_APPEND(tag, routed, hv_xstrdup(taken->addresses[i]));
		join(add_port(plan, tap, tag->macs[i], GUARDS_ALL), 0);
		MESSAGE_APPEND(plan->ports[i]->nic, addresses, hv_xstrdup(taken->addresses[i]));
	}
	firewall_peer_sort(tag);
	began = cpu_us();
	load(plan);
	return (cpu_us() - began) / 1000;
}

static double packet_us(const int ends[2])
{
	const double began = cpu_us();
	char data[1000] = "";

	for (int i = 0; i < 2 * EXCHANGES; i++)
		hv_assert(fd_write_all(ends[i % 2], data, sizeof(data)) &&
			  read(ends[!(i % 2)], data, sizeof(data)) > 0);
	return (cpu_us() - began) / (2 * EXCHANGES);
}

static int ascending(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static double median(double values[ROUNDS])
{
	qsort(values, ROUNDS, sizeof(*values), ascending);
	return values[ROUNDS / 2];
}

static bool is_readable(int fd)
{
	return poll(&(struct pollfd){fd, POLLIN, 0}, 1, 100) == 1;
}

/* Each client has an address of its own. */
static bool is_answered(uint32_t client)
{
	struct sockaddr_in server = {AF_INET, htons(53), .sin_addr = {htonl(0x0a000002)}}, peer;
	socklen_t peer_len = sizeof(peer);
	char data[64] = "";
	struct {
		struct cmsghdr head;
		struct in_pktinfo source;
	} control = {{CMSG_LEN(sizeof(control.source)), IPPROTO_IP, IP_PKTINFO},
		     {.ipi_spec_dst = {htonl(0x0a800001 + client)}}};
	const struct msghdr question = {
	    &server, sizeof(server), &(struct iovec){data, sizeof(data)},
	    1,	     &control,	     sizeof(control),
	    0};

	hv_assert(sendmsg(open_sockets[0], &question, 0) > 0);
	return is_readable(open_sockets[1]) &&
	       recvfrom(open_sockets[1], data, sizeof(data), 0, (struct sockaddr *)&peer,
			&peer_len) > 0 &&
	       sendto(open_sockets[1], data, sizeof(data), 0, (struct sockaddr *)&peer, peer_len) >
		   0 &&
	       is_readable(open_sockets[0]) && recv(open_sockets[0], data, sizeof(data), 0) > 0;
}

static int serve_names(unsigned seconds)
{
	_cleanup_message_ Hv__FilterPlan *plan = new_plan();
	Hv__FilterGroup *group = add_group(plan, "dns");
	const uint64_t began = mono_us(), end = began + seconds * HV_US_PER_S;
	uint32_t asked = 0, answered = 0;

	MESSAGE_APPEND(group, allow, hv_xstrdup("udp/53"));
	add_port(plan, "hvt0", "52:54:00:00:00:00", 0);
	join(add_port(plan, "hvt1", "52:54:00:00:00:01", GUARDS_ALL), 0);
	load(plan);
	for (uint64_t now = began; asked < seconds * FLOWS_A_SECOND && now < end + HV_US_PER_S;
	     now = mono_us()) {
		if (asked > (now - began) * FLOWS_A_SECOND / HV_US_PER_S)
			usleep(1000);
		else
			answered += is_answered(asked++);
	}
	emit("name_server", "_answered", (double)answered / seconds, "1/s");
	emit("name_server", "_unanswered", asked - answered, "flows");
	emit("name_server", "_lasted", seconds, "s");
	return 0;
}

int main(int argc, char **argv)
{
	static const int nics[] = {0, 2, MANY + 2};
	double us[PROTOCOLS][ARRAY_SIZE(nics)][ROUNDS], all_ms[ROUNDS], ten_ms[ROUNDS];

	alarm(600); /* a dropped packet would block the read */
	wire_enter();
	add_guest(0);
	add_guest(1);
	if (strcmp(argv[argc - 1], "flows") == 0)
		return serve_names(argc > 2 ? 2 : FLOW_SECONDS);
	hv_assert(listen(sockets[TCP][1], 1) == 0 && connect(sockets[TCP][0], ADDRESS(1)) == 0);
	sockets[TCP][1] = accept(sockets[TCP][1], NULL, NULL);
	for (int round = 0; round < ROUNDS; round++) {
		for (size_t i = 0; i < ARRAY_SIZE(nics); i++) {
			all_ms[round] = filter(nics[i]);
			for (int p = 0; p < PROTOCOLS; p++)
				us[p][i][round] = packet_us(sockets[p]);
		}
		ten_ms[round] = filter(MANY + 12);
	}
	for (int p = 0; p < PROTOCOLS; p++) {
		const char *name = p == UDP ? "udp" : "tcp";
		const double bare = median(us[p][0]);

		emit(name, "_unfiltered", bare, "us");
		emit(name, "_filtered_over_unfiltered", median(us[p][1]) / bare, "ratio");
		emit(name, "_beside_150_over_unfiltered", median(us[p][2]) / bare, "ratio");
	}
	emit("load", "_150_nics", median(all_ms), "ms");
	emit("load", "_10_more_nics", median(ten_ms), "ms");
	return 0;
}
