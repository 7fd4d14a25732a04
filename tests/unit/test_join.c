/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A host joins: the real client and the real server, over loopback, each with a folder instead of
 * "/". clusterd's answers are prepared.
 */
#include "base/clock.h"
#include "base/remove_tree.h"
#include "pki/files.h"
#include "resource/state/level.h"
#include "setup/adoption.h"
#include "setup/corosync_conf.h"
#include "setup/join_answer.h"
#include "setup/join_ask.h"
#include "setup/new_member.h"
#include "setup/qdevice.h"
#include "tests/unit/cli_harness.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONF                                                                                       \
	"totem {\n    version: 2\n    config_version: 2\n    cluster_name: lab\n}\nquorum {\n"     \
	"    provider: corosync_votequorum\n}\nnodelist {\n    node {\n        nodeid: 1\n"        \
	"        name: host1\n        ring0_addr: 10.0.0.1\n    }\n    node {\n        nodeid: "   \
	"2\n"                                                                                      \
	"        name: host2\n        ring0_addr: 10.0.0.2\n        quorum_votes: 0\n    }\n}\n"

static char dir[32], member[64], guest[64]; /* a member's files, and those of the new host */
static unsigned port;
static bool queries_only;
static pid_t server_pid;
static char *why;

/* ---------------------------------------------------------------- the member */

static void put(const char *root, const char *name, const char *text)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", root, name), *folder = hv_xstrdup(path);
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};

	*strrchr(folder, '/') = '\0';
	cr_assert_eq(pki_folder_make(folder, 0755, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_file_write(path, &data, 0600, (gid_t)-1, &why), HV_OK, "%s", why);
}

static void give_certificate(const char *root, const char *name)
{
	_cleanup_free_ char *ca = hv_xasprintf("%s" PKI_DIR, member);
	_cleanup_free_ char *from = hv_xasprintf("%s/%s", ca, name);

	cr_assert_eq(pki_issue(ca, name, NULL, 0, 10, pki_now_s(), &why), HV_OK, "%s", why);
	cr_assert_eq(pki_install(from, root, name, pki_now_s(), &why), HV_OK, "%s", why);
}

static void setup(void)
{
	_cleanup_free_ char *ca = NULL;

	snprintf(dir, sizeof(dir), "/tmp/hv-join-XXXXXX");
	cr_assert(mkdtemp(dir));
	snprintf(member, sizeof(member), "%s/member", dir);
	snprintf(guest, sizeof(guest), "%s/guest", dir);
	ca = hv_xasprintf("%s" PKI_DIR, member);
	cr_assert_eq(pki_make_ca(ca, "lab", 10, pki_now_s(), &why), HV_OK, "%s", why);
	give_certificate(member, "host1");
	put(member, COROSYNC_CONF, CONF);
	put(member, "/etc/corosync/authkey", "the ring's key");
	put(guest, "/etc/corosync/none", "");
}

static void teardown(void)
{
	remove_tree(dir);
	free(why);
}

TestSuite(join, .init = setup, .fini = teardown, .timeout = 120);

/* Answers one connection after the other, as the join server does. */
static void serve(const char *service)
{
	const struct join_place place = {
	    .root = member, .service = service, .list_ms = 3000, .queries_only = queries_only};
	struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(sa);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct join_wire *wire;

	if (bind(fd, (struct sockaddr *)&sa, len) != 0 || listen(fd, 8) != 0)
		_exit(1);
	getsockname(fd, (struct sockaddr *)&sa, &len);
	port = ntohs(sa.sin_port);
	server_pid = fork();
	if (server_pid) {
		close(fd);
		return;
	}
	signal(SIGPIPE, SIG_IGN);
	alarm(60);
	for (;;) {
		if (join_wire_open(accept(fd, NULL, NULL), false, member, 3000, &wire, &why) !=
		    HV_OK)
			continue;
		join_answer(wire, &place);
		join_wire_close(wire);
	}
}

/* ---------------------------------------------------------------- clusterd */

static unsigned level, looks;
static enum hv_rc judgement;
static const char *phase, *problem;

