/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/keeper/tables.h"

#include "base/file.h"
#include "hypervisor/firewall/keeper/counters.h"
#include "hypervisor/firewall/keeper/render.h"
#include "proto/message.h"

#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <nftables/libnftables.h>
#include <sys/socket.h>

#define PLAIN "hvcluster"
#define OWNED "hvcluster_owned"
#define OWNED_PRIORITY (-251) /* it judges first, and so has the whole counts */
#define PLAIN_PRIORITY (-250)
#define EVENTS_BYTES (256 << 20) /* a limit, which the events of our largest load stay below */

static const char *const families[] = {[TABLE_BRIDGE] = "bridge", [TABLE_INET] = "inet"};
static const struct ruleset nothing;

static struct nft_ctx *nft; /* its socket owns the owned tables */
static int events = -1;
static uint32_t own_port; /* of that socket */
static struct rendering loaded;
static bool plain_is_whole;

/* ---- other programs' changes */

static uint32_t port_of(int fd)
{
	struct sockaddr_nl address = {0};
	socklen_t len = sizeof(address);

	getsockname(fd, (struct sockaddr *)&address, &len);
	return address.nl_family == AF_NETLINK ? address.nl_pid : 0;
}

static void read_events(void)
{
	static _Alignas(struct nlmsghdr) char data[1 << 16];
	ssize_t len;

	while ((len = read(events, data, sizeof(data))) > 0 || (len < 0 && errno == ENOBUFS)) {
		plain_is_whole &= len > 0;
		for (struct nlmsghdr *m = (void *)data; len > 0 && NLMSG_OK(m, len);
		     m = NLMSG_NEXT(m, len))
			if (m->nlmsg_pid != own_port &&
			    memmem(m, m->nlmsg_len, PLAIN, sizeof(PLAIN)))
				plain_is_whole = false;
	}
}

static char *run(const char *commands)
{
	const char *said, *cause;

	nft_ctx_get_output_buffer(nft); /* empties it */
	if (nft_run_cmd_from_buffer(nft, commands) == 0)
		return NULL;
	said = nft_ctx_get_error_buffer(nft);
	cause = strstr(said, "Error: ");
	cause = cause ? cause + strlen("Error: ") : said;
	fprintf(stderr, "firewall-keeper: %.1000s\n", said);
	return hv_xasprintf("nftables refuses the rules: %.*s", (int)strcspn(cause, "\n"), cause);
}

bool tables_found(void)
{
	_cleanup_free_ char *failure = run("list tables bridge");

	return !failure && strstr(nft_ctx_get_output_buffer(nft), " " PLAIN "\n");
}

int tables_open(void)
{
	const struct sockaddr_nl group = {AF_NETLINK, .nl_groups = 1 << (NFNLGRP_NFTABLES - 1)};
	const int bytes = EVENTS_BYTES;
	int next;

	events = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER);
	if (events < 0 || bind(events, (const struct sockaddr *)&group, sizeof(group)) != 0)
		return -1;
	setsockopt(events, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
	/* libnftables hides its socket, which gets the lowest free descriptor, and a port at its first use. */
	next = dup(events);
	closep(&next);
	nft = nft_ctx_new(NFT_CTX_DEFAULT);
	nft_ctx_buffer_output(nft);
	nft_ctx_buffer_error(nft);
	nft_ctx_output_set_flags(nft, NFT_CTX_OUTPUT_TERSE); /* lists do not fetch the flows */
	tables_found();
	own_port = port_of(next);
	errno = EPROTO;
	return own_port ? events : -1;
}

/* ---- loading */

static void write_table(int family, bool owned, const struct ruleset *to, struct buffer *out)
{
	_cleanup_free_ char *table = hv_xasprintf("%s %s", families[family], owned ? OWNED : PLAIN);
	const struct ruleset *from = &loaded.tables[family];

	/* A former keeper or a saved rule set may have left any table under this name. */
	if (owned ? !from->count != !to->count : !plain_is_whole || !from->count != !to->count) {
		if (!owned || !from->count)
			buffer_printf(out, "add table %s\n", table);
		buffer_printf(out, "delete table %s\n", table);
		if (to->count)
			buffer_printf(out, "add table %s%s\n", table,
				      owned ? " { flags owner; }" : "");
		from = &nothing;
	}
	ruleset_write_change(from, to,
			     owned ? &(struct nft_table){table, ONLY_OWNED, OWNED_PRIORITY}
				   : &(struct nft_table){table, ONLY_PLAIN, PLAIN_PRIORITY},
			     out);
}

static char *change_once(const struct rendering *to)
{
	_cleanup_buffer_ struct buffer commands = {0};
	char *failure;

	read_events();
	for (int family = 0; family < TABLE_FAMILIES; family++) {
		write_table(family, true, &to->tables[family], &commands);
		write_table(family, false, &to->tables[family], &commands);
	}
	failure = commands.len ? run(commands.data) : NULL;
	plain_is_whole |= !failure;
	read_events();
	return failure;
}

/* A bridge learns foreign MAC addresses from frames for LLDP, which no rule sees. It may be made anew at any time. */
static void guard_learning(void)
{
	for (size_t i = 0; i < loaded.n_guarded_bridges; i++) {
		_cleanup_free_ char *path = hv_xasprintf(
		    "/sys/class/net/%s/bridge/no_linklocal_learn", loaded.guarded_bridges[i]);
		_cleanup_close_ int fd = open(path, O_RDWR | O_CLOEXEC);
		char value;

		if (fd < 0 ? errno != ENOENT
			   : read(fd, &value, 1) == 1 && value == '0' && pwrite(fd, "1", 1, 0) != 1)
			fprintf(stderr, "firewall-keeper: cannot write %s: %m\n", path);
	}
}

char *tables_load(const Hv__FilterPlan *plan)
{
	struct rendering next = render_plan(plan);
	char *failure = next.fault ? hv_xstrdup(next.fault) : change_once(&next);

	/* A flush may have come between the look and the change. */
	if (failure && !next.fault && !plain_is_whole) {
		free(failure);
		failure = change_once(&next);
	}
	rendering_done(failure ? &next : &loaded);
	if (!failure)
		loaded = next;
	guard_learning();
	return failure;
}

char *tables_mend(void)
{
	guard_learning();
	read_events();
	return plain_is_whole || !loaded.counts ? NULL : change_once(&loaded);
}

bool tables_are_empty(void)
{
	return !loaded.tables[TABLE_BRIDGE].count;
}

Hv__FilterCounts *tables_count(void)
{
	if (tables_are_empty())
		return MESSAGE_NEW(filter_counts);
	return counters_read(OWNED, NULL, &loaded.tables[TABLE_BRIDGE])
		   ? message_copy(&loaded.counts->base)
		   : NULL;
}

uint64_t tables_count_crowded(void)
{
	return !tables_are_empty() && counters_read(OWNED, CROWDED, &loaded.tables[TABLE_BRIDGE])
		   ? *loaded.crowded
		   : 0;
}
