// Runs the program of the Express guide, with default options and without disks, through the kinds of deploy that
// common platforms perform.

import { setTimeout as pause } from "node:timers/promises";
import { expect, test } from "vitest";
import { GRACE_MS, Platform } from "../support/hosting-platform.js";
import { blocksOf } from "../support/markdown.js";

const REPLICAS = 3;
const USERS = 200;
const LANES = 4;

/** The guide's program, with a logout route added and the rate limit raised to fit this test's traffic. */
const PROGRAM = blocksOf("docs/guides/sessions.md", "js")[0]
  .replace("10_000", "10_000_000")
  .replace(
    'app.get("/"',
    'app.get("/logout", ({ session }, response, next) => session.destroy((error) => error ? next(error) : response.json(0)));\n$&',
  );

const DEPLOYS = {
  async "the old replicas are killed once the new ones are ready"(platform) {
    await platform.kill((await platform.startRelease()).old);
  },
  async "the old replicas never get their SIGTERM, and are killed later"(platform) {
    const { old } = await platform.startRelease();
    await platform.unlist(old);
    await pause(GRACE_MS);
    await platform.kill(old);
  },
  async "the replicas are replaced one at a time, with five seconds of grace"(platform) {
    await platform.replaceOneAtATime();
  },
  async "the replicas of a bad release are killed"(platform) {
    await platform.kill((await platform.startRelease()).fresh);
  },
};

test("the Express program of the manual keeps users logged in, and logged-out users logged out, through four kinds of deployment", {
  timeout: 600_000,
}, async () => {
  const platform = new Platform(PROGRAM);
  for (let count = 0; count < REPLICAS; count += 1) await platform.start();
  const logins = await Promise.all(Array.from({ length: USERS }, () => platform.request("/")));
  const users = logins.map(({ body, cookie }) => ({ visits: body, cookie }));
  const loggedOut = [];

  /** Removes a user from the queue for the duration of a request, so that the user's requests do not overlap. */
  async function visit() {
    const user = users.shift();
    user.visits += 1;
    expect((await platform.request("/", user.cookie)).body).toBe(user.visits);
    users.push(user);
  }

  async function logInAndOut() {
    const { cookie } = await platform.request("/");
    await platform.request("/logout", cookie);
    loggedOut.push(cookie);
  }

  for (const [name, deploy] of Object.entries(DEPLOYS)) {
    let isDeploying = true;
    const repeat = async (action) => {
      while (isDeploying) await action().then(() => pause(50));
    };
    await Promise.all([
      deploy(platform).finally(() => (isDeploying = false)),
      ...Array.from({ length: LANES }, () => repeat(visit)),
      repeat(logInAndOut),
    ]);
    for (let count = 0; count < USERS; count += 1) await visit();
    for (const cookie of loggedOut)
      expect((await platform.request("/", cookie)).body, name).toBe(1);
  }
  expect(platform.stderr).toBe("");
});
