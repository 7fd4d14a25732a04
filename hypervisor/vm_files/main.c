/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm-files - makes, copies and deletes the files of a VM. A process of its own, because storage may
 * hang and archives are untrusted. The messages are in proto/vmfiles.proto.
 *
 *   vm-files plan <VmSpec          prints a VmPlan in hexadecimal, and changes nothing
 *   vm-files need <NeedQuestion    succeeds if nobody else needs the files
 *   vm-files usage <UsageQuestion  prints a Usage in hexadecimal, and changes nothing
 *   vm-files remains <RemainsQuery  prints Remains likewise
 *   vm-files images, remove-image <ImageQuestion    print an ImageList, and the StoredImage that was deleted
 *   vm-files snapshots <SnapshotSurvey    prints it filled in, and changes nothing
 *   vm-files overlay <SnapshotDisk        makes an overlay
 *   vm-files write-definition, read-definition <SnapshotDefinition    the latter prints it filled in
 *   vm-files VERB <VmPlan          carries out the step "files-VERB" of a task; may be repeated
 *   vm-files originals <VmPlan     checks the originals of its XML, and prints it with them named (original.h)
 *   vm-files add-disk <VmPlan      converts an image to a further disk
 *   vm-files read-seed, write-seed <SeedJob    the former prints a Seed
 *   vm-files tidy <VmPlan          removes its folder, if that is the VM's and empty
 *   vm-files sweep-bases <BaseSweep
 *   vm-files carry-offer, carry-send, carry-receive, carry-drop <Carry    the first prints it filled in
 *   vm-files firmware-VERB <FirmwareJob    keeps NVRAM and TPM state (firmware.h)
 *   vm-files move-VERB <DiskMoveJob        works on the files of a move to another storage
 *   vm-files trash-VERB <TrashJob          works on the trash (hypervisor/vm_trash/vm_trash.h)
 *   vm-files identify PATH...              prints "DEVICE INODE" for each; the inode is 0 unless it is a regular file
 *
 * The exit status is an enum hv_rc. Progress is printed as storage/program.h expects it.
 */
#include "hypervisor/programs/file_rights.h"
#include "hypervisor/vm_files/base_copies.h"
#include "hypervisor/vm_files/carry.h"
#include "hypervisor/vm_files/carry_stream.h"
#include "hypervisor/vm_files/enrol.h"
#include "hypervisor/vm_files/images.h"
#include "hypervisor/vm_files/move.h"
#include "hypervisor/vm_files/move_layers.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/disk_copy.h"
#include "hypervisor/vm_files/snapshots.h"
#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/volumes.h"
#include "hypervisor/vm_trash/vm_trash.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SEARCH_MS 40000 /* hypervisord waits 50 s for a plan, and then blames the storage */

void fail_exit(enum hv_rc rc, const char *text)
{
	/* An error from another host has it already. */
	const char *remedy = "; free some space or choose another folder";

	fprintf(stderr, "%s%s\n", text,
		strstr(text, strerror(ENOSPC)) && !text_mentions(text, remedy) ? remedy : "");
	_exit((int)rc);
}

static void *read_message(const ProtobufCMessageDescriptor *type)
{
	static uint8_t input[2 * HV_HV_FRAME_MAX];
	size_t len = fread(input, 1, sizeof(input), stdin);
	void *message =
	    len < sizeof(input) ? protobuf_c_message_unpack(type, NULL, len, input) : NULL;

	if (!message)
		fail(HV_PROTOCOL, "the input is not a %s", type->short_name);
	return message;
}

/* Frees the message. */
static int print_message(ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = message_pack(message);

	for (size_t i = 0; i < packed.len; i++)
		printf("%02x", packed.data[i]);
	free(packed.data);
	message_freep(&message);
	return HV_OK;
}

