/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The laws of work that follows the change: it gives what the same work on everything gives, and leaves the rest alone. */
#include "clusterd/effects/trial_nics.h"
#include "clusterd/firewall/mirror.h"
#include "clusterd/firewall/vm_finder.h"
#include "clusterd/requests/vm_follower.h"
#include "clusterd/network/dhcp_message.h"
#include "hypervisor/firewall/record.h"
#include "proto/vmfiles.pb-c.h"
#include "proto/tags.h"
#include "resource/effects/excerpt.h"
#include "resource/state/nic_addresses.h"
#include "tests/unit/firewall_world.h"
#include "tests/unit/trial_world.h"

#define VMS 24
#define PICK(n) ((unsigned)rand_r(&seed) % (unsigned)(n))
#define ANY_OF(...) ((char *[]){__VA_ARGS__})[PICK(ARRAY_SIZE(((char *[]){__VA_ARGS__})))]

static unsigned seed = 1;
static struct firewall_mirror mirror;
static Hv__FilterRecord *record;    /* hypervisord's */
static Hv__HvFirewallChange *parts; /* likewise */
static bool plan_may_differ;
static size_t shares_sent, parts_sent;

/* ./check takes fewer, and all in turn. */
static unsigned steps(void)
{
	return getenv("CHANGES_STEPS") ? (unsigned)strtoul(getenv("CHANGES_STEPS"), NULL, 10)
				       : 1000;
}

static char *numbered(unsigned number)
{
	static char name[16];

	snprintf(name, sizeof(name), "vm%u", number);
	return name;
}

static void add_numbered(unsigned number)
{
	_cleanup_buffer_ struct buffer nics = {0};

	for (unsigned k = 0; k < 1 + (number % 5 == 0); k++)
		buffer_printf(
		    &nics,
		    "<interface type='bridge'><mac address='52:54:00:%02x:%02x:%02x'/><source "
		    "bridge='br%u'/></interface>",
		    k, number / 256, number % 256, (number + k) % 2);
	SENT(VM_ADD, described(numbered(number), number % 3 ? "" : "red", nics.data));
}

static void add_network(char *name, char *bridge, char *subnet)
{
	Hv__NetworkAdd net = HV__NETWORK_ADD__INIT;
	Hv__Subnets subnets = HV__SUBNETS__INIT;

	subnets.subnets = &subnet;
	subnets.n_subnets = 1;
	net.name = name;
	net.bridge = bridge;
	net.subnets = &subnets;
	SENT(NETWORK_ADD, &net);
}

static void begin(void)
{
	with_projects();
	add_network("front", "br0", "10.1.0.0/16");
	for (unsigned i = 0; i < VMS; i++)
		add_numbered(i);
	cr_assert_eq(cluster_vm_count(w->c), VMS);
	record = filter_record_new();
}

static void end(void)
{
	message_freep(&tried);
	message_freep(&record);
	firewall_mirror_forget(&mirror);
	kept_cache_done(kept_cache_main());
	vm_finder_done();
	free_world();
}

TestSuite(changes, .init = begin, .fini = end, .timeout = 300);

/* ---- random commands */

static char *random_group(void)
{
	return ANY_OF("a", "b", "c", "d", "e", "red:f");
}

static char *random_tag(void)
{
	return ANY_OF("app", "bad", "db", "web", "t1", "t2", "t3", "t4");
}

static char *random_peer(void)
{
	switch (PICK(6)) {
	case 0:
		return hv_xasprintf("vm:vm%u%s", PICK(VMS), PICK(4) ? "" : "@front");
	case 1:
		return hv_xasprintf("group:%s", random_group());
	case 2:
		return hv_xstrdup(ANY_OF("project:red", "10.1.0.0/28"));
	default:
		return hv_xasprintf("tag:%s", random_tag());
	}
}

