/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/nic_guards.h"

#include "resource/state/record.h"

bool nic_mac_read(const char *text, char ret[NIC_MAC_LEN + 1])
{
	for (size_t i = 0; i < NIC_MAC_LEN; i++) {
		if (!text[i] || !strchr(i % 3 == 2 ? ":" : "0123456789abcdefABCDEF", text[i]))
			return false;
		ret[i] = (char)(text[i] | ' '); /* digits and colons have this bit already */
	}
	ret[NIC_MAC_LEN] = '\0';
	return true;
}

const struct nic_guard *nic_guards_get(const struct nic_guards *all, const char *mac)
{
	char small[NIC_MAC_LEN + 1];

	for (size_t i = 0; i < all->count && nic_mac_read(mac, small); i++)
		if (strcmp(all->at[i].mac, small) == 0)
			return &all->at[i];
	return &all->other;
}

/* NULL: the MAC address is malformed. */
static struct nic_guard *entry_make(struct nic_guards *all, const char *mac)
{
	struct nic_guard *entry = (struct nic_guard *)nic_guards_get(all, mac);
	struct nic_guard fresh = {.guards = all->other.guards};

	if (strlen(mac) != NIC_MAC_LEN || !nic_mac_read(mac, fresh.mac))
		return NULL;
	if (entry == &all->other) {
		entry = record_list_insert(&all->at, &all->count, sizeof(*entry), all->count);
		*entry = fresh;
	}
	return entry;
}

static char *set_guard(struct nic_guard *entry, const char *text)
{
	entry->own = strcmp(text, NIC_GUARD_OF_VM) != 0;
	if (!entry->own || firewall_guards_read(text, &entry->guards))
		return NULL;
	return hv_xasprintf("guard: '%.64s' is not " GUARDS_FORM, text);
}

static char *set_addresses(struct nic_guard *entry, const char *text)
{
	name_list_done(&entry->addresses);
	entry->addresses = name_list_read(text);
	if (entry->addresses.count > FIREWALL_ADDRESSES_MAX)
		return hv_xasprintf("addresses: a NIC has at most %d, but each may be a network",
				    FIREWALL_ADDRESSES_MAX);
	for (size_t i = 0; i < entry->addresses.count; i++) {
		struct ip_address address;
		unsigned prefix;
		_cleanup_free_ char *fault =
		    firewall_subnet_read(entry->addresses.at[i], &address, &prefix);

		if (fault)
			return hv_xasprintf("addresses: %s", fault);
	}
	return NULL;
}

static bool read_entries(const char *text, struct nic_guards *all)
{
	struct nic_guard *entry = NULL;

	while (*(text += strspn(text, "; "))) {
		_cleanup_free_ char *word = hv_xstrndup(text, strcspn(text, "; ")), *fault = NULL;

		if (entry && !entry->own && text_starts(word, "guard="))
			fault = set_guard(entry, text_after(word, "guard="));
		else if (entry && text_starts(word, "addresses="))
			fault = set_addresses(entry, text_after(word, "addresses="));
		else
			entry = entry_make(all, word);
		if (fault || !entry)
			return false;
		text += strlen(word);
	}
	return true;
}

static void add_addresses(struct nic_guard *to, const struct nic_guard *from)
{
	for (size_t i = 0;
	     i < from->addresses.count && to->addresses.count < FIREWALL_ADDRESSES_MAX; i++)
		name_list_add(&to->addresses, from->addresses.at[i]);
}

bool nic_guards_read(const struct vm_firewall *f, struct nic_guards *ret)
{
	*ret = (struct nic_guards){0};
	if (f->guard && !firewall_guards_read(f->guard, &ret->other.guards))
		return false;
	if (!f->nics || strcmp(f->nics, "none") == 0)
		return true;
	if (strlen(f->nics) > FIREWALL_TEXT_MAX || !read_entries(f->nics, ret))
		return false;
	for (size_t i = 0; i < ret->count; i++) {
		ret->other.own |= (ret->at[i].guards & ~ret->other.guards) != 0;
		ret->other.guards |= ret->at[i].guards;
		add_addresses(&ret->other, &ret->at[i]);
	}
	return true;
}

bool nic_guards_differ(const struct nic_guards *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->at[i].guards != all->other.guards ||
		    !all->at[i].addresses.count != !all->other.addresses.count)
			return true;
	return false;
}

char *nic_guards_text(const struct nic_guards *all)
{
	_cleanup_buffer_ struct buffer text = {0};

	for (size_t i = 0; i < all->count; i++) {
		_cleanup_free_ char *guards = firewall_guards_text(all->at[i].guards);
		_cleanup_free_ char *addresses = name_list_text(&all->at[i].addresses);

		buffer_join(&text, "; ", "%s", all->at[i].mac);
		if (all->at[i].own)
			buffer_printf(&text, " guard=%s", guards);
		if (addresses)
			buffer_printf(&text, " addresses=%s", addresses);
	}
	return text.len && strchr(text.data, '=') ? buffer_take(&text) : NULL;
}

/* Each present NIC gets an entry with what it has now, and the entries of removed NICs go. */
char *nic_guards_change(struct vm_firewall *f, const Hv__NicGuard *cmd)
{
	_cleanup_nic_guards_ struct nic_guards before = {0};
	_cleanup_nic_guards_ struct nic_guards after = {0};
	_cleanup_free_ char *text = NULL;
	struct nic_guard *entry;
	char *fault = NULL;

	nic_guards_read(f, &before);
	for (size_t i = 0; i < cmd->n_macs; i++) {
		const struct nic_guard *was = nic_guards_get(&before, cmd->macs[i]);

		entry = entry_make(&after, cmd->macs[i]);
		if (!entry)
			continue;
		entry->own = was->own;
		entry->guards = was->guards;
		add_addresses(entry, was);
	}
	entry = entry_make(&after, cmd->nic);
	if (!entry)
		return hv_xstrdup(
		    "the NIC has no fixed MAC address, so only the VM's guard applies to it");
	if (*cmd->guard)
		fault = set_guard(entry, cmd->guard);
	if (!fault && *cmd->addresses)
		fault = set_addresses(entry, cmd->addresses);
	if (fault)
		return fault;
	text = nic_guards_text(&after);
	if (text && strlen(text) > FIREWALL_TEXT_MAX)
		return hv_xasprintf(
		    "the guards and addresses of a VM's NICs have at most %d characters together",
		    FIREWALL_TEXT_MAX);
	free(f->nics);
	f->nics = steal_ptr(text);
	return NULL;
}

void nic_guards_done(struct nic_guards *all)
{
	while (all->count)
		name_list_done(&all->at[--all->count].addresses);
	free(steal_ptr(all->at));
	name_list_done(&all->other.addresses);
}