static enum server_act clusterd(const Hv__ControlRequest *request, unsigned n,
				Hv__ControlResponse *ret)
{
	static Hv__StatusResponse status;
	static Hv__CommandResponse done;
	static Hv__RingResponse ring;

	hv__status_response__init(&status);
	hv__command_response__init(&done);
	hv__ring_response__init(&ring);
	status.cluster = (char *)"lab";
	status.feature = level;
	ring.change = ring.node = (char *)"";
	if (request->body_case == HV__CONTROL_REQUEST__BODY_STATUS) {
		ret->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
		ret->status = &status;
	} else if (request->body_case == HV__CONTROL_REQUEST__BODY_RING) {
		ret->body_case = HV__CONTROL_RESPONSE__BODY_RING;
		ret->ring = &ring;
		ring.node = (char *)"host2";
		ring.change = (char *)(*problem ? "" : "join");
		ring.phase = (char *)(looks++ ? phase : "listing");
		ring.problem = (char *)problem;
	} else {
		ret->rc = judgement;
		ret->text = (char *)(judgement ? "this token was used by host7" : "");
		ret->hint = (char *)(judgement ? "hvcluster token" : "");
		ret->body_case = HV__CONTROL_RESPONSE__BODY_COMMAND;
		ret->command = &done;
	}
	return SERVER_ANSWER;
}

/* ---------------------------------------------------------------- the new host */

static struct join_members members(const char *root)
{
	static const char *const list[] = {"127.0.0.1"};
	_cleanup_free_ char *ca = hv_xasprintf("%s" PKI_DIR "/ca-cert.pem", member);
	struct join_members m = {.root = root, .list = list, .n_list = 1, .port = port};

	if (pki_crt_id(ca, m.ca, &why) != HV_OK)
		_exit(2);
	return m;
}

/* What the member says, and what the host gets. */
static void ask(const struct join_members *m, Hv__JoinRequest *request, FILE *out)
{
	Hv__JoinResponse *r = NULL;
	struct join_answered who;
	char *text = NULL;
	enum hv_rc rc;

	request->version = request->version ? request->version : JOIN_VERSION;
	rc = join_ask(m, request, 10000, &r, &who, &text);
	if (rc != HV_OK) {
		fprintf(out, "not asked (%s): %s\n", hv_rc_name(rc), text);
		return;
	}
	fprintf(out, "%s: %s (try: %s)\ncluster '%s', %u links, own %s, key '%.*s', CA %s\n",
		hv_rc_name(r->rc), r->text, r->hint, r->cluster, r->links, who.own,
		(int)r->authkey.len, (char *)r->authkey.data, *r->ca_key ? "key" : "-");
	if (r->list_version)
		fprintf(out, "list of version %u\n", r->list_version);
	if (*r->certificate) {
		struct member host = {.root = guest, .name = "host2"};

		rc = new_member_receive(&host, r, &text);
		if (rc == HV_OK)
			rc = new_member_steps[0].run(&host, &text);
		if (rc == HV_OK)
			rc = new_member_steps[1].run(&host, &text);
		fprintf(out, "taken (%s): version %u of '%s'\n%s", hv_rc_name(rc), host.version,
			host.cluster, text ? text : "");
		text = pki_fault(guest, "host2", pki_now_s());
		fprintf(out, "fault: %s\n", text ? text : "none");
	}
	if (*r->corosync_conf)
		fprintf(out, "%s", r->corosync_conf);
}

static void host_asks(Hv__JoinHost *host, FILE *out)
{
	static char *addresses[] = {(char *)"10.0.0.2", (char *)"10.1.0.2"};
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	const struct join_members m = members(NULL);
	struct member self = {.root = guest, .name = "host2"};

	if (!host->name[0])
		host->name = (char *)"host2";
	host->token = (char *)"12345678";
	host->secret = (ProtobufCBinaryData){4, (uint8_t *)"1234"};
	host->addresses = addresses;
	host->n_addresses = host->n_addresses ? host->n_addresses : 1;
	host->level = host->level ? host->level : HV_LEVEL;
	host->wall_ms = host->wall_ms ? host->wall_ms : wall_ms();
	if (!host->request[0] && new_member_request(&self, &host->request, &why) != HV_OK)
		_exit(3);
	request.body_case = HV__JOIN_REQUEST__BODY_HOST;
	request.host = host;
	ask(&m, &request, out);
}

static int end_server(void)
{
	kill(server_pid, SIGKILL);
	waitpid(server_pid, NULL, 0);
	return 0;
}

static struct run *run(int (*child)(const char *service, FILE *out))
{
	static const struct server server = {.answer = clusterd};

