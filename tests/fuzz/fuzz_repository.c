/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as the plain text of what a backup target holds. They are encrypted here, so they reach the
 * parsers; then the points are listed, planned, copied, verified and forgotten. Each ends, or gives a
 * printable reason.
 *
 * The input has a line for each `enum part`. "@a" stands for the name of the first part, and so on.
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "backup/copy.h"
#include "backup/repo/ledger.h"
#include "proto/configuration_id.h"
#include "tests/fuzz/vm_files_run.h"

#include <gcrypt.h>
#include <nettle/base64.h>

#define UUID "0b0e5c1a-7d52-4f0e-9c55-3a1f6f1d2b01"
#define STORED_MAX 96
#define PART_MAX 65536
#define SMALL 4096 /* more bytes of blobs, or chunks of a disk, only take longer */

enum part {
	MASTER_KEY,
	KEY_FILE,
	MARKER,
	XML,
	MANIFEST,
	SEGMENT,
	GROUP,
	DISK,
	TOP,
	SNAPSHOT,
	OTHER_SNAPSHOT,
	PACK_HEADER,
	INDEX,
	NOTE, /* the ledger, the place of a verification, and the names */
	BASIS,
	PARTS
};

FUZZ_WRAP(gcry_kdf_derive);
FUZZ_WRAP(bytes_for_direct_io);
FUZZ_WRAP(target_open_folder);
FUZZ_WRAP(repo_lock);
FUZZ_WRAP(repo_need_lock);
FUZZ_WRAP(repo_check_lock);

/* ---- a target in memory */

static struct stored {
	char name[256]; /* empty: removed */
	struct bytes data;
} stored[STORED_MAX];
static size_t n_stored;

static struct stored *find(const char *name)
{
	for (size_t i = 0; i < n_stored; i++)
		if (strcmp(stored[i].name, name) == 0)
			return &stored[i];
	return NULL;
}

static enum hv_rc remove_file(struct target *t, const char *name, char **ret_why)
{
	struct stored *file = find(name);

	if (file)
		*file->name = '\0';
	return HV_OK;
}

static enum hv_rc put(struct target *t, const char *name, struct bytes data, char **ret_why)
{
	hv_assert(target_name_valid(name) && n_stored < STORED_MAX);
	remove_file(t, name, ret_why);
	snprintf(stored[n_stored].name, sizeof(stored->name), "%s", name);
	stored[n_stored++].data = (struct bytes){hv_xmemdup(data.data, data.len), data.len};
	return HV_OK;
}

static enum hv_rc get(struct target *t, const char *name, uint64_t offset, size_t len,
		      struct bytes *ret, char **ret_why)
{
	const struct stored *file = find(name);

	if (!file)
		return HV_NOT_FOUND;
	offset = offset < file->data.len ? offset : file->data.len;
	len = len < file->data.len - offset ? len : (size_t)(file->data.len - offset);
	*ret = (struct bytes){hv_xmemdup(file->data.data + offset, len), len};
	return HV_OK;
}

static enum hv_rc list(struct target *t, const char *folder, target_found *found, void *user,
		       char **ret_why)
{
	size_t len = strlen(folder);

	for (size_t i = 0; i < n_stored; i++)
		if (strncmp(stored[i].name, folder, len) == 0 && stored[i].name[len] == '/')
			found(stored[i].name + len + 1, stored[i].data.len, user);
	return HV_OK;
}

static enum hv_rc list_top(struct target *t, target_found *found, void *user, char **ret_why)
{
	found(UUID, 0, user);
	return HV_OK;
}

enum hv_rc __wrap_target_open_folder(const Hv__BackupTarget *config, struct target **ret,
				     char **ret_why)
{
	static const struct target_kind kind = {
	    .put = put, .get = get, .list = list, .list_top = list_top, .remove = remove_file};
	static struct target target = {.kind = &kind};

	*ret = &target;
	return HV_OK;
}

/* ---- what would take time or begin a thread */

gpg_error_t __wrap_gcry_kdf_derive(const void *password, size_t len, int algorithm, int n,
				   const void *salt, size_t salt_len, unsigned long p, size_t size,
				   void *ret)
{
	memset(ret, 0, size);
	return 0;
}

/* Packs come from malloc(), so that the arena frees the one that a failed part leaves open. */
void *__wrap_bytes_for_direct_io(size_t len)
{
	return hv_xrealloc(NULL, len ? len : 1, 1);
}

/* A real lock sleeps, and its thread would outlive the input. */
char *__wrap_repo_lock(struct repo *r, enum lock_kind kind)
{
	return NULL;
}

