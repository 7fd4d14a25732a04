/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/storage/storage_rbd.h"

#include "base/text.h"
#include "cli/storage/ceph_monitors.h"
#include "cli/file.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/storage/storages.h"
#include "proto/message.h"
#include "proto/rbd_source.h"

#include <unistd.h>

#define HELP "hvcluster help storage add"
#define KEY_HINT "ceph auth get client.USER >FILE, or '--key-file -' for standard input"
#define KEYRING_MAX 65536

bool storage_rbd_is_meant(const struct cli *cli)
{
	const struct options *o = &cli->options;

	return storage_kind_has(storage_kind_find(cli->args[1]), NEEDS_KEY) ||
	       storage_at_has(cli->args[1], NEEDS_KEY) || o->monitors || o->pool || o->user ||
	       o->key_file || o->blocklist;
}

static enum hv_rc read_key(struct cli *cli, const char *user, Hv__StorageAdd *add)
{
	const char *path = cli->options.key_file;
	bool is_input = strcmp(path, "-") == 0;
	_cleanup_free_ char *why = NULL;
	char *text = NULL, *key;
	enum hv_rc rc;
	size_t len;

	/* The key itself may have been typed in place of its file, so the word is not repeated. */
	if (!is_input && access(path, F_OK) != 0)
		return cli_fail(cli, HV_IO, KEY_HINT,
				"the file that is named for the key cannot be found");
	rc = is_input && isatty(fileno(cli->in))
		 ? secret_from_stream(cli->in, cli->err.file, "key: ", &text, &why)
		 : file_read(path, cli->in, KEYRING_MAX, &text, &len, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, KEY_HINT, "%s", why);
	key = rbd_key_find(text, user);
	secret_free(text);
	if (!key)
		return cli_fail(cli, HV_BAD_INPUT, KEY_HINT,
				"%s is neither a key of Ceph nor a keyring with client.%s",
				is_input ? "the input" : path, user);
	message_set(&add->key, key);
	secret_free(key);
	return HV_OK;
}

/* Reports the first obstacle, with all hosts that have the same. */
static enum hv_rc check_hosts(struct cli *cli, const Hv__StorageAdd *add)
{
	const struct host_query query = {
	    .kind = HV_QUERY_RBD_CHECK, .request = &add->base, .all = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	_cleanup_free_ char *names = NULL;
	enum hv_rc rc = cli_query(cli, &query, &hosts);
	const char *obstacle = NULL;

	for (const struct host_reply *h = hosts.at; rc == HV_OK && h < hosts.at + hosts.count;
	     h++) {
		_cleanup_free_ char *before = NULL;

		if (h->body || (add->n_hosts && !texts_have(add->hosts, add->n_hosts, h->node)))
			continue;
		if (h->rc != HV_OBSTACLE) {
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s was not checked: %s", h->node,
				   h->text);
		} else if (!obstacle || strcmp(obstacle, h->text) == 0) {
			obstacle = h->text;
			before = names;
			names = hv_xasprintf("%s%s%s", before ? before : "", before ? ", " : "",
					     h->node);
		}
	}
	if (obstacle)
		return cli_fail(cli, HV_REFUSED,
				"fix that, leave hosts out with " OPT("--hosts") ", or " GIVE_OPT(
				    "--skip-host-check"),
				"%s cannot use the pool: %s", names, obstacle);
	return rc;
}

static void warn_of_unchecked_monitors(struct cli *cli, const Hv__StorageAdd *add)
{
	_cleanup_message_ Hv__ControlResponse *r = NULL;

	if (cli_storages(cli, NULL, true, &r) != HV_OK)
		return;
	for (size_t i = 0; i < r->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = r->storage_list->storages[i];

		if (s->vms && strcmp(s->place, add->place) == 0 && rbd_source_valid(s->source) &&
		    strcmp(rbd_source_monitors(s->source), rbd_source_monitors(add->source)) != 0)
			cli_notice(cli, NOTICE_OTHER_CEPH,
				   "if the new monitors are another Ceph's, VMs get its "
				   "disks from now on: compare 'ceph fsid'");
	}
}

static enum hv_rc read_access(struct cli *cli, const char *user, const char *monitors,
			      Hv__StorageAdd *add)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *source = NULL, *list = ceph_monitors_normalize(monitors);
	enum hv_rc rc;

	if (text_starts(user, "client."))
		user += strlen("client.");
	rc = cli_check_name(cli, "user", user);
	if (rc != HV_OK)
		return rc;
	source = hv_xasprintf("%s@%s", user, list);
	message_set(&add->source, source);
	if (!rbd_source_valid(add->source))
		return cli_fail(cli, HV_BAD_INPUT,
				OPT("--monitors") " mon1,192.0.2.7:3300,[2001:db8::7]",
				OPT("--monitors") " takes names or addresses with commas between "
						  "them, in at most %zu bytes",
				HV_PATH_MAX - strlen(user) - 1);
	if (o->blocklist)
		cli_notice(
		    cli, NOTICE_EFFECT,
		    "a fenced host is blocked by its address, which also stops CephFS mounts, "
		    "managers and metadata servers there");
	if (o->key_file)
		rc = read_key(cli, user, add);
	if (rc == HV_OK && o->skip_host_check)
		warn_of_unchecked_monitors(cli, add);
	return rc == HV_OK && !o->skip_host_check ? check_hosts(cli, add) : rc;
}

enum hv_rc storage_rbd_read(struct cli *cli, Hv__StorageAdd *add)
{
	const struct options *o = &cli->options;
	enum hv_rc rc;

	if (strcmp(cli->args[1], "rbd") != 0 || !o->monitors || !o->pool || !o->user ||
	    !o->key_file || o->nfs || o->local)
		return cli_fail(cli, HV_USAGE, HELP, "a Ceph pool is added so: " RBD_ADD_COMMAND,
				"POOL");
	rc = cli_check_name(cli, "pool", o->pool);
	if (rc != HV_OK)
		return rc;
	add->kind = hv_xstrdup(storage_kind_name(STORAGE_KIND_RBD));
	add->blocklist = o->blocklist;
	add->place = hv_xasprintf(HV_RBD "%.*s", (int)strcspn(o->pool, "/"), o->pool);
	return read_access(cli, o->user, o->monitors, add);
}

enum hv_rc storage_rbd_change(struct cli *cli, Hv__StorageAdd *add)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *user = rbd_source_user(add->source);

	if (o->blocklist && o->no_blocklist)
		return cli_fail(
		    cli, HV_USAGE, "one of them",
		    OPT("--blocklist") " and " OPT("--no-blocklist") " exclude each other");
	if (o->user && !o->key_file)
		return cli_fail(cli, HV_USAGE, KEY_HINT,
				OPT("--user") " needs that user's " OPT("--key-file"));
	if (o->blocklist || o->no_blocklist)
		add->blocklist = o->blocklist;
	return read_access(cli, o->user ? o->user : user,
			   o->monitors ? o->monitors : rbd_source_monitors(add->source), add);
}