	level = HV_LEVEL;
	looks = 0;
	phase = phase ? phase : "listed";
	problem = problem ? problem : "";
	return run_in_child(&server, child);
}

/* ---------------------------------------------------------------- joining */

static int says_hello(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinHello hello = HV__JOIN_HELLO__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_HELLO;
	request.hello = &hello;
	ask(&m, &request, out);
	return end_server();
}

Test(join, hello_says_which_cluster_it_is)
{
	must_have(run(says_hello)->out, "OK:  (try: )\ncluster 'lab', 1 links, own 127.0.0.1");
}

static int joins(const char *service, FILE *out)
{
	Hv__JoinHost host = HV__JOIN_HOST__INIT;

	serve(service);
	host_asks(&host, out);
	return end_server();
}

Test(join, a_host_gets_what_it_needs_when_all_have_the_list)
{
	const struct run *r = run(joins);

	must_have(r->out, "OK:  (try: )");
	must_have(r->out, "key 'the ring's key', CA -");
	must_have(r->out, "taken (OK): version 2 of 'lab'");
	must_have(r->out, "fault: none");
	must_have(r->out, CONF);
	cr_expect_geq(r->requests, 4); /* status, the command, and two looks at the list */
}

Test(join, the_clusters_no_comes_in_its_own_words)
{
	const struct run *r;

	judgement = HV_REFUSED;
	r = run(joins);
	must_have(r->out, "REFUSED: this token was used by host7 (try: hvcluster token)");
	must_have(r->out, "key ''");
}

Test(join, a_join_that_was_undone_says_why)
{
	problem = "host3 did not get the file";
	must_have(run(joins)->out, "FAILED: the cluster has undone this join: host3 did not get");
}

Test(join, a_list_that_takes_too_long_is_a_timeout)
{
	phase = "listing";
	must_have(run(joins)->out, "TIMEOUT: not every host of the cluster has taken the new node");
}

/* ---------------------------------------------------------------- refused before the token counts */

static int joins_wrongly(const char *service, FILE *out)
{
	Hv__JoinHost old = HV__JOIN_HOST__INIT, late = HV__JOIN_HOST__INIT,
		     linked = HV__JOIN_HOST__INIT, odd = HV__JOIN_HOST__INIT,
		     broken = HV__JOIN_HOST__INIT;

	serve(service);
	old.level = 1;
	host_asks(&old, out);
	late.wall_ms = wall_ms() - 300000;
	host_asks(&late, out);
	linked.n_addresses = 2;
	host_asks(&linked, out);
	odd.name = (char *)"my host";
	host_asks(&odd, out);
	broken.request = (char *)"-----BEGIN";
	host_asks(&broken, out);
	return end_server();
}

Test(join, what_cannot_work_is_said_before_the_token_is_used)
{
	const struct run *r;

	judgement = HV_INTERNAL; /* a command that reaches the cluster would be seen */
	r = run(joins_wrongly);
	must_have(r->out, "this host's release speaks up to level 1");
	must_have(r->out, "this host's clock is 300 s behind the cluster's (try: timedatectl");
	must_have(r->out, "the hosts of this cluster have 1 link, and this host has 2");
	must_have(r->out, "BAD_INPUT: the host's name or addresses are malformed");
	must_have(r->out, "BAD_INPUT: the request for a certificate is malformed");
	must_lack(r->out, "INTERNAL");
}

/* ---------------------------------------------------------------- whom each side talks to */

static int meets_strangers(const char *service, FILE *out)
{
	static const char *const dead_first[] = {"127.0.0.2", "127.0.0.1"};
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinHello hello = HV__JOIN_HELLO__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_HELLO;
	request.hello = &hello;
	m.list = dead_first;
	m.n_list = 2;
	ask(&m, &request, out);
	m.ca[0] ^= 1;
	ask(&m, &request, out);
	request.version = JOIN_VERSION + 1;
	m = members(NULL);
	ask(&m, &request, out);
	return end_server();
}

Test(join, a_dead_member_is_passed_over_and_another_cluster_is_told_nothing)
{
	const struct run *r = run(meets_strangers);

	must_have(r->out, "OK:  (try: )\ncluster 'lab'");
	must_have(r->out, "not asked (REFUSED): 127.0.0.2: Connection refused; 127.0.0.1: it "
			  "belongs to another cluster");
	must_have(r->out, "PROTOCOL: this host's release of hvcluster cannot join hosts of");
	cr_expect_eq(r->requests, 1);
}

