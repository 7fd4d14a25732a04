/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the archive's feed (archive/feed.h) with the driver and hypervisord. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/put_aside.h"
#include "clusterd/process/logging.h"
#include "proto/archive.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"

#define LEVEL_OF_LOAD 18 /* an older host would take load for the progress of an operation */

uint64_t clusterd_archive_look(struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);
	uint64_t date_ms =
	    driver_current(d->driver) ? calendar_date_ms(c, driver_now_us(d->driver)) : 0;
	uint64_t wait_ms = archive_feed_look(&d->archive, d->hv, c, driver_self(d->driver),
					     date_ms ? date_ms : wall_ms());

	return mono_us() + wait_ms * HV_US_PER_MS;
}

void clusterd_archive_tell(struct clusterd *d, const Hv__LoadMinute *own)
{
	const struct cluster *c = d->driver ? driver_cluster(d->driver) : NULL;
	Hv__Gossip g = HV__GOSSIP__INIT;

	if (!c || (cluster_feature(c) < LEVEL_OF_LOAD && cluster_level_spoken(c) < LEVEL_OF_LOAD))
		return;
	g.load = message_pack(&own->base);
	driver_gossip(d->driver, &g);
	free(g.load.data);
}

void clusterd_archive_put_aside(const struct clusterd *d)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s/" ARCHIVE_FOLDER, d->options->state_dir);

	if (folder_put_aside(folder, ".former"))
		log_notice("the archive of the former cluster is now in %s.former", folder);
}
