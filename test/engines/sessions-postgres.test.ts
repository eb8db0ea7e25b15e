// Runs the program of the database-sessions guide in real processes, against a real PostgreSQL with connect-pg-simple.

import { afterAll, beforeAll, expect, test } from "vitest";
import { Platform } from "../support/hosting-platform.js";
import { read } from "../support/markdown.js";
import { PostgresServer } from "./support/postgres-server.js";
import {
  edited,
  expectLogins,
  GUIDE_PROGRAM,
  logIn,
  logInMany,
  logOut,
  nameOf,
  startReplicas,
} from "./support/session-users.js";

const USERS = 200;
/**
 * A short session lifetime, for a test that waits until a cookie expires. It must still be longer than a replica takes
 * to start, even on a busy machine.
 */
const SHORT_LIFETIME_MS = 20_000;

let postgres: PostgresServer;

beforeAll(async () => {
  postgres = await PostgresServer.start();
  await postgres.createSessionTable();
});
afterAll(() => postgres.stop());

async function startPlatform(program) {
  const platform = new Platform(program, { DATABASE_URL: postgres.url });
  await startReplicas(platform);
  return platform;
}

function rowsOf({ name }) {
  return postgres.sql(`select sess from session where sess->>'user' = '${name}'`);
}

test("with sessions backed by PostgreSQL, killing all application replicas logs no user out and undoes no logout", async () => {
  const shorten = `if (request.params.user === "rolling") request.session.cookie.maxAge = ${SHORT_LIFETIME_MS};`;
  const platform = await startPlatform(
    edited(GUIDE_PROGRAM, "request.session.user =", `${shorten}\n$&`),
  );
  const users = await logInMany(platform, USERS + 50);
  await expectLogins(platform, users, []);
  const loggedOut = users.splice(USERS);
  await Promise.all(loggedOut.map((user) => logOut(platform, user)));

  // Each request of this user touches the session, which extends the expiry of its database row. The cookie stored in
  // the row keeps its original expiry date.
  const rolling = await logIn(platform, "rolling");
  const hasOutlivedCookie = async () => {
    expect(await nameOf(platform, rolling)).toBe("rolling");
    const [{ sess }] = await rowsOf(rolling);
    return Date.parse(sess.cookie.expires) < Date.now() - 1_000;
  };
  await expect.poll(hasOutlivedCookie, { interval: 500, timeout: 60_000 }).toBe(true);

  await platform.kill(platform.serving);
  await platform.start();
  await expectLogins(platform, [rolling], []);
  await startReplicas(platform);
  await expectLogins(platform, users, loggedOut);
  expect(platform.stderr).toBe("");
});

test("logged-in users are still served while the session store's PostgreSQL database is down, but logins and logouts fail with the database's error", async () => {
  const showError =
    "app.use((error, request, response, next) => response.status(500).end(error.code));";
  const platform = await startPlatform(
    edited(GUIDE_PROGRAM, "await sessions.ready()", `${showError}\n$&`),
  );
  const users = await logInMany(platform, USERS);
  const leaving = await logIn(platform, "leaving");

  await postgres.crash();
  try {
    await expectLogins(platform, users, []);
    await expect(logIn(platform, "late")).rejects.toThrow("status 500: ECONNREFUSED");
    await expect(logOut(platform, leaving)).rejects.toThrow("status 500: ECONNREFUSED");
  } finally {
    await postgres.restart();
  }

  await expectLogins(platform, [await logIn(platform, "late"), ...users], [leaving]);
  // The replica where the logout failed retries the logout after its next successful database call. Log in repeatedly
  // to trigger such a call.
  await expect
    .poll(() => logIn(platform, "other").then(() => rowsOf(leaving)), { timeout: 30_000 })
    .toEqual([]);
});

test("the manual's \"log out everywhere\" recipe ends all of a user's sessions, and killing all application replicas restores none of those sessions", async () => {
  await postgres.sql(read("examples/recipes/login-stamps.sql"));
  const recipe = read("examples/recipes/database-logins.mjs");
  const routes = `
    const { userLogins } = await import(process.env.RECIPE);
    const logins = userLogins(peer, pool);
    app.use(logins.check);
    app.post("/login/:user", (request, response) =>
      logins.logIn(request, request.params.user).then(() => response.json(null)));
    app.post("/logout", ({ session }, response) =>
      logins.logOutEverywhere(session.user).then(() => response.json(null)));`;
  const platform = new Platform(edited(GUIDE_PROGRAM, 'app.get("/"', `${routes}\n$&`), {
    DATABASE_URL: postgres.url,
    RECIPE: `data:text/javascript,${encodeURIComponent(recipe)}`,
  });
  await startReplicas(platform);
  const [laptop, phone, tablet, bob] = await Promise.all(
    ["ada", "ada", "ada", "bob"].map((name) => logIn(platform, name)),
  );
  await expectLogins(platform, [laptop, phone, tablet, bob], []);

  await logOut(platform, laptop);
  const again = await logIn(platform, "ada");
  await expectLogins(platform, [bob, again], [laptop, phone]);

  // The user's third device (the tablet) has made no request since the logout, so its session is still in the database.
  await platform.kill(platform.serving);
  await startReplicas(platform);
  await expectLogins(platform, [bob, again], [laptop, phone, tablet]);
});
