// Loads examples/sessions/database-sessions.mjs, and provides helpers that simulate that program's
// users.

import { expect } from "vitest";
import type { Platform } from "../../support/hosting-platform.js";
import { read } from "../../support/markdown.js";

const REPLICAS = 3;

export const GUIDE_PROGRAM = read("examples/sessions/database-sessions.mjs");

/** Replaces `part` in a program from the manual. Fails the test if the program does not contain `part`. */
export function edited(program, part, replacement) {
  expect(program).toMatch(part);
  return program.replace(part, replacement);
}

export async function startReplicas(platform: Platform) {
  while (platform.serving.length < REPLICAS) await platform.start();
}

export async function logIn(platform: Platform, name) {
  const { cookie } = await platform.request(`/login/${name}`, "", "POST");
  return { name, cookie };
}

export function logInMany(platform: Platform, count) {
  return Promise.all(Array.from({ length: count }, (_, index) => logIn(platform, `user${index}`)));
}

export function logOut(platform: Platform, { cookie }) {
  return platform.request("/logout", cookie, "POST");
}

/** Returns the name in the user's session, or null if the user is logged out. */
export async function nameOf(platform: Platform, { cookie }) {
  return (await platform.request("/", cookie)).body;
}

export async function expectLogins(platform: Platform, loggedIn, loggedOut, message?) {
  const namesOf = (users) => Promise.all(users.map((user) => nameOf(platform, user)));
  expect(await namesOf(loggedIn), message).toEqual(loggedIn.map(({ name }) => name));
  expect(await namesOf(loggedOut), message).toEqual(loggedOut.map(() => null));
}