static Hv__FirewallSet *random_group_command(void)
{
	const char *group = random_group();
	_cleanup_buffer_ struct buffer line = {0};

	buffer_printf(&line, "%s %s",
		      !cluster_firewall_group(w->c, group) ? "add"
		      : PICK(3)				   ? "set"
							   : "replace",
		      group);
	for (unsigned n = PICK(3) + 1; n > 0; n--) {
		_cleanup_free_ char *peer = random_peer();
		const unsigned kind = PICK(20);

		if (kind < 10)
			buffer_printf(&line, " %s=tcp/%u,from=%s",
				      ANY_OF("allow", "allow", "deny", "block"), 80 + PICK(2),
				      peer);
		else if (kind < 14)
			buffer_printf(&line, " tag=%s", random_tag());
		else if (kind < 18)
			buffer_printf(&line, " %svm=vm%u", kind < 17 ? "" : "-", PICK(VMS));
		else
			buffer_printf(&line, " %s", ANY_OF("project=red", "network=front"));
	}
	return group_command(line.data);
}

static Hv__VmSet *attribute_command(const char *key, const char *value)
{
	Hv__VmSet *set = MESSAGE_NEW(vm_set);

	message_set(&set->name, numbered(PICK(VMS)));
	MESSAGE_APPEND(set, attributes, MESSAGE_NEW(key_value));
	message_set(&set->attributes[0]->key, key);
	message_set(&set->attributes[0]->value, value);
	return set;
}

/* One about tags or groups. */
static Hv__Command *random_command(void)
{
	const unsigned kind = PICK(20);
	Hv__Command *cmd = MESSAGE_NEW(command);

	if (kind < 10) {
		cmd->body_case = HV__COMMAND__BODY_VM_SET;
		cmd->vm_set = attribute_command(ANY_OF("tags", "tags+", "tags-"), random_tag());
	} else if (kind < 18) {
		cmd->body_case = HV__COMMAND__BODY_FIREWALL_SET;
		cmd->firewall_set = random_group_command();
	} else {
		cmd->body_case = HV__COMMAND__BODY_FIREWALL_REMOVE;
		cmd->firewall_remove = MESSAGE_NEW(firewall_remove);
		cmd->firewall_remove->force = true;
		message_set(&cmd->firewall_remove->name, random_group());
	}
	return cmd;
}

static void change_something_else(void)
{
	const unsigned number = PICK(VMS), kind = PICK(40);

	if (!cluster_vm_by_name(w->c, numbered(number)))
		add_numbered(number);
	else if (kind < 4)
		vm_remove(w, numbered(number), false);
	else if (kind < 12)
		put(numbered(number), "guard", ANY_OF("on", "off", "mac"));
	else if (kind < 16)
		put(numbered(number), "firewall", PICK(2) ? "none" : random_group());
	else if (kind < 20)
		assign(numbered(number), ANY_OF("red", "blue", "", ""));
	else if (kind < 22)
		vm_start(w, numbered(number), "");
	else if (kind == 22)
		add_network("back", "br1", "10.2.0.0/16");
	else if (kind < 26)
		all_succeed(w);
	else if (kind < 32) /* or soon every change would concern most VMs */
		remove_group(random_group(), true);
}

/* ---- the firewall that hypervisord has */

static void take(void *user _unused_, const Hv__HvRequest *req)
{
	_cleanup_(firewall_news_done) struct firewall_news news = {0};

	cr_assert_eq(req->body_case, HV__HV_REQUEST__BODY_FIREWALL_CHANGE);
	shares_sent += req->firewall_change->n_come;
	parts_sent++;
	firewall_change_gather(&parts, req->firewall_change);
	if (req->firewall_change->more)
		return;
	plan_may_differ |= filter_record_change(record, parts, &news);
	message_freep(&parts);
	parts = NULL;
}

static void turn(void)
{
	firewall_mirror_send(&mirror, w->c, kept_cache_main(), take, NULL);
}

static bool are_equal(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
	const ProtobufCBinaryData x = message_pack(a), y = message_pack(b);
	const bool equal = x.len == y.len && memcmp(x.data, y.data, x.len) == 0;

	free(x.data);
	free(y.data);
	return equal;
}

static bool catches_up(void)
{
	_cleanup_message_ Hv__HvFirewall *whole = NULL;

	do
		turn();
	while (firewall_mirror_lags(&mirror, kept_cache_main()));
	whole = firewall_message(w->c, kept_cache_main());
	return !parts && are_equal(&whole->base, &record->wanted->base);
}

static void put_tap(unsigned number)
{
	_cleanup_free_ char *mac = hv_xasprintf("52:54:00:00:00:%02x", number),
			    *name = hv_xasprintf("hvt%012u", number);
	Hv__FilterTap tap = HV__FILTER_TAP__INIT;

	tap.name = name;
	tap.uuid = vm(w, numbered(number))->uuid;
	tap.mac = mac;
	tap.bridge = number % 2 ? "br1" : "br0";
	cr_assert(filter_record_put(record, &tap, 1));
}

