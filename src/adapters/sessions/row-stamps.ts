// A copy's cookie has a stamp, the time at which its row was known to exist. The stamp tells a session that the backing
// store has ended from a session that has no row yet, as during a migration. The application never sees it.

import type { HostObject } from "./host-types.js";

export function stamped(session: HostObject, rowSeenAt: number | undefined): HostObject {
  if (!session?.cookie || rowSeenAt === undefined) return session;
  return { ...session, cookie: { ...session.cookie, rowSeenAt } };
}

/** Removes the stamp from a session that was just decoded, and returns it. */
export function takeStamp(session: HostObject): number | undefined {
  const stamp = session?.cookie?.rowSeenAt;
  if (stamp !== undefined) delete session.cookie.rowSeenAt;
  return stamp;
}
