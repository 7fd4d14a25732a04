/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/keeper/counters.h"

#include "base/file.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#define ATTRIBUTES_AT NLMSG_SPACE(sizeof(struct nfgenmsg))

struct bytes {
	const char *at;
	size_t len;
};

static void put(struct nlmsghdr *m, uint16_t type, const void *data, size_t len)
{
	struct nlattr *a = (struct nlattr *)((char *)m + m->nlmsg_len);

	*a = (struct nlattr){(uint16_t)(NLA_HDRLEN + len), type};
	memcpy((char *)a + NLA_HDRLEN, data, len);
	m->nlmsg_len += NLA_ALIGN(a->nla_len);
}

static struct bytes attribute_of(struct bytes all, uint16_t type)
{
	for (size_t at = 0; at + NLA_HDRLEN <= all.len;) {
		const struct nlattr *a = (const struct nlattr *)(all.at + at);

		if (a->nla_len < NLA_HDRLEN || at + a->nla_len > all.len)
			break;
		if ((a->nla_type & NLA_TYPE_MASK) == type)
			return (struct bytes){all.at + at + NLA_HDRLEN, a->nla_len - NLA_HDRLEN};
		at += NLA_ALIGN(a->nla_len);
	}
	return (struct bytes){"", 0};
}

static void take(const struct nlmsghdr *m, const struct ruleset *loaded)
{
	const struct bytes all = {(const char *)m + ATTRIBUTES_AT, m->nlmsg_len - ATTRIBUTES_AT};
	const struct bytes name = attribute_of(all, NFTA_OBJ_NAME);
	const struct bytes packets =
	    attribute_of(attribute_of(all, NFTA_OBJ_DATA), NFTA_COUNTER_PACKETS);
	const struct object *counter = ruleset_find(loaded, OBJECT_COUNTER, name.at);
	uint64_t count;

	if (!counter || !counter->packets || packets.len != sizeof(count))
		return;
	memcpy(&count, packets.at, sizeof(count));
	*counter->packets = be64toh(count);
}

static bool ask(int fd, const char *table, const char *only)
{
	_Alignas(struct nlmsghdr) char data[1024] = {0};
	struct nlmsghdr *m = (void *)data;
	const uint32_t type = htobe32(NFT_OBJECT_COUNTER);

	m->nlmsg_len = ATTRIBUTES_AT;
	m->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETOBJ;
	m->nlmsg_flags = NLM_F_REQUEST | (only ? 0 : NLM_F_DUMP);
	((struct nfgenmsg *)NLMSG_DATA(m))->nfgen_family = NFPROTO_BRIDGE;
	put(m, NFTA_OBJ_TABLE, table, strlen(table) + 1);
	put(m, NFTA_OBJ_TYPE, &type, sizeof(type));
	if (only)
		put(m, NFTA_OBJ_NAME, only, strlen(only) + 1);
	return send(fd, m, m->nlmsg_len, 0) >= 0;
}

bool counters_read(const char *table, const char *only, const struct ruleset *loaded)
{
	static _Alignas(struct nlmsghdr) char data[1 << 16];
	_cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
	ssize_t len;

	if (fd < 0 || !ask(fd, table, only))
		return false;
	while ((len = read(fd, data, sizeof(data))) > 0) {
		for (struct nlmsghdr *m = (void *)data; len > 0 && NLMSG_OK(m, len);
		     m = NLMSG_NEXT(m, len)) {
			if (m->nlmsg_type == NLMSG_ERROR)
				errno = -((const struct nlmsgerr *)NLMSG_DATA(m))->error;
			if (m->nlmsg_type == NLMSG_ERROR || m->nlmsg_type == NLMSG_DONE)
				return m->nlmsg_type == NLMSG_DONE;
			take(m, loaded);
		}
		if (only)
			return true;
	}
	return false;
}
