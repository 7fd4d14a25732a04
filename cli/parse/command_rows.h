/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command_rows.h - the table of commands: one row for each, in the order of the help, and one file
 * in rows/ for each topic. No include guard: cli.h makes declarations of it, commands.c the table.
 *
 *   COMMAND(group, name, words, summary, details, least and most words, options, sends, function)
 *   DESTROYS(the same, function that names what is lost): a person is asked first (confirm.h)
 *   LIST(group, name, words, summary, details, least and most words, options, request, columns, empty, answer)
 *   VM_ASK(name, summary, details, request, what the VM is then, states, order): "vm NAME VM...", without options
 *   NODE_ASK(name, summary, details, options, request, what the host is then): "host NAME HOST"
 *
 * Help, completion, did-you-mean and the check of the manual follow from a row. LIST and ASK rows
 * need no function: they have list.c and ask.c.
 *
 * A title is NOUN list|show|add|set|remove, or the noun with a verb of its own. A new noun gets its
 * place in topics.c, and a renamed row a line among the former titles in commands.c.
 *
 * `sends` is the request that decides who may run the command: of several, the one that needs the
 * highest role. LOCAL_ROOT: the command works on this host's files and services, which needs root.
 * The roles themselves are in proto/request_list.h and proto/query_kind.h.
 *
 * `words` says what stands after the command. Each name in capitals is a type (types.c): HOST, VM, FILE.
 * COMMAND, DESTROYS and VM_ASK rows may end with further members of struct command: `.keys`, `.gentle`, MANY().
 * ANSWER() names the message that --json prints: one of the daemons, or of proto/answers.proto.
 */
/* clang-format off */
#include "cli/rows/hosts.h"
#include "cli/rows/vms.h"
#include "cli/rows/devices.h"
#include "cli/rows/resources.h"
#include "cli/rows/firewall.h"
#include "cli/rows/secure_boot.h"
#include "cli/rows/backups.h"
#include "cli/rows/replicas.h"
#include "cli/rows/placement.h"
#include "cli/rows/fencing.h"
#include "cli/rows/maintenance.h"
#include "cli/rows/administration.h"
#include "cli/rows/login.h"
#include "cli/rows/proxy.h"
#include "cli/rows/projects.h"
/* clang-format on */
