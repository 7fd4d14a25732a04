/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/turn_bitmap.h"

#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/job/job.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/replicawire.pb-c.h"
#include "proto/text_digest.h"

#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* In the form of a sender's names. A repeated job finds the same one. NULL: the VM has no copy there. */
static char *bitmap_name(const struct job *j)
{
	const Hv__ReplicaDuty *duty = j->rounds;
	const unsigned id_bits = 64 - 4 * RESYNCS_DIGITS;

	if (!duty || !duty->send)
		return NULL;
	return hv_xasprintf(
	    REPLICA_BITMAP_PREFIX "%.8s-%" PRIu64 "-%016" PRIx64, duty->link, duty->term,
	    ((uint64_t)duty->send->resyncs << id_bits) | (j->id % (UINT64_C(1) << id_bits)));
}

static bool is_in_copy(const struct job *j, xmlNodePtr disk)
{
	return disk_is_copied(disk, j->rounds->send->skipped_disks,
			      j->rounds->send->n_skipped_disks);
}

void turn_bitmap_add(const struct job *j, virDomainPtr d)
{
	_cleanup_free_ char *name = bitmap_name(j), *xml = name ? live_xml(d, 0) : NULL;
	_cleanup_doc_ xmlDocPtr doc = xml ? tree_read(xml) : NULL;
	json_auto_t *nodes = doc ? bitmap_nodes(d) : NULL;

	TREE_NAMED (disk, doc ? tree_section(doc, "devices") : NULL, "disk") {
		const json_t *node = bitmap_node_of_layer(nodes, disk);

		if (node && is_in_copy(j, disk) && !bitmap_find(node, name))
			bitmap_add_to_node(d, node, name, BITMAP_GRAIN);
	}
}

/* ---- the mark is a symbolic link, which is made in one step */

static char *mark_path(const char *disk, const char *run_dir)
{
	_cleanup_free_ char *digest = text_digest(disk);

	return hv_xasprintf("%s/replica/%s.left", run_dir, digest);
}

static char *mark_text(const char *disk, const char *bitmap)
{
	struct stat st;

	if (stat(disk, &st) != 0)
		return NULL;
	return hv_xasprintf("%ju %jd %jd.%09ld %s", (uintmax_t)st.st_ino, (intmax_t)st.st_size,
			    (intmax_t)st.st_mtim.tv_sec, st.st_mtim.tv_nsec, bitmap);
}

void turn_bitmap_mark(const struct job *j, const char *run_dir)
{
	_cleanup_free_ char *name = bitmap_name(j), *xml = hv_xstrndup((char *)j->xml, j->xml_len);
	_cleanup_doc_ xmlDocPtr doc = name ? tree_read(xml) : NULL;

	TREE_NAMED (disk, doc ? tree_section(doc, "devices") : NULL, "disk") {
		_cleanup_free_ char *path = mark_path(device_source(disk), run_dir);
		_cleanup_free_ char *text =
		    is_in_copy(j, disk) ? mark_text(device_source(disk), name) : NULL;

		if (!text)
			continue;
		unlink(path);
		if (symlink(text, path) != 0)
			qb_log(LOG_WARNING, "cannot create %s: %s", path, strerror(errno));
	}
}

void turn_bitmap_restore(const char *disk, const char *run_dir)
{
	_cleanup_free_ char *path = mark_path(disk, run_dir), *stamp = mark_text(disk, "");
	char text[HV_TEXT_MAX] = "";

	if (stamp && readlink(path, text, sizeof(text) - 1) > 0 &&
	    strncmp(text, stamp, strlen(stamp)) == 0) {
		bitmaps_remove_of_image(disk, REPLICA_BITMAP_PREFIX);
		bitmap_add_to_image(disk, text + strlen(stamp), BITMAP_GRAIN);
	}
	unlink(path);
}
