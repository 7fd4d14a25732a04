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

/** Only the stand-in, base1/cockpit.js, has it. */
interface RemoteSession {
    /** undefined: not known yet; null: nobody is logged in. */
    user: { name: string, user: string, role: string, host: string, expires_wall_ms: number } | null | undefined;
    /** The token was valid when the page was loaded. */
    hasEnded: boolean;
    /** The login provider's title; "": there is none. */
    provider: string;
    /** The browser is back from the provider, and the host has not judged the login yet. */
    isReturning: boolean;
    /** Of the latest attempt to log in. */
    failure: RemoteError | null;
    onchange(): void;
    logIn(token: string): Promise<RemoteError | void>;
    logInAtProvider(): Promise<RemoteError | void>;
    logOut(): Promise<RemoteError | void>;
}

declare const cockpit: {
    session?: RemoteSession;
    hidden: boolean;
    spawn<T = string>(argv: string[], options: object): CockpitProcess<T>;
    channel(options: object): EventTarget;
    dbus(name: null, options: object): { proxy(iface: string, path: string): EventTarget };
    addEventListener(type: string, listener: () => void): void;
};
