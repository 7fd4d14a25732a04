/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an administrator asks for. Each call can be repeated after a crash. */
#include "storage/lvm/server/admin.h"

#include "storage/lvm/luns.h"

#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/random.h>

#define OWN_PART 64 /* of the first LUN, for the catalog */
#define OWN_MAX_BYTES (4 * HV_GIB)

bool admin_status(Hv__LunReply *reply)
{
	_cleanup_catalog_ struct catalog *c = members_check(NULL) ? catalog_get() : NULL;
	_cleanup_free_ char *damage = lvm_damage();

	if (!c || !members_check(c->t))
		return false;
	if (!server.is_copy)
		members_note_protection();
	for (size_t lun = 0; lun < c->t->n_luns; lun++) {
		Hv__LunPart *part = MESSAGE_NEW(lun_part);

		part->wwid = hv_xstrdup(lun ? c->t->luns[lun]->wwid : server.wwid);
		part->bytes = LUN_DATA_AT + c->t->luns[lun]->extents * LUN_EXTENT_BYTES;
		MESSAGE_APPEND(reply, luns, part);
	}
	reply->size_bytes = table_bytes(c->t);
	reply->free_bytes = table_free_bytes(c->t);
	reply->trash_bytes = table_space(c->t).trash_bytes;
	if (damage)
		message_set(&reply->damage, damage);
	reply->volumes = (uint32_t)c->t->n_volumes;
	return true;
}

/* ---- one LUN */

bool has_nothing_foreign(const char *wwid, const char *group, size_t lun)
{
	_cleanup_free_ char *device = NULL, *found = NULL, *uuid = survey_uuid(group, lun);
	_cleanup_close_ int fd = member_open(wwid, &device);

	if (fd < 0)
		return false;
	ioctl(fd, BLKFLSBUF); /* wipefs reads through the cache */
	found = request_run((const char *const[]){"wipefs", "--no-act", "--noheadings",
						  "--output=OFFSET,TYPE,UUID", device, NULL});
	for (char *rest = found, *line; (line = strsep(&rest, "\n"));)
		/* Further on lies the data of guests. */
		if (*line && strtoull(line, &line, 16) < LUN_DATA_AT && !strstr(line, uuid))
			return refuse(EMEDIUMTYPE,
				      "LUN %s has a foreign signature (%s), and is left alone",
				      wwid, line + strspn(line, " "));
	return found != NULL;
}

bool write_label(const char *wwid, const char *group, size_t lun, bool unfinished)
{
	_cleanup_close_ int fd = member_open(wwid, NULL);
	Hv__LunLabel label = HV__LUN_LABEL__INIT;

	label.storage = (char *)server.name;
	label.group = (char *)group;
	label.index = (uint32_t)lun;
	label.unfinished = unfinished;
	return fd >= 0 &&
	       (lun_label_write(fd, &label) || refuse(EIO, "LUN %s cannot be written: %m", wwid));
}

void found_done(struct found *f)
{
	message_freep(&f->label);
	free(f->device);
}

bool examine(const char *wwid, struct found *ret)
{
	_cleanup_close_ int fd = member_open(wwid, &ret->device);

	if (fd < 0)
		return false;
	ret->label = lun_label_read(fd);
	if ((!ret->label && errno != ENODATA) || ioctl(fd, BLKGETSIZE64, &ret->bytes) != 0 ||
	    ioctl(fd, BLKSSZGET, &ret->sector_bytes) != 0)
		return refuse(EIO, "LUN %s cannot be read: %m", wwid);
	return true;
}

/* A blank LUN, or one whose formatting for this storage was interrupted. */
static bool is_free(const char *wwid, const struct found *f)
{
	_cleanup_free_ char *why = NULL;

	if (f->bytes < LUN_MIN_BYTES)
		return refuse(EMEDIUMTYPE, "LUN %s has %s, and needs at least %s", wwid,
			      HV_SIZE_TEXT(f->bytes), HV_SIZE_TEXT(LUN_MIN_BYTES));
	if (f->label && f->label->unfinished && strcmp(f->label->storage, server.name) == 0 &&
	    group_valid(f->label->group))
		return has_nothing_foreign(wwid, f->label->group, f->label->index);
	why = f->label ? hv_xasprintf("it belongs to a storage named %.64s", f->label->storage)
		       : lun_obstacle(f->device);
	return !why || refuse(EMEDIUMTYPE, "LUN %s is not formatted, because %s", wwid, why);
}

