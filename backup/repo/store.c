/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/store.h"

#include "proto/clock.h"
#include "proto/fail.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MARKER_MAX 65536
#define PAUSE_US 100000

struct activity activity;

static void check(const struct store *s, enum hv_rc rc, const char *why)
{
	if (rc != HV_OK)
		fail(rc, "backup target '%s': %s", s->config->name, why);
	activity.beats++;
}

static void wait_for_bandwidth(struct store *s, size_t len)
{
	uint64_t at_us;

	if (!s->config->bytes_per_s)
		return;
	pthread_mutex_lock(&s->lock);
	at_us = s->next_put_us > mono_us() ? s->next_put_us : mono_us();
	s->next_put_us = at_us += len * HV_US_PER_S / s->config->bytes_per_s;
	pthread_mutex_unlock(&s->lock);
	for (uint64_t now_us; (now_us = mono_us()) < at_us; activity.beats++)
		usleep(at_us - now_us < PAUSE_US ? (useconds_t)(at_us - now_us) : PAUSE_US);
}

void store_put(struct store *s, const char *name, struct bytes data)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	wait_for_bandwidth(s, data.len);
	rc = s->target->kind->put(s->target, name, data, &why);
	if (rc == HV_NO_CAPACITY && s->may_use_reserve) {
		store_remove(s, STORE_RESERVE);
		free(steal_ptr(why));
		rc = s->target->kind->put(s->target, name, data, &why);
	}
	check(s, rc, why);
	s->sent_bytes += data.len;
}

struct bytes store_get(struct store *s, const char *name, uint64_t offset, size_t len)
{
	_cleanup_free_ char *why = NULL;
	struct bytes data = {0};
	enum hv_rc rc = s->target->kind->get(s->target, name, offset, len, &data, &why);

	check(s, rc == HV_NOT_FOUND ? HV_OK : rc, why);
	if (rc == HV_OK && !data.data)
		data.data = hv_xcalloc(1, 1);
	return data;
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

void store_keep_reserve(struct store *s)
{
	_cleanup_bytes_ struct bytes data = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (!s->target->kind->free_bytes)
		return;
	data = store_get(s, STORE_RESERVE, 0, 1);
	if (data.len)
		return;
	bytes_done(&data);
	/* Zeros would take no room where the file system compresses. */
	data = (struct bytes){hv_xcalloc(STORE_RESERVE_BYTES, 1), STORE_RESERVE_BYTES};
	crypto_random(data.data, data.len);
	rc = s->target->kind->put(s->target, STORE_RESERVE, data, &why);
	check(s, rc, why);
}

/* ---- the marker */

static void write_marker(struct store *s)
{
	json_auto_t *marker = NULL;
	_cleanup_free_ char *text = NULL;
	struct keys unused;

	crypto_random(&unused, sizeof(unused));
	marker = json_pack("{si so}", "format", STORE_FORMAT, "key",
			   key_file_make(s->config->password, &unused));
	text = json_dumps(marker, JSON_INDENT(1));
	store_put(s, STORE_MARKER, (struct bytes){(uint8_t *)text, strlen(text)});
	s->created = true;
}

static void check_marker(const struct store *s, struct bytes file)
{
	json_auto_t *marker = json_loadb((char *)file.data, file.len, 0, NULL);
	const Hv__BackupTarget *t = s->config;
	struct keys unused;
	enum hv_rc rc;

	if (member_number(marker, "format") > STORE_FORMAT)
		fail(HV_BAD_INPUT, "%s was made by a later release: upgrade hvcluster",
		     t->location);
	rc = key_file_open(t->password, json_object_get(marker, "key"), &unused);
	if (rc == HV_NOT_PERMITTED)
		fail(rc, "the password is not that of the backups in %s", t->location);
	if (rc != HV_OK)
		fail(rc,
		     "%s/" STORE_MARKER " is damaged: delete it, and add the target again with its "
		     "password",
		     t->location);
}

static _noreturn_ void fail_no_target(const Hv__BackupTarget *config)
{
	fail(HV_NOT_FOUND,
	     "backup target '%s' is not at %s on this host: see that it is mounted or reachable",
	     config->name, config->location);
}

static void find_folder(const Hv__BackupTarget *config, bool create)
{
	if (*config->location != '/' || access(config->location, F_OK) == 0 || errno != ENOENT)
		return;
	if (!create)
		fail_no_target(config);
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
	find_folder(config, create);
	rc = (strncmp(config->location, "s3:", 3) == 0 ? target_open_s3 : target_open_folder)(
	    config, &s->target, &why);
	check(s, rc, why);
	marker = store_get(s, STORE_MARKER, 0, MARKER_MAX);
	if (marker.data)
		check_marker(s, marker);
	else if (create)
		write_marker(s);
	else
		fail_no_target(config);
	return s;
}

void store_close(struct store *s)
{
	s->target->kind->close(s->target);
	free(s);
}
