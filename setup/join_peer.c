/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_peer.h"

#include "pki/files.h"
#include "setup/corosync_conf.h"

#include <string.h>

static enum hv_rc check_listed(const char *root, const char *name, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, root), *why = NULL;
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_datum_ gnutls_datum_t text = {0};
	enum hv_rc rc = pki_file_read(path, &text, &why);

	if (rc == HV_OK)
		rc = ring_conf_read((const char *)text.data, &conf, &why);
	if (rc != HV_OK) {
		*ret_why = hv_xasprintf("on the member that was asked: %s%s",
					text.data ? COROSYNC_CONF ", " : "", why);
		return rc;
	}
	for (size_t i = 0; i < conf.n_nodes; i++)
		if (conf.nodes[i].name && strcmp(conf.nodes[i].name, name) == 0)
			return HV_OK;
	*ret_why = hv_xasprintf("%s is no host of the cluster any more", name);
	return HV_NOT_FOUND;
}

static enum hv_rc check(struct join_wire *w, const char *root, bool dated,
			char name[HV_NAME_MAX + 1], char **ret_why)
{
	_cleanup_free_ char *ca = NULL, *why = NULL;
	uint8_t id[PKI_ID_LEN];
	struct pki_uses uses;
	enum hv_rc rc;

	pki_uses_find(root, &uses);
	ca = hv_xasprintf("%s%s", root, uses.at[PKI_LIBVIRT_SERVER].ca);
	rc = pki_crt_id(ca, id, &why);
	if (rc == HV_OK)
		rc = dated ? join_wire_peer(w, id, name, &why)
			   : join_wire_peer_undated(w, id, name, &why);
	if (rc == HV_OK)
		return check_listed(root, name, ret_why);
	*ret_why = hv_xasprintf("only hosts of the cluster are answered: %s", why);
	return rc;
}

enum hv_rc join_peer_check(struct join_wire *w, const char *root, char **ret_why)
{
	char name[HV_NAME_MAX + 1];

	return check(w, root, true, name, ret_why);
}

enum hv_rc join_peer_check_undated(struct join_wire *w, const char *root,
				   char ret_name[HV_NAME_MAX + 1], char **ret_why)
{
	return check(w, root, false, ret_name, ret_why);
}
