/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage repair`. It writes labels, LVM's metadata, the catalog and small files, and never a volume. */
#include "storage/lvm/server/admin.h"

#include "proto/storage_kind.h"

static bool restore_lvm(struct change *c, ProtobufCBinaryData text)
{
	_cleanup_free_ char *path = path_join(server.run_dir, "restored");

	if (!file_replace(path, text.data, text.len,
			  &(struct file_options){.flags = FILE_VOLATILE}))
		return refuse(EIO, "cannot write %s: %m", path);
	for (size_t lun = 0; lun < c->t->n_luns; lun++)
		if (c->t->luns[lun]->lvm_header.len == LVM_HEADER_BYTES &&
		    !write_lvm_header(c->t->luns[lun], LVM_HEADER_BYTES))
			return false;
	return LVM(c, "vgcfgrestore", "--yes", "--file", path, c->t->group) && lvm_compare(c);
}

static bool refuse_old_copy(void)
{
	return refuse(EMEDIUMTYPE,
		      "this host's copy of the catalog may lack the latest changes: repeat the "
		      "command on the other hosts, and add --force only if none has a better one");
}

static bool is_current(const Hv__LunCatalog *t)
{
	const uint64_t serial = log_facts().serial;

	return serial && t->serial >= serial;
}

/* A database or an encrypted disk may have got the LUN, and have no signature. */
static bool may_label(const char *wwid)
{
	_cleanup_close_ int fd = member_open(wwid, NULL);

	return fd >= 0 && (lun_label_is_blank(fd) ||
			   refuse(EMEDIUMTYPE,
				  "LUN %s has unknown data in place of its label: if no other "
				  "server uses it now, add --force to overwrite that",
				  wwid));
}

/* Nothing is written unless each LUN is still ours, or nobody's. */
static bool may_repair(const Hv__LunCatalog *t, bool force)
{
	const struct log_facts log = log_facts();

	if (strcmp(t->cluster, log.cluster) != 0)
		return refuse(EMEDIUMTYPE, "LUN %s belongs to another cluster", server.wwid);
	for (size_t lun = 0; lun < t->n_luns; lun++) {
		_cleanup_(found_done) struct found f = {0};
		const char *wwid = t->luns[lun]->wwid;

		if (!examine(wwid, &f) || !has_nothing_foreign(wwid, t->group, lun))
			return false;
		if (f.label && (strcmp(f.label->group, t->group) != 0 || f.label->index != lun))
			return refuse(EMEDIUMTYPE, "LUN %s belongs to another storage now", wwid);
		/* Without the first label the LUN's own catalog cannot be read. */
		if (!f.label && !force && lun == 0 && !is_current(t))
			return refuse_old_copy();
		if (!f.label && !force && !may_label(wwid))
			return false;
	}
	return true;
}

static bool restore_labels(const Hv__LunCatalog *t)
{
	for (size_t lun = 0; lun < t->n_luns; lun++)
		if (!write_label(t->luns[lun]->wwid, t->group, lun, false))
			return false;
	return members_check(t);
}

/* `text` belongs to the table. It is only used if LVM's own is of no use. */
static bool mend_lvm(struct change *c, ProtobufCBinaryData text, Hv__LunReply *reply)
{
	_cleanup_message_ Hv__LunCatalog *before = message_copy(&c->t->base);

	if (lvm_compare(c))
		return true;
	if (request.error != EUCLEAN)
		return false;
	if (!text.len)
		return refuse(EUCLEAN,
			      "LVM's metadata is damaged, and this host has no current copy of it: "
			      "repeat the command with --from-copy, on each host in turn");
	message_freep(&c->t);
	c->t = steal_ptr(before);
	if (!*reply->text)
		message_set(&reply->text, "LVM's metadata is restored");
	return restore_lvm(c, text);
}

/* Any file may have been written since an old copy, and any volume named. So nothing may be zeroed or removed on its word. */
static bool distrust(Hv__LunCatalog *t)
{
	_cleanup_free_ void *head = blocks_new(LUN_BLOCK);

	for (size_t i = t->n_volumes; i--;) {
		const Hv__LunVolume *v = t->volumes[i];
		Hv__LunEntry *e = table_entry(t, v->number);

		if (table_is_unused(t, v)) {
			table_drop_volume(t, v->number);
			continue;
		}
		if (!volume_transfer(t, v, READS, head, LUN_BLOCK, 0))
			return false;
		if (!e->fills_volume && memcmp(head, QCOW2_MAGIC, strlen(QCOW2_MAGIC)) == 0)
			e->fills_volume = e->is_guessed = true;
		e->valid_bytes = MIN(e->bytes, table_capacity(v));
	}
	return true;
}

static bool mend_small_files(const struct change *c, Hv__LunReply *reply)
{
	_cleanup_free_ void *data = blocks_new(SMALL_MAX);
	_cleanup_free_ char *text = NULL;
	unsigned restored = 0, lost = 0;

	for (size_t i = 0; i < c->t->n_entries; i++) {
		const Hv__LunBlob *blob = c->t->entries[i]->blob;

		if (!blob || catalog_load_blob(blob, data))
			continue;
		if (request.error == EUCLEAN && small_copy_restore(c, blob))
			restored++;
		else if (request.error == ENOENT)
			lost++;
		else
			return false;
		request_advanced();
	}
	text = hv_xasprintf(
	    "%s%sof its damaged small files %u are restored, and %u are not on this host",
	    reply->text, *reply->text ? "; " : "", restored, lost);
	if (restored || lost)
		message_set(&reply->text, text);
	return true;
}

/* Hosts refuse a storage whose marker cannot be read, and write an empty one anew. */
static bool mend_marker(struct change *c)
{
	Hv__LunEntry *e = table_resolve(c->t, "/" STORAGE_MARKER_FILE);
	_cleanup_free_ void *data = e && e->blob ? blocks_new(e->blob->bytes) : NULL;

	if (!data || catalog_load_blob(e->blob, data))
		return true;
	e->bytes = 0;
	return request.error == EUCLEAN && change_blob(c, &e->blob, "", 0) && change_commit(c);
}

static bool repair_from_copy(struct change *c, Hv__LunCatalogCopy *copy, bool force,
			     Hv__LunReply *reply)
{
	const bool current = is_current(copy->catalog);

	if (!current && !force)
		return refuse_old_copy();
	c->t = steal_ptr(copy->catalog);
	message_set(
	    &reply->text,
	    current ? "the catalog is restored"
		    : "the catalog is restored from a copy that may lack the latest changes: check "
		      "each VM");
	if (current)
		return reset_log(c) && mend_lvm(c, copy->lvm_metadata, reply);
	/* LVM knows what volumes have gained and lost since, so its metadata stays if it can be read. */
	if (!reset_log(c) || !lvm_adopt(&c->t))
		return request.error == EIO && distrust(c->t) && restore_lvm(c, copy->lvm_metadata);
	return distrust(c->t) && lvm_compare(c);
}

/* A catalog that can be read counts, even an old one: it is as old as the data. */
bool admin_repair(bool from_copy, bool force, Hv__LunReply *reply)
{
	_cleanup_change_ struct change c = {.locked = lock_take(FOR_WORK)};
	_cleanup_message_ Hv__LunCatalogCopy *copy =
	    c.locked && from_copy ? catalog_load_copy() : NULL;
	_cleanup_catalog_ struct catalog *present = NULL;
	_cleanup_free_ uint8_t *blob = NULL;
	ProtobufCBinaryData text = {0};

	if (!c.locked || (from_copy && !(copy && may_repair(copy->catalog, force) &&
					 restore_labels(copy->catalog))))
		return false;
	present = catalog_read();
	if (!present && request.error == EUCLEAN)
		return copy ? repair_from_copy(&c, copy, force, reply) &&
				  mend_small_files(&c, reply) && mend_marker(&c)
			    : refuse(EUCLEAN, "the catalog is damaged, too: repeat the command "
					      "with --from-copy");
	if (!present)
		return false;
	change_base(&c, present);
	if (!adopt_wwid(c.t) || !may_repair(c.t, force) || !restore_labels(c.t))
		return false;
	if (c.t->serial < log_facts().serial) {
		message_set(&reply->text, "the LUN lacks the cluster's latest changes, and now "
					  "counts as it is: check each VM");
		if (!reset_log(&c))
			return false;
	}
	blob = blocks_new(c.t->lvm_metadata ? c.t->lvm_metadata->bytes : 0);
	if (c.t->lvm_metadata && catalog_load_blob(c.t->lvm_metadata, blob))
		text = (ProtobufCBinaryData){c.t->lvm_metadata->bytes, blob};
	else if (copy && copy->catalog->serial == present->t->serial)
		text = copy->lvm_metadata;
	return mend_lvm(&c, text, reply) && mend_small_files(&c, reply) && mend_marker(&c);
}
