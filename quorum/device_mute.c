/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/device_mute.h"

#include "quorum/corosync_call.h"
#include "quorum/corosync_client.h"
#include "quorum/nodelist.h"

#include <corosync/cmap.h>

#define VOTES "quorum.device.votes"
#define FORMER_VOTES "hvcluster.muted_device.votes"
#define HOSTS_NEEDED "hvcluster.muted_device.hosts_needed"

static cs_error_t mute(cmap_handle_t h, uint32_t device_votes, uint32_t hosts)
{
	const uint32_t majority = (hosts + device_votes) / 2 + 1;
	cs_error_t err = cmap_set_uint32(h, HOSTS_NEEDED, majority);

	if (err == CS_OK)
		err = cmap_set_uint32(h, FORMER_VOTES, device_votes);
	return err == CS_OK ? cmap_set_uint32(h, VOTES, 0) : err;
}

enum hv_rc device_mute(uint32_t device_votes, char **ret_text)
{
	struct nodelist list;
	enum hv_rc rc = nodelist_read(&list, ret_text);
	cmap_handle_t h = 0;
	cs_error_t err;

	if (rc != HV_OK)
		return rc;
	err = COROSYNC_CALL(cmap_initialize(&h));
	if (err == CS_OK) {
		err = COROSYNC_CALL(mute(h, device_votes, (uint32_t)list.n_nodes));
		COROSYNC_CALL(cmap_finalize(h));
	}
	if (err == CS_OK)
		return HV_OK;
	*ret_text = corosync_error_text(err, "take the quorum device's votes out");
	return HV_FAILED;
}

static bool unmute(cmap_handle_t h, uint32_t hosts_in_ring)
{
	uint32_t former, needed, votes;
	cs_error_t err = cmap_get_uint32(h, FORMER_VOTES, &former);

	if (err != CS_OK)
		return err == CS_ERR_NOT_EXIST;
	if (cmap_get_uint32(h, HOSTS_NEEDED, &needed) != CS_OK || hosts_in_ring < needed)
		return false;
	/* A reload of corosync.conf may have given the votes back, or removed the device. */
	err = cmap_get_uint32(h, VOTES, &votes);
	if (err == CS_OK && !votes)
		err = cmap_set_uint32(h, VOTES, former);
	return (err == CS_OK || err == CS_ERR_NOT_EXIST) && cmap_delete(h, FORMER_VOTES) == CS_OK;
}

bool device_unmute(uint32_t hosts_in_ring)
{
	cmap_handle_t h = 0;
	bool done;

	if (COROSYNC_CALL(cmap_initialize(&h)) != CS_OK)
		return false;
	done = COROSYNC_CALL(unmute(h, hosts_in_ring));
	COROSYNC_CALL(cmap_finalize(h));
	return done;
}