bool write_lvm_header(const Hv__LunMember *m, size_t len)
{
	_cleanup_close_ int fd = member_open(m->wwid, NULL);
	_cleanup_free_ void *blocks = blocks_new(HV_MIB);

	if (len)
		memcpy(blocks, m->lvm_header.data, len);
	return fd >= 0 && ((pwrite(fd, blocks, HV_MIB, 0) == HV_MIB && fdatasync(fd) == 0) ||
			   refuse(EIO, "LUN %s cannot be written: %m", m->wwid));
}

/* Keeps the header for a repair: pvcreate refuses a LUN on which guests have devices. */
static bool make_physical_volume(const struct change *c, size_t lun)
{
	Hv__LunMember *m = c->t->luns[lun];
	_cleanup_free_ char *uuid = survey_uuid(c->t->group, lun), *device = NULL;
	_cleanup_close_ int fd = member_open(m->wwid, &device);

	if (fd < 0 || !write_lvm_header(m, 0) ||
	    !LVM(c, "pvcreate", "--yes", "--metadatasize=127m", "--dataalignment=128m", "--uuid",
		 uuid, "--norestorefile", device))
		return false;
	free(m->lvm_header.data);
	m->lvm_header = (ProtobufCBinaryData){LVM_HEADER_BYTES, blocks_new(LVM_HEADER_BYTES)};
	return pread(fd, m->lvm_header.data, roundup(LVM_HEADER_BYTES, LUN_BLOCK), 0) >=
		   LVM_HEADER_BYTES ||
	       refuse(EIO, "LUN %s cannot be read: %m", m->wwid);
}

bool adopt_wwid(Hv__LunCatalog *t)
{
	if (t->n_luns > 1 && strcmp(t->luns[0]->wwid, server.wwid) != 0)
		return refuse(EMEDIUMTYPE,
			      "LUN %s is a copy of %s, and a copy of a storage with several LUNs "
			      "needs their former WWIDs",
			      server.wwid, t->luns[0]->wwid);
	message_set(&t->luns[0]->wwid, server.wwid);
	return true;
}

static void add_member(Hv__LunCatalog *t, const char *wwid)
{
	Hv__LunMember *m = MESSAGE_NEW(lun_member);

	m->wwid = hv_xstrdup(wwid);
	MESSAGE_APPEND(t, luns, m);
}

/* ---- format and take over */

static Hv__LunCatalog *new_table(const struct found *f)
{
	const struct log_facts log = log_facts();
	Hv__LunCatalog *t = MESSAGE_NEW(lun_catalog);
	uint8_t random_bytes[GROUP_LEN / 2 - 1];
	_cleanup_free_ char *digits = NULL;
	Hv__LunEntry *top;

	hv_assert(getrandom(random_bytes, sizeof(random_bytes), 0) == sizeof(random_bytes));
	digits = hex_of(random_bytes, sizeof(random_bytes));
	t->group = f->label ? hv_xstrdup(f->label->group) : hv_xasprintf("hv%s", digits);
	t->cluster = hv_xstrdup(log.cluster);
	t->own_extents = (uint32_t)(MAX(MIN(f->bytes / OWN_PART, OWN_MAX_BYTES), OWN_MIN_BYTES) /
				    LUN_EXTENT_BYTES);
	t->next_number = TOP_FOLDER;
	add_member(t, server.wwid);
	top = table_add_entry(t, 0, "");
	top->mode = S_IFDIR | 0755;
	top->written_ns = wall_ns();
	return t;
}

static bool make_group(struct change *c, const char *device)
{
	_cleanup_free_ char *size = hv_xasprintf("--extents=%u", c->t->own_extents);
	_cleanup_free_ char *first = hv_xasprintf("%s:0+%u", device, c->t->own_extents);

	return write_label(server.wwid, c->t->group, 0, true) && members_check(NULL) &&
	       make_physical_volume(c, 0) &&
	       LVM(c, "vgcreate", "--physicalextentsize=4m", "--setautoactivation=n", c->t->group,
		   device) &&
	       LVM(c, "lvcreate", size, "--name", OWN_NAME, "--activate=n", "--zero=n",
		   "--wipesignatures=n", c->t->group, first) &&
	       member_transfer(NULL, 0, ZEROES, NULL, LUN_WITNESS_BYTES,
			       LUN_WITNESS_AT - LUN_DATA_AT) &&
	       member_transfer(NULL, 0, ZEROES, NULL, BLOBS_AT - DATES_AT, DATES_AT) &&
	       lvm_commit(c);
}

