/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/store.h"

#include "backup/repo/loss.h"
#include "base/clock.h"
#include "base/fail.h"
#include "proto/ids.h"
#include "proto/message.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAUSE_US 100000

struct activity activity;
uint32_t store_outage_s;
bool store_opens_patiently;

static void beat(void)
{
	activity.beats++;
}

static void check(const struct store *s, enum hv_rc rc, const char *why)
{
	activity.target_failed |= rc != HV_OK;
	if (rc != HV_OK)
		fail(rc, "backup target '%s': %s%s", s->config->name, why,
		     rc == HV_NO_CAPACITY
			 ? " ('hvcluster backups prune' and 'backups forget' work on a full target)"
			 : "");
	beat();
}

static void wait_for_bandwidth(struct store *s, uint64_t *next_us, uint64_t bytes_per_s, size_t len)
{
	uint64_t at_us;

	if (!bytes_per_s)
		return;
	pthread_mutex_lock(&s->lock);
	at_us = *next_us > mono_us() ? *next_us : mono_us();
	*next_us = at_us += len * HV_US_PER_S / bytes_per_s;
	pthread_mutex_unlock(&s->lock);
	for (uint64_t now_us; (now_us = mono_us()) < at_us; activity.beats++)
		usleep(at_us - now_us < PAUSE_US ? (useconds_t)(at_us - now_us) : PAUSE_US);
}

/* Only new data waits for room: a restore needs its lock, and a prune frees more than it writes. */
static char *lacks_room(struct store *s, const char *name, uint64_t bytes)
{
	if (s->may_use_reserve || !s->target->kind->lacks_room || !strstr(name, "/data/"))
		return NULL;
	return s->target->kind->lacks_room(s->target, bytes);
}

enum hv_rc store_try_put(struct store *s, const char *name, struct bytes data, char **ret_why)
{
	char *lack = lacks_room(s, name, data.len);
	enum hv_rc rc =
	    lack ? HV_NO_CAPACITY : s->target->kind->put(s->target, name, data, ret_why);

	if (lack)
		*ret_why = lack;
	if (rc == HV_NO_CAPACITY && s->may_use_reserve) {
		store_remove(s, STORE_RESERVE);
		free(steal_ptr(*ret_why));
		rc = s->target->kind->put(s->target, name, data, ret_why);
	}
	if (rc == HV_NO_CAPACITY)
		s->full = true;
	return rc;
}

void store_put(struct store *s, const char *name, struct bytes data)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	wait_for_bandwidth(s, &s->next_put_us, s->config->bytes_per_s, data.len);
	rc = store_try_put(s, name, data, &why);
	check(s, rc, why);
	s->sent_bytes += data.len;
}

static bool answers(struct store *s)
{
	_cleanup_bytes_ struct bytes data = {0};
	_cleanup_free_ char *why = NULL;

	return s->target->kind->get(s->target, STORE_MARKER, 0, 1, &data, &why) == HV_OK;
}

static struct bytes fetch(struct store *s, const char *name, uint64_t offset, size_t len)
{
	_cleanup_free_ char *why = NULL;
	struct bytes data = {0};
	enum hv_rc rc = HV_IO;

	/* A soft mount whose server is away gives the same error as a bad sector. */
	for (int try = 0; try < 2 && rc == HV_IO; try++) {
		free(steal_ptr(why));
		rc = s->target->kind->get(s->target, name, offset, len, &data, &why);
		if (rc == HV_IO && !answers(s))
			check(s, rc, why);
	}
	if (rc != HV_OK && rc != HV_NOT_FOUND && rc != HV_IO)
		check(s, rc, why);
	if (rc != HV_NOT_FOUND && !data.data)
		data.data = hv_xcalloc(1, 1);
	return data;
}

struct bytes store_get(struct store *s, const char *name, uint64_t offset, size_t len)
{
	struct bytes data = fetch(s, name, offset, len);

	/* Afterwards, because `len` may be far more than the file has. */
	wait_for_bandwidth(s, &s->next_get_us, s->read_bytes_per_s, data.len);
	beat();
	return data;
}

