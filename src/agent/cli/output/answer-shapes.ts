// What each command prints of an agent's answer: the message, and the part of it that is a list.

import type { DescMessage } from "@bufbuild/protobuf";
import {
  AskResponseSchema,
  CordonResponseSchema,
  DeleteMapEntryResponseSchema,
  DiagnoseResponseSchema,
  ExplainResponseSchema,
  ForgetResponseSchema,
  GetInfoResponseSchema,
  GetMapEntryResponseSchema,
  GetOwnersResponseSchema,
  GetStatsResponseSchema,
  JoinResponseSchema,
  LeaveResponseSchema,
  ListLinksResponseSchema,
  ListMapEntriesResponseSchema,
  ListMembersResponseSchema,
  ListPresenceResponseSchema,
  ListShardsResponseSchema,
  ListStateResponseSchema,
  PublishResponseSchema,
  RequestResponseSchema,
  SetInfoResponseSchema,
  SetMapEntryResponseSchema,
  SetReadyResponseSchema,
  SubscribeResponseSchema,
  UncordonResponseSchema,
  WatchEventsResponseSchema,
  WatchMapResponseSchema,
  WatchMembersResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";

/** The form of what a command prints. */
export interface AnswerShape {
  readonly schema: DescMessage;
  /** The field whose entries are the rows of `jsonl` and `csv`; without it the answer is one row. */
  readonly rows?: string;
}

/** Keyed by the command, as it is typed after `gossip`. */
export const ANSWER_SHAPES = {
  members: { schema: ListMembersResponseSchema, rows: "members" },
  "members --watch": { schema: WatchMembersResponseSchema },
  "info get": { schema: GetInfoResponseSchema },
  "info set": { schema: SetInfoResponseSchema },
  "info unset": { schema: SetInfoResponseSchema },
  join: { schema: JoinResponseSchema, rows: "outcomes" },
  leave: { schema: LeaveResponseSchema },
  forget: { schema: ForgetResponseSchema },
  cordon: { schema: CordonResponseSchema },
  uncordon: { schema: UncordonResponseSchema },
  ready: { schema: SetReadyResponseSchema },
  owner: { schema: GetOwnersResponseSchema, rows: "owners" },
  shards: { schema: ListShardsResponseSchema, rows: "groups" },
  "shards name": { schema: ListShardsResponseSchema, rows: "holders" },
  "shards --moves": { schema: ListShardsResponseSchema, rows: "moves" },
  explain: { schema: ExplainResponseSchema },
  rtt: { schema: ListLinksResponseSchema, rows: "links" },
  request: { schema: RequestResponseSchema },
  ask: { schema: AskResponseSchema },
  publish: { schema: PublishResponseSchema },
  subscribe: { schema: SubscribeResponseSchema },
  "map get": { schema: GetMapEntryResponseSchema },
  "map set": { schema: SetMapEntryResponseSchema },
  "map delete": { schema: DeleteMapEntryResponseSchema },
  "map list": { schema: ListMapEntriesResponseSchema, rows: "entries" },
  "map list names": { schema: ListStateResponseSchema, rows: "maps" },
  "map watch": { schema: WatchMapResponseSchema },
  presence: { schema: ListPresenceResponseSchema, rows: "entries" },
  "presence names": { schema: ListStateResponseSchema, rows: "presence" },
  events: { schema: WatchEventsResponseSchema },
  doctor: { schema: DiagnoseResponseSchema, rows: "findings" },
  stats: { schema: GetStatsResponseSchema, rows: "figures" },
} as const satisfies Readonly<Record<string, AnswerShape>>;

/** A command that prints an agent's answer. */
export type AnsweredCommand = keyof typeof ANSWER_SHAPES;
