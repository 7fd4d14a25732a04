/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/restore_replica.h"

#include "proto/child.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#define SEARCH_MS 10000
#define FILES_MAX 64 /* a copy's state lies beside the first disk */

/* The path of the copy's state if it lay beside the XML's next file. NULL: there is no more. */
static char *next_state_path(const char **xml, const char *uuid)
{
	while ((*xml = strstr(*xml, "file="))) {
		const char *quote = *xml += strlen("file=");
		const char *end = *quote && quote[1] == '/' ? strchr(quote + 1, *quote) : NULL;
		const char *slash = end ? memrchr(quote, '/', (size_t)(end - quote)) : NULL;

		if (slash)
			return hv_xasprintf("%.*s/%s.replica", (int)(slash - quote - 1), quote + 1,
					    uuid);
	}
	return NULL;
}

/* A keeper rewrites that file with each round. find(1) looks, because the storage may hang. */
char *restore_find_copy(void *user, const Hv__VmAdd *add, uint64_t since_wall_ms)
{
	static const struct child_files quiet = {.in = CHILD_NOTHING, .err = CHILD_NOTHING};
	_cleanup_free_ char *since = hv_xasprintf("@%" PRIu64, since_wall_ms / 1000);
	const char *const test[] = {"-maxdepth", "0", "-newermt", since, "-print", "-quit", NULL};
	const char *argv[1 + FILES_MAX + ARRAY_SIZE(test)] = {"find"}, *xml = add->xml;
	struct copy_search *search = user;
	char found[PATH_MAX] = "";
	size_t n = 1;

	while (!search->failed && n <= FILES_MAX && (argv[n] = next_state_path(&xml, add->uuid)))
		n++;
	memcpy(argv + n, test, sizeof(test));
	if (n > 1 && child_ask_with(argv, &quiet, SEARCH_MS, found, sizeof(found)) < 0) {
		search->failed = true;
		cli_note(
		    search->cli,
		    "warning: the storage of VM %s cannot be searched, so it is not known whether "
		    "this VM or a later one was handed over to another site after the backup",
		    add->name);
	}
	if (!search->met_ceph &&
	    (strstr(add->xml, "protocol='rbd'") || strstr(add->xml, "protocol=\"rbd\""))) {
		search->met_ceph = true;
		cli_note(search->cli,
			 "warning: of VMs on Ceph, such as %s, it is not known whether they were "
			 "handed over to another site after the backup: if so, do not start them",
			 add->name);
	}
	while (--n)
		free((char *)argv[n]);
	return *found == '/' ? hv_xstrndup(found, strcspn(found, "\n")) : NULL;
}

void restore_name_sites(struct cli *cli, const Hv__Backup *b, const struct cluster *c)
{
	for (size_t i = 0; i < b->n_sites; i++)
		if (!site_is_paired(cluster_peer_site(c, b->sites[i])))
			cli_note(
			    cli,
			    "warning: the pairing with site %s is not restored, and NOTHING is "
			    "replicated with it. Start no VM that its 'hvcluster vm list' shows "
			    "as running. To pair again: there 'hvcluster site remove NAME --force' "
			    "and 'hvcluster site token', here 'hvcluster site pair TOKEN --as %s'",
			    b->sites[i], b->sites[i]);
}
