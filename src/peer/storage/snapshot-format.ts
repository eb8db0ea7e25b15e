// Converts a snapshot to the text of a file, and back. Text that is incomplete, foreign or from another cluster
// is reported as a fault.

import { createHash } from "node:crypto";
import * as v from "valibot";
import { parseAddress } from "../../base/core/address.js";
import type { Limits } from "../../base/core/limits.js";
import { MAX_FORMER_IDS } from "../../membership/core/discovery/cluster-ids.js";
import type { KeptMember, Snapshot } from "../../membership/core/discovery/snapshot.js";

const FORMAT = "gossip-snapshot";
/** Raised when an older version could not make sense of the content. */
const FORMAT_VERSION = 1;

const COUNTER = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const CONTENT = v.strictObject({
  cluster: v.string(),
  address: v.string(),
  generation: COUNTER,
  version: COUNTER,
  savedAt: COUNTER,
  members: v.array(
    v.strictObject({
      address: v.pipe(
        v.string(),
        v.check((address) => parseAddress(address) !== undefined),
      ),
      remainingMs: v.pipe(v.number(), v.safeInteger()),
    }),
  ),
  clusterIds: v.optional(v.pipe(v.array(COUNTER), v.maxLength(MAX_FORMER_IDS + 1))),
});
const ENVELOPE = v.object({ format: v.literal(FORMAT), version: v.number() });
const FILE = v.strictObject({ ...ENVELOPE.entries, checksum: v.string(), content: CONTENT });

/** The most that everything but the members takes: the cluster's name, at six bytes per escaped byte, and its ids. */
const HEAD_BYTES = 10_240;
/** The most that one member takes: the longest valid address, and its remaining time. */
const MEMBER_BYTES = 320;
/** The floor of the size limit, since an earlier boot may have kept more members. */
const LEAST_SNAPSHOT_BYTES = 1_048_576;
/** The ceiling of the size limit: rejecting forged text takes about forty times its size. */
const MOST_SNAPSHOT_BYTES = 4_194_304;

/** The size limit of a snapshot. */
export function maxSnapshotBytes({ maxFormerMembers }: Pick<Limits, "maxFormerMembers">): number {
  const needed = HEAD_BYTES + MEMBER_BYTES * maxFormerMembers;
  return Math.min(Math.max(needed, LEAST_SNAPSHOT_BYTES), MOST_SNAPSHOT_BYTES);
}

/** The peer that a snapshot belongs to. */
export interface SnapshotOwner {
  readonly cluster: string;
  readonly address: string;
}

/** The result of parsing a snapshot. */
export type SnapshotReading =
  | { readonly type: "snapshot"; readonly snapshot: Snapshot }
  /** `fault` is a phrase that follows the file's name. */
  | { readonly type: "fault"; readonly fault: string };

/** Serialises a snapshot, with as many of the first members as fit. */
export function writeSnapshot(
  snapshot: Snapshot,
  { cluster, address }: SnapshotOwner,
  maxBytes: number,
): string {
  const { generation, version, savedAt, clusterIds } = snapshot;
  const members: KeptMember[] = [];
  let left = maxBytes - HEAD_BYTES;
  for (const { address: of, remainingMs } of snapshot.members) {
    const member = { address: of, remainingMs: Math.round(remainingMs) };
    // With the comma after it.
    left -= Buffer.byteLength(JSON.stringify(member)) + 1;
    if (left < 0) break;
    members.push(member);
  }
  const head = { cluster, address, generation, version, savedAt: Math.round(savedAt) };
  const content = { ...head, members, ...(clusterIds && { clusterIds: [...clusterIds] }) };
  const checksum = checksumOf(content);
  return `${JSON.stringify({ format: FORMAT, version: FORMAT_VERSION, checksum, content })}\n`;
}

/** Parses and validates the text of a snapshot file. */
export function readSnapshot(text: string, cluster: string): SnapshotReading {
  const json = parsed(text);
  const envelope = v.safeParse(ENVELOPE, json);
  if (!envelope.success) return fault("is damaged, or is not a peer's snapshot");
  if (envelope.output.version > FORMAT_VERSION) {
    return fault(`was written by a later version of gossip (format ${envelope.output.version})`);
  }
  const file = v.safeParse(FILE, json);
  if (!file.success || file.output.version !== FORMAT_VERSION) return fault("is damaged");
  const { checksum, content } = file.output;
  if (checksumOf(content) !== checksum) return fault("is damaged: its checksum does not match");
  if (content.cluster !== cluster) {
    return fault(`belongs to the cluster ${JSON.stringify(content.cluster)}, not to this one`);
  }
  return { type: "snapshot", snapshot: content };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function fault(words: string): SnapshotReading {
  return { type: "fault", fault: words };
}

/** Hashes the content in the schema's key order, which is also the order in which it is written. */
function checksumOf(content: v.InferOutput<typeof CONTENT>): string {
  return createHash("sha256").update(JSON.stringify(content)).digest("hex");
}
