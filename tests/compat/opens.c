/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * opens DIR DIGESTS: what an earlier release stored of one host opens whole.
 *
 * DIR is a copy of that host's state directory. The events of its history are decided again, and
 * the state after each entry has to have the digest that the file DIGESTS says: every stored field
 * is part of it, and every decision. Then the log is opened, twice, since the first opening brings
 * it into the present format; its snapshot and entries must lead to the same states.
 *
 * opens --record DIR prints that file. It compares with the digests that the release itself wrote in
 * its history. Those of format 1 cover sentences: there --record works only as long as no word has
 * changed.
 */
#include "cli/debug/history.h"
#include "quorum/log_store.h"
#include "resource/brain.h"
#include "resource/state/format1.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ENTRIES_MAX 100000

static uint64_t recorded[ENTRIES_MAX]; /* digest after entry i */
static bool record;
static uint64_t compared;
static struct cluster *c;
static struct action_list actions;

static bool fail(const char *what, uint64_t index)
{
	fprintf(stderr, "entry %" PRIu64 ": %s\n", index, what);
	return false;
}

static bool apply(uint64_t index, const uint8_t *data, size_t len)
{
	Hv__Event *ev = hv__event__unpack(NULL, len, data);

	if (!ev)
		return fail("not readable", index);
	action_list_clear(&actions);
	brain_step(c, index, ev, &actions);
	hv__event__free_unpacked(ev, NULL);
	compared++;
	return cluster_digest(c) == recorded[index] ||
	       (record && format1_digest(c) == recorded[index]) ||
	       fail("this version comes to another state than the release did", index);
}

static bool begin(const struct image *image, uint64_t index)
{
	const char *why = NULL;

	cluster_free(c);
	c = image ? brain_decode(image, &why) : cluster_new();
	return c || fail(why, index);
}

/* ---- the history */

static bool on_item(void *user, const struct history_item *item)
{
	bool *good = user;

	if (item->start) {
		*good = begin(item->state, item->start->index);
		return *good;
	}
	*good = item->entry->entry->index < ENTRIES_MAX;
	if (!*good)
		return fail("more entries than this test holds", item->entry->entry->index);
	if (record)
		recorded[item->entry->entry->index] = item->entry->digest;
	*good = apply(item->entry->entry->index, item->entry->entry->data.data,
		      item->entry->entry->data.len);
	if (record)
		printf("%" PRIu64 " %016" PRIx64 "\n", item->entry->entry->index,
		       cluster_digest(c));
	return *good;
}

static bool replay_history(const char *dir)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/history", dir), *why = NULL;
	bool good = true;
	enum hv_rc rc = history_read(path, on_item, &good, &why);

	if (rc != HV_OK)
		fprintf(stderr, "%s: %s\n", path, why ? why : hv_rc_text(rc));
	return good && rc == HV_OK;
}

/* ---- the log */

static void nothing(void *user, uint64_t write)
{
}

static void failed(void *user, enum hv_rc rc, const char *text)
{
	fprintf(stderr, "the store failed: %s\n", text);
}

static bool replay_boot(const struct rl_boot *boot)
{
	if (!begin(boot->image, boot->base_index))
		return false;
	for (size_t i = 0; i < boot->n_entries; i++) {
		const struct rl_entry *e = &boot->entries[i];

		/* The last ones were stored, and not applied yet. */
		if (recorded[e->index] && !apply(e->index, e->data, e->len))
			return false;
	}
	return true;
}

static bool open_log(const char *dir)
{
	static const struct log_store_ops ops = {nothing, failed};
	qb_loop_t *loop = qb_loop_create();
	struct log_store *store = NULL;
	char *why = NULL;
	bool good = false;

	if (log_store_open(dir, loop, &ops, NULL, &store, &why) != HV_OK)
		fprintf(stderr, "%s: %s\n", dir, why);
	else if (log_store_damage(store))
		fprintf(stderr, "%s: %s\n", dir, log_store_damage(store));
	else
		good = replay_boot(log_store_boot(store));
	log_store_close(store);
	qb_loop_destroy(loop);
	free(why);
	return good;
}

static bool read_digests(const char *path)
{
	FILE *f = fopen(path, "r");
	uint64_t index, digest;

	while (f && fscanf(f, "%" SCNu64 " %" SCNx64, &index, &digest) == 2 && index < ENTRIES_MAX)
		recorded[index] = digest;
	return f && fclose(f) == 0;
}

int main(int argc, char **argv)
{
	const char *dir = argv[1];
	bool good;

	record = argc == 3 && strcmp(argv[1], "--record") == 0;
	if (record)
		dir = argv[2];
	if (argc != 3 || (!record && !read_digests(argv[2]))) {
		fputs("usage: opens DIR DIGESTS | opens --record DIR\n", stderr);
		return 2;
	}
	action_list_init(&actions);
	good = replay_history(dir) && (record || (open_log(dir) && open_log(dir)));
	fprintf(record ? stderr : stdout, "%s: %s, %" PRIu64 " states compared, %zu VMs\n", dir,
		good ? "opens" : "does NOT open", compared, c ? cluster_vm_count(c) : 0);
	action_list_done(&actions);
	cluster_free(c);
	return good && compared ? 0 : 1;
}
