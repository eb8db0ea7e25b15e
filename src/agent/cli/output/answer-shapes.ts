// Describes the output of the CLI commands that print an agent's answer: the protobuf message type, and the field whose
// entries are printed as rows.

import type { DescMessage } from "@bufbuild/protobuf";
import {
  AdminService,
  StoreKeySchema,
  StoreUsageSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";

const { method } = AdminService;

/** Describes the output of one CLI command: its protobuf message type, and which field holds its rows. */
export interface AnswerShape {
  readonly schema: DescMessage;
  /**
   * The list or map field whose entries become the rows in the `jsonl` and `csv` output formats. If it is absent, the
   * whole response is printed as one row.
   */
  readonly rows?: string;
}

/**
 * The output shape of each command that prints an agent's answer. The key is the command's name. A command with several
 * shapes has further keys, such as `shards --moves`.
 */
export const ANSWER_SHAPES = {
  members: { schema: method.listMembers.output, rows: "members" },
  "members --watch": { schema: method.watchMembers.output },
  "info get": { schema: method.getInfo.output },
  "info set": { schema: method.setInfo.output },
  "info unset": { schema: method.setInfo.output },
  join: { schema: method.join.output, rows: "outcomes" },
  leave: { schema: method.leave.output },
  forget: { schema: method.forget.output },
  cordon: { schema: method.cordon.output },
  uncordon: { schema: method.uncordon.output },
  ready: { schema: method.setReady.output },
  owner: { schema: method.getOwners.output, rows: "owners" },
  shards: { schema: method.listShards.output, rows: "groups" },
  "shards name": { schema: method.listShards.output, rows: "holders" },
  "shards --moves": { schema: method.listShards.output, rows: "moves" },
  stores: { schema: method.listStores.output, rows: "stores" },
  "store get": { schema: method.getStoreEntry.output },
  "store set": { schema: method.setStoreEntry.output },
  "store delete": { schema: method.deleteStoreEntry.output },
  "store accept-old": { schema: method.acceptOldCopies.output },
  "store keys": { schema: StoreKeySchema },
  "store usage": { schema: StoreUsageSchema, rows: "groups" },
  "store import": { schema: method.importStore.output },
  explain: { schema: method.explain.output },
  rtt: { schema: method.listLinks.output, rows: "links" },
  request: { schema: method.request.output },
  ask: { schema: method.ask.output },
  publish: { schema: method.publish.output },
  subscribe: { schema: method.subscribe.output },
  "map get": { schema: method.getMapEntry.output },
  "map set": { schema: method.setMapEntry.output },
  "map delete": { schema: method.deleteMapEntry.output },
  "map list": { schema: method.listMapEntries.output, rows: "entries" },
  "map list names": { schema: method.listState.output, rows: "maps" },
  "map watch": { schema: method.watchMap.output },
  presence: { schema: method.listPresence.output, rows: "entries" },
  "presence names": { schema: method.listState.output, rows: "presence" },
  events: { schema: method.watchEvents.output },
  check: { schema: method.diagnose.output, rows: "findings" },
  doctor: { schema: method.diagnose.output, rows: "findings" },
  stats: { schema: method.getStats.output, rows: "figures" },
} as const satisfies Readonly<Record<string, AnswerShape>>;

/** A command that prints an agent's answer. */
export type AnsweredCommand = keyof typeof ANSWER_SHAPES;
