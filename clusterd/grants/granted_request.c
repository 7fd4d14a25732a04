/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The VM, operation, storage or network that a view names. The filter takes care of lists. */
#include "clusterd/grants/granted.h"
#include "proto/message.h"
#include "proto/sieve.h"
#include "resource/controller/firewall/firewall.h"

struct answer granted_fields(const void *message, const char *fields)
{
	const char *unlisted = sieve_unlisted(message, fields);

	if (!message)
		return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	return unlisted ? answer_not_granted("a request with '%s'", unlisted) : answer_ok(0);
}

static struct answer check_vm_or_template(const struct view *v, const char *name, enum role needed)
{
	if (rights_offer_template(v->rights, cluster_vm_by_name(v->c, name)))
		return answer_ok(0);
	return grant_check_vm(v->rights, name, needed);
}

static struct answer check_optional_vm(const struct view *v, const char *name)
{
	return *name ? grant_check_vm(v->rights, name, VIEWER) : answer_ok(0);
}

static struct answer check_listed(const char *what, const char *name, bool seen)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster %s list", what);

	return !*name || seen
		   ? answer_ok(0)
		   : answer_no(HV_NOT_FOUND, hint, "there is no %s " SUBJECT_CUT(64), what, name);
}

static struct answer check_both_ends(const struct view *v, const Hv__FirewallExplainRequest *req)
{
	struct answer a = grant_check_vm(v->rights, req->vm, VIEWER);
	struct ip_address address;

	return a.rc != HV_OK || ip_read(req->other, &address)
		   ? a
		   : grant_check_vm(v->rights, req->other, VIEWER);
}

struct answer granted_request(const struct view *v, Hv__ControlRequest *req, enum role needed)
{
	switch ((int)req->body_case) {
	case HV__CONTROL_REQUEST__BODY_COMMAND:
	case HV__CONTROL_REQUEST__BODY_TRY_COMMAND:
		message_set(&request_command(req)->grantee, v->token->hash);
		return granted_fields(request_command(req), "*");
	case HV__CONTROL_REQUEST__BODY_QUERY:
		return granted_query(v, req->query, needed);
	case HV__CONTROL_REQUEST__BODY_VM_SHOW:
		return check_vm_or_template(v, req->vm_show->name, needed);
	case HV__CONTROL_REQUEST__BODY_DISK_LIST:
		return check_vm_or_template(v, req->disk_list->vm, needed);
	case HV__CONTROL_REQUEST__BODY_NIC_LIST:
		return check_vm_or_template(v, req->nic_list->vm, needed);
	case HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS:
		return check_vm_or_template(v, req->vm_snapshots->vm, needed);
	case HV__CONTROL_REQUEST__BODY_VM_HISTORY:
		return grant_check_vm(v->rights, req->vm_history->vm, needed);
	case HV__CONTROL_REQUEST__BODY_AVAILABILITY:
		return check_optional_vm(v, req->availability->vm);
	case HV__CONTROL_REQUEST__BODY_BACKUP_STATUS:
		return check_optional_vm(v, req->backup_status->vm);
	case HV__CONTROL_REQUEST__BODY_STORAGE_LIST:
		return check_listed("storage", req->storage_list->name,
				    sight_has_storage(v, req->storage_list->name));
	case HV__CONTROL_REQUEST__BODY_NETWORK_LIST:
		return check_listed("network", req->network_list->network,
				    sight_has_network(v, req->network_list->network));
	case HV__CONTROL_REQUEST__BODY_FIREWALL_LIST:
		return check_optional_vm(v, req->firewall_list->vm);
	case HV__CONTROL_REQUEST__BODY_FIREWALL_EXPLAIN:
		return check_both_ends(v, req->firewall_explain);
	case HV__CONTROL_REQUEST__BODY_FIREWALL_TRY:
		return firewall_grant_group(v->rights, req->firewall_try->name, req->firewall_try);
	case HV__CONTROL_REQUEST__BODY_OP:
		if (sight_has_op(v, cluster_op(v->c, req->op->id)))
			return answer_ok(0);
		return answer_no(HV_NOT_FOUND, "hvcluster events",
				 "there is no operation %llu (any more)",
				 (unsigned long long)req->op->id);
	default:
		return answer_ok(0);
	}
}
