// Serialises and parses the snapshot file. A file that is damaged, is not a snapshot, or belongs to another cluster is
// rejected with a reason.

import { createHash } from "node:crypto";
import * as v from "valibot";
import type { Limits } from "../../base/core/limits.js";
import { parseAddress } from "../../base/core/members/address.js";
import { MAX_FORMER_IDS } from "../../membership/core/discovery/cluster-ids.js";
import type { KeptMember, Snapshot } from "../../membership/core/discovery/snapshot.js";

const FORMAT = "gossip-snapshot";
/** Increment this when the content changes in a way that older versions cannot read. */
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

/**
 * The maximum size of a snapshot file without its member list. Most of these bytes are for the cluster IDs and the
 * cluster's name. JSON escaping can turn each byte of the name into six.
 */
const HEAD_BYTES = 10_240;
/**
 * The maximum size of one member's entry in the snapshot file. An entry holds the member's address and its remaining
 * retention time.
 */
const MEMBER_BYTES = 320;
/**
 * The size limit for a snapshot file is never lower than this, because the file may come from an earlier run that was
 * configured to save more members.
 */
const LEAST_SNAPSHOT_BYTES = 1_048_576;
/**
 * The size limit for a snapshot file is never higher than this, because parsing a forged file uses about forty times
 * its size in memory before the file is rejected.
 */
const MOST_SNAPSHOT_BYTES = 4_194_304;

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
  | { readonly type: "snapshot"; readonly snapshot: Snapshot & SnapshotOwner }
  /**
   * The file is invalid. `fault` gives the reason as a phrase that follows the file name in a message, such as "is
   * damaged". `cluster` is set if the file belongs to another cluster.
   */
  | { readonly type: "fault"; readonly fault: string; readonly cluster?: string };

/** Serialises a snapshot. Members at the end of the list are omitted as needed to keep the text within `maxBytes`. */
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
    // Add one byte for the comma after the member.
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
    const words = `belongs to the cluster ${JSON.stringify(content.cluster)}, not to this one`;
    return { type: "fault", fault: words, cluster: content.cluster };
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