bool store_has(struct store *s, const char *name)
{
	_cleanup_bytes_ struct bytes file = fetch(s, name, 0, 1);

	return file.data != NULL;
}

void store_list(struct store *s, const char *folder, target_found *found, void *user)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = s->target->kind->list(s->target, folder, found, user, &why);

	check(s, rc, why);
}

void store_list_top(struct store *s, target_found *found, void *user)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = s->target->kind->list_top(s->target, found, user, &why);

	check(s, rc, why);
}

void store_remove(struct store *s, const char *name)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = s->target->kind->remove(s->target, name, &why);

	check(s, rc, why);
}

static enum hv_rc put_reserve(struct store *s, char **ret_why)
{
	_cleanup_bytes_ struct bytes data = store_get(s, STORE_RESERVE, 0, 1);

	if (data.len)
		return HV_OK;
	bytes_done(&data);
	/* Zeros would take no room where the file system compresses. */
	data = (struct bytes){hv_xcalloc(STORE_RESERVE_BYTES, 1), STORE_RESERVE_BYTES};
	crypto_random(data.data, data.len);
	return s->target->kind->put(s->target, STORE_RESERVE, data, ret_why);
}

void store_keep_reserve(struct store *s)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = put_reserve(s, &why);

	s->full = rc == HV_NO_CAPACITY;
	check(s, rc, why);
}

void store_try_reserve(struct store *s)
{
	_cleanup_free_ char *why = NULL;
	struct target *t = s->target;

	/* Other prunes may be living on the last bytes. */
	if (!t->kind->free_bytes || t->kind->free_bytes(t) >= 2ULL * STORE_RESERVE_BYTES)
		(void)put_reserve(s, &why);
}

uint64_t store_leftover_bytes(struct store *s, const char *uuid)
{
	struct target *t = s->target;

	return t->kind->leftover_bytes ? t->kind->leftover_bytes(t, uuid) : 0;
}

/* ---- the marker */

/* Takes `cause`. */
static _noreturn_ void fail_to_open(struct store *s, enum hv_rc rc, char *cause)
{
	_cleanup_free_ char *first = cause, *loss = s->target ? loss_text(s) : NULL;

	fail(rc, "%s%s%s", first, loss ? ". " : "", loss ? loss : "");
}

enum hv_rc store_open_key(const struct store *s, const json_t *file, struct keys *ret_master)
{
	enum hv_rc rc = key_file_open(s->config->password, file, ret_master);

	return rc == HV_NOT_PERMITTED ? key_file_open(s->config->former_password, file, ret_master)
				      : rc;
}

void store_write_marker(struct store *s)
{
	json_auto_t *marker = NULL;
	_cleanup_free_ char *text = NULL, *why = NULL;
	struct keys unused;
	enum hv_rc rc;

	crypto_random(&unused, sizeof(unused));
	marker = json_pack("{si so}", "format", STORE_FORMAT, "key",
			   key_file_make(s->config->password, &unused));
	text = json_dumps(marker, JSON_INDENT(1));
	rc = store_try_put(s, STORE_MARKER, (struct bytes){(uint8_t *)text, strlen(text)}, &why);
	/* After an attack, the bucket is empty and the key may only read. */
	if (rc == HV_FAILED)
		fail_to_open(s, rc, hv_xasprintf("backup target '%s': %s", s->config->name, why));
	check(s, rc, why);
}

static void add_name(const char *name, uint64_t size, void *user)
{
	if (target_name_valid(name))
		MESSAGE_APPEND((struct names *)user, at, hv_xstrdup(name));
}

void names_done(struct names *names)
{
	while (names->n_at)
		free(names->at[--names->n_at]);
	free(names->at);
}

static void add_uuid(const char *name, uint64_t size, void *user)
{
	if (hv_uuid_valid(name))
		add_name(name, size, user);
}

struct names store_repositories(struct store *s)
{
	struct names uuids = {0};

	store_list_top(s, add_uuid, &uuids);
	return uuids;
}

/* Tries the password on the first repository that has a key. HV_NOT_FOUND: none has. */
static enum hv_rc try_repositories(struct store *s)
{
	_cleanup_(names_done) struct names folders = store_repositories(s);
	enum hv_rc rc = HV_NOT_FOUND;

