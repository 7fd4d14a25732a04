/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/redact.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/brain.h"
#include "resource/state/cluster_priv.h"

#include <criterion/criterion.h>
#include <string.h>

#define VNC "<graphics passwd='Sesame'/>"

/* clang-format off */
static const char *const spellings[] = {
	VNC,
	"<graphics a='>' passwd\n =\t\"Sesame\" passwdValidTo='2030'/>",
	("<!-- <a b=' -->" VNC),
	("<!-- " VNC " -->"),
	"<graphics passwd='Sesame",
	"<cookies><cookie name='a'> Sesame </cookie></cookies>",
	"<cookie name='a'><!-- why --><![CDATA[Sesame]]></cookie>",
	"<q:arg value='file=https://me:Sesame@server/a,if=none'/>",
	"<q:arg value='iscsi://me%Sesame@server/a'/>",
	"<q:arg value='secret,id=s0,data=Sesame,format=raw'/>",
	"<q:arg value='port=1,pass&#x77;ord&#61;Sesame'/>",
	"<q:arg value='file=rbd:a/b:id=me:key=Sesame'/>",
	"<q:arg value='{&quot;data&quot; : &quot;Sesame&quot;,\"qom-type\":\"secret\"}'/>",
	"<q:env value='Sesame' name='CHAP_PASSWORD'/>",
};
static const char *const guesses[] = {
	"<source protocol='https' name='a.iso' query='Sesame'/>",
	"<q:arg value='https://server/a?Sesame'/>",
	"<entry name='opt/com.coreos/config'>Sesame</entry>",
	"<q:arg value='name=opt/host,string=Sesame'/>",
	"<oemStrings><entry>Sesame</entry></oemStrings>",
};
/* clang-format on */

Test(redact, only_the_secret_of_each_spelling_is_hidden)
{
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++) {
		_cleanup_free_ char *xml = hv_xstrdup(spellings[i]), *wanted = hv_xstrdup(xml);
		_cleanup_(secrets_done) struct secrets found = {0};

		memset(strstr(wanted, "Sesame"), '*', 6);
		redact_xml(xml, strlen(xml), &found);
		redact_xml(xml, strlen(xml), &found);
		cr_assert_str_eq(xml, wanted, "%s", xml);
		cr_assert(found.count == 1 && strcmp(found.values[0], "Sesame") == 0, "%s", xml);
	}
}

Test(redact, text_may_end_anywhere)
{
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++) {
		for (size_t len = 1; len < strlen(spellings[i]); len++) {
			_cleanup_free_ char *xml = hv_xmemdup(spellings[i], len);

			redact_xml(xml, len, NULL);
			cr_assert_eq(*xml, '<');
		}
	}
}

Test(redact, names_of_secrets_stay)
{
	const char *given = "<name>secret</name><auth><secret type='ceph' usage='pool'/> </auth>"
			    "<q:arg value='password=off,password-secret=sec0'/>";
	_cleanup_free_ char *xml = hv_xstrdup(given);

	redact_xml(xml, strlen(xml), NULL);
	cr_assert_str_eq(xml, given);
}

static void *redacted_in_step(const ProtobufCMessage *data, size_t n_types)
{
	const ProtobufCMessageDescriptor *const types[] = {
	    &hv__vm_rename__descriptor, &hv__vm_files__descriptor, &hv__vm_change__descriptor};
	_cleanup_message_ Hv__OpResult *result = MESSAGE_NEW(op_result);

	result->step = MESSAGE_NEW(step_result);
	result->step->data = message_pack(data);
	redact_message(&result->base, &(struct redaction){NULL, types, n_types});
	return message_unpack(data->descriptor, result->step->data);
}

Test(redact, packed_messages_keep_all_but_their_secrets)
{
	_cleanup_message_ Hv__VmFiles *read = NULL, *unread = NULL;
	_cleanup_message_ Hv__VmChange *changed = NULL;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	files.folder = "/srv";
	files.user_data = "Sesame";
	change.xml = VNC;
	read = redacted_in_step(&files.base, 3);
	unread = redacted_in_step(&files.base, 0);
	changed = redacted_in_step(&change.base, 3);
	cr_assert_str_eq(read->folder, "/srv");
	cr_assert_str_eq(read->user_data, "******");
	cr_assert_str_empty(unread->user_data);
	cr_assert_str_eq(changed->xml, "<graphics passwd='******'/>");
}

Test(redact, the_definition_of_a_copy_loses_its_password)
{
	_cleanup_message_ Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = HV__COMMAND__BODY_REPLICA_ACCEPT;
	cmd->replica_accept = MESSAGE_NEW(replica_accept);
	cmd->replica_accept->vm = MESSAGE_NEW(vm_add);
	message_set(&cmd->replica_accept->vm->xml, VNC);
	redact_message(&cmd->base, &(struct redaction){0});
	cr_assert_null(strstr(cmd->replica_accept->vm->xml, "Sesame"));
}

Test(redact, a_guess_is_hidden_but_only_a_long_one_is_learned)
{
	char url[] = "<source query='signature=0123456789abcdef'/>";
	_cleanup_(secrets_done) struct secrets found = {0};

	for (size_t i = 0; i < ARRAY_SIZE(guesses); i++) {
		_cleanup_free_ char *xml = hv_xstrdup(guesses[i]);

		redact_xml(xml, strlen(xml), &found);
		cr_assert(strstr(xml, "******") && found.count == 0, "%s", xml);
	}
	redact_xml(url, strlen(url), &found);
	cr_assert_eq(found.count, 1);
}

Test(redact, an_export_keeps_oem_strings_that_are_no_credentials)
{
	char xml[] = "<entry>rack:7</entry><entry>io.systemd.credential:a=b</entry>" VNC;

	redact_xml_sparingly(xml, strlen(xml));
	cr_assert_str_eq(xml, "<entry>rack:7</entry><entry>*************************</entry>"
			      "<graphics passwd='******'/>");
}

Test(redact, a_key_in_corosync_conf_leaves_commands_and_states)
{
	_cleanup_message_ Hv__QuorumDevice *device = MESSAGE_NEW(quorum_device);
	const char *conf = "key: Sesame", *stars = "***********";
	struct cluster *c = cluster_new();

	device->ring = MESSAGE_NEW(ring_text);
	message_set(&device->rest, conf);
	message_set(&device->ring->rest, conf);
	redact_message(&device->base, &(struct redaction){0});
	cr_assert_str_eq(device->rest, stars);
	cr_assert_str_eq(device->ring->rest, stars);
	c->list.base = hv_xstrdup(conf);
	c->list.other_base = hv_xstrdup(conf);
	brain_redact(c, NULL);
	cr_assert_str_eq(c->list.base, stars);
	cr_assert_str_eq(c->list.other_base, stars);
	cluster_free(c);
}
