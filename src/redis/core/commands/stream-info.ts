// XINFO, which describes a stream, its groups and their consumers.

import { type Stream, UNKNOWN_COUNT } from "../data/stream.js";
import { Group } from "../data/stream-group.js";
import { idText, MIN_ID } from "../data/stream-id.js";
import { indexOf, narrowed } from "../numbers.js";
import { mapReply, type Reply } from "../replies.js";
import type { Args, Commands } from "./command.js";
import type { Session } from "./session.js";
import { entryReply, existingStream, failGroup, failSubcommand } from "./stream-shared.js";

const DEFAULT_FULL_COUNT = 10;

type Fields = Readonly<Record<string, Reply>>;

function streamFields(stream: Stream): Fields {
  // There is no radix tree here, so the count of its inner nodes is an estimate.
  const { nodeCount } = stream;
  return {
    length: stream.size,
    "radix-tree-keys": nodeCount,
    "radix-tree-nodes": nodeCount + 1,
    "last-generated-id": idText(stream.lastId),
    "max-deleted-entry-id": idText(stream.maxDeletedId),
    "entries-added": counterReply(stream.entriesAdded),
    "recorded-first-entry-id": idText(stream.firstId),
  };
}

function progressFields({ stream, progress }: Group): Fields {
  const { lastId, entriesRead } = progress;
  const lag = stream.lagOf(progress);
  return {
    "last-delivered-id": idText(lastId),
    "entries-read": entriesRead === UNKNOWN_COUNT ? null : counterReply(entriesRead),
    lag: lag === undefined ? null : counterReply(lag),
  };
}

/** XSETID and ENTRIESREAD can set a counter so high that it overflows, as it does in Redis. */
function counterReply(count: bigint): Reply {
  return narrowed(BigInt.asIntN(64, count));
}

function describeStream(db: Session, args: Args): Reply {
  const stream = existingStream(db, args[0]);
  if (args.length > 1) return describeFully(stream, fullCountOf(args));
  const entryAt = (index: number): Reply => {
    const entry = stream.entries.at(index);
    return entry === undefined ? null : entryReply(stream, entry);
  };
  return mapReply({
    ...streamFields(stream),
    groups: Group.countIn(stream),
    "first-entry": entryAt(0),
    "last-entry": entryAt(stream.size - 1),
  });
}

/** Parses `FULL [COUNT count]`, and returns the maximum length of each list of entries. */
function fullCountOf(args: Args): number {
  const hasCount = args.length === 4 && args[2].toLowerCase() === "count";
  if (args[1].toLowerCase() !== "full" || (args.length > 2 && !hasCount))
    failSubcommand("XINFO", "STREAM");
  const count = hasCount ? indexOf(args[3]) : DEFAULT_FULL_COUNT;
  return count < 0 ? DEFAULT_FULL_COUNT : count || Infinity;
}

function describeFully(stream: Stream, count: number): Reply {
  const groups = Group.all(stream).map((group) =>
    mapReply({
      name: group.name,
      ...progressFields(group),
      ...pendingFields(group, count),
      consumers: group.consumers().map((name) =>
        mapReply({
          name,
          "seen-time": group.seenAtMs(name) as number,
          "active-time": group.activeAtMs(name),
          ...pendingFields(group, count, name),
        }),
      ),
    }),
  );
  const entries = stream.entries.slice(0, count).map((entry) => entryReply(stream, entry));
  return mapReply({ ...streamFields(stream), entries, groups });
}

/** Describes the pending entries of one consumer, or of all. */
function pendingFields(group: Group, count: number, consumer?: string): Fields {
  const rows = group.listPending(MIN_ID, count, consumer).map((pending): Reply => {
    const owner = consumer === undefined ? [pending.consumer] : [];
    return [idText(pending.id), ...owner, pending.deliveredAtMs, narrowed(pending.deliveries)];
  });
  return { "pel-count": group.pendingCount(consumer), pending: rows };
}

function describeGroups(db: Session, [key]: Args): Reply {
  return Group.all(existingStream(db, key)).map((group) =>
    mapReply({
      name: group.name,
      consumers: group.consumerCount,
      pending: group.pendingCount(),
      ...progressFields(group),
    }),
  );
}

function describeConsumers(db: Session, [key, groupName]: Args): Reply {
  const group = Group.find(existingStream(db, key), groupName) ?? failGroup(key, groupName);
  return group.consumers().map((name) => {
    const idle = Math.max(0, db.nowMs - (group.seenAtMs(name) as number));
    const activeAtMs = group.activeAtMs(name);
    const inactive = activeAtMs < 0 ? -1 : Math.max(0, db.nowMs - activeAtMs);
    return mapReply({ name, pending: group.pendingCount(name), idle, inactive });
  });
}

export const STREAM_INFO_COMMANDS: Commands = {
  "xinfo|stream": describeStream,
  "xinfo|groups": describeGroups,
  "xinfo|consumers": describeConsumers,
};
