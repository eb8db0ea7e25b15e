// XGROUP, which manages a stream's groups and consumers, and the table of all commands for groups.

import { Stream, UNKNOWN_COUNT } from "../data/stream.js";
import { Group } from "../data/stream-group.js";
import { MIN_ID } from "../data/stream-id.js";
import { integerOf } from "../numbers.js";
import { ErrorReply, fail, OK, type Reply } from "../replies.js";
import type { Args, Commands } from "./command.js";
import type { Session } from "./session.js";
import { STREAM_INFO_COMMANDS } from "./stream-info.js";
import { xack, xautoclaim, xclaim, xpending } from "./stream-pending.js";
import { xreadgroup } from "./stream-reads.js";
import {
  failGroup,
  failSubcommand,
  idOf,
  idOrEdgeOf,
  streamAt,
  touchConsumer,
} from "./stream-shared.js";

interface Options {
  mayCreate: boolean;
  entriesRead: bigint;
}

function optionsOf(words: readonly string[], subcommand: "CREATE" | "SETID"): Options {
  const options: Options = { mayCreate: false, entriesRead: UNKNOWN_COUNT };
  for (let at = 0; at < words.length; at += 1) {
    const name = words[at]?.toLowerCase();
    if (name === "mkstream" && subcommand === "CREATE") options.mayCreate = true;
    else if (name === "entriesread" && at + 1 < words.length)
      options.entriesRead = integerOf(words[++at] as string);
    else failSubcommand("XGROUP", subcommand);
    if (options.entriesRead < UNKNOWN_COUNT) fail("value for ENTRIESREAD must be positive or -1");
  }
  return options;
}

function failKey(): never {
  fail(
    "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use " +
      "the MKSTREAM option to create an empty stream automatically.",
  );
}

function groupToManage(db: Session, key: string, name: string): Group {
  return Group.find(streamAt(db, key) ?? failKey(), name) ?? failGroup(key, name);
}

function create(db: Session, [key, name, given, ...words]: Args): Reply {
  const { mayCreate, entriesRead } = optionsOf(words, "CREATE");
  const found = streamAt(db, key);
  if (found === undefined && !mayCreate) failKey();
  if (words.length > 3) failSubcommand("XGROUP", "CREATE");
  const lastId = given === "$" ? (found?.lastId ?? MIN_ID) : idOf(given);
  if (Group.find(found, name) !== undefined)
    throw new ErrorReply("BUSYGROUP Consumer Group name already exists");
  const group = new Group(found ?? new Stream(db.create(key, "stream")), name);
  group.progress = { lastId, entriesRead };
  db.changed(group.stream.value, "xgroup-create");
  return OK;
}

function setId(db: Session, [key, name, given, ...words]: Args): Reply {
  const { entriesRead } = optionsOf(words, "SETID");
  const group = groupToManage(db, key, name);
  if (words.length > 2) failSubcommand("XGROUP", "SETID");
  const lastId = given === "$" ? group.stream.lastId : idOrEdgeOf(given);
  group.progress = { lastId, entriesRead };
  db.changed(group.stream.value, "xgroup-setid");
  return OK;
}

function destroy(db: Session, [key, name]: Args): Reply {
  const group = Group.find(streamAt(db, key) ?? failKey(), name);
  if (group === undefined) return 0;
  group.destroy();
  db.changed(group.stream.value, "xgroup-destroy");
  return 1;
}

function createConsumer(db: Session, [key, name, consumer]: Args): Reply {
  const group = groupToManage(db, key, name);
  if (group.seenAtMs(consumer) !== undefined) return 0;
  touchConsumer(db, group, consumer);
  return 1;
}

function deleteConsumer(db: Session, [key, name, consumer]: Args): Reply {
  const group = groupToManage(db, key, name);
  if (group.seenAtMs(consumer) === undefined) return 0;
  const pendingCount = group.deleteConsumer(consumer);
  db.changed(group.stream.value, "xgroup-delconsumer");
  return pendingCount;
}

export const STREAM_GROUP_COMMANDS: Commands = {
  "xgroup|create": create,
  "xgroup|setid": setId,
  "xgroup|destroy": destroy,
  "xgroup|createconsumer": createConsumer,
  "xgroup|delconsumer": deleteConsumer,
  xreadgroup: xreadgroup,
  xack: xack,
  xpending: xpending,
  xclaim: xclaim,
  xautoclaim: xautoclaim,
  ...STREAM_INFO_COMMANDS,
};
