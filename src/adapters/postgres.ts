// `gossip/postgres`: keeps the leases of singletons, or the arbiter's records, in PostgreSQL.

export { type PostgresLeaseOptions, postgresLease } from "../leases/postgres.js";
export type { PostgresClient, PostgresPool } from "../leases/postgres-sessions.js";