/* libvirt does not hand an original over to QEMU's user. */
static void check_originals_readable(const Hv__VmFiles *files)
{
	for (size_t i = 0; files && i < files->n_files; i++) {
		const char *path = files->files[i]->source;
		_cleanup_free_ char *lack = NULL;
		struct qemu_user user;

		if (!files->files[i]->on_original)
			continue;
		qemu_user_read("", NULL, &user);
		user.gets_files = false;
		lack = file_rights_lack(&user, path, false);
		if (lack)
			fail(
			    HV_REFUSED,
			    "%s %s: let that user read it, with 'setfacl -m u:%s:r FILE' or 'chmod "
			    "o+r FILE', and enter its folders",
			    path, lack, user.name);
	}
}

static int print_plan(void)
{
	_cleanup_message_ Hv__VmSpec *spec = read_message(&hv__vm_spec__descriptor);
	Hv__VmPlan *plan;

	pack_limit_search(SEARCH_MS);
	plan = (spec->survey ? foreign_survey : plan_make)(spec);
	check_originals_readable(plan->files);
	return print_message(&plan->base);
}

static int print_originals(void)
{
	Hv__VmPlan *plan = read_message(&hv__vm_plan__descriptor);
	_cleanup_doc_ xmlDocPtr doc = xml_read_foreign(plan->xml);
	_cleanup_free_ char *xml = NULL;

	originals_name_chains(doc);
	xml = xml_text(doc);
	message_set(&plan->xml, xml);
	return print_message(&plan->base);
}

static int print_usage(void)
{
	_cleanup_message_ Hv__UsageQuestion *question =
	    read_message(&hv__usage_question__descriptor);

	return print_message(&usage_measure(question)->base);
}

static int print_remains(void)
{
	_cleanup_message_ Hv__RemainsQuery *query = read_message(&hv__remains_query__descriptor);

	return print_message(&remains_find(query)->base);
}

static int print_images(bool removes)
{
	_cleanup_message_ Hv__ImageQuestion *question =
	    read_message(&hv__image_question__descriptor);

	return print_message(removes ? &images_remove(question)->base
				     : &images_list(question)->base);
}

static int print_survey(void)
{
	Hv__SnapshotSurvey *survey = read_message(&hv__snapshot_survey__descriptor);

	snapshot_survey(survey);
	snapshot_check_room(survey);
	snapshot_check_sizes(survey);
	snapshot_check_locks(survey);
	message_set(&survey->xml, "");
	return print_message(&survey->base);
}

static int make_overlay(void)
{
	_cleanup_message_ Hv__SnapshotDisk *disk = read_message(&hv__snapshot_disk__descriptor);

	snapshot_make_overlay(disk);
	return HV_OK;
}

static int separate(void)
{
	_cleanup_message_ Hv__SnapshotDisk *disk = read_message(&hv__snapshot_disk__descriptor);

	move_layers_separate(disk->overlay);
	return HV_OK;
}

static int write_definition(void)
{
	_cleanup_message_ Hv__SnapshotDefinition *file =
	    read_message(&hv__snapshot_definition__descriptor);

	snapshot_write_definition(file);
	return HV_OK;
}

static int print_definition(void)
{
	Hv__SnapshotDefinition *file = read_message(&hv__snapshot_definition__descriptor);

	snapshot_read_definition(file);
	return print_message(&file->base);
}

static int work_on_seed(bool writes)
{
	_cleanup_message_ Hv__SeedJob *job = read_message(&hv__seed_job__descriptor);

	if (!hv_uuid_valid(job->uuid) || (writes && !(job->change && job->change->seed)))
		fail(HV_PROTOCOL, "the job is not understood");
	volumes_learn(job->images, job->n_images);
	if (!writes)
		return print_message(&seed_read(job)->base);
	seed_replace(job);
	return HV_OK;
}

static int answer(void)
{
	_cleanup_message_ Hv__NeedQuestion *question = read_message(&hv__need_question__descriptor);

	need_check(question);
	return HV_OK;
}

