// Tests the modules of docs/guides/recipes.md, which recipes.test.ts writes next to this file.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { UnstorageAdapter } from "@auth/unstorage-adapter";
import express from "express";
import session from "express-session";
import { Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import Provider from "oidc-provider";
import { createStorage } from "unstorage";
import { idempotency } from "./idempotency.mjs";
import { userLogins } from "./logins.mjs";
import { oidcAdapter } from "./oidc-adapter.mjs";
import { gossipDriver } from "./unstorage-driver.mjs";

const first = await Peer.start({ address: "127.0.0.1:0" });
const peers = [first, await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] })];
await Promise.all(peers.map((peer) => peer.ready()));
after(() => Promise.all(peers.map((peer) => peer.stop())));

async function serve(context, app) {
  const server = app.listen(0, "127.0.0.1");
  context.after(() => server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

function loginApp(peer) {
  const { check, logIn, logOutEverywhere } = userLogins(peer);
  const store = sessionStore(peer, { recoveryMs: 120_000 });
  return express()
    .use(session({ store, secret: "secret", resave: false, saveUninitialized: false }), check)
    .get("/in/:user", (request, response) =>
      logIn(request, request.params.user).then(() => response.end()),
    )
    .get("/out/:user", ({ params }, response) =>
      logOutEverywhere(params.user).then(() => response.end()),
    )
    .get("/", (request, response) => response.end(request.session.user));
}

test("a logout ends all sessions of one user, at both peers, with the recipe's `logOutEverywhere`", async (context) => {
  const [a, b] = await Promise.all(peers.map((peer) => serve(context, loginApp(peer))));
  const logIn = async (url) => (await fetch(url)).headers.get("set-cookie").split(";")[0];
  const userOf = async (cookie) => (await fetch(b, { headers: { cookie } })).text();
  const cookies = await Promise.all([`${a}/in/ada`, `${b}/in/ada`, `${a}/in/bob`].map(logIn));
  assert.deepEqual(await Promise.all(cookies.map(userOf)), ["ada", "ada", "bob"]);
  await fetch(`${a}/out/ada`);
  cookies.push(await logIn(`${a}/in/ada`));
  assert.deepEqual(await Promise.all(cookies.map(userOf)), ["", "", "bob", "ada"]);
});

test("the idempotency recipe runs the work of a key once, even for concurrent calls at two peers", async () => {
  const a = idempotency(peers[0]);
  const b = idempotency(peers[1]);
  let runs = 0;
  const work = () => ({ status: 201, body: ++runs });
  await Promise.all([a, b, a, b].map((run) => run("order", work)));
  assert.deepEqual(await b("order", work), { status: 201, body: 1 });
  await assert.rejects(a("failed", () => assert.fail()));
  assert.equal((await b("failed", work)).status, 409);
  assert.equal(runs, 1);
});

test("unstorage shares its items between two peers", async () => {
  const [a, b] = peers.map((peer) => createStorage({ driver: gossipDriver(peer, "items") }));
  await a.setItem("carts:ada", ["tea"], { ttl: 3_600 });
  await a.setItemRaw("bytes", Uint8Array.of(255));
  assert.deepEqual(await b.getItem("carts:ada"), ["tea"]);
  assert.deepEqual(await b.getItemRaw("bytes"), Uint8Array.of(255));
  assert.deepEqual(await b.getKeys("carts"), ["carts:ada"]);
  const { expiresAt } = await first.store("items").entry("carts:ada");
  assert.equal(Math.round((expiresAt - Date.now()) / 3_600_000), 1);
  await b.clear();
  assert.equal(await a.hasItem("bytes"), false);
});

test("Auth.js shares its sessions and tokens between two peers", async () => {
  const [a, b] = peers.map((peer) =>
    UnstorageAdapter(createStorage({ driver: gossipDriver(peer) })),
  );
  const user = await a.createUser({ email: "ada@example.com" });
  const login = { sessionToken: "session", userId: user.id, expires: new Date() };
  await a.createSession(login);
  assert.deepEqual(await b.getSessionAndUser("session"), { session: login, user });
  await b.deleteSession("session");
  assert.equal(await a.getSessionAndUser("session"), null);
  const token = await a.createVerificationToken({ identifier: user.email, token: "link" });
  assert.deepEqual(await b.useVerificationToken(token), token);
  assert.equal(await a.useVerificationToken(token), null);
});

test("oidc-provider redeems an authorization code only once across two peers, and a second attempt revokes the access token from the first", async (context) => {
  const redirectUri = "http://127.0.0.1/back";
  const client = { client_id: "app", client_secret: "secret", redirect_uris: [redirectUri] };
  const [a, b] = peers.map(
    (peer) => new Provider("http://127.0.0.1", { adapter: oidcAdapter(peer), clients: [client] }),
  );
  const owner = { accountId: "ada", clientId: "app" };
  const grantId = await new a.Grant(owner).save();
  const newCode = () => new a.AuthorizationCode({ ...owner, grantId, redirectUri }).save();
  const code = await newCode();
  const redeem = async (provider) => {
    const body = new URLSearchParams({ grant_type: "authorization_code", code });
    const headers = { authorization: `Basic ${btoa("app:secret")}` };
    const url = await serve(context, provider);
    return (await fetch(`${url}/token`, { method: "POST", headers, body })).json();
  };
  const token = (await redeem(b)).access_token;
  assert.equal((await a.AccessToken.find(token)).accountId, "ada");
  assert.equal((await redeem(a)).error, "invalid_grant");
  assert.equal(await b.AccessToken.find(token), undefined);

  const raced = await newCode();
  const found = await Promise.all([a, b].map((each) => each.AuthorizationCode.find(raced)));
  const outcomes = await Promise.allSettled(found.map((each) => each.consume()));
  assert.deepEqual(outcomes.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);

  const login = new a.Session();
  await login.save(600);
  assert.equal((await b.Session.findByUid(login.uid)).jti, login.jti);
  await new a.DeviceCode({ ...owner, userCode: "ABCD" }).save();
  assert.equal((await b.DeviceCode.findByUserCode("ABCD")).clientId, "app");
});