bool admin_format(void)
{
	_cleanup_change_ struct change c = {.locked = lock_take(FOR_WORK)};
	_cleanup_catalog_ struct catalog *present = NULL;
	_cleanup_(found_done) struct found f = {0};

	if (!c.locked || !examine(server.wwid, &f))
		return false;
	if (f.label && !f.label->unfinished)
		return true; /* the status tells whose it is */
	present = f.label ? catalog_read() : NULL;
	if (present && strcmp(present->t->group, f.label->group) == 0)
		return write_label(server.wwid, f.label->group, 0, false);
	if (log_facts().serial)
		return refuse(
		    EUCLEAN,
		    "storage %s has had data, so LUN %s is not formatted again: " REPAIR_ADVICE,
		    server.name, server.wwid);
	if (!is_free(server.wwid, &f))
		return false;
	c.t = new_table(&f);
	return make_group(&c, f.device) && write_label(server.wwid, c.t->group, 0, false);
}

bool reset_log(struct change *c)
{
	const uint64_t serial = log_facts().serial;
	_cleanup_message_ Hv__LunAnswer *answer = log_ask(LOG_REQUEST(RESET, .serial = serial));

	if (!answer)
		return false;
	if (answer->result != RESULT(GRANTED))
		return refuse(EBUSY, "volumes of storage %s are in use: stop its VMs first",
			      server.name);
	/* Each lost change may have given out a number. */
	c->t->next_number += MAX(serial, c->t->serial) - c->t->serial;
	c->t->serial = MAX(serial, c->t->serial);
	return true;
}

bool admin_take_over(void)
{
	_cleanup_change_ struct change c = {.locked = lock_take(FOR_WORK)};
	_cleanup_catalog_ struct catalog *old =
	    c.locked && members_check(NULL) ? catalog_read() : NULL;
	const struct log_facts log = log_facts();
	_cleanup_catalog_ struct catalog *again = NULL;

	if (!old)
		return false;
	change_base(&c, old);
	if (!adopt_wwid(c.t) || !members_check(c.t) ||
	    !has_nothing_foreign(server.wwid, c.t->group, 0))
		return false;
	if (strcmp(c.t->cluster, log.cluster) == 0 &&
	    strcmp(old->t->luns[0]->wwid, server.wwid) == 0)
		return true;
	message_set(&c.t->cluster, log.cluster);
	if (!heartbeat_check_silent())
		return false;
	again = catalog_read();
	if (!again || again->t->serial != old->t->serial)
		return again &&
		       refuse(EMEDIUMTYPE,
			      "the former cluster has just changed LUN %s: switch its hosts off",
			      server.wwid);
	return reset_log(&c) &&
	       member_transfer(NULL, 0, ZEROES, NULL, LUN_WITNESS_BYTES,
			       LUN_WITNESS_AT - LUN_DATA_AT) &&
	       change_commit(&c);
}

/* ---- extend */

/* The catalog names the LUN before LVM does, or other hosts would find the group incomplete. */
static bool claim(struct change *c, const char *wwid)
{
	_cleanup_(found_done) struct found f = {0};

	for (size_t lun = 0; lun < c->t->n_luns; lun++)
		if (strcmp(c->t->luns[lun]->wwid, wwid) == 0)
			return true;
	if (c->t->n_luns == MAX_LUNS)
		return refuse(EDQUOT, "a storage has at most %d LUNs: enlarge one of them",
			      MAX_LUNS);
	if (!examine(wwid, &f) || !is_free(wwid, &f))
		return false;
	if ((unsigned)f.sector_bytes != members_sector_bytes())
		return refuse(EMEDIUMTYPE,
			      "LUN %s has sectors of %d bytes, and the storage of %u: make it a "
			      "storage of its own",
			      wwid, f.sector_bytes, members_sector_bytes());
	add_member(c->t, wwid);
	return write_label(wwid, c->t->group, c->t->n_luns - 1, true) && change_commit(c);
}

static bool extend_by(struct change *c, size_t lun)
{
	_cleanup_free_ char *device = member_device(c->t, lun);
	const Hv__LunMember *m = c->t->luns[lun];

	if (!device)
		return false;
	if (m->extents)
		return LVM(c, "pvresize", device);
	return has_nothing_foreign(m->wwid, c->t->group, lun) &&
	       write_label(m->wwid, c->t->group, lun, false) && make_physical_volume(c, lun) &&
	       change_commit(c) && LVM(c, "vgextend", c->t->group, device);
}

bool admin_extend(const char *wwid)
{
	_cleanup_change_ struct change c = {0};

	if (!change_begin(&c, FOR_WORK) || !members_check(c.t) || !lvm_compare(&c) ||
	    (*wwid && !claim(&c, wwid)))
		return false;
	for (size_t lun = 0; lun < c.t->n_luns; lun++)
		if (!extend_by(&c, lun))
			return false;
	return lvm_commit(&c);
}
