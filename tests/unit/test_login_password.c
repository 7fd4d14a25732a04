/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The login form, passwords, codes and the brake. tests/e2e/test_logins.py has the directory. */
#include "api/login/form.h"
#include "api/login/totp.h"
#include "api/worker/login_brake.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/login/password.h"
#include "proto/message.h"
#include "proto/rc.h"

#include <criterion/criterion.h>
#include <sys/mman.h>

#define RFC_SECRET "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ" /* "12345678901234567890" */

Test(login_password, codes_are_those_of_rfc_6238)
{
	cr_assert_eq(totp_step_of(RFC_SECRET, "287082", 59000), 1);
	cr_assert_eq(totp_step_of(RFC_SECRET, "005 924", 1234567890000), 41152263);
	cr_assert_eq(totp_step_of(RFC_SECRET, "353130", 20000000000000), 666666666);
	cr_assert_eq(totp_step_of(RFC_SECRET, "005924", 1234567890000 - 30000), 41152263);
	cr_assert_eq(totp_step_of(RFC_SECRET, "005924", 1234567890000 + 59999), 41152263);
	cr_assert_eq(totp_step_of(RFC_SECRET, "005924", 1234567890000 + 60000), 0);
	cr_assert_eq(totp_step_of(RFC_SECRET, "5924", 1234567890000), 0);
	cr_assert_eq(totp_step_of("", "005924", 1234567890000), 0);
}

Test(login_password, a_recovery_code_may_be_typed_loosely)
{
	_cleanup_free_ char *first = random_code_hash("aaaa-bbbb"),
			    *second = random_code_hash("cccc-dddd");
	_cleanup_free_ char *both = hv_xasprintf("%s%s", first, second);

	cr_assert_eq(recovery_number_of(both, "CCCC dddd"), 2);
	cr_assert(!recovery_number_of(both, "cccc") && !recovery_number_of("", ""));
}

Test(login_password, only_its_password_fits_a_hash)
{
	_cleanup_free_ char *hash = password_hash_with("correct horse", "$y$", 1);
	_cleanup_free_ char *of_nothing = password_hash_with("", "$y$", 1);

	cr_assert(password_matches("correct horse", hash) &&
		  !password_matches("correct hors", hash));
	cr_assert(!password_matches("", of_nothing) && !password_matches("x", "*") &&
		  !password_matches("x", ""));
	cr_assert(password_fault("äöüäöüä") && password_fault("12345678\t") &&
		  !password_fault("äöüäöüäö"));
}

static enum hv_rc read_form(const char *json, const char *user)
{
	_cleanup_message_ Hv__LoginResult *r = MESSAGE_NEW(login_result);

	if (form_read((ProtobufCBinaryData){strlen(json), (uint8_t *)json}, r))
		cr_assert_str_eq(r->form->user, user);
	return (enum hv_rc)r->rc;
}

Test(login_password, the_form)
{
#define FORM(rest) "{\"user\": \" Al*) \"" rest "}"
	cr_assert_eq(read_form(FORM(", \"password\": \"p\""), "al*)"), HV_OK);
	cr_assert_eq(read_form(FORM(", \"password\": \"p\", \"source\": \"ldap\""), "Al*)"), HV_OK);
	cr_assert_eq(read_form(FORM(", \"password\": \"\", \"source\": \"ldap\""), ""),
		     HV_BAD_TOKEN);
	cr_assert_eq(read_form(FORM(""), ""), HV_BAD_TOKEN);
	cr_assert_eq(read_form(FORM(", \"password\": \"\\u0000p\""), ""), HV_BAD_INPUT);
	cr_assert_eq(read_form(FORM(", \"password\": 1"), ""), HV_BAD_INPUT);
	cr_assert_eq(read_form(FORM(", \"password\": \"p\", \"new_password\": \"\""), ""),
		     HV_BAD_INPUT);
	cr_assert_eq(read_form(FORM(", \"password\": \"p\", \"second_factor\": \"on\""), ""),
		     HV_BAD_INPUT);
	cr_assert_eq(
	    read_form(FORM(", \"source\": \"ldap\", \"second_factor\": \"offer\""), "Al*)"), HV_OK);
	cr_assert_eq(read_form(FORM(", \"source\": \"ldap\", \"new_password\": \"12345678\""), ""),
		     HV_BAD_INPUT);
	cr_assert_eq(read_form(FORM(", \"password\": \"p\", \"setup_code\": \"c\""), ""),
		     HV_BAD_INPUT);
	cr_assert_eq(read_form("", ""), HV_BAD_INPUT);
}

/* ---- the brake */

static int tallies;
static uint64_t now_s = 1000, generation;

static void open_tallies(void)
{
	tallies = memfd_create("tallies", MFD_CLOEXEC);
}

TestSuite(login_brake, .init = open_tallies);

/* Returns the seconds to wait. */
static unsigned try(const char *who, const char *address, bool right)
{
	const struct brake_key key = brake_key_of(who, address, generation);
	unsigned wait_s = brake_begin(tallies, &key, now_s);

	if (!wait_s && right)
		brake_end(tallies, &key, true, now_s);
	return wait_s;
}

Test(login_brake, a_guesser_waits_alone)
{
	for (int i = 0; i < 5; i++)
		cr_assert_eq(try("alice", "2001:db8::1", false), 0);
	for (unsigned wait_s = 2; wait_s < 900; now_s += wait_s, wait_s *= 2) {
		cr_assert_eq(try("A lice", "2001:db8::2", true), wait_s);
		now_s += wait_s;
		cr_assert_eq(try("alice", "2001:db8::1", false), 0);
		now_s -= wait_s;
	}
	cr_assert_eq(try("alice", "2001:db8::1", true), 900);
	cr_assert(!try("bob", "2001:db8::1", true) && !try("alice", "2001:db8:1::1", true));
	generation++;
	cr_assert_eq(try("alice", "2001:db8::1", true), 0, "a reset helps at once");
}

Test(login_brake, many_names_or_addresses_spare_those_who_have_logged_in)
{
	try("alice", "192.0.2.200", true);
	for (int i = 0; i < 40; i++) {
		_cleanup_free_ char *other = hv_xasprintf("192.0.2.%d", i);

		cr_assert_eq(try(other, "192.0.2.200", false), i < 30 ? 0 : 60);
		cr_assert_eq(try("alice", other, false), i < 10 ? 0 : 60);
	}
	cr_assert(!try("alice", "192.0.2.200", true) && !try("bob", "192.0.2.1", true));
	now_s += 60;
	cr_assert_eq(try("alice", "192.0.2.99", true), 0);
}

Test(login_brake, a_directory_that_is_down_uses_no_try_up)
{
	const struct brake_key key = brake_key_of("alice", "192.0.2.1", 0);

	for (int i = 0; i < 10; i++) {
		cr_assert_eq(brake_begin(tallies, &key, now_s), 0);
		brake_end(tallies, &key, false, now_s);
	}
	cr_assert_neq(brake_begin(-1, &key, now_s), 0, "a try that cannot be counted");
}
