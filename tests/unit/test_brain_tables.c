/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tables of the brain: each row is whole, and limits come from the lists. */
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

/* ---- kinds of operations */

Test(brain_tables, each_kind_of_operation_has_a_name_and_words_of_its_own)
{
	uint32_t kind = OP_NONE + 1;

	for (; op_kind_info(kind); kind++) {
		const struct op_kind_info *info = op_kind_info(kind);

		cr_assert(*info->name && *info->words, "kind %u", kind);
		cr_assert_str_eq(op_kind_name((enum op_kind)kind), info->name);
		cr_assert_str_eq(op_kind_words(info->name), info->words);
		for (uint32_t other = OP_NONE + 1; other < kind; other++)
			cr_assert(strcmp(op_kind_info(other)->name, info->name) != 0 &&
				      strcmp(op_kind_info(other)->words, info->words) != 0,
				  "%s is there twice", info->name);
		/* Success is seen of a VM; whoever has no executor has no result. */
		cr_assert(!info->success == ((info->traits & (OP_VM_JOB | OP_ASIDE)) != OP_VM_JOB),
			  "%s", info->name);
	}
	cr_assert_geq(kind, 14, "kinds are never taken away");
	cr_assert_null(op_kind_info(UINT32_MAX));
	cr_assert_str_eq(op_kind_words("vm-dance"), "vm-dance", "of a later version");
}

Test(brain_tables, an_operation_has_its_kinds_timeout_unless_told_another)
{
	struct world *w = world_new(2);

	set(w, "start_timeout_s", "77");
	set(w, "stop_timeout_s", "88");
	vm_add(w, "web1", 512, 0, true);
	cr_assert_eq(vm_op(w, "web1")->timeout_s, 77);
	result(w, "web1", HV_OK, RUNNING);
	vm_stop(w, "web1", false);
	cr_assert_eq(vm_op(w, "web1")->timeout_s, 88);
	result(w, "web1", HV_OK, ABSENT);
	vm_start(w, "web1", "");
	result(w, "web1", HV_OK, RUNNING);
	vm_set(w, "web1", "stop_timeout_s", "99");
	vm_stop(w, "web1", false);
	cr_assert_eq(vm_op(w, "web1")->timeout_s, 99);
	world_free(w);
}

/* ---- results */

/* Also those that only a later release knows: an operation that never ends holds its VM for ever. */
Test(brain_tables, a_result_of_any_code_ends_its_operation)
{
#define X(num, name, text, status) num,
	static const unsigned codes[] = {HV_RC_LIST(X) 999};
#undef X

	for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
		struct world *w = world_new(2);
		const struct operation *o;
		hv_op_id id;

		vm_add(w, "web1", 512, 0, true);
		id = vm_op(w, "web1")->id;
		result(w, "web1", (enum hv_rc)codes[i], codes[i] == HV_OK ? RUNNING : ABSENT);
		o = op(w, id);
		cr_assert(!o || o->state != OP_RUNNING, "code %u", codes[i]);
		cr_assert(codes[i] == HV_OK || (o && o->state == OP_FAILED && o->rc == codes[i]));
		world_free(w);
	}
}

/* ---- settings */

Test(brain_tables, a_setting_takes_one_word_of_its_list_or_a_number_in_its_range)
{
	static const struct {
		const char *key, *value;
	} wrong[] = {
	    {"placement", "balanced|count"}, {"placement", "|"},
	    {"placement", "count|"},	     {"after_fence", "off|on"},
	    {"quorum_loss", "freeze|stop"},  {"placement", "bal"},
	    {"start_parallel", "0"},	     {"start_parallel", "65"},
	    {"start_parallel", "+8"},	     {"start_parallel", " 8"},
	    {"start_parallel", "8 "},	     {"start_parallel", "0x8"},
	    {"start_parallel", "-1"},
	};
	struct world *w = world_new(1);

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		set(w, wrong[i].key, wrong[i].value);
		cr_expect_eq(w->rc, HV_BAD_INPUT, "%s=%s", wrong[i].key, wrong[i].value);
	}
	set(w, "placement", "capacity");
	cr_expect_eq(w->rc, HV_OK);
	cr_expect_str_eq(cluster_setting(w->c, "placement"), "capacity");
	set(w, "start_parallel", "08");
	cr_expect_str_eq(cluster_setting(w->c, "start_parallel"), "8", "kept in one way");
	world_free(w);
}

Test(brain_tables, an_attribute_takes_one_word_of_its_list_or_a_number_in_its_range)
{
	static const struct {
		const char *key, *value;
	} wrong[] = {
	    {"failback", ""},	      {"failback", "on|off"},	{"io_error", "wait, resume"},
	    {"priority", ""},	      {"priority", "-"},	{"priority", "--1"},
	    {"priority", "-1000001"}, {"max_relocate", "33"},	{"max_relocate", "4294967295"},
	    {"reset_limit", "0"},     {"heartbeat_s", "9"},	{"start_retries", "-1"},
	    {"failback", "o"},	      {"reset_window_s", "59"}, {"guest_panic", "on"},
	    {"priority", "+1"},
	};
	struct world *w = world_with_web1(1, 1);

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		vm_set(w, "web1", wrong[i].key, wrong[i].value);
		cr_expect_eq(w->rc, HV_BAD_INPUT, "%s=%s", wrong[i].key, wrong[i].value);
	}
	world_free(w);
}
