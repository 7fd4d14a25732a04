/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/config_backup/restore_replica.h"

#include "base/child.h"
#include "base/xml_text.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/rbd/pools.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define SEARCH_MS 10000
#define CEPH_S 8     /* for each call, below SEARCH_MS */
#define FILES_MAX 64 /* a copy's state lies beside the first disk */

char *restore_next_folder(const char **xml)
{
	for (char *file; (file = xml_text_next(xml, "file")); free(file)) {
		if (*file != '/')
			continue;
		*strrchr(file, '/') = '\0';
		return file;
	}
	return NULL;
}

/* The path of the copy's state if it lay beside the XML's next file. NULL: there is no more. */
static char *next_state_path(const char **xml, const char *uuid)
{
	_cleanup_free_ char *folder = restore_next_folder(xml);

	return folder ? hv_xasprintf("%s/%s.replica", folder, uuid) : NULL;
}

/* A keeper rewrites that file with each round. find(1) looks, because the storage may hang. */
static char *find_in_folders(struct copy_search *search, const Hv__VmAdd *add, bool *unknown)
{
	_cleanup_free_ char *since = hv_xasprintf("@%" PRIu64, search->backup->wall_ms / 1000);
	const char *const test[] = {"-maxdepth", "0", "-newermt", since, "-print", "-quit", NULL};
	const char *argv[1 + FILES_MAX + ARRAY_SIZE(test)] = {"find"}, *xml = add->xml;
	const struct child_spec find = {
	    .argv = argv, .in = CHILD_NOTHING, .err = CHILD_NOTHING, .timeout_ms = SEARCH_MS};
	char found[PATH_MAX] = "";
	size_t n = 1;

	while (n <= FILES_MAX && (argv[n] = next_state_path(&xml, add->uuid)))
		n++;
	memcpy(argv + n, test, sizeof(test));
	if (n > 1 && !search->folders_fail)
		search->folders_fail = child_ask_with(&find, found, sizeof(found)) < 0;
	*unknown |= n > 1 && search->folders_fail;
	while (--n)
		free((char *)argv[n]);
	return *found == '/' ? hv_xstrndup(found, strcspn(found, "\n")) : NULL;
}

/* "POOL/IMAGE" of the XML's next disk on Ceph. Malloc'ed; NULL: there is no more. */
static char *next_image(const char **xml)
{
	while ((*xml = strstr(*xml, "<source"))) {
		_cleanup_free_ char *tag = hv_xstrndup(*xml, strcspn(*xml, ">"));
		const char *name = strstr(tag, "name");

		*xml += strlen(tag);
		name = name ? strpbrk(name, "'\"") : NULL;
		if (name && (strstr(tag, "'rbd'") || strstr(tag, "\"rbd\"")))
			return hv_xstrndup(name + 1,
					   (size_t)(strchrnul(name + 1, *name) - name - 1));
	}
	return NULL;
}

Hv__RbdImage *restore_way_to(const Hv__Backup *b, const char *place)
{
	Hv__RbdImage *pool = rbd_pools_find(place);

	for (size_t i = 0; !pool && i < b->n_commands; i++) {
		const Hv__Command *cmd = b->commands[i];

		if (cmd->body_case == HV__COMMAND__BODY_STORAGE_ADD &&
		    strcmp(cmd->storage_add->place, place) == 0)
			pool = rbd_pool_new(place, cmd->storage_add->source, cmd->storage_add->key);
	}
	return pool;
}

static bool ask_date(const Hv__RbdImage *object, uint64_t *ret_s)
{
	const char *const argv[] = {RBD_PROGRAM_LINK, "date-object", NULL};
	const struct child_spec spec = {.argv = argv,
					.timeout_ms = SEARCH_MS,
					.in = rbd_request_file(object),
					.err = CHILD_NOTHING};
	char date[32] = "";
	int status;

	if (spec.in < 0)
		return false;
	status = child_ask_with(&spec, date, sizeof(date));
	close(spec.in);
	*ret_s = strtoull(date, NULL, 10);
	return status == 0;
}

static char *find_in_pool(struct copy_search *search, const char *image, const char *uuid,
			  bool *unknown)
{
	_cleanup_free_ char *place = volume_name_place(image);
	_cleanup_message_ Hv__RbdImage *object = restore_way_to(search->backup, place);
	const char *slash = strchr(image, '/');
	_cleanup_free_ char *name = slash ? hv_xasprintf("%s/%s.replica", slash + 1, uuid) : NULL;
	uint64_t written_s = 0;

	if (search->pools_fail || !object || !name || strchr(name, '&')) {
		*unknown = true;
		return NULL;
	}
	message_set(&object->name, name);
	object->timeout_s = CEPH_S;
	if (!ask_date(object, &written_s))
		*unknown = search->pools_fail = true;
	if (!written_s || written_s < search->backup->wall_ms / 1000)
		return NULL;
	return hv_xasprintf("its state with 'rados -p %s rm hvcluster/%s'", object->pool, name);
}

char *restore_find_copy(void *user, const Hv__VmAdd *add, bool *unknown)
{
	char *found = find_in_folders(user, add, unknown);
	const char *xml = add->xml;

	for (char *image; !found && (image = next_image(&xml)); free(image))
		found = find_in_pool(user, image, add->uuid, unknown);
	return found;
}

#define THEIR_VMS QUOTED_CMD("hvcluster vm list")
#define UNPAIR QUOTED_CMD("hvcluster site remove NAME --force")
#define NEW_TOKEN QUOTED_CMD("hvcluster site token")
#define PAIR QUOTED_CMD("hvcluster site pair TOKEN --as %s")

void restore_name_sites(struct cli *cli, const Hv__Backup *b, const struct cluster *c)
{
	for (size_t i = 0; i < b->n_sites; i++)
		if (!site_is_paired(cluster_peer_site(c, b->sites[i])))
			cli_notice(cli, NOTICE_RUNS_TWICE,
				   "the pairing with site %s is not restored, and NOTHING is "
				   "replicated with it. Start no VM that its " THEIR_VMS
				   " shows as running. To pair again: there " UNPAIR
				   " and " NEW_TOKEN ", here " PAIR,
				   b->sites[i], b->sites[i]);
}
