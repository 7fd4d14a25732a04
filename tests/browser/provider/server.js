// SPDX-License-Identifier: GPL-2.0-or-later
// server.js SETTINGS.json: oidc-provider for tests/e2e/login_provider.py. Its login form takes each user without a password.
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import Provider from "oidc-provider";

const FORM = `<!doctype html><html lang="en"><title>Provider</title><link rel="icon" href="data:,">
<form method="post"><label>User <input name="user"></label><button>Sign in</button></form>`;

const { issuer, client, users, key, cert } = JSON.parse(readFileSync(process.argv[2], "utf8"));
const provider = new Provider(issuer, {
    clients: [client],
    claims: { openid: ["sub"], email: ["email", "email_verified"], groups: ["groups"] },
    cookies: { keys: [randomUUID()] },
    features: { devInteractions: { enabled: false } },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...users[sub] }) }),
    jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
    pkce: { required: () => true },
});

async function interact(request, response) {
    if (request.method === "GET") return response.writeHead(200, { "Content-Type": "text/html" }).end(FORM);
    const accountId = new URLSearchParams(await text(request)).get("user");
    if (!users[accountId]) return provider.interactionFinished(request, response, { error: "access_denied", error_description: "no such user" });
    const grant = new provider.Grant({ accountId, clientId: client.client_id });
    grant.addOIDCScope((await provider.interactionDetails(request, response)).params.scope);
    return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const serve = provider.callback(), { hostname, port } = new URL(issuer);
createServer({ key, cert }, (request, response) => (request.url.startsWith("/interaction/") ? interact : serve)(request, response))
    .listen(Number(port), hostname);
process.stdin.on("end", () => process.exit()).resume(); // it ends with its test, however that ends
