/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd-volume VERB <RbdImage - all that the cluster does on Ceph. A program of its own, because calls
 * to Ceph hang instead of failing, and because hosts without Ceph need not have its libraries.
 *
 * Each verb can be repeated. The exit status is an enum hv_rc; HV_TIMEOUT means that a guest would
 * hang on this pool, too.
 */
#include "storage/rbd/program/rbd_volume.h"

#include "proto/ids.h"

#include <syslog.h>
#include <unistd.h>

static const struct {
	const char *verb;
	void (*run)(const struct ceph *c);
} verbs[] = {
    {"show", pool_show},   /* writes an object, and prints as `storage-probe --show` does */
    {"probe", pool_show},  /* the same, with errors where the other verbs have them */
    {"check", pool_check}, /* the same, and has the user all rights? */
    {"check-room", pool_check_room}, /* HV_NO_CAPACITY if the pool is down to its reserve */
    {"space", pool_print_space},
    {"check-same", pool_check_same},
    {"get-object", object_get},	  /* prints its version */
    {"date-object", object_date}, /* prints when it was written; 0: it is missing */
    {"put-object", object_put},
    {"remove-object", object_remove},
    {"list-records", record_list},
    {"get-records", record_get},
    {"put-record", record_put},
    {"tidy-record", record_tidy},
    {"witness", object_witness},
    {"read", stream_read},
    {"read-head", stream_read_head},
    {"upload", stream_upload},
    {"stored", stream_list}, /* the space, then "SIZE TIME NAME" of each ISO or disk image */
    {"holder", lock_show},   /* prints who has the lock; HV_BUSY if that client answers */
    {"unlock", lock_break},  /* unless its holder answers */
    {"identify", read_identity},
    {"changes", read_changes},
    {"serve", read_serve},
    {"tidy", snapshot_tidy},
    {"overlay", overlay_create},
    {"overlay-size", overlay_size},
    {"size", image_size},
    {"data", snapshot_show_data},
    {"measure", image_measure}, /* a line "SIZE USED" for each of `names` */
    {"create", image_create},
    {"import", image_import}, /* only for helpers of 0.17.0 that outlive an upgrade */
    {"export", image_export}, /* likewise */
    {"clone", clone_create},  /* makes the image anew, on the snapshot `original` */
    {"check-clonable", clone_check_possible},
    {"clonable", clone_show_possible},
    {"exists", trash_show_exists},
    {"rename", trash_rename},
    {"keep-snapshot", trash_keep_snapshot},
    {"copy-over", copy_over}, /* gives the image the size and data of the one in `names` */
    {"check-no-clones", clone_check_none},
    {"grow", image_grow},
    {"drop-data", image_drop_data},
    {"check-remove", image_check_remove},
    {"remove", image_remove},	     /* with the cluster's own snapshots */
    {"snapshots", snapshot_list},    /* a line "NAME ID SIZE" for each of those, oldest first */
    {"snapshot", snapshot_take},     /* keeps one that has the name */
    {"resnapshot", snapshot_retake}, /* replaces it */
    {"rename-snapshot", snapshot_rename},
    {"unsnapshot", snapshot_delete},
    {"unsaved", snapshot_show_unsaved},
    {"check-unused", lock_check_unused},
    {"survey", survey_parts}, /* "1" or "0" for each snapshot, memory or object in `names` */
    {"store-memory", memory_store},
    {"remove-memory", memory_remove}, /* all such images that begin with the name */
    {"rollback", snapshot_roll_back}, /* HV_BUSY while a living client has the image open */
};

static const char *verb = "";

/* The watch of storages reads only the output, and nobody waits for an unlock. */
void fail_exit(enum hv_rc rc, const char *text)
{
	if (strcmp(verb, "unlock") == 0)
		syslog(LOG_WARNING, "%s", text);
	dprintf(strcmp(verb, "show") == 0 ? STDOUT_FILENO : STDERR_FILENO, "%s\n", text);
	_exit((int)rc);
}

static const Hv__RbdImage *read_request(void)
{
	static uint8_t input[HV_HV_FRAME_MAX];
	const Hv__RbdImage *request =
	    hv__rbd_image__unpack(NULL, fread(input, 1, sizeof(input), stdin), input);

	if (!request || !*request->pool)
		fail(HV_PROTOCOL, "the input names no pool");
	return request;
}

int main(int argc, char **argv)
{
	for (size_t i = 0; argc == 2 && i < ARRAY_SIZE(verbs); i++) {
		struct ceph c = {0};

		if (strcmp(argv[1], verbs[i].verb) != 0)
			continue;
		verb = argv[1];
		c.request = read_request();
		ceph_connect(&c);
		verbs[i].run(&c);
		fflush(stdout);
		_exit(HV_OK); /* an orderly end would wait for calls that were given up */
	}
	fail(HV_USAGE, "rbd-volume is a helper of hypervisord: see 'hvcluster help storage add'");
}
