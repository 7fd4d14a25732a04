/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "Who else needs this file?" and the sizes of all disks, among 2,000 linked clones on one storage, each
 * in a folder of its own.
 */
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/usage_question.h"
#include "proto/message.h"
#include "storage/qemu_img.h"
#include "tests/bench/bench.h"
#include "tests/bench/rack.h"

#include <stdio.h>
#include <sys/stat.h>

#define VMS 2000
#define ROUNDS 5
#define HEADER_BYTES 4096 /* nothing else of an image is read */

static void must(struct program *p)
{
	_cleanup_free_ char *why = NULL;

	if (program_run(p, 120000, &why) == HV_OK)
		return;
	fprintf(stderr, "need: %s\n", why);
	exit(1);
}

static void read_header(const char *folder, char header[HEADER_BYTES])
{
	_cleanup_free_ char *base = hv_xasprintf("%s/template.qcow2", folder);
	_cleanup_free_ char *clone = hv_xasprintf("%s/clone.qcow2", folder);
	FILE *file;

	must(qemu_img_create(base, 1 << 20));
	must(qemu_img_create_overlay(clone, base, "qcow2", true));
	file = fopen(clone, "re");
	hv_assert(file && fread(header, HEADER_BYTES, 1, file) == 1 && fclose(file) == 0);
}

#define NIC                                                                                        \
	"<interface type='bridge'><source bridge='br0'/><model type='virtio'/><link "              \
	"state='up'/></interface>"
#define NICS NIC NIC NIC NIC NIC NIC NIC NIC NIC NIC /* for a definition of the usual size */

static void add_vm(struct rack *r, const char *folder, unsigned i, const char header[HEADER_BYTES])
{
	_cleanup_free_ char *own = hv_xasprintf("%s/vm%u.hvm", folder, i);
	_cleanup_free_ char *disk = hv_xasprintf("%s/vda.qcow2", own);
	_cleanup_free_ char *xml = hv_xasprintf(
	    "<domain type='kvm'><name>vm%05u</name><devices><disk type='file'><driver "
	    "type='qcow2'/>"
	    "<source file='%s'/><target dev='vda'/></disk>" NICS NICS NICS "</devices></domain>",
	    i, disk);
	FILE *file = mkdir(own, 0700) == 0 ? fopen(disk, "we") : NULL;

	hv_assert(file && fwrite(header, HEADER_BYTES, 1, file) == 1 && fclose(file) == 0);
	rack_vm_add(r, i, 32, xml);
}

/* clusterd's cache is empty, as after its start. */
static void ask(const struct rack *r, const char *folder, uint64_t *longest_turn_ns,
		uint64_t *whole_ns)
{
	struct vm asker = *cluster_vm_by_name(r->c, "vm00000");
	_cleanup_(kept_cache_done) struct kept_cache cache = {0};
	_cleanup_message_ Hv__NeedQuestion *q = NULL;
	uint64_t began = bench_now_ns();
	ProtobufCBinaryData packed = {0};

	asker.task = &(struct vm_task){.step = (char *)"files-check-delete"};
	for (*longest_turn_ns = 0; !q;) {
		uint64_t turn = bench_now_ns();

		if (need_question(&cache, r->c, &asker, &q)) {
			/* The asker is a copy, so its own disk would be refused as another VM's. */
			free(q->files[0]);
			q->files[0] = hv_xasprintf("%s/clone.qcow2", folder);
			MESSAGE_APPEND(q, places, hv_xstrdup(folder));
			packed = message_pack(&q->base);
		}
		turn = bench_now_ns() - turn;
		*longest_turn_ns = turn > *longest_turn_ns ? turn : *longest_turn_ns;
	}
	hv_assert(q->n_others == VMS);
	must(program_start((const char *const[]){VM_FILES, "need", NULL}, packed.data, packed.len));
	*whole_ns = bench_now_ns() - began;
	free(packed.data);
}

/* As `storage show`, which also reads every folder. */
static void measure(const struct rack *r, const char *folder, struct kept_cache *cache,
		    uint64_t *turn_ns, uint64_t *whole_ns)
{
	_cleanup_message_ Hv__ControlResponse *refusal = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__Query *query = MESSAGE_NEW(query);
	Hv__UsagePlace *place = MESSAGE_NEW(usage_place);
	const struct view v = {.c = r->c, .self = 1, .kept = cache};
	ProtobufCBinaryData packed;
	const struct node *host;
	uint64_t began;

	while (!kept_cache_fill(cache, r->c))
		;
	began = bench_now_ns();
	hv_assert(usage_question(&v, NULL, query, &host, refusal) == HV_OK);
	/* The rack's VMs name no storage. */
	message_set(&place->name, "bench");
	message_set(&place->place, folder);
	MESSAGE_APPEND(query->usage, storages, place);
	message_set(&query->usage->only, "bench");
	packed = message_pack(&query->usage->base);
	*turn_ns = bench_now_ns() - began;
	must(
	    program_start((const char *const[]){VM_FILES, "usage", NULL}, packed.data, packed.len));
	*whole_ns = bench_now_ns() - began;
	free(packed.data);
}

bool bench_need(void)
{
	static const struct rack_size size = {.name = "need", .nodes = 3};
	_cleanup_free_ char *folder = hv_xasprintf("%s/hvbench-XXXXXX", bench_dir);
	_cleanup_(kept_cache_done) struct kept_cache cache = {0};
	uint64_t turns[ROUNDS], whole[ROUNDS];
	char header[HEADER_BYTES];
	struct rack *r;

	if (!mkdtemp(folder) || *folder != '/') {
		fprintf(stderr, "need: no folder with an absolute path can be made in %s\n",
			bench_dir);
		return false;
	}
	r = rack_new(&size);
	read_header(folder, header);
	for (unsigned i = 0; i < VMS; i++)
		add_vm(r, folder, i, header);
	for (size_t i = 0; i < ROUNDS; i++)
		ask(r, folder, &turns[i], &whole[i]);
	bench_emit_spread("need_2000_vms", "longest_turn", "ms", 1000000, turns, ROUNDS);
	bench_emit_spread("need_2000_vms", "question_and_answer", "ms", 1000000, whole, ROUNDS);
	for (size_t i = 0; i < ROUNDS; i++)
		measure(r, folder, &cache, &turns[i], &whole[i]);
	bench_emit_spread("usage_2000_vms", "question", "ms", 1000000, turns, ROUNDS);
	bench_emit_spread("usage_2000_vms", "question_and_answer", "ms", 1000000, whole, ROUNDS);
	rack_free(r);
	must(program_start((const char *const[]){"rm", "-r", folder, NULL}, NULL, 0));
	return true;
}
