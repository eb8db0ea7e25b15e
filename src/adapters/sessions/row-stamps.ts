// The cluster's copy of a session has a stamp in its cookie: the time at which its row was last known to exist. If the
// row is missing, a stamp means that the backing store has ended the session. No stamp means that the session has no
// row yet, as during a migration. The application never sees the stamp.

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