Test(changes, their_sum_is_the_whole_firewall_and_no_change_of_the_plan_is_missed)
{
	unsigned spared = 0;

	put_tap(3);
	put_tap(4);
	for (unsigned step = 0; step < steps(); step++) {
		_cleanup_message_ Hv__FilterPlan *before = filter_record_plan(record),
						 *after = NULL;

		plan_may_differ = false;
		for (unsigned n = PICK(3) + 1; n > 0; n--) {
			_cleanup_message_ Hv__Command *cmd = random_command();

			sent(cmd->body_case, cmd->vm_start);
			change_something_else();
		}
		cr_assert(catches_up(), "step %u", step);
		after = filter_record_plan(record);
		cr_assert(plan_may_differ || are_equal(&before->base, &after->base), "step %u",
			  step);
		spared += !plan_may_differ;
	}
	cr_expect(spared > steps() / 4 && spared < steps() / 8 * 7, "%u", spared);
}

static void add_many(void)
{
	for (unsigned i = VMS; i < 300; i++)
		add_numbered(i);
	must(firewall("add a tag=app allow=ping,from=tag:db"));
}

Test(changes, among_many_a_tag_sends_one_share_and_a_group_those_of_its_vms)
{
	add_many();
	cr_assert(catches_up());

	shares_sent = 0;
	must(put("vm7", "tags", "db"));
	cr_assert(catches_up());
	cr_expect_eq(shares_sent, 1);
	must(firewall("add b tag=db vm=vm8 allow=ping"));
	cr_assert(catches_up());
	cr_expect_eq(shares_sent, 3);
}

Test(changes, among_many_a_large_one_takes_several_turns_and_counts_at_once)
{
	_cleanup_message_ Hv__HvFirewall *before = NULL;

	add_many();
	cr_assert(catches_up());
	before = message_copy(&record->wanted->base);
	add_network("back", "br1", "10.2.0.0/16");
	must(put("vm299", "tags", "db"));
	must(firewall("add brief vm=vm1"));

	turn();
	cr_assert(firewall_mirror_is_busy(&mirror));
	cr_expect(are_equal(&before->base, &record->wanted->base));
	must(put("vm299", "tags", "app"));
	must(remove_group("brief", true));
	must(firewall("add b project=red allow=ping,from=tag:app"));
	vm_remove(w, "vm298", false);
	cr_expect(catches_up());
}

Test(changes, another_hypervisord_gets_all_also_what_has_changed_without_one)
{
	for (unsigned step = 0; step < steps() / 10; step++) {
		_cleanup_message_ Hv__Command *cmd = random_command();

		sent(cmd->body_case, cmd->vm_start);
		change_something_else();
		message_freep(&record);
		record = filter_record_new();
		firewall_mirror_start_over(&mirror);
		cr_assert(catches_up(), "step %u", step);
	}
}

static bool sometimes(void)
{
	return !PICK(4);
}

Test(changes, turns_that_end_early_miss_no_vm_that_changes_meanwhile)
{
	_cleanup_(kept_cache_done) struct kept_cache fresh = {0};
	unsigned turns = 0;

	add_many();
	kept_cache_done(kept_cache_main());
	kept_cache_main()->must_pause = sometimes;
	for (; !kept_cache_main()->whole; turns++) {
		turn();
		change_something_else();
	}
	cr_expect(turns > 20, "%u", turns);
	cr_expect(catches_up());
	while (!kept_cache_fill(&fresh, w->c))
		continue;
	cr_expect(fresh.vms.count == kept_cache_main()->vms.count &&
		  fresh.nics_stamp == kept_cache_main()->nics_stamp &&
		  fresh.leases_stamp == kept_cache_main()->leases_stamp);
}

Test(changes, a_vm_that_came_before_the_first_group_can_be_a_peer)
{
	cr_assert(catches_up());
	SENT(VM_ADD, described("new", "", NIC("ff", "br7")));
	cr_assert(catches_up());
	must(firewall("add a vm=vm1 deny=any,from=vm:new"));
	cr_expect(catches_up());
}