void __wrap_repo_need_lock(struct repo *r, enum lock_kind kind)
{
}

void __wrap_repo_check_lock(const struct repo *r)
{
}

struct store *open_target(const Hv__BackupRun *run, bool create)
{
	return store_open(run->work->target, create);
}

struct repo *open_repo(struct store *s, const char *uuid, bool create)
{
	return repo_need(s, uuid, create);
}

/* ---- storing the input */

static struct bytes input;
static char *names[PARTS];
static Hv__BackupRun run = HV__BACKUP_RUN__INIT;
static struct repo *repo;
static struct id top_tree, disk_tree, segment_tree;
static json_t *manifest, *note;

static struct bytes take_part(enum part part)
{
	static uint8_t text[PART_MAX];
	size_t len = 0;

	while (input.len && len < PART_MAX / 2) {
		uint8_t c = fuzz_take_byte((const uint8_t **)&input.data, &input.len);
		unsigned other = c == '@' && input.len ? *input.data - (unsigned)'a' : PARTS;

		if (c == '\n' && part != BASIS)
			break;
		text[len++] = c;
		if (other >= part || !names[other] || strlen(names[other]) >= PART_MAX / 2)
			continue;
		len = (size_t)((uint8_t *)stpcpy((char *)text + len - 1, names[other]) - text);
		fuzz_take_byte((const uint8_t **)&input.data, &input.len);
	}
	return (struct bytes){text, len};
}

/* The box begins at `offset`, and has room for a number behind it. */
static struct bytes sealed(struct bytes plain, size_t offset)
{
	struct bytes box = {hv_xcalloc(offset + plain.len + SEAL_BYTES + 4, 1),
			    offset + plain.len + SEAL_BYTES};

	memcpy(box.data + offset + SEAL_HEAD, plain.data, plain.len);
	seal(&repo->keys, box.data + offset, box.len - offset);
	return box;
}

static struct id put_named(const char *folder, struct bytes file)
{
	struct id id = id_of(file.data, file.len);

	store_put(repo->store, repo_path(repo, folder, &id), file);
	return id;
}

static struct id put_pack(struct bytes header)
{
	size_t count;
	const struct entry *e = pack_parse_header(header.data, header.len, &count);
	size_t body = e ? e[count - 1].offset + e[count - 1].length : 0;
	struct bytes file = sealed(header, body < SMALL ? body : 0);
	uint32_t len = htole32((uint32_t)(header.len + SEAL_BYTES));

	memcpy(file.data + file.len, &len, sizeof(len));
	file.len += sizeof(len);
	return put_named("data", file);
}

static void store_keys(void)
{
	struct bytes box = sealed(take_part(MASTER_KEY), 0), text;

	names[MASTER_KEY] = hv_xcalloc(BASE64_ENCODE_RAW_LENGTH(box.len) + 1, 1);
	base64_encode_raw(names[MASTER_KEY], box.len, box.data);
	text = take_part(KEY_FILE);
	names[KEY_FILE] = hv_xstrndup((char *)text.data, strnlen((char *)text.data, text.len));
	put_named("keys", text);
	repo_mend(repo);
	store_put(repo->store, STORE_MARKER, take_part(MARKER));
}

static struct id store_part(enum part part, struct bytes text, struct packer to[2])
{
	if (part <= TOP)
		return packer_add(&to[part >= SEGMENT], text.data, text.len);
	if (part == PACK_HEADER)
		return put_pack(text);
	return put_named(part == INDEX ? "index" : "snapshots",
			 repo_wrap(repo, text.data, text.len));
}

static void store_note(struct bytes text)
{
	char *key =
	    json_dumps(key_file_make(run.work->target->password, &repo->keys), JSON_COMPACT);
	struct bytes hint = sealed(text, strlen(key) + 1);

	note = json_loadb((char *)text.data, text.len, JSON_ALLOW_NUL, NULL);
	store_put(repo->store, UUID "/hvcluster/verification",
		  repo_wrap(repo, text.data, text.len));
	*stpcpy((char *)hint.data, key) = '\n';
	store_put(repo->store, UUID "/hvcluster/names", hint);
}

