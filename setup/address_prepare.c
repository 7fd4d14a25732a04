/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address-prepare OLD NEW - gets this host ready for live migrations at its new address.
 *
 * corosync-control runs it in the first phase of `hvcluster host set`. On failure it prints the
 * cause and the remedy, and exits with 1.
 */
#include "pki/conf.h"
#include "pki/nodes.h"
#include "pki/pki.h"
#include "setup/command.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Each step returns NULL, or a message that the caller frees. */

static char *check_libvirt_conf(const char *old)
{
	static const char *const keys[][2] = {{CONF_LIBVIRTD, "listen_addr"},
					      {CONF_QEMU, "migration_host"},
					      {CONF_QEMU, "migration_address"}};
	char value[256];

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (conf_word("", keys[i][0], keys[i][1], value, sizeof(value)) &&
		    strcmp(value, old) == 0)
			return hv_xasprintf(
			    "%s in %s is the old address: remove that line and restart libvirtd",
			    keys[i][1], keys[i][0]);
	return NULL;
}

/* A restart would abort migrations in progress, so it is the second choice. */
static char *reload_certificate(void)
{
	_cleanup_free_ char *ignored = NULL;
	char *why = NULL;

	if (command_run(ARGV("virt-admin", "server-update-tls", "libvirtd"), &ignored) != HV_OK)
		command_run(ARGV("systemctl", "try-restart", "libvirtd.service"), &why);
	return why;
}

static char *update_certificate(const char *address)
{
	_cleanup_free_ char *why = NULL;
	char name[HV_NAME_MAX + 1];
	struct pki_uses uses;

	pki_uses_find("", &uses);
	if (access(uses.at[PKI_LIBVIRT_SERVER].cert, F_OK) != 0)
		return NULL; /* migrations are not encrypted */
	if (pki_add_name(PKI_DIR, "", address, &why) == HV_OK)
		return reload_certificate();
	pki_self_name("", name);
	return hv_xasprintf("its certificate lacks the address: run 'hvcluster pki issue %s %s' "
			    "where the CA is, then 'hvcluster pki install' on %s (%s)",
			    name, address, name, why);
}

int main(int argc, char **argv)
{
	_cleanup_free_ char *why = NULL;

	if (argc != 3) {
		fputs("usage: address-prepare OLD NEW\n", stderr);
		return 2;
	}
	if (!pki_address_is_own(argv[2]))
		why = hv_xasprintf(
		    "no interface has %s: add it, and keep %s until the change is done", argv[2],
		    argv[1]);
	if (!why)
		why = check_libvirt_conf(argv[1]);
	if (!why)
		why = update_certificate(argv[2]);
	if (why)
		fprintf(stderr, "%s\n", why);
	return why ? 1 : 0;
}
