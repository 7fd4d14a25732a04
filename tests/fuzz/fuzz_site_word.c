/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as another site's word, at a site that sends it one VM and keeps a copy of another.
 *
 * The news is a valid event that fits in the log, and stops being news. The state keeps its
 * invariants, and a VM that is not replicated is not touched.
 */
#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/small_cluster.h"

#define UUID(digit) "00000000-0000-4000-8000-00000000000" #digit
#define SEND(s, BODY, member, message)                                                             \
	small_command(s, &(Hv__Command){.base.descriptor = &hv__command__descriptor,               \
					.body_case = HV__COMMAND__BODY_##BODY,                     \
					.member = &(message)})

static void pair(struct small *s)
{
	Hv__StorageAdd storage = HV__STORAGE_ADD__INIT;
	Hv__SiteHost host = HV__SITE_HOST__INIT, *hosts = &host;
	Hv__SiteGrant grant = {.n_storages = 1, .storages = &storage.name};
	Hv__SiteAdd add = HV__SITE_ADD__INIT;
	uint8_t ca[32] = {1};

	storage.name = host.name = add.name = "west";
	storage.kind = (char *)storage_kind_name(STORAGE_KIND_FOLDER);
	storage.place = "/srv/vms";
	SEND(s, STORAGE_ADD, storage_add, storage);
	add.ca = (ProtobufCBinaryData){sizeof(ca), ca};
	add.n_hosts = 1;
	add.hosts = &hosts;
	add.grant = &grant;
	SEND(s, SITE_ADD, site_add, add);
}

static void answer_offer(struct small *s, Hv__ReplicaWord *word)
{
	_cleanup_message_ Hv__KeepDuty *grant = replica_wanted(s->c, "west", word);
	Hv__ReplicaAccept accept = HV__REPLICA_ACCEPT__INIT;
	Hv__VmAdd copy = HV__VM_ADD__INIT;

	copy.name = word->name;
	copy.uuid = word->uuid;
	copy.xml = "<domain/>";
	copy.mem_mib = copy.vcpus = 1;
	accept.site = "west";
	accept.word = word;
	accept.vm = &copy;
	if (grant)
		SEND(s, REPLICA_ACCEPT, replica_accept, accept);
}

static void replicate(struct small *s)
{
	Hv__ReplicaWord offer = HV__REPLICA_WORD__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;

	small_vm_add(s, "web", UUID(1), true);
	add.vm = "web";
	add.site = "west";
	add.link = offer.link = "a";
	SEND(s, REPLICA_ADD, replica_add, add);
	offer.uuid = UUID(2);
	offer.name = "db";
	offer.role = ROLE(SOURCE);
	offer.term = offer.offered = 1;
	answer_offer(s, &offer);
	hv_assert(replica_vm_count(s->c) == 2);
}

static bool hear(struct small *s, const Hv__SiteWord *word)
{
	_cleanup_message_ Hv__SiteHeard *news = site_news(s->c, "west", s->index, word, NULL);
	Hv__Event ev = HV__EVENT__INIT;
	const char *why;

	if (!news)
		return false;
	ev.body_case = HV__EVENT__BODY_SITE_HEARD;
	ev.site_heard = news;
	small_step(s, &ev);
	hv_assert(event_valid(&ev, &why) && hv__event__get_packed_size(&ev) < HV_EVENT_MAX);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_message_ Hv__SiteWord *word = hv__site_word__unpack(NULL, size, data);
	const struct vm *own;
	struct small s;
	uint64_t hash;

	if (!word)
		return 0;
	s = small_online();
	settings_enter_level(s.c, HV_LEVEL);
	pair(&s);
	replicate(&s);
	own = small_vm_add(&s, "own", UUID(3), false);
	hash = own->hash;
	for (size_t i = 0; i < word->n_vms && i < 8; i++)
		answer_offer(&s, word->vms[i]);
	for (int round = 0; hear(&s, word); round++)
		hv_assert(round < 8);
	hv_assert(!brain_check(s.c) && own->hash == hash);
	small_done(&s);
	return 0;
}
