// SPDX-License-Identifier: GPL-2.0-or-later
// The page Settings: `hvcluster settings list` and `settings set`.
import { h } from "../lib/dom.js";
import { searchBox } from "../lib/form.js";
import { optionCards } from "../lib/options.js";
import { href } from "../lib/router.js";
import { settingList } from "../lib/settings.js";
import { may } from "../lib/store.js";
import { loaded } from "../lib/widgets.js";
import { alertsCard } from "./alerts.js";
import { apiCards } from "./api.js";
import { proxyCard } from "./proxy.js";
import { secureBootCard } from "./secure-boot.js";
import { SETTINGS } from "./words.js";

/** @type {import("../lib/options.js").Editor} */
const EDITOR = {
    of: "setting",
    command: (key, value) => ({ verb: "set", args: [key, value] }),
    source: { read: { verb: "settings" }, find: ({ settings }) => settings.map(optionOf) },
};

/**
 * A time limit that is not set has a number too, which only limits the time without progress. It is shown as no value.
 * @param {import("../lib/settings.js").Setting} setting
 */
function optionOf(setting) {
    const value = setting.no_limit ? "" : setting.value;
    const preset = setting.preset_no_limit ? "" : setting.preset;
    return { ...setting, value, preset, changed: value !== preset };
}

/** @param {import("../lib/router.js").Route} route */
export function settingsPage({ params }) {
    const search = (params.search ?? "").toLowerCase();
    return [
        h("div.row", {},
            searchBox("search", "Search settings"),
            h("span.muted.note", {}, "Settings apply to all hosts at once. A bold value is not the default. See also ",
                h("a", { href: href(["alerts"]) }, "Alerts"), " and ", h("a", { href: href(["access"]) }, "Users and API"), ".")),
        // These cards have pages of their own, but people also look for them here.
        search && "alerts receivers email smtp webhooks".includes(search) && alertsCard(),
        search && "remote api access tokens single sign-on login provider logins users passwords ldap active directory".includes(search) &&
            apiCards(),
        loaded(settingList(), ({ settings }) => optionCards(settings.map(optionOf), SETTINGS, may("set") && EDITOR, params.search)),
        "http proxy internet".includes(search) && proxyCard(),
        "secure boot certificates uefi".includes(search) && secureBootCard(),
    ];
}
