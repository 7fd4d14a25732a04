/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The catalog on the LUN. A commit writes both copies of the table, one after the other, so that neither a crash
 * nor damage to one copy loses a change. Readers take no lock: the valid copy with the higher serial counts.
 * A small file's data is never overwritten while the table names it.
 */
#include "storage/lvm/server/server.h"

#include "base/sha256.h"

#define READ_TRIES 5 /* a writer may pass both copies during one read */
#define SPARE_PART 4 /* of the catalog's volume is left to LVM's metadata */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct catalog *cached; /* had two equal copies, so any later commit has changed the first */

void catalog_unrefp(struct catalog *const *c)
{
	if (!*c || atomic_fetch_sub(&(*c)->refs, 1) > 1)
		return;
	message_freep(&(*c)->t);
	free(*c);
}

static struct catalog *from_cache(const void *head)
{
	GUARD(&mutex);

	if (!cached || memcmp(cached->head, head, sizeof(cached->head)) != 0)
		return NULL;
	cached->refs++;
	return cached;
}

struct catalog *catalog_latest(void)
{
	GUARD(&mutex);

	if (cached)
		cached->refs++;
	return cached;
}

static void cache(struct catalog *c)
{
	GUARD(&mutex);

	if (c)
		c->refs++;
	catalog_unrefp(&cached);
	cached = c;
}

static bool transfer_copy(int copy, enum transfer how, void *data, size_t len)
{
	return member_transfer(NULL, 0, how, data, roundup(len, LUN_BLOCK),
			       TABLES_AT + (uint64_t)copy * TABLE_BYTES);
}

static struct catalog *read_copy(int copy)
{
	_cleanup_catalog_ struct catalog *c = hv_xcalloc(1, sizeof(*c));
	_cleanup_free_ uint8_t *first = blocks_new(LUN_BLOCK), *all = NULL;
	enum summed_result result;
	struct summed_head head;
	size_t len;

	c->refs = 1;
	if (!transfer_copy(copy, READS, first, LUN_BLOCK))
		return NULL;
	result = summed_read_head(&table_kind, first, LUN_BLOCK, &head);
	len = result == SUMMED_OK ? MIN(head.len + (size_t)head.body_len, TABLE_BYTES) : 0;
	all = blocks_new(len);
	if (len && !transfer_copy(copy, READS, all, len))
		return NULL;
	memcpy(c->head, all, sizeof(c->head));
	c->t = summed_unpack(&table_kind, &hv__lun_catalog__descriptor,
			     (ProtobufCBinaryData){len, all});
	if (c->t && !table_fault(c->t))
		return steal_ptr(c);
	if (result == SUMMED_LATER)
		request_note(EPROTO, "storage %s was written by a later release", server.name);
	else
		request_note(EUCLEAN,
			     "the catalog of storage %s is missing or damaged: " REPAIR_ADVICE,
			     server.name);
	return NULL;
}

static struct catalog *read_both(void)
{
	struct catalog *copies[2];
	int best;

	copies[0] = read_copy(0);
	copies[1] = read_copy(1);
	if (!copies[0] && !copies[1])
		return NULL;
	best = !copies[0] || (copies[1] && copies[1]->t->serial > copies[0]->t->serial);
	copies[best]->odd_copy = !best;
	if (copies[!best] && memcmp(copies[0]->head, copies[1]->head, SUMMED_HEAD_MAX) == 0)
		copies[best]->odd_copy = -1;
	cache(copies[best]->odd_copy < 0 ? copies[best] : NULL);
	catalog_unrefp(&copies[!best]);
	return copies[best];
}

static struct catalog *if_unchanged(void)
{
	_Alignas(LUN_BLOCK) uint8_t head[LUN_BLOCK];

	return transfer_copy(0, READS, head, sizeof(head)) ? from_cache(head) : NULL;
}

/* One thread reads a new table for all. */
static struct catalog *reload(void)
{
	static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
	GUARD(&turn);
	struct catalog *c = if_unchanged();

	return c ? c : read_both();
}

struct catalog *catalog_read(void)
{
	struct catalog *c = if_unchanged();

	for (int tries = 1; !c; tries++) {
		c = reload();
		if (!c && (tries == READ_TRIES || request.error != EUCLEAN || !request_pause()))
			break;
	}
	return c;
}

struct catalog *catalog_get(void)
{
	const struct log_facts log = log_facts(); /* first, so that the catalog cannot be older */
	_cleanup_catalog_ struct catalog *c = catalog_read();

	if (!c || server.is_copy)
		return steal_ptr(c);
	if (!*log.cluster)
		request_note(ENOLCK, "clusterd has not answered yet");
	else if (strcmp(c->t->cluster, log.cluster) != 0)
		request_note(EMEDIUMTYPE,
			     "LUN %s belongs to another cluster: if that is off for good, use "
			     "'hvcluster storage add' with --take-over",
			     server.wwid);
	else if (c->t->serial < log.serial)
		request_note(
		    EUCLEAN,
		    "LUN %s lacks the cluster's latest changes, so it is a copy or was rolled "
		    "back: " REPAIR_ADVICE,
		    server.wwid);
	else
		return steal_ptr(c);
	return NULL;
}

bool catalog_load_blob(const Hv__LunBlob *blob, void *data)
{
	uint8_t sum[SHA256_DIGEST_SIZE];

	if (!member_transfer(NULL, 0, READS, data, roundup(blob->bytes, LUN_BLOCK), blob->at))
		return false;
	sha256_of(data, blob->bytes, sum);
	return memcmp(sum, blob->sum.data, sizeof(sum)) == 0 ||
	       refuse(EUCLEAN, "a small file in storage %s is damaged", server.name);
}