static int comes_back(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinRing ring = HV__JOIN_RING__INIT;
	Hv__JoinCa ca = HV__JOIN_CA__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_RING;
	request.ring = &ring;
	ask(&m, &request, out);
	give_certificate(guest, "host9");
	m.root = guest;
	ask(&m, &request, out);
	give_certificate(guest, "host2");
	ask(&m, &request, out);
	request.body_case = HV__JOIN_REQUEST__BODY_CA;
	request.ca = &ca;
	ask(&m, &request, out);
	return end_server();
}

Test(join, only_hosts_of_the_list_get_the_list_and_the_ca)
{
	const struct run *r = run(comes_back);

	must_have(r->out,
		  "REFUSED: only hosts of the cluster are answered: it shows no certificate");
	must_have(r->out, "NOT_FOUND: host9 is no host of the cluster any more");
	must_have(r->out, "list of version 2");
	must_have(r->out, CONF);
	must_have(r->out, "CA key");
	cr_expect_eq(r->requests, 0);
}

static int asks_for_a_tunnel(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	struct join_members m;

	queries_only = true;
	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_TUNNEL;
	request.tunnel = &(Hv__JoinTunnel)HV__JOIN_TUNNEL__INIT;
	ask(&m, &request, out);
	give_certificate(guest, "host9");
	m.root = guest;
	ask(&m, &request, out);
	m.root = member;
	ask(&m, &request, out);
	request.body_case = HV__JOIN_REQUEST__BODY_CA;
	request.ca = &(Hv__JoinCa)HV__JOIN_CA__INIT;
	ask(&m, &request, out);
	return end_server();
}

Test(join, only_hosts_of_the_list_reach_hypervisord)
{
	const struct run *r = run(asks_for_a_tunnel);

	must_have(r->out, "it shows no certificate");
	must_have(r->out, "NOT_FOUND: host9 is no host of the cluster any more");
	must_have(r->out, "TRY_AGAIN: hypervisord does not listen");
	must_have(r->out, "the cluster has not made a token yet");
}

#define KEPT_UUID "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211"

static int writes_while_it_is_removed(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int keeper = socket(AF_UNIX, SOCK_STREAM, 0);
	char conf[] = CONF, got[256];
	struct join_wire *wire;
	unsigned n = 0;

	put(member, HV_RUN_DIR "/replica/none", "");
	snprintf(at.sun_path, sizeof(at.sun_path), "%.32s" HV_RUN_DIR "/replica/" KEPT_UUID ".sock",
		 member);
	give_certificate(guest, "host2");
	serve(service);
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_TUNNEL;
	request.tunnel = &(Hv__JoinTunnel)HV__JOIN_TUNNEL__INIT;
	request.tunnel->keeper = KEPT_UUID;
	if (bind(keeper, (struct sockaddr *)&at, sizeof(at)) != 0 || listen(keeper, 1) != 0 ||
	    join_wire_open(join_connect("127.0.0.1", port, &why), true, guest, 30000, &wire,
			   &why) != HV_OK ||
	    join_wire_send(wire, &request.base, &why) != HV_OK)
		return end_server();
	signal(SIGPIPE, SIG_IGN);
	strstr(conf, "host2")[4] = '3';
	for (int fd = accept(keeper, NULL, NULL); n < 200 && read(fd, got, sizeof(got)) > 0;
	     usleep(100000)) {
		if (++n == 20)
			put(member, COROSYNC_CONF, conf);
		gnutls_record_send(join_wire_session(wire), "block", 5);
	}
	fputs(n < 20 ? "ended too early" : n < 200 ? "ended after the removal" : "goes on", out);
	join_wire_close(wire);
	return end_server();
}

Test(join, a_removed_host_loses_its_tunnel_to_a_keeper)
{
	must_have(run(writes_while_it_is_removed)->out, "ended after the removal");
}

static int asks_for_facts(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinPreview preview = HV__JOIN_PREVIEW__INIT;
	Hv__CheckPlan plan = HV__CHECK_PLAN__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_PREVIEW;
	request.preview = &preview;
	ask(&m, &request, out);
	request.body_case = HV__JOIN_REQUEST__BODY_CHECK;
	request.check = &plan;
	ask(&m, &request, out);
	give_certificate(guest, "host2");
	m.root = guest;
	plan.run = 1; /* without nodes */
	ask(&m, &request, out);
	return end_server();
}

