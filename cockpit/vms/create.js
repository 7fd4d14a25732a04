// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog "Create VM": from an ISO, a disk image or a template. Sizes follow the chosen system until the user types others.
import { act, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { radioField } from "../lib/form.js";
import { go } from "../lib/router.js";
import { grantTerms, may, vmList } from "../lib/store.js";
import { iconText } from "../lib/widgets.js";
import { projectNamed } from "../projects/list.js";
import { quotaView } from "../projects/quota.js";
import { uploadField } from "../storage/images.js";
import { transfers } from "../storage/transfers.js";
import { commandOf } from "./actions/action.js";
import { DRIVERS, NAME, PARTS, SOURCES, create, createFromTemplate, forTemplate } from "./actions/create.js";
import { PROJECT } from "./actions/projects.js";
import { LISTS, systems } from "./choices.js";
import { planView, withoutPassword } from "./dry-run.js";
import { fieldsView } from "./form.js";
import { firstProject, grantedFields } from "./granted.js";

/** @typedef {import("./actions/action.js").Values} Values */

const SOURCE_LABELS = [["iso", "Install from an ISO"], ["image", "Copy a disk image"], ["template", "Clone a template"]];

/** @param {string} source */
const actionOf = (source) => (source === "template" ? createFromTemplate : create);

/** @param {Values} values */
function loginWarning(values) {
    const credentials = values["--password-file"] || values["--ssh-key"] || values["--cloud-init"];
    return values["--image"] && !credentials && iconText("warning", "Nobody can log in to a cloud image without a password or a key.");
}

/** Through a grant: those for which the project has something. @param {string} project */
function sourcesOf(project) {
    const sources = SOURCE_LABELS.filter(([source]) => grantedFields(actionOf(source).command, [SOURCES[source][0]], project).length);
    return sources.length ? sources : [["iso", "Blank disks"]];
}

/** @param {Values} values @param {Values} given uploads, the template and the project, by the name of their field */
function formOf(values, given) {
    const project = values[PROJECT.arg] ?? given[PROJECT.arg];
    const sources = sourcesOf(project);
    const wanted = values.source ?? (given.VM || grantTerms(create.command) ? "template" : "iso");
    const [source] = sources.find(([name]) => name === wanted) ?? sources[0];
    const cloned = source === "template";
    const system = cloned ? undefined : systems().find(({ name }) => name === values["--os"]) ?? systems()[0];
    const initial = { ...system && { "--memory": system.memory, "--vcpus": String(system.vcpus), "--disk": system.disk }, ...given };
    const [ofProject] = projectNamed(project).storages;
    const folder = { placeholder: ofProject ? `${ofProject}, the project's` : "Default" };
    const part = (/** @type {import("./actions/action.js").Field[]} */ fields) => fieldsView(
        grantedFields(actionOf(source).command, cloned ? forTemplate(fields) : fields, project)
            .map((field) => (field.list === "folders" ? { ...field, ...folder } : field)),
        initial, values);
    const hasDrivers = (system?.drives ?? 0) > 1;
    const lacksTemplates = cloned && vmList().data && !LISTS.templates.choices().length;
    return [
        part([NAME, PROJECT]),
        project && quotaView(projectNamed(project)),
        h("div", { key: `sources ${sources}`, onmount: redraw }, radioField("source", "Source", sources, source)),
        part(SOURCES[source]),
        lacksTemplates && iconText("info", 'There is no template yet. "Convert to template" in the menu of a stopped VM makes one.'),
        !cloned && h("div.vm-form.vm-uploads", {}, source === "iso"
            ? uploadField("iso", ({ id }) => (given[values["--cdrom"] && hasDrivers ? "drivers" : "--cdrom"] = id))
            : uploadField("disk", ({ id }) => (given["--image"] = id))),
        hasDrivers && part([DRIVERS]),
        h("div.vm-sizes", {}, part(PARTS.size)),
        h("details", { open: source !== "iso" }, h("summary", {}, "Login and address (cloud-init)"), part(PARTS.login)),
        h("details", {}, h("summary", {}, "More options"), part(PARTS.more)),
        loginWarning(values),
    ];
}

/** `vm create` starts a VM unless it is told not to, and `vm clone` only if it is told to. @param {Values} values */
function commandFor(values, starts = !values["--stopped"]) {
    const cloned = values.source === "template";
    const command = commandOf(actionOf(values.source), undefined, values);
    return { ...command, options: { ...command.options, ...cloned ? { start: starts } : { stopped: !starts } } };
}

/** A chosen host takes a start of its own, because `vm clone` leaves the host to the cluster. @param {Values} values */
async function send(values) {
    const name = values.NAME.trim();
    const starts = !values["--stopped"];
    if (starts && values.host) {
        const command = commandFor(values, false);
        await submit(create.label, { ...command, options: { ...command.options, wait: true } });
        await act(`Start ${name}`, { verb: "vm start", args: [name], options: { on: values.host } });
    } else {
        await submit(create.label, commandFor(values));
    }
    if (starts && values["--cdrom"]) go(["vms", name, "screen"]);
}

/** Through a grant only the owner of a project makes new VMs. */
export function mayCreate() {
    return may(create.command) && (!grantTerms(create.command) || firstProject() !== "");
}

/** Both are chosen at first. @param {string} [template] @param {string} [project] */
export function createVm(template, project = "") {
    const terms = grantTerms(create.command);
    /** @type {Values} */
    const given = { ...template && { VM: template }, [PROJECT.arg]: terms ? firstProject(project) : project };
    const earlierTransfers = new Set(transfers);
    openDialog({
        title: create.label,
        label: "Create",
        wide: true,
        check: (values, complete) => complete && withoutPassword(commandFor(values), values),
        body: (values, dryRun) => [formOf(values, given), planView(dryRun)],
        ready: () => [...transfers].every((transfer) => earlierTransfers.has(transfer)),
        submit: send,
    });
}
