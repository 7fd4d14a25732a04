// SPDX-License-Identifier: GPL-2.0-or-later
// The card Proxy: `hvcluster proxy`. proto/proxy.proto explains the keys.
import { SECRET } from "../backups/safety.js";
import { act, confirmAction } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { textField } from "../lib/form.js";
import { may, query } from "../lib/store.js";
import { button, card, facts, loaded } from "../lib/widgets.js";

/** @typedef {{url: string, exceptions: string[], user: string}} Setting */
/** @typedef {{kind: string, name: string, server: string, through_proxy: boolean}} Use */
/** @typedef {{proxy: Setting, uses: Use[]}} Shown */

/** @param {Setting} old */
function fields(old) {
    return h("div.vm-form", {},
        textField("url", "Proxy", { required: true, value: old.url, placeholder: "http://proxy.example.org:3128" }),
        textField("except", "Exceptions", {
            value: old.exceptions.join(", "), placeholder: "example.org, 10.0.0.0/8",
            help: "Domains and subnets that hosts reach directly.",
        }),
        textField("user", "User", { value: old.user, help: "Only if the proxy demands a login." }),
        textField("password", "Password", { ...SECRET, placeholder: old.user ? "Unchanged" : null }));
}

/** @param {Setting} shown */
function edit(shown) {
    openEdit({
        title: shown.url ? "Change the proxy" : "Set up a proxy",
        label: "Save",
        of: shown,
        source: shown.url ? { read: { verb: "proxy show" }, find: ({ proxy }) => proxy } : undefined,
        lists: { except: ", " },
        body: (_, old) => fields(old),
        command: ({ url, except, user, password }) => ({
            verb: "proxy set",
            args: [url.trim()],
            options: { except: except.trim() || "none", user: user.trim() || "none", "password-file": password && "-" },
            input: password && `${password}\n`,
        }),
    });
}

function remove() {
    confirmAction({
        title: "Remove the proxy",
        text: "The hosts then connect directly to webhooks, the login provider and buckets.",
        label: "Remove",
        command: { verb: "proxy remove" },
    });
}

/** @param {Shown} shown */
function proxyFacts({ proxy, uses }) {
    const servers = (/** @type {boolean} */ through) =>
        uses.filter((use) => use.through_proxy === through).map(({ kind, name, server }) => `${kind} ${name} (${server})`).join(", ");
    return facts([
        ["Proxy", proxy.url || "None. With one, the hosts reach webhooks, the login provider, buckets and downloads through it."],
        ["User", proxy.user],
        ["Exceptions", proxy.exceptions.join(", ")],
        ["Through the proxy", servers(true)],
        ["Direct", proxy.url && servers(false)],
    ]);
}

export function proxyCard() {
    /** @type {import("../lib/store.js").Answer<Shown>} */
    const answer = query({ verb: "proxy show" });
    const proxy = answer.data?.proxy;
    const test = () => act("Test of the proxy", { verb: "proxy test" }, "Each server answers.");
    const actions = proxy && may("proxy set") && (proxy.url
        ? [button("Test proxy", test), button("Change proxy", () => edit(proxy)), button("Remove proxy", remove)]
        : button("Set up a proxy", () => edit(proxy)));
    return card("Proxy", loaded(answer, proxyFacts), actions);
}