static int carry_files(const char *verb)
{
	_cleanup_message_ Hv__Carry *carry = read_message(&hv__carry__descriptor);
	bool valid = hv_uuid_valid(carry->uuid) && carry->n_files <= CARRIED_MAX;

	for (size_t i = 0; i < carry->n_files; i++)
		valid &= *carry->files[i]->path == '/' &&
			 (!*carry->files[i]->backing || *carry->files[i]->backing == '/');
	umask(022);
	if (valid && strcmp(verb, "offer") == 0) {
		carry_files_offer(carry);
		return print_message(&steal_ptr(carry)->base);
	}
	if (valid && strcmp(verb, "receive") == 0)
		carry_files_receive(carry);
	else if (valid && strcmp(verb, "send") == 0)
		carry_stream_send(carry);
	else if (valid && strcmp(verb, "drop") == 0)
		carry_files_drop(carry);
	else
		fail(HV_PROTOCOL, "the list of the VM's local files is malformed or too long");
	return HV_OK;
}

static int sweep_bases(void)
{
	_cleanup_message_ Hv__BaseSweep *sweep = read_message(&hv__base_sweep__descriptor);

	base_copies_sweep(sweep);
	return HV_OK;
}

static void undo(const Hv__VmPlan *plan)
{
	const char *folder;

	for (size_t i = 0; (folder = new_folder_at(plan->files, i)); i++)
		if (*folder == '/')
			folder_discard(folder, plan->uuid, DELETE_SCRATCH);
	volumes_undo(plan);
}

static void tidy(const Hv__VmPlan *plan)
{
	folder_tidy(plan->files->folder, plan->uuid);
}

static int carry_out(void (*verb)(const Hv__VmPlan *plan))
{
	Hv__VmPlan *plan = read_message(&hv__vm_plan__descriptor);

	if (!plan->files || !hv_uuid_valid(plan->uuid))
		fail(HV_PROTOCOL, "the plan is incomplete");
	umask(022); /* QEMU's user must be able to enter the folder */
	volumes_learn(plan->images, plan->n_images);
	verb(plan);
	hv__vm_plan__free_unpacked(plan, NULL);
	return HV_OK;
}

static int move(const char *verb)
{
	_cleanup_message_ Hv__DiskMoveJob *job = read_message(&hv__disk_move_job__descriptor);

	move_carry_out(verb, job);
	return HV_OK;
}

static int keep_firmware(const char *verb)
{
	static const struct {
		const char *verb;
		void (*run)(const Hv__FirmwareJob *job);
	} rows[] = {{"sync", firmware_sync},	      {"start", firmware_start},
		    {"snapshot", firmware_snapshot},  {"former", firmware_former},
		    {"check", firmware_check},	      {"revert", firmware_revert},
		    {"blank", firmware_blank},	      {"delete", firmware_delete},
		    {"expect", firmware_expect},      {"precede", firmware_precede},
		    {"enrol", enrol_stopped},	      {"enrol-blank", enrol_blank},
		    {"missing", enrol_print_missing}, {"provide", firmware_provide}};
	_cleanup_message_ Hv__FirmwareJob *job = read_message(&hv__firmware_job__descriptor);

	umask(022);
	if (strcmp(verb, "unavailable") == 0) {
		enrol_print_unavailable(job);
		return HV_OK;
	}
	for (size_t i = 0; job->files && hv_uuid_valid(job->files->uuid) && i < ARRAY_SIZE(rows);
	     i++)
		if (strcmp(verb, rows[i].verb) == 0) {
			rows[i].run(job);
			return HV_OK;
		}
	fail(HV_PROTOCOL, "the job is not understood");
}

static void put_in_trash(const Hv__TrashJob *job)
{
	_cleanup_free_ char *said = trash_put(job);

	fputs(said, stdout);
}