Test(changes, a_malformed_share_changes_nothing)
{
	_cleanup_(firewall_news_done) struct firewall_news news = {0};
	Hv__HvFirewallChange change = HV__HV_FIREWALL_CHANGE__INIT;

	must(firewall("add a vm=vm1"));
	cr_assert(catches_up());
	change.gone_groups = (char *[]){"a"};
	change.n_gone_groups = 1;
	change.come = &(ProtobufCBinaryData){2, (uint8_t *)"\x0a\x7f"};
	change.n_come = 1;

	cr_expect(!firewall_change_apply(record->wanted, &change, &news));
	cr_expect(catches_up());
}

/* ---- a follower of the VMs */

static uint64_t hashes_shown[300];

static size_t note_hash(void *user _unused_, const char *uuid _unused_, const struct vm *one)
{
	if (one)
		hashes_shown[strtoul(one->name + strlen("vm"), NULL, 10)] = one->hash;
	return FOLLOWER_WORK_A_CALL / 50;
}

Test(changes, a_follower_has_seen_each_vm_as_it_is_also_after_too_many_changes)
{
	struct vm_follower f = {0};

	add_many();
	for (unsigned step = 0; step < 30; step++) {
		/* A call's work ends within 100 changes, and the state forgets some of 400. */
		for (unsigned n = step % 10 == 8 ? 100 : step % 10 == 9 ? 400 : 3; n > 0; n--)
			put(numbered(PICK(300)), "tags", random_tag());
		while (!vm_follow(&f, w->c, note_hash, NULL))
			change_something_else();
		for (size_t i = 0; i < ARRAY_SIZE(hashes_shown); i++) {
			const struct vm *one = cluster_vm_by_name(w->c, numbered((unsigned)i));

			cr_assert(!one || one->hash == hashes_shown[i], "step %u, vm%zu", step, i);
		}
	}
	cr_expect(f.passes > 3 && f.passes <= 7, "%u", (unsigned)f.passes);
}

Test(changes, the_finder_misses_no_vm_and_finds_few_in_vain)
{
	size_t wanted = 0, found = 0;

	add_many();
	for (unsigned step = 0; step < steps(); step++) {
		_cleanup_message_ Hv__Command *cmd = random_command();
		_cleanup_(vm_labels_done) struct vm_labels l = {0};
		_cleanup_(set_done) struct set vms = {0};

		sent(cmd->body_case, cmd->vm_start);
		change_something_else();
		name_list_add(&l.tags, random_tag());
		name_list_add(&l.projects, "blue");
		name_list_add(&l.groups, random_group());
		vms = vm_finder_find(w->c, &l);
		for (size_t i = 0; i < cluster_vm_count(w->c); i++) {
			const struct vm *one = cluster_vm_at(w->c, i);
			const bool has = tags_have(one->tags, l.tags.at[0]) ||
					 firewall_is_named(l.groups.at[0], one) ||
					 (one->project && strcmp(one->project, "blue") == 0);

			cr_assert(!has || set_find(&vms, one), "step %u: %s", step, one->name);
			wanted += has;
		}
		found += step ? vms.count : 0;
	}
	cr_expect(wanted > steps() && found < 2 * wanted, "%zu for %zu", found, wanted);
}

/* ---- DHCP's leases */

static bool is_on(const struct vm *one, const struct network *net)
{
	const struct xpath_values *bridges = kept_cache_bridges(kept_cache_main(), one);

	return texts_have(bridges->at, bridges->count, net->bridge);
}

/* From scratch, by a look at every other VM. */
static bool may_have_label(const struct vm *one, const char *label, const struct network *net)
{
	const struct given_address *given;

	for (size_t i = 0; i < cluster_vm_count(w->c); i++) {
		const struct vm *other = cluster_vm_at(w->c, i);

		if (other == one || !is_on(other, net))
			continue;
		if (strcmp(other->name, label) == 0 && (one->project || !other->project))
			return false;
		if (one->project && other->project && strcmp(one->project, other->project) != 0)
			return false;
	}
	for (size_t i = 0; one->project && (given = given_address_at(w->c, net->name, i)); i++) {
		_cleanup_free_ char *its = host_label_of(given->vm->name);

		if (!given->vm->project && its && strcmp(its, label) == 0 &&
		    strcmp(its, given->vm->name) != 0)
			return false;
	}
	return true;
}

