// Shared sessions for React Router. It needs the module cluster.mjs of docs/guides/any-framework.md.

import { createSessionStorage } from "react-router";
import { saveSession, sessions } from "../cluster.mjs";

async function save(id, data, expires) {
  await saveSession(id, data, expires ? expires - Date.now() : undefined);
  return id;
}

export const { getSession, commitSession, destroySession } = createSessionStorage({
  cookie: {
    name: "session",
    httpOnly: true,
    secrets: [process.env.SECRET],
    secure: import.meta.env.PROD,
  },
  createData: (data, expires) => save(crypto.randomUUID(), data, expires),
  readData: async (id) => (await sessions.get(id)) ?? null,
  updateData: save,
  deleteData: (id) => sessions.delete(id),
});