static int work_on_trash(const char *verb)
{
	static const struct {
		const char *verb;
		void (*run)(const Hv__TrashJob *job);
		Hv__TrashList *(*list)(const Hv__TrashJob *job);
	} rows[] = {{"put", put_in_trash, NULL},     {"put-undo", trash_put_undo, NULL},
		    {"sweep", trash_sweep, NULL},    {"take", trash_take, NULL},
		    {"undo", trash_take_undo, NULL}, {"end", trash_take_end, NULL},
		    {"keep", trash_keep, NULL},	     {"install", trash_install, NULL},
		    {"list", NULL, trash_show},	     {"empty", NULL, trash_empty},
		    {"review", NULL, trash_review}};
	_cleanup_message_ Hv__TrashJob *job = read_message(&hv__trash_job__descriptor);

	umask(022);
	entry_now_ms(job);
	volumes_learn(job->images, job->n_images);
	if (!job->query)
		job->query = MESSAGE_NEW(trash_query);
	if (job->order && strcmp(job->order->entry->kind, TRASH_VM) == 0 && job->files)
		delete_list(job);
	if (strcmp(verb, "plan") == 0)
		return print_message(&trash_plan(job)->base);
	if (strcmp(verb, "put-back") == 0)
		return print_message(&trash_put_back(job)->base);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		if (strcmp(verb, rows[i].verb) != 0)
			continue;
		if (rows[i].list)
			return print_message(&rows[i].list(job)->base);
		rows[i].run(job);
		return HV_OK;
	}
	fail(HV_PROTOCOL, "the job is not understood");
}

static const struct {
	const char *verb;
	void (*run)(const Hv__VmPlan *plan);
} plan_verbs[] = {
    {"leave", leave_definition},
    {"leave-undo", leave_undo},
    {"begin", make_folder},
    {"check-shared", make_check_shared},
    {"make", make_files},
    {"add-disk", make_added_disk},
    {"export", export_vm},
    {"undo", undo},
    {"undo-own", undo},
    {"template-snapshot", template_disks_snapshot},
    {"template-unsnapshot", template_disks_unsnapshot},
    {"template-check", template_disks_end},
    {"ready", replace_ready},
    {"drop", replace_drop},
    {"tidy", tidy},
    {"check-delete", delete_check},
    {"delete", delete_files},
};

static int identify(char *const *paths)
{
	for (; *paths; paths++) {
		struct stat st = {0};
		const bool is_file = stat(*paths, &st) == 0 && S_ISREG(st.st_mode);

		printf("%ju %ju\n", (uintmax_t)st.st_dev, (uintmax_t)(is_file ? st.st_ino : 0));
		fflush(stdout); /* the next one may hang */
	}
	return HV_OK;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";

	if (argc > 2 && strcmp(argv[1], "identify") == 0)
		return identify(argv + 2);
	if (strcmp(verb, "plan") == 0)
		return print_plan();
	if (strcmp(verb, "need") == 0)
		return answer();
	if (strcmp(verb, "usage") == 0)
		return print_usage();
	if (strcmp(verb, "remains") == 0)
		return print_remains();
	if (strcmp(verb, "images") == 0 || strcmp(verb, "remove-image") == 0)
		return print_images(*verb == 'r');
	if (strcmp(verb, "snapshots") == 0)
		return print_survey();
	if (strcmp(verb, "overlay") == 0)
		return make_overlay();
	if (strcmp(verb, "separate") == 0)
		return separate();
	if (strcmp(verb, "write-definition") == 0)
		return write_definition();
	if (strcmp(verb, "read-definition") == 0)
		return print_definition();
	if (strncmp(verb, "firmware-", strlen("firmware-")) == 0)
		return keep_firmware(verb + strlen("firmware-"));
	if (text_starts(verb, "trash-"))
		return work_on_trash(text_after(verb, "trash-"));
	if (strncmp(verb, "move-", strlen("move-")) == 0)
		return move(verb + strlen("move-"));
	if (strncmp(verb, "carry-", strlen("carry-")) == 0)
		return carry_files(verb + strlen("carry-"));
	if (strcmp(verb, "read-seed") == 0 || strcmp(verb, "write-seed") == 0)
		return work_on_seed(*verb == 'w');
	if (strcmp(verb, "sweep-bases") == 0)
		return sweep_bases();
	if (strcmp(verb, "originals") == 0)
		return print_originals();
	for (size_t i = 0; i < ARRAY_SIZE(plan_verbs); i++)
		if (strcmp(verb, plan_verbs[i].verb) == 0)
			return carry_out(plan_verbs[i].run);
	fail(HV_USAGE, "vm-files is a helper of hypervisord: see 'hvcluster help vm'");
}