static void add_lease(struct name_list *all, const char *mac, const char *ip, const char *label)
{
	_cleanup_free_ char *line = hv_xasprintf("%s %s %s", mac, ip, label);

	name_list_add(all, line);
}

/* Returns how many of them have a name. */
static size_t leases_from_scratch(const struct network *net, struct name_list *ret)
{
	_cleanup_name_list_ struct name_list taken = {0};
	struct nic_addresses all;

	for (size_t i = 0; i < cluster_vm_count(w->c); i++) {
		const struct vm *one = cluster_vm_at(w->c, i);
		_cleanup_free_ char *label = host_label_of(one->name);

		nic_addresses_read(one->nic_addresses, &all);
		for (const struct nic_address *e = all.at; e < all.at + all.count; e++) {
			const struct vm_nic *nic =
			    vm_nics_find(kept_cache_nics(kept_cache_main(), one), e->mac);
			const bool is_named = nic && strcmp(nic->bridge, net->bridge) == 0 &&
					      label && !name_list_has(&taken, label) &&
					      may_have_label(one, label, net);

			if (strcmp(e->network, net->name) != 0 || !e->ip[0].family)
				continue;
			add_lease(ret, e->mac, ip_text(&e->ip[0]).text, is_named ? label : "");
			if (is_named)
				name_list_add(&taken, label);
		}
	}
	return taken.count;
}

static void change_a_guest(void)
{
	char *name = ANY_OF("web-1", "Web_1", "web_1", "WEB-1", "db", "DB", "mail");
	const unsigned kind = PICK(10), n = PICK(100) * 2 + 10;
	const struct vm *one = cluster_vm_by_name(w->c, name);
	_cleanup_free_ char *text = NULL;

	if (!one) {
		text = hv_xasprintf(NIC("%02x", "br%u") NIC("%02x", "br%u"), n, PICK(2), n + 1,
				    PICK(2));
		SENT(VM_ADD, described(name, "", text));
	} else if (kind == 0) {
		vm_remove(w, name, false);
	} else if (kind < 5) {
		assign(name, ANY_OF("red", "red", "blue", "", "", ""));
	} else {
		const struct vm_nics *nics = kept_cache_nics(kept_cache_main(), one);

		text =
		    hv_xasprintf("%s on=front ip=10.1.0.%u; %s on=%s.0.%u", nics->at[0].mac, n,
				 nics->at[1].mac, ANY_OF("front ip=10.1", "back ip=10.2"), n + 1);
		put(name, NIC_ADDRESSES_KEY, text);
	}
}

Test(changes, the_leases_and_their_names_are_those_from_scratch)
{
	size_t named = 0, leases = 0;

	add_network("back", "br1", "10.2.0.0/16");
	for (unsigned step = 0; step < 2 * steps(); step++) {
		const struct network *net = cluster_network(w->c, ANY_OF("front", "back"));
		_cleanup_(dhcp_network_freep) Hv__DhcpNetwork *m = NULL;
		_cleanup_name_list_ struct name_list sent = {0}, whole = {0};

		change_a_guest();
		cr_assert(kept_cache_fill(kept_cache_main(), w->c));
		m = dhcp_network_of(w->c, kept_cache_main(), net);
		for (size_t i = 0; i < m->n_leases; i++)
			add_lease(&sent, m->leases[i]->mac, m->leases[i]->addresses[0],
				  m->leases[i]->host_name);
		named += leases_from_scratch(net, &whole);
		leases += whole.count;
		cr_assert_eq(m->n_leases, whole.count, "step %u", step);
		for (size_t i = 0; i < whole.count; i++)
			cr_assert(name_list_has(&sent, whole.at[i]), "step %u: %s", step,
				  whole.at[i]);
	}
	cr_expect(named > steps() && leases > 2 * named, "%zu of %zu", named, leases);
}

/* ---- the effects */

/* `e` NULL: on the whole state. The caller frees. */
static char *effects_on(const struct excerpt *e, const Hv__Command *cmd, uint32_t topics)
{
	_cleanup_message_ Hv__ForecastTrial *q = MESSAGE_NEW(forecast_trial);
	struct image *state = e ? brain_encode_excerpt(w->c, e) : brain_encode(w->c);
	_cleanup_message_ Hv__TryResponse *answer = NULL;

	q->proposer = 1;
	q->topics = topics;
	MESSAGE_APPEND(q, commands, MESSAGE_NEW(trial_command));
	q->commands[0]->command = message_copy(&cmd->base);
	q->commands[0]->prepared = true;
	answer = trial_answer(q, state);
	image_unref(state);
	return answer->n_obstacles ? NULL : hv_xstrdup(lines_of(answer->effects));
}

