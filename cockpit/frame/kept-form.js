// SPDX-License-Identifier: GPL-2.0-or-later
// A form outlasts its user's login. It is kept only in this window's memory, so the new login has a window of its own: a login
// provider would lead this one away. For any other user the page is loaded anew.
import { closeDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { button } from "../lib/widgets.js";
import { brandView } from "./sidebar.js";

/** The route of a window that only serves to log in. */
const LOGIN_WINDOW = "#/log-in-again";

/** Namesakes of two sources are two users, and a token is none of them. @param {RemoteUser} user */
const identityOf = ({ source, user, name }) => JSON.stringify(user ? [source, user] : [name]);

/** All windows share one cookie, so one that finds a login tells the others. @param {RemoteSession} session */
export function watchLogin(session) {
    const windows = new BroadcastChannel("hvcluster-login");
    let owner = "";
    windows.onmessage = () => owner && session.resume();
    session.onchange = () => {
        if (session.user && !owner) {
            owner = identityOf(session.user);
            windows.postMessage("logged in");
            if (location.hash === LOGIN_WINDOW) closeWindow();
        } else if (session.user && identityOf(session.user) !== owner) {
            session.user = null;
            closeDialog();
            location.reload();
        }
        redraw();
    };
    session.onchange();
}

/** If the browser refuses, the window shows the first page. */
function closeWindow() {
    location.replace("#/");
    close();
}

function openLoginWindow() {
    open(location.pathname + LOGIN_WINDOW, "_blank", "popup,width=640,height=800");
}

export function keptFormView() {
    return h("main.login", { key: "kept" },
        h("form.card.stack", {},
            brandView(location.host),
            h("h1", {}, "You were logged out"),
            h("p", { role: "alert" }, "Your form is kept. Log in as the same user to go on with it."),
            button("Log in again", openLoginWindow, "primary", { onmount: (/** @type {HTMLElement} */ own) => own.focus() }),
            button("Discard the form", closeDialog, "link")));
}
