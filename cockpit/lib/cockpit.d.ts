// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of Cockpit's API (base1/cockpit.js) that the page uses.

interface CockpitFailure {
    problem: string | null;
    exit_status: number | null;
    message: string;
}

interface CockpitProcess<T = string> {
    done(callback: (output: T) => void): this;
    fail(callback: (failure: CockpitFailure, output?: T) => void): this;
    always(callback: () => void): this;
    stream(callback: (chunk: T) => void): this;
    input(data: T | null, more?: boolean): this;
    close(problem?: string): void;
}

interface RemoteError {
    code: string;
    text: string;
    hint: string;
}

/** AccessTokenInfo of proto/access.proto, and the host that has answered. */
interface RemoteUser {
    name: string;
    user: string;
    role: string;
    host: string;
    expires_wall_ms: number;
    source: string;
    second_factor: boolean;
    factor_required: boolean;
    recovery_codes: number;
}

/** To a form of api/login/form.h. With `user` the browser has a new login. */
interface PasswordAnswer {
    error?: RemoteError;
    user?: string;
    needs_code?: boolean;
    needs_setup?: boolean;
    recovery_codes?: string[];
    secret?: string;
    qr?: string[];
}

/** Only the stand-in, base1/cockpit.js, has it. */
interface RemoteSession {
    /** undefined: not known yet; null: nobody is logged in. */
    user: RemoteUser | null | undefined;
    /** The token was valid when the page was loaded. */
    hasEnded: boolean;
    /** The login provider's title; "": there is none. */
    provider: string;
    /** The same of the directory. */
    directory: string;
    /** The cluster has users of its own. */
    hasUsers: boolean;
    /** The browser is back from the provider, and the host has not judged the login yet. */
    isReturning: boolean;
    /** Of the latest attempt to log in. */
    failure: RemoteError | null;
    onchange(): void;
    logIn(token: string): Promise<RemoteError | void>;
    logInAtProvider(): Promise<RemoteError | void>;
    /** Takes the login that another window has made, without loading the page again. */
    resume(): void;
    sendPassword(form: Record<string, string>): Promise<PasswordAnswer>;
    logOut(): Promise<RemoteError | void>;
}

declare const cockpit: {
    session?: RemoteSession;
    hidden: boolean;
    /** Cockpit's WebSocket. Missing where the remote API serves the page. */
    transport?: { wait(callback: () => void): void };
    spawn<T = string>(argv: string[], options: object): CockpitProcess<T>;
    channel(options: object): EventTarget;
    dbus(name: null, options: object): { proxy(iface: string, path: string): EventTarget };
    addEventListener(type: string, listener: () => void): void;
};