/* The master key is zeros, as is the key of the password. */
static void store_input(void)
{
	struct packer to[2];
	struct bytes text;

	repo = hv_xcalloc(1, sizeof(*repo));
	*repo = (struct repo){.store = open_target(&run, true), .uuid = UUID};
	to[0] = (struct packer){.repo = repo};
	to[1] = (struct packer){.repo = repo, .tree = true};
	store_keys();
	index_load(repo, false);
	for (enum part part = XML; part < NOTE; part++) {
		struct id id = store_part(part, text = take_part(part), to);

		names[part] = hv_xstrdup(id_text(&id).at);
		top_tree = part == TOP ? id : top_tree;
		disk_tree = part == DISK ? id : disk_tree;
		segment_tree = part == SEGMENT ? id : segment_tree;
		if (part == MANIFEST)
			manifest = json_loadb((char *)text.data, text.len, 0, NULL);
	}
	packer_done(&to[0]);
	packer_done(&to[1]);
	index_free(repo);
	store_note(take_part(NOTE));
	text = take_part(BASIS);
	store_put(repo->store, UUID "/hvcluster/a1.basis", repo_wrap(repo, text.data, text.len));
}

/* ---- reading it */

/* A junk file makes the index large enough for a ledger, whose sum the input cannot know. */
static void open_ledger(void)
{
	static uint8_t junk[65 << 10];
	struct id padding = put_named("index", (struct bytes){junk, sizeof(junk)});
	json_auto_t *ledger = NULL;

	index_list(repo);
	ledger_save(repo);
	index_free(repo);
	ledger = repo_load_note(repo, "ledger");
	json_object_update(ledger, note);
	repo_save_note(repo, "ledger", ledger);
	ledger_open(repo);
	repo_remove(repo, "index", &padding);
}

static void read_disks(void)
{
	_cleanup_message_ Hv__BackupBasis *basis = basis_load(repo);
	const json_t *listed = dir_find(json_object_get(manifest, "disks"), "vda");
	uint64_t bytes = member_number(listed, "bytes") % ((uint64_t)SMALL * CHUNK_MIN);
	_cleanup_message_ Hv__BasisDisk *d = disk_new("vda", bytes, CHUNK_MIN);
	Hv__BasisDisk *former = basis_disk(basis, "vda");
	struct segment s;

	open_ledger();
	disk_measure_tree(repo, &disk_tree, &(uint32_t){0});
	if (disk_load_tree(repo, d, &disk_tree))
		for (size_t n = 0; n < disk_segments(d); n++)
			segment_load(repo, d, n, &s);
	if (former && former->segments.len)
		memcpy(former->segments.data, &segment_tree, sizeof(segment_tree));
	if (former)
		disk_inherit(repo, d, former);
	hv_assert(disk_valid(d));
	ledger_has(repo, LEDGER_SEGMENT, &segment_tree, &(struct id){0});
	ledger_keep_marked(repo);
	index_free(repo);
}

static void copy(void)
{
	struct repo to = {.store = repo->store, .uuid = CONFIGURATION_UUID, .keys = {{1}, {2}}};

	index_load(repo, true);
	index_load(&to, false);
	hv_assert(!copy_tree(repo, &to, &top_tree, NULL) || dir_mark(&to, &top_tree));
}

static void plan(void)
{
	const Hv__BackupPlan *made;

	run.query->spec = MESSAGE_NEW(vm_spec); /* the plan changes it */
	message_set(&run.query->spec->name, "web");
	message_set(&run.query->spec->parent_folder, fuzz_folder());
	made = restore_plan(&run);
	hv_assert(hv_name_valid(made->point->vm) && strlen(made->point->pin) <= HV_TEXT_MAX);
}

static void keep(void)
{
	keep_points(&run);
}

static void measure(void)
{
	Hv__BackupQuery query = HV__BACKUP_QUERY__INIT;
	Hv__BackupRun preview = run;

	usage_read(open_target(&run, false));
	query.vm = (char *)UUID;
	preview.query = &query;
	prune_waste(&preview);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	static Hv__BackupWork work = HV__BACKUP_WORK__INIT;
	static Hv__BackupQuery query = HV__BACKUP_QUERY__INIT;

	if (!run.work)
		crypto_init();
	target.location = (char *)fuzz_folder();
	target.password = target.name = target.writer = (char *)"a1";
	query.vm = (char *)"web";
	work.point = (char *)"0123abcd";
	work.target = &target;
	run.uuid = (char *)UUID;
	run.work = &work;
	run.query = &query;
	input = (struct bytes){(uint8_t *)data, size};
	n_stored = 0;
	memset(names, 0, sizeof(names));
	hv_assert(vm_files_run(store_input));
	vm_files_run(read_disks);
	vm_files_run(copy);
	vm_files_run(plan);
	vm_files_run(measure);
	work.verb = HV__BACKUP_WORK__VERB__VERIFY;
	vm_files_run(keep);
	work.verb = HV__BACKUP_WORK__VERB__FORGET;
	vm_files_run(keep);
	work.verb = HV__BACKUP_WORK__VERB__PRUNE;
	vm_files_run(keep);
	arena_reset();
	return 0;
}
