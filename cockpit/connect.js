// SPDX-License-Identifier: GPL-2.0-or-later
// Cockpit ends a session that has no WebSocket for 15 s, and on a slow line app.js takes longer to load. So this connects first.
cockpit.transport?.wait(() => {});
