// Shared sessions for Astro. It needs the module cluster.mjs of docs/guides/any-framework.md.
// A session lasts for the store's ttlMs after its last change.

import { saveSession, sessions } from "./cluster.mjs";

export default () => ({
  getItem: async (id) => (await sessions.get(id)) ?? null,
  setItem: (id, data) => saveSession(id, data),
  removeItem: (id) => sessions.delete(id),
});