/* ---- this host's copy */

void catalog_keep_copy(const struct catalog *c)
{
	static char kept[SUMMED_HEAD_MAX];
	_cleanup_free_ char *path = path_join(HOST_COPIES, server.name);
	Hv__LunCatalogCopy copy = HV__LUN_CATALOG_COPY__INIT;
	const Hv__LunBlob *blob = c->t->lvm_metadata;
	_cleanup_free_ uint8_t *text = NULL, *packed = NULL;
	size_t len;

	if (!blob || memcmp(kept, c->head, sizeof(kept)) == 0)
		return;
	text = blocks_new(blob->bytes);
	if (!catalog_load_blob(blob, text))
		return;
	copy.catalog = c->t;
	copy.lvm_metadata = (ProtobufCBinaryData){blob->bytes, text};
	packed = summed_pack(&table_copy_kind, &copy.base, &len);
	mkdir(HOST_COPIES, 0700);
	if (!small_copies_add(c->t))
		request_log();
	if (file_replace(path, packed, len, NULL)) {
		small_copies_prune(c->t);
		memcpy(kept, c->head, sizeof(kept));
		return;
	}
	request_note(EIO, "cannot write %s: %m", path);
	request_log();
}

Hv__LunCatalogCopy *catalog_load_copy(void)
{
	_cleanup_free_ char *path = path_join(HOST_COPIES, server.name);
	size_t len = 0;
	_cleanup_free_ void *data = file_load(path, TABLE_BYTES + LVM_METADATA_MAX, &len);
	_cleanup_message_ Hv__LunCatalogCopy *copy = summed_unpack(
	    &table_copy_kind, &hv__lun_catalog_copy__descriptor, (ProtobufCBinaryData){len, data});

	if (copy && copy->catalog && !table_fault(copy->catalog) &&
	    strcmp(copy->catalog->luns[0]->wwid, server.wwid) == 0)
		return steal_ptr(copy);
	request_note(ENOENT, "%s is missing, damaged or of another LUN: try on another host", path);
	return NULL;
}

/* ---- changes */

void change_base(struct change *c, const struct catalog *on)
{
	hv_assert(c->locked);
	message_freep(&c->t);
	c->t = message_copy(&on->t->base);
	c->first_copy = MAX(on->odd_copy, 0);
}

/* After a crash between the two copies, the older one is brought up to date before anything that it names is reused. */
bool change_begin(struct change *c, enum urgency urgency)
{
	_cleanup_catalog_ struct catalog *now = NULL;

	c->locked = lock_take(urgency);
	now = c->locked ? catalog_get() : NULL;
	if (!now)
		return false;
	change_base(c, now);
	return now->odd_copy < 0 || change_commit(c);
}

bool change_blob(struct change *c, Hv__LunBlob **blob, const void *data, size_t len)
{
	const uint64_t spare = c->t->own_extents * LUN_EXTENT_BYTES / SPARE_PART;
	const uint64_t at = table_blob_place(c->t, len, blob == &c->t->lvm_metadata ? 0 : spare);
	_cleanup_free_ void *blocks = blocks_new(len);

	hv_assert(c->locked);
	if (len && !at)
		return refuse(EDQUOT, "the catalog of storage %s is full", server.name);
	if (len && !member_transfer(NULL, 0, WRITES, memcpy(blocks, data, len),
				    roundup(len, LUN_BLOCK), at))
		return false;
	message_freep(blob);
	*blob = NULL;
	if (!len)
		return true;
	*blob = MESSAGE_NEW(lun_blob);
	(*blob)->at = at;
	(*blob)->bytes = (uint32_t)len;
	(*blob)->sum = (ProtobufCBinaryData){SHA256_DIGEST_SIZE, hv_xcalloc(SHA256_DIGEST_SIZE, 1)};
	sha256_of(data, len, (*blob)->sum.data);
	return true;
}

bool change_commit(struct change *c)
{
	const char *fault = table_fault(c->t);
	_cleanup_free_ void *packed = NULL, *blocks = NULL;
	size_t len;

	hv_assert(c->locked);
	if (fault)
		return refuse(EUCLEAN, "the catalog of storage %s is not changed, because %s",
			      server.name, fault);
	c->t->serial++;
	packed = summed_pack(&table_kind, &c->t->base, &len);
	if (len > TABLE_BYTES)
		return refuse(EDQUOT, "the catalog of storage %s is full", server.name);
	blocks = memcpy(blocks_new(len), packed, len);
	if (!members_flush() || !transfer_copy(c->first_copy, WRITES, blocks, len) ||
	    !members_flush() || !transfer_copy(!c->first_copy, WRITES, blocks, len) ||
	    !members_flush())
		return false;
	c->first_copy = 0;
	lock_note_serial(c->t->serial);
	return true;
}

void change_end(struct change *c)
{
	message_freep(&c->t);
	if (c->locked)
		lock_give();
	*c = (struct change){0};
}

/* With both copies damaged behind their heads, the cache still has the table. */
bool catalog_scrub(void)
{
	_cleanup_catalog_ struct catalog *stored = read_both();
	_cleanup_change_ struct change c = {0};

	if (stored && stored->odd_copy < 0)
		return true;
	return change_begin(&c, FOR_WORK) && (stored || change_commit(&c));
}