Test(join, facts_need_a_token_or_a_certificate)
{
	const struct run *r = run(asks_for_facts);

	must_have(r->out, "REFUSED: the token is not valid");
	must_have(r->out, "REFUSED: only hosts of the cluster are answered");
	must_have(r->out, "BAD_INPUT: the plan of the check is malformed");
}

/* ---------------------------------------------------------------- garbage */

static void babble(const char *bytes, size_t len)
{
	struct sockaddr_in sa = {.sin_family = AF_INET,
				 .sin_port = htons((uint16_t)port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (connect(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0 && write(fd, bytes, len) < 0)
		_exit(4);
	close(fd);
}

static int talks_nonsense(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinHost host = HV__JOIN_HOST__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	babble("GET / HTTP/1.1\r\n\r\n", 18);
	babble("\x16\x03\x01\xff\xff", 5);
	ask(&m, &request, out); /* no body */
	host_asks(&host, out);	/* it still works */
	return end_server();
}

Test(join, nonsense_ends_a_connection_and_no_more)
{
	const struct run *r = run(talks_nonsense);

	must_have(r->out, "PROTOCOL: hvcluster " HV_VERSION " does not know this request");
	must_have(r->out, "taken (OK)");
}

/* ---------------------------------------------------------------- adoption, quorum device */

#define RING_KEY "a key for corosync that is long enough to be one"

static void ask_for_adoption(const char *name, const char *key, FILE *out)
{
	_cleanup_free_ char *key_file = hv_xasprintf("%s/key", guest), *csr = NULL;
	const gnutls_datum_t data = {(unsigned char *)key, (unsigned)strlen(key)};
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinAdopt adopt = HV__JOIN_ADOPT__INIT;
	struct join_members m = members(NULL);
	uint8_t mac[ADOPTION_MAC_LEN];
	struct join_answered who;

	pki_file_write(key_file, &data, 0600, (gid_t)-1, &why);
	pki_request_make(guest, name, &csr, &why);
	adopt.name = (char *)name;
	adopt.request = csr;
	adopt.mac = (ProtobufCBinaryData){sizeof(mac), mac};
	adoption_mac(key_file, &adopt, "", mac, &why);
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_ADOPT;
	request.adopt = &adopt;
	if (join_ask(&m, &request, 30000, &answer, &who, &why) != HV_OK)
		return;
	adoption_mac(key_file, &adopt, answer->ca_certificate, mac, &why);
	fprintf(out, "%s: %s\n", name,
		*answer->certificate && adoption_mac_equal(&answer->mac, mac) ? "signed"
									      : answer->text);
}

static int hosts_ask_for_adoption(const char *service, FILE *out)
{
	serve(service);
	ask_for_adoption("host1", "not " RING_KEY, out);
	ask_for_adoption("host2", RING_KEY, out);
	ask_for_adoption("host9", RING_KEY, out);
	return end_server();
}

Test(join, adoption_needs_corosyncs_key_and_a_listed_name)
{
	const struct run *r;

	put(member, "/etc/corosync/authkey", RING_KEY);
	put(member, ADOPTED_MARK, "");
	r = run(hosts_ask_for_adoption);
	must_have(r->out, "host1: the two hosts do not have the same corosync key");
	must_have(r->out, "host2: signed");
	must_have(r->out, "host9: corosync.conf has no node of that name");
}

static int asks_without_a_certificate(const char *service, FILE *out)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinQdevice qdevice = HV__JOIN_QDEVICE__INIT;
	struct join_members m;

	serve(service);
	m = members(NULL);
	request.body_case = HV__JOIN_REQUEST__BODY_QDEVICE;
	request.qdevice = &qdevice;
	ask(&m, &request, out);
	ask_for_adoption("host2", RING_KEY, out);
	return end_server();
}

Test(join, a_host_without_a_token_gets_no_keys_from_a_cluster_made_by_init)
{
	const struct run *r;

	put(member, "/etc/corosync/authkey", RING_KEY);
	put(member, QDEVICE_DB "/cert9.db", "certificates");
	put(member, QDEVICE_DB "/key4.db", "keys");
	r = run(asks_without_a_certificate);
	must_have(r->out, "only hosts of the cluster are answered");
	must_have(r->out, "host2: this cluster was not adopted");
}
