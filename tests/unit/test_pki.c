/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/remove_tree.h"
#include "pki/api.h"
#include "pki/nodes.h"
#include "pki/pki_priv.h"
#include "pki/renew.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOW 1800000000ULL
#define DAY 86400ULL

static char dir[64]; /* of the CA */
static char root[80];
static char *why;

static void setup(void)
{
	snprintf(dir, sizeof(dir), "/tmp/hv-pki-XXXXXX");
	cr_assert(mkdtemp(dir));
	snprintf(root, sizeof(root), "%s/root", dir);
	why = NULL;
	cr_assert_eq(pki_make_ca(dir, "test", 100, NOW, &why), HV_OK, "%s", why);
}

static void teardown(void)
{
	remove_tree(dir);
	free(why);
}

TestSuite(pki, .init = setup, .fini = teardown, .timeout = 120);

static const char *in(const char *base, const char *name)
{
	static char paths[4][160];
	static int i;

	i = (i + 1) % 4;
	snprintf(paths[i], sizeof(paths[i]), "%s/%s", base, name);
	return paths[i];
}

static void issue(const char *host, const char *const *names, size_t n, unsigned days)
{
	cr_assert_eq(pki_issue(dir, host, names, n, days, NOW, &why), HV_OK, "%s", why);
}

static enum hv_rc look(const char *host, const char *as, uint64_t now, struct pki_facts *facts)
{
	char folder[100];

	snprintf(folder, sizeof(folder), "%s/%s", dir, host);
	free(why);
	why = NULL;
	return pki_look(in(folder, "ca-cert.pem"), in(folder, "cert.pem"), in(folder, "key.pem"),
			as, now, facts, &why);
}

static void install(const char *host)
{
	cr_assert_eq(pki_install(in(dir, host), root, host, NOW, &why), HV_OK, "%s", why);
}

static mode_t mode_of(const char *path)
{
	struct stat st;

	cr_assert_eq(stat(path, &st), 0, "%s", path);
	return st.st_mode & 0777;
}

Test(pki, a_host_is_known_by_its_name_and_its_other_names)
{
	static const char *const names[] = {"host1.example.org", "10.0.0.1"};
	struct pki_facts facts;

	issue("host1", names, 2, 10);
	cr_assert_eq(look("host1", "host1", NOW, &facts), HV_OK, "%s", why);
	cr_assert_str_eq(facts.subject, "host1");
	cr_assert_eq(facts.expires_s, NOW + 10 * DAY);
	cr_assert_eq(look("host1", "host1.example.org", NOW, &facts), HV_OK, "%s", why);
	cr_assert_eq(look("host1", "10.0.0.1", NOW, &facts), HV_OK, "%s", why);
	cr_assert_eq(look("host1", "host2", NOW, &facts), HV_REFUSED);
	cr_assert(strstr(why, "is for host1, not for host2"), "%s", why);
}

static void put(const char *base, const char *name, const char *text)
{
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};

	cr_assert_eq(pki_file_write(in(base, name), &data, 0600, (gid_t)-1, &why), HV_OK, "%s",
		     why);
}

