// The arbiter that a setting names: `kubernetes`, or the URL of a PostgreSQL database.

import { kubernetesLease } from "./kubernetes.js";
import type { Lease } from "./lease.js";
import { postgresLease } from "./postgres.js";

const POSTGRES_URL = /^postgres(ql)?:\/\/\S+$/i;
/** The arbiter is rarely called, so it keeps no connection. One for each of a few groups lets them decide together. */
const POOL = {
  max: 4,
  idleTimeoutMillis: 1_000,
  connectionTimeoutMillis: 4_000,
  allowExitOnIdle: true,
};

export function isArbiterName(text: string): boolean {
  // Unlike a URL, a connection string may name a user and no host.
  const isUrl = URL.canParse(text) || URL.canParse(text.replace("@/", "@host/"));
  return text === "kubernetes" || (POSTGRES_URL.test(text) && isUrl);
}

/** The password may be in the user part or in the query, and may contain any character. */
export function shownArbiter(name: string): string {
  return name === "kubernetes" ? name : "postgres://[hidden]";
}

/** Connects at the first call, so that a command which only shares a replica's settings needs no access. */
export function arbiterAt(name: string): Lease {
  let opened: Promise<Lease> | undefined;
  const open = (): Promise<Lease> => {
    opened ??= name === "kubernetes" ? Promise.try(kubernetesLease) : postgresAt(name);
    return opened;
  };
  return {
    read: async (...call) => (await open()).read(...call),
    write: async (...call) => (await open()).write(...call),
  };
}

async function postgresAt(connectionString: string): Promise<Lease> {
  const { default: pg } = await import("pg");
  const pool = new pg.Pool({ connectionString, ...POOL });
  // The next call reports a lost connection.
  return postgresLease(pool.on("error", () => {}));
}
