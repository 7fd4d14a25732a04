/* SPDX-License-Identifier: GPL-2.0-or-later */
/* projects.h - the rows of projects (command_rows.h). */
/* clang-format off */
COMMAND("project", "list", "", "the projects, with their use and their quotas",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(PROJECT_LIST), cmd_project_list, .by_grant = true, ANSWER(project_list_response))
COMMAND("project", "show", "PROJECT", "one project: its use, its quotas, and what its owners may use",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(PROJECT_LIST), cmd_project_list, .by_grant = true, ANSWER(project_list_response))
COMMAND("project", "add", "NAME", "make a project: a team's VMs, with quotas",
	"A quota that is not given is unlimited, and a list that is not given is empty. Quotas bind administrators, too,\n"
	"but never a start, a migration or a failover. The lists bind only owners.\n"
	"The limits, from --iops to --cpu-limit, go into each VM that an owner makes, changes, reverts or restores.\n"
	"--dry-run checks the values, and warns of templates that are on other networks.\n\n"
	"  hvcluster project add web --max-vms 10 --max-memory 64G --max-disk 1T --storage vms --network dmz",
	1, 1, OPTIONS(SHOWS, PROJECT_VALUES, LIMIT_VALUES, OPT_DRY_RUN), SENDS_COMMAND(PROJECT_SET), cmd_project_add, ANSWER(json_accepted_or_tried))
COMMAND("project", "set", "PROJECT", "change a project's quotas, limits or lists, and keep the rest",
	"A list that is given replaces the former one: repeat its option or use commas, or empty it with 'none'.\n"
	"VMs keep what they have. A quota below the present use refuses only growth.\n"
	"'hvcluster project enforce' gives changed limits to the VMs that exist.\n\n"
	"  hvcluster project set web --max-vms unlimited --network dmz,lan",
	1, 1, OPTIONS(SHOWS, PROJECT_VALUES, LIMIT_VALUES, OPT_DRY_RUN), SENDS_COMMAND(PROJECT_SET), cmd_project_set, ANSWER(json_accepted_or_tried))
COMMAND("project", "enforce", "PROJECT", "give a project's present limits to all its VMs",
	"Running VMs get them at once. Limits that came from the project follow it, also upwards. A stricter limit\n"
	"that an administrator has set on one disk, interface or VM stays, and a looser one is lowered.",
	1, 1, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_project_enforce, .waits = true, ANSWER(json_bulk))
COMMAND("project", "remove", "PROJECT", "forget a project without VMs, and the grants on it",
	"Its firewall groups are deleted. The backups of its removed VMs stay, for those who have a role on the cluster.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(PROJECT_REMOVE), cmd_project_remove, ANSWER(json_accepted))
COMMAND("project", "assign", "PROJECT VM...", "put VMs into a project, with their backups and history",
	"This may leave the project above its quota. It also measures the VMs' disks, so repeat it after a change that\n"
	"was made with virsh or qemu-img.",
	2, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS), SENDS_COMMAND(PROJECT_ASSIGN), cmd_project_assign, ANSWER(json_accepted))
COMMAND("project", "release", "VM...", "take VMs out of their projects",
	NULL, 1, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS), SENDS_COMMAND(PROJECT_ASSIGN), cmd_project_release, ANSWER(json_accepted))
/* clang-format on */
