/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_locks.h"

#include "base/clock.h"
#include "hypervisor/xml/live_xml.h"
#include "storage/rbd/host/rbd_keys.h"
#include "storage/rbd/rbd_program.h"
#include "proto/message.h"

#define POLL_MS 50
#define SLOW_POLL_MS 500
#define GIVE_UP_US (2 * HV_US_PER_S) /* before the job's deadline, whose text would not name Ceph */

struct look {
	Hv__RbdImage *image;
	struct program *holder;
};

struct looks {
	struct look *at;
	size_t count;
	bool judged;
	const char *trouble;
};

static void unlock(const Hv__RbdImage *image)
{
	rbd_program_detach(rbd_program_start("unlock", image, RBD_CALL_S));
}

/* Other VMs may have the lock of a shared disk. */
static struct looks *own_images(virConnectPtr v, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml && strstr(xml, "protocol") ? xml : NULL);
	struct looks *looks = hv_xcalloc(1, sizeof(*looks));

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (!disk_is_own(disk) || !disk_image(disk))
			continue;
		looks->at = hv_xrealloc(looks->at, looks->count + 1, sizeof(*looks->at));
		looks->at[looks->count++] = (struct look){.image = rbd_keys_image(v, disk)};
	}
	return looks;
}

static void looks_free(struct looks *looks)
{
	if (!looks)
		return;
	for (size_t i = 0; i < looks->count; i++) {
		message_freep(&looks->at[i].image);
		program_free(looks->at[i].holder);
	}
	free(looks->at);
	free(looks);
}

void rbd_locks_release(void *state)
{
	looks_free(state);
}

static enum job_step wait_for(struct job *j, const Hv__RbdImage *image)
{
	if (mono_us() + GIVE_UP_US >= j->deadline_us)
		return job_finish(j, HV_IO,
				  "Ceph does not answer for image %s/%s: see 'ceph status'",
				  image->pool, image->name);
	return job_wait(j, mono_us() - j->accepted_us < START_SLOW_US ? POLL_MS : SLOW_POLL_MS);
}

/* The holder is named, because by the time of the break the new QEMU may have the lock. */
static void unlock_all(struct looks *looks)
{
	for (size_t i = 0; i < looks->count; i++) {
		const struct look *l = &looks->at[i];

		if (program_error(l->holder)) {
			looks->trouble = rbd_program_error(l->holder);
		} else if (*program_output(l->holder)) {
			message_set(&l->image->holder, program_output(l->holder));
			unlock(l->image);
		}
	}
	looks->judged = true;
}

bool rbd_locks_before_start(struct job *j, virConnectPtr v, void **state, enum job_step *ret_step)
{
	struct looks *looks = *state;

	if (!looks) {
		_cleanup_free_ char *xml = hv_xstrndup((const char *)j->xml, j->xml_len);

		*state = looks = own_images(v, xml);
		for (size_t i = 0; i < looks->count; i++)
			looks->at[i].holder =
			    rbd_program_start("holder", looks->at[i].image, RBD_CALL_S);
	}
	for (size_t i = 0; i < looks->count; i++) {
		struct program *p = looks->at[i].holder;

		if (!program_wait(p, 0))
			*ret_step = wait_for(j, looks->at[i].image);
		else if (rbd_program_rc(p) == HV_BUSY)
			*ret_step = job_finish(j, HV_BUSY, "%s", program_error(p));
		else if (rbd_program_rc(p) == HV_TIMEOUT)
			*ret_step = job_finish(j, HV_IO, "%s", program_error(p));
		else
			continue;
		return false;
	}
	if (!looks->judged)
		unlock_all(looks);
	return true;
}

char *rbd_locks_warning(const void *state)
{
	const struct looks *looks = state;

	if (!looks->trouble)
		return NULL;
	return hv_xasprintf(
	    "the locks of its Ceph images are not known, so a first write may wait 30 s (%s)",
	    looks->trouble);
}

void rbd_locks_after_resume(virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	struct looks *looks = own_images(virDomainGetConnect(d), xml);

	for (size_t i = 0; i < looks->count; i++)
		unlock(looks->at[i].image);
	looks_free(looks);
}