Test(changes, an_excerpt_has_the_effects_of_a_new_vm)
{
	Hv__KeyValue tags = HV__KEY_VALUE__INIT, *list = &tags;
	_cleanup_(excerpt_done) struct excerpt e = {0};
	_cleanup_free_ char *whole = NULL, *part = NULL;
	Hv__Command cmd;

	must(firewall("add wide project=red allow=any"));
	must(firewall("add db tag=db allow=tcp/5432"));
	cmd = command_of(HV__COMMAND__BODY_VM_ADD, described("new", "red", NIC("ff", "br1")));
	tags.key = "tags";
	tags.value = "db";
	cmd.vm_add->attributes = &list;
	cmd.vm_add->n_attributes = 1;
	cmd.vm_add->started = false;

	cr_assert(effects_excerpt(w->c, &cmd, effects_beyond(w->c, &cmd), vm_finder_find, &e) &&
		  !e.vms.count);
	whole = effects_on(NULL, &cmd, ~TOPIC(PROTECTION));
	part = effects_on(&e, &cmd, effects_beyond(w->c, &cmd));
	cr_expect(strstr(whole, "stays OPEN") && strcmp(whole, part) == 0, "%s", part);
}

static void begin_task(Hv__VmTask task, const ProtobufCMessage *data)
{
	task.data = message_pack(data);
	must(SENT(VM_TASK, &task));
	free(task.data.data);
}

Test(changes, an_excerpt_has_the_original_of_a_clone_that_is_being_made)
{
	_cleanup_message_ Hv__VmSet *set = attribute_command("tags", "db");
	const Hv__Command cmd = command_of(HV__COMMAND__BODY_VM_SET, set);
	_cleanup_(excerpt_done) struct excerpt e = {0};
	_cleanup_free_ char *part = NULL;
	Hv__VmTask task = HV__VM_TASK__INIT;

	message_set(&set->name, "vm1");
	must(firewall("add db tag=db allow=tcp/5432"));
	task.kind = "template";
	task.name = "vm0";
	begin_task(task, &((Hv__VmTemplate)HV__VM_TEMPLATE__INIT).base);
	task.kind = "clone";
	task.name = "copy";
	task.other = "vm0";
	task.create = described("copy", "", "");
	task.new_uuid = true;
	begin_task(task, &((Hv__VmFiles)HV__VM_FILES__INIT).base);

	cr_assert(effects_excerpt(w->c, &cmd, effects_beyond(w->c, &cmd), vm_finder_find, &e));
	cr_expect(set_find(&e.vms, vm(w, "vm0")));
	part = effects_on(&e, &cmd, effects_beyond(w->c, &cmd));
	cr_expect(part && *part);
}

Test(changes, an_excerpt_has_the_effects_of_the_whole_state)
{
	unsigned with_effects = 0, vms = 0, excerpts = 0;

	for (unsigned step = 0; step < steps(); step++) {
		_cleanup_message_ Hv__Command *cmd = random_command();
		_cleanup_(excerpt_done) struct excerpt e = {0};
		_cleanup_free_ char *whole = NULL, *part = NULL;

		message_set(&cmd->actor, "root@host1");
		if (effects_excerpt(w->c, cmd, effects_beyond(w->c, cmd), vm_finder_find, &e)) {
			whole = effects_on(NULL, cmd, ~TOPIC(PROTECTION));
			part = effects_on(&e, cmd, effects_beyond(w->c, cmd) | TOPIC(FIREWALL));
			cr_assert(!whole || (part && strcmp(whole, part) == 0),
				  "step %u:\n%s\nbut\n%s", step, whole, part);
			with_effects += whole && *whole;
			vms += (unsigned)e.vms.count;
			excerpts++;
		}
		sent(cmd->body_case, cmd->vm_start);
		change_something_else();
	}
	cr_expect(with_effects > steps() / 10 && vms < excerpts * VMS / 2, "%u, %u of %u",
		  with_effects, vms, excerpts);
}