Test(pki, a_certificate_on_request_is_as_good_and_the_key_stays_where_it_was_made)
{
	static const char *const names[] = {"10.0.0.7"};
	_cleanup_free_ char *request = NULL, *again = NULL, *cert = NULL, *folder = NULL;
	uint8_t of_first[PKI_ID_LEN], of_second[PKI_ID_LEN], of_cert[PKI_ID_LEN];
	struct pki_facts facts;

	folder = hv_xstrdup(in(dir, "host7"));
	cr_assert_eq(pki_request_make(folder, "host7", &request, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_request_make(folder, "host7", &again, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_request_id(request, of_first, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_request_id(again, of_second, &why), HV_OK, "%s", why);
	cr_expect_eq(memcmp(of_first, of_second, sizeof(of_first)), 0, "another key");
	cr_assert_eq(pki_request_sign(dir, request, "host7", names, 1, 10, NOW, &cert, &why), HV_OK,
		     "%s", why);
	put(folder, "cert.pem", cert);
	cr_assert_eq(link(in(dir, "ca-cert.pem"), in(folder, "ca-cert.pem")), 0);
	cr_expect_eq(look("host7", "10.0.0.7", NOW, &facts), HV_OK, "%s", why);
	cr_expect_eq(facts.expires_s, NOW + 10 * DAY);
	cr_assert_eq(pki_crt_id(in(folder, "cert.pem"), of_cert, &why), HV_OK, "%s", why);
	cr_expect_eq(memcmp(of_first, of_cert, sizeof(of_first)), 0);
	request[strlen(request) / 2] ^= 1;
	cr_expect_eq(pki_request_id(request, of_first, &why), HV_BAD_INPUT, "a damaged request");
}

Test(pki, too_early_and_too_late_are_said_with_the_file)
{
	struct pki_facts facts;

	issue("host1", NULL, 0, 10);
	cr_assert_eq(look("host1", NULL, NOW + 10 * DAY, &facts), HV_REFUSED);
	cr_assert(strstr(why, "host1/cert.pem has expired (2027-01-25"), "%s", why);
	cr_assert_eq(look("host1", NULL, NOW - 2 * DAY, &facts), HV_REFUSED);
	cr_assert(strstr(why, "clock"), "%s", why);
	/* clocks differ a little */
	cr_assert_eq(look("host1", NULL, NOW - 3600, &facts), HV_OK, "%s", why);
}

Test(pki, none_outlives_its_ca)
{
	struct pki_facts facts;

	issue("host1", NULL, 0, 1000);
	cr_assert_eq(look("host1", NULL, NOW, &facts), HV_OK);
	cr_assert_eq(facts.expires_s, NOW + 100 * DAY);
}

Test(pki, a_second_ca_is_not_made_and_another_ones_work_is_refused)
{
	struct pki_facts facts;
	char other[80];

	cr_assert_eq(pki_make_ca(dir, "again", 1, NOW, &why), HV_EXISTS);
	free(why);
	why = NULL;
	snprintf(other, sizeof(other), "%s/other", dir);
	cr_assert_eq(pki_make_ca(other, "other", 100, NOW, &why), HV_OK);
	issue("host1", NULL, 0, 10);
	cr_assert_eq(rename(in(other, "ca-cert.pem"), in(dir, "host1/ca-cert.pem")), 0);
	cr_assert_eq(look("host1", NULL, NOW, &facts), HV_REFUSED);
	cr_assert(strstr(why, "is not signed by"), "%s", why);
}

Test(pki, a_key_of_another_certificate_is_found)
{
	struct pki_facts facts;

	issue("host1", NULL, 0, 10);
	issue("host2", NULL, 0, 10);
	cr_assert_eq(rename(in(dir, "host2/key.pem"), in(dir, "host1/key.pem")), 0);
	cr_assert_eq(look("host1", NULL, NOW, &facts), HV_REFUSED);
	cr_assert(strstr(why, "is not the key of"), "%s", why);
}

Test(pki, installed_files_are_all_that_a_host_needs_and_keys_are_nobodys_else)
{
	_cleanup_free_ char *fault = NULL;
	struct pki_uses uses;

	issue("host1", NULL, 0, 10);
	fault = pki_fault(root, "host1", NOW);
	cr_assert(fault && strstr(fault, "/etc/pki/") && strstr(fault, "hvcluster pki issue host1"),
		  "%s", fault);
	install("host1");
	free(fault);
	fault = pki_fault(root, "host1", NOW);
	cr_assert_null(fault, "%s", fault);
	pki_uses_find(root, &uses);
	for (size_t i = 0; i < PKI_USES; i++)
		cr_assert_eq(mode_of(in(root, uses.at[i].key + 1)) & 0027, 0);
	cr_assert_eq(mode_of(in(dir, "ca-key.pem")), 0600);
	cr_assert_eq(mode_of(in(dir, "host1/key.pem")), 0600);
}

Test(pki, qemu_gets_dh_parameters_unless_it_has_some)
{
	_cleanup_free_ char *path = hv_xstrdup(in(root, "etc/pki/qemu/dh-params.pem"));
	_cleanup_datum_ gnutls_datum_t made = {0}, kept = {0};
	const gnutls_datum_t own = {(unsigned char *)"own", 3};
	gnutls_dh_params_t params;

	issue("host1", NULL, 0, 10);
	install("host1");
	cr_assert_eq(pki_file_read(path, &made, &why), HV_OK, "%s", why);
	cr_assert_eq(gnutls_dh_params_init(&params), 0);
	cr_assert_eq(gnutls_dh_params_import_pkcs3(params, &made, GNUTLS_X509_FMT_PEM), 0);
	gnutls_dh_params_deinit(params);
	cr_assert_eq(pki_file_write(path, &own, 0644, (gid_t)-1, &why), HV_OK);
	install("host1");
	cr_assert_eq(pki_file_read(path, &kept, &why), HV_OK);
	cr_assert_str_eq((char *)kept.data, "own");
}

Test(pki, a_missing_file_is_named_with_the_next_step)
{
	struct pki_uses uses;

	issue("host1", NULL, 0, 10);
	pki_uses_find(root, &uses);
	for (size_t i = 0; i < PKI_USES; i++) {
		const struct pki_use *use = &uses.at[i];
		const char *files[] = {use->cert, use->key, use->ca};

		for (size_t k = 0; k < ARRAY_SIZE(files); k++) {
			_cleanup_free_ char *fault = NULL;

			install("host1");
			cr_assert_eq(unlink(in(root, files[k] + 1)), 0);
			fault = pki_fault(root, "host1", NOW);
			cr_assert(fault && strstr(fault, files[k]), "%s: %s", files[k], fault);
			cr_assert(strstr(fault, "pki install"), "%s", fault);
		}
	}
}

Test(pki, what_others_would_refuse_is_not_installed)
{
	issue("host1", NULL, 0, 10);
	cr_assert_eq(pki_install(in(dir, "host1"), root, "host2", NOW, &why), HV_REFUSED);
	free(why);
	why = NULL;
	cr_assert_eq(pki_install(in(dir, "host1"), root, "host1", NOW + 11 * DAY, &why),
		     HV_REFUSED);
	cr_assert_neq(access(root, F_OK), 0);
}

Test(pki, rubbish_is_an_error_not_a_crash)
{
	static const char *const rubbish[] = {"", "-----BEGIN CERTIFICATE-----\nAAAA\n",
					      "\x30\x82\xff"};
	struct pki_facts facts;

	issue("host1", NULL, 0, 10);
	for (size_t i = 0; i < ARRAY_SIZE(rubbish); i++) {
		FILE *f = fopen(in(dir, "host1/cert.pem"), "w");

		fputs(rubbish[i], f);
		fclose(f);
		cr_assert_eq(look("host1", NULL, NOW, &facts), HV_BAD_INPUT);
		cr_assert(strstr(why, "cert.pem"), "%s", why);
	}
	cr_assert_eq(look("host9", NULL, NOW, &facts), HV_IO);
}

static void file(const char *path, const char *text)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", root, path);
	FILE *f;

	for (char *p = full + 1; (p = strchr(p, '/')); p++) {
		*p = '\0';
		mkdir(full, 0755);
		*p = '/';
	}
	f = fopen(full, "w");
	cr_assert(f, "%s", full);
	fputs(text, f);
	fclose(f);
}

Test(pki, files_are_where_libvirts_configuration_says)
{
	struct pki_uses uses;

	pki_uses_find(root, &uses);
	cr_assert_str_eq(uses.at[PKI_QEMU_SERVER].cert, "/etc/pki/qemu/server-cert.pem");
	file("/etc/libvirt/libvirtd.conf", "cert_file = \"/etc/ssl/libvirt.pem\"\n"
					   "key_file=\"/etc/ssl/private/libvirt.pem\"\n"
					   "#ca_file = \"/not/this\"\n");
	file("/etc/libvirt/qemu.conf", "default_tls_x509_cert_dir = \"/etc/ssl/qemu\"\n");
	pki_uses_find(root, &uses);
	cr_assert_str_eq(uses.at[PKI_LIBVIRT_SERVER].cert, "/etc/ssl/libvirt.pem");
	cr_assert_str_eq(uses.at[PKI_LIBVIRT_SERVER].key, "/etc/ssl/private/libvirt.pem");
	cr_assert_str_eq(uses.at[PKI_LIBVIRT_SERVER].ca, "/etc/pki/CA/cacert.pem");
	cr_assert_str_eq(uses.at[PKI_LIBVIRT_CLIENT].cert, "/etc/pki/libvirt/clientcert.pem");
	cr_assert_str_eq(uses.at[PKI_QEMU_CLIENT].key, "/etc/ssl/qemu/client-key.pem");
	file("/etc/pki/libvirt-migrate/x", "");
	pki_uses_find(root, &uses);
	cr_assert_str_eq(uses.at[PKI_QEMU_CLIENT].ca, "/etc/pki/libvirt-migrate/ca-cert.pem");
	file("/etc/libvirt/qemu.conf", "migrate_tls_x509_cert_dir = \"/srv/tls\"\n");
	pki_uses_find(root, &uses);
	cr_assert_str_eq(uses.at[PKI_QEMU_SERVER].cert, "/srv/tls/server-cert.pem");
	issue("host1", NULL, 0, 10);
	install("host1");
	cr_assert_eq(access(in(root, "srv/tls/server-cert.pem"), F_OK), 0);
	cr_assert_null(pki_fault(root, "host1", NOW));
}

Test(pki, a_host_is_found_in_corosync_conf_by_its_name_with_or_without_the_domain)
{
	struct pki_nodes nodes;
	const char *names[PKI_NAMES_MAX] = {"10.77.0.2"};
	size_t n = 1;

	pki_nodes_read(root, &nodes);
	cr_assert_eq(nodes.count, 0);
	file("/etc/corosync/corosync.conf",
	     "nodelist {\n\tnode {\n\t\tring0_addr: 10.77.0.1\n\t\tname: host1\n\t}\n"
	     "\tnode {\n\t\tring0_addr:10.77.0.2\r\n\t\tring1_addr: fd00::2\n"
	     "\t\tname: host2.example.org \n\t}\n}\nlogging {\n\tname: host3\n}\n");
	pki_nodes_read(root, &nodes);
	cr_assert_eq(nodes.count, 2);
	cr_assert_eq(pki_node_of(&nodes, "host1.example.org"), &nodes.at[0]);
	cr_assert_eq(pki_node_of(&nodes, "host2"), &nodes.at[1]);
	cr_assert_null(pki_node_of(&nodes, "host3"));
	cr_assert_null(pki_node_of(&nodes, "host"));
	pki_node_names(&nodes, "host2", names, &n);
	cr_assert_eq(n, 3, "%zu", n);
	cr_assert_str_eq(names[1], "host2.example.org");
	cr_assert_str_eq(names[2], "fd00::2");
	issue("host2", names, n, 10);
	cr_assert_eq(look("host2", "host2.example.org", NOW, &(struct pki_facts){0}), HV_OK);
	cr_assert_eq(look("host2", "10.77.0.2", NOW, &(struct pki_facts){0}), HV_OK);
}

Test(pki, certificates_of_this_host_are_for_its_nodes_name)
{
	char host[HV_NAME_MAX + 1] = "", name[HV_NAME_MAX + 1];
	_cleanup_free_ char *text = NULL, *wanted = NULL;

	gethostname(host, HV_NAME_MAX);
	host[strcspn(host, ".")] = '\0';
	pki_self_name(root, name);
	cr_assert_str_eq(name, host, "there is no corosync.conf");
	wanted = hv_xasprintf("%.30s.example.org", host);
	text = hv_xasprintf("nodelist {\n node {\n name: other\n }\n node {\n name: %s\n }\n}\n",
			    wanted);
	file("/etc/corosync/corosync.conf", text);
	pki_self_name(root, name);
	cr_assert_str_eq(name, strlen(host) > 30 ? host : wanted);
}

Test(pki, an_address_that_others_cannot_use_is_no_own_one)
{
	cr_assert_not(pki_address_is_own("127.0.0.1"));
	cr_assert_not(pki_address_is_own("0.0.0.0"));
	cr_assert_not(pki_address_is_own("192.0.2.1"));
	cr_assert_not(pki_address_is_own("host1"));
	cr_assert_not(pki_address_is_own(""));
}

Test(pki, an_installed_certificate_gets_one_more_address)
{
	struct pki_uses uses;
	struct pki_facts facts;

	issue("host1", (const char *[]){"10.0.0.1"}, 1, 10);
	install("host1");
	cr_assert_eq(pki_add_name("/nonexistent", root, "10.0.0.1", &why), HV_OK, "%s", why);
	cr_assert_eq(pki_add_name(dir, root, "fd00::21", &why), HV_OK, "%s", why);
	cr_assert(pki_covers(root, "host1") && pki_covers(root, "10.0.0.1"));
	pki_uses_find(root, &uses);
	for (const struct pki_use *u = uses.at; u < uses.at + PKI_USES; u++)
		cr_assert_eq(pki_look(in(root, u->ca), in(root, u->cert), in(root, u->key),
				      u->server ? "fd00::21" : "host1", NOW, &facts, &why),
			     HV_OK, "%s", why);

	cr_assert_eq(pki_make_ca(in(dir, "other"), "test", 100, NOW, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_add_name(in(dir, "other"), root, "10.0.0.9", &why), HV_REFUSED);
}

/* ---- renewal */

static enum hv_rc sign_here(const char *certificate, struct pki_renewal *ret, char **ret_why,
			    void *now)
{
	return pki_renew_sign(dir, certificate, "host1", *(uint64_t *)now, ret, ret_why);
}

/* Returns whether a file has changed. */
static bool renew(uint64_t now, enum hv_rc expected)
{
	struct pki_renewed renewed;

	free(steal_ptr(why));
	cr_assert_eq(pki_renew_ca(dir, now, &why), HV_OK, "%s", why);
	cr_assert_eq(pki_renew_installed(root, now, sign_here, &now, &renewed, &why), expected,
		     "%s", why);
	return renewed.changed;
}

Test(pki, thirty_years_of_renewals_keep_old_and_new_valid_for_each_other)
{
	struct pki_facts facts;
	unsigned renewals = 0;

	issue("host1", (const char *[]){"10.0.0.1"}, 1, 100);
	install("host1");
	cr_assert(!renew(NOW + 65 * DAY, HV_OK) && renew(NOW + 68 * DAY, HV_OK));
	cr_assert_eq(pki_look(in(dir, "host1/ca-cert.pem"),
			      in(root, "etc/pki/qemu/server-cert.pem"), in(dir, "host1/key.pem"),
			      "10.0.0.1", NOW, &facts, &why),
		     HV_OK, "%s", why);
	cr_assert_eq(pki_look(in(root, "etc/pki/CA/cacert.pem"), in(dir, "host1/cert.pem"),
			      in(dir, "host1/key.pem"), "host1", NOW, &facts, &why),
		     HV_OK, "%s", why);
	for (uint64_t now = NOW + 100 * DAY; now < NOW + DAY * 365 * 30; now += 100 * DAY) {
		cr_assert(!pki_fault(root, "host1", now) && !pki_ends_soon(root, "host1", now));
		renewals += renew(now, HV_OK);
	}
	cr_assert(renewals >= 8 && renewals <= 10, "%u", renewals);
}

Test(pki, a_certificate_and_a_ca_that_have_ended_are_renewed)
{
	issue("host1", NULL, 0, 100);
	install("host1");
	cr_assert(renew(NOW + 5000 * DAY, HV_OK));
	cr_assert_null(pki_fault(root, "host1", NOW + 5000 * DAY));
	cr_assert_null(pki_fault(root, "host1", NOW), "the clock was wrong");
}

Test(pki, a_host_gets_no_renewal_of_the_certificate_of_another)
{
	issue("host2", NULL, 0, 100);
	install("host2");
	cr_assert(!renew(NOW + 90 * DAY, HV_REFUSED));
	cr_assert(strstr(why, "is valid until"), "%s", why);
}

Test(pki, what_another_ca_has_signed_is_not_renewed)
{
	const struct pki_wish wish = {
	    .name = "Example", .is_ca = true, .begins_s = NOW - DAY, .expires_s = NOW + 100 * DAY};
	_cleanup_datum_ gnutls_datum_t crt = {0}, key = {0};

	cr_assert_eq(pki_make(&wish, NULL, NULL, &crt, &key), 0);
	cr_assert_eq(pki_file_write(in(dir, "ca-cert.pem"), &crt, 0644, (gid_t)-1, &why), HV_OK);
	cr_assert_eq(pki_file_write(in(dir, "ca-key.pem"), &key, 0600, (gid_t)-1, &why), HV_OK);
	issue("host1", NULL, 0, 100);
	install("host1");
	cr_assert(!renew(NOW + 90 * DAY, HV_OK));
	cr_assert_null(pki_renew_ca_text((char *)crt.data, (char *)key.data, NOW + 90 * DAY));
}

Test(pki, a_bundle_of_the_api_is_made_again_for_names_age_and_ca)
{
	_cleanup_(pki_pair_done) struct pki_pair ca = {0}, other = {0};
	_cleanup_free_ char *bundle = NULL, *renewed = NULL;
	char *names[] = {"host1", "10.0.0.1", "fd00::1", "c.example.org"};
	struct pki_server s;

	cr_assert_eq(pki_api_make_ca("test", NOW, &ca, &why), HV_OK);
	cr_assert_eq(pki_api_make_ca("test", NOW, &other, &why), HV_OK);
	s = (struct pki_server){ca.certificate, ca.key, names, 3};
	cr_assert_eq(pki_api_make_bundle(&s, NOW, &bundle, &why), HV_OK, "%s", why);
	cr_assert(pki_api_bundle_fits(&s, bundle, NOW + 240 * DAY));
	cr_assert(!pki_api_bundle_fits(&s, bundle, NOW + 245 * DAY));
	cr_assert(!pki_api_bundle_fits(&s, bundle, NOW - 2 * DAY));
	for (s.n_names = 2; s.n_names <= 4; s.n_names++)
		cr_assert_eq(pki_api_bundle_fits(&s, bundle, NOW), s.n_names == 3);
	cr_assert(!pki_text_signed(bundle, other.certificate, NULL));
	cr_assert_null(pki_renew_ca_text(ca.certificate, ca.key, NOW + 2400 * DAY));
	cr_assert_null(pki_renew_ca_text(ca.certificate, other.key, NOW + 2500 * DAY));
	renewed = pki_renew_ca_text(ca.certificate, ca.key, NOW + 2500 * DAY);
	cr_assert(renewed && pki_text_signed(bundle, renewed, "fd00::1"));
}