	for (size_t i = 0; i < folders.n_at && rc == HV_NOT_FOUND; i++) {
		_cleanup_free_ char *folder = hv_xasprintf("%s/keys", folders.at[i]);
		_cleanup_(names_done) struct names files = {0};

		store_list(s, folder, add_name, &files);
		for (size_t k = 0; k < files.n_at && rc != HV_OK; k++) {
			_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, files.at[k]);
			_cleanup_bytes_ struct bytes file = store_get(s, path, 0, KEY_FILE_MAX);
			json_auto_t *key = json_loadb((char *)file.data, file.len, 0, NULL);
			struct keys unused;
			enum hv_rc opened = store_open_key(s, key, &unused);

			rc = opened == HV_CORRUPT ? rc : opened;
		}
	}
	return rc;
}

/* A marker that is damaged or lost keeps nobody from the backups: their keys prove the password too. */
static void check_marker(struct store *s, struct bytes file, bool create)
{
	json_auto_t *marker = json_loadb((char *)file.data, file.len, 0, NULL);
	const Hv__BackupTarget *t = s->config;
	struct keys unused;
	enum hv_rc rc, other;

	if (member_number(marker, "format") > STORE_FORMAT)
		fail(HV_BAD_INPUT, "%s was made by a later release: upgrade hvcluster",
		     t->location);
	rc = store_open_key(s, json_object_get(marker, "key"), &unused);
	if (rc == HV_OK)
		return;
	other = try_repositories(s);
	if (other != HV_OK && (rc == HV_NOT_PERMITTED || other == HV_NOT_PERMITTED))
		fail_to_open(s, HV_NOT_PERMITTED,
			     hv_xasprintf("the password is not that of the backups in %s%s",
					  t->location, t->as_of_s ? " at that date" : ""));
	if (!create || rc == HV_NOT_PERMITTED)
		return;
	store_write_marker(s);
	s->created = other == HV_NOT_FOUND;
}

static _noreturn_ void fail_no_target(struct store *s)
{
	const Hv__BackupTarget *t = s->config;
	char date[LOCAL_DATE_MAX];

	if (t->as_of_s)
		fail_to_open(s, HV_NOT_FOUND,
			     hv_xasprintf("%s had no backups at %s, or their versions have expired",
					  t->location, local_date(t->as_of_s, date)));
	fail_to_open(s, HV_NOT_FOUND,
		     hv_xasprintf("backup target '%s' is not at %s on this host: see that it is "
				  "mounted or reachable",
				  t->name, t->location));
}

static void find_folder(struct store *s, bool create)
{
	const Hv__BackupTarget *config = s->config;

	if (*config->location != '/' || access(config->location, F_OK) == 0 || errno != ENOENT)
		return;
	if (!create)
		fail_no_target(s);
	if (mkdir(config->location, 0700) != 0)
		fail_errno("create", config->location);
}

struct store *store_open(const Hv__BackupTarget *config, bool create)
{
	struct store *s = hv_xcalloc(1, sizeof(*s));
	_cleanup_bytes_ struct bytes marker = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	s->config = config;
	pthread_mutex_init(&s->lock, NULL);
	if (!*config->password)
		fail(HV_BAD_INPUT, "backup target '%s' has no password", config->name);
	if (config->as_of_s && *config->location == '/')
		fail(HV_BAD_INPUT, "%s is a folder, which keeps no former versions",
		     config->location);
	create &= !config->as_of_s;
	find_folder(s, create);
	rc = (strncmp(config->location, "s3:", 3) == 0 ? target_open_s3 : target_open_folder)(
	    config, &s->target, &why);
	check(s, rc, why);
	s->target->outage_s = store_opens_patiently ? store_outage_s : 0;
	s->target->moved = beat;
	marker = store_get(s, STORE_MARKER, 0, KEY_FILE_MAX);
	s->target->outage_s = store_outage_s;
	if (marker.data || create)
		check_marker(s, marker, create);
	else if (try_repositories(s) != HV_OK)
		fail_no_target(s);
	return s;
}

void store_close(struct store *s)
{
	s->target->kind->close(s->target);
	free(s);
}
