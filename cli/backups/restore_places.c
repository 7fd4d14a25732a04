/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storages of a restore's disks. The host chooses among them: hypervisor/vm_backup/restore_places.c. */
#include "cli/backups/restore.h"

#include "base/clock.h"
#include "cli/storage/storages.h"
#include "cli/vm/new_vm.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"
#include "cli/parse/values.h"

#define BANDWIDTH_MIN (64 << 10)
#define PLACE_HINT OPT("--place") " vdb=STORAGE" COMMA_OR OPT("--place") " vdb=/srv/big"

void restore_shared_done(struct restore_shared *s)
{
	response_freep(&s->storages);
	message_freep(&s->places);
	restore_sites_done(&s->sites);
}

static enum hv_rc read_bandwidth(struct cli *cli, uint64_t *ret)
{
	*ret = value_bytes(cli->options.bandwidth);
	if (*ret && *ret < BANDWIDTH_MIN)
		return cli_fail(cli, HV_BAD_INPUT, OPT("--bandwidth") " 50M, or 0 for no limit",
				OPT("--bandwidth") ": the least is 64K");
	if (*ret && cli->options.instant)
		return cli_fail(cli, HV_USAGE, "one of them",
				OPT("--bandwidth") " does not go with " OPT(
				    "--instant") ": it would slow the guest's own reads");
	return HV_OK;
}

/* A word without a slash is a storage's name, and means what it means after --storage. */
static enum hv_rc read_place(struct cli *cli, const char *word, char **field)
{
	_cleanup_message_ Hv__VmSpec *spec = NULL;
	const struct options typed = cli->options;
	enum hv_rc rc;

	if (strchr(word, '/') || *word == '.')
		return new_vm_path(cli, word, field);
	spec = MESSAGE_NEW(vm_spec);
	cli->options.new_storage = word;
	cli->options.folder = NULL;
	rc = new_vm_storage(cli, spec);
	cli->options = typed;
	message_set(field, *spec->rbd_place ? spec->rbd_place : spec->parent_folder);
	return rc;
}

static enum hv_rc read_told(struct cli *cli, const char *word, Hv__RestorePlaces *places)
{
	const char *is = strchr(word, '=');
	Hv__ToldPlace *told = MESSAGE_NEW(told_place);

	MESSAGE_APPEND(places, told, told);
	told->disk = hv_xstrndup(word, strcspn(word, "="));
	if (!is || !is[1] || !hv_name_valid(told->disk))
		return cli_fail(cli, HV_BAD_INPUT, PLACE_HINT,
				OPT("--place") ": " SUBJECT_CUT(80) " is not DISK=STORAGE", word);
	for (size_t i = 0; i + 1 < places->n_told; i++)
		if (strcmp(places->told[i]->disk, told->disk) == 0)
			return cli_fail(cli, HV_USAGE, "one of them",
					OPT("--place") " names disk %s twice", told->disk);
	return read_place(cli, is + 1, &told->place);
}

enum hv_rc restore_read_options(struct cli *cli, struct restore_shared *s)
{
	const struct options *o = &cli->options;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = read_bandwidth(cli, &s->bytes_per_s);

	if (rc == HV_OK && (o->places.count || s->bytes_per_s))
		rc = lookup_gate(cli, GATE_RESTORE_PLACES);
	if (rc == HV_OK)
		rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &r);
	if (rc == HV_OK)
		rc = cli_storages(cli, NULL, false, &s->storages);
	s->storages_ms = mono_ms();
	if (rc != HV_OK || r->status->feature < gate_level(GATE_RESTORE_PLACES))
		return rc;
	s->places = MESSAGE_NEW(restore_places);
	s->places->keeps = !o->folder && !o->new_storage;
	for (size_t i = 0; rc == HV_OK && i < o->places.count; i++)
		rc = read_told(cli, o->places.items[i], s->places);
	return rc;
}

/*
 * A disk of the cluster stays on its storage while any host has that. A new VM would be refused unless
 * all hosts share it, and is better off in the place for new VMs.
 */
static bool is_usable(const struct options *o, const Hv__StorageItem *s)
{
	size_t with = 0, without = 0;

	for (size_t i = 0; i < s->n_hosts; i++) {
		const char *state = s->hosts[i]->state;

		if (s->hosts[i]->usable || strcmp(state, "waiting") == 0)
			with++;
		else if (strcmp(state, "offline") != 0 && strcmp(state, "excluded") != 0)
			without++;
	}
	if (o->replace || o->force)
		return with;
	return with && !without &&
	       (s->shared || with == 1 || !storage_kind_has(storage_kind_find(s->kind), CAN_SHARE));
}

void restore_offer_storages(struct cli *cli, const struct restore_shared *s)
{
	while (s->places && s->places->n_storages)
		message_freep(&s->places->storages[--s->places->n_storages]);
	for (size_t i = 0; s->places && i < s->storages->storage_list->n_storages; i++) {
		const Hv__StorageItem *item = s->storages->storage_list->storages[i];
		Hv__RestoreStorage *offered;

		if (!storage_at_has(item->place, CAN_FOLDERS))
			continue;
		offered = MESSAGE_NEW(restore_storage);
		offered->name = hv_xstrdup(item->name);
		offered->place = hv_xstrdup(item->place);
		offered->usable = is_usable(&cli->options, item);
		offered->size_bytes = item->size_bytes;
		offered->free_bytes = item->free_bytes + item->trash_bytes;
		MESSAGE_APPEND(s->places, storages, offered);
	}
}

void restore_name_storages(const struct restore_shared *s, Hv__BackupPlan *answer)
{
	for (size_t i = 0; i < answer->n_disks; i++) {
		const Hv__StorageListResponse *list = s->storages->storage_list;
		const Hv__StorageItem *inner = INNERMOST_ITEM(
		    answer->disks[i]->source, list->storages, list->n_storages, place);

		message_set(&answer->disks[i]->storage, inner ? inner->name : "");
	}
}
