// The entries of COMMAND, from which clients learn what a command does and where its keys are.

import type { Words } from "../clients/shared-services.js";
import type { KeySpec } from "../core/command-entry.js";
import { type KeyArgument, keysOf } from "../core/command-keys.js";
import { type CommandRecord, nameOf, RECORDS } from "../core/command-records.js";
import { fail, hasArity, mapReply, type Reply } from "../core/replies.js";

/** Returns the keys for COMMAND GETKEYS. */
export function keysIn(words: Words): KeyArgument[] {
  const record = RECORDS.get(nameOf(words)) ?? fail("Invalid command specified");
  if (record.keySpecs.every(({ flags }) => flags.includes("not_key")))
    fail("The command has no key arguments");
  if (!hasArity(record.arity, words.length))
    fail("Invalid number of arguments specified for command");
  const keys = keysOf(record, words) ?? [];
  const isValid = keys.length > 0 || record.flags.has("no_mandatory_keys");
  return isValid ? keys : fail("Invalid arguments specified for command");
}

export function descriptionOf(record: CommandRecord, subcommands: readonly Reply[] = []): Reply {
  return [
    record.name,
    record.arity,
    statusSet(record.flags),
    ...record.keyRange,
    statusSet(record.categories.map((category) => `@${category}`)),
    { type: "set", items: record.tips },
    { type: "set", items: record.keySpecs.map(specReply) },
    subcommands.length > 0 ? subcommands : { type: "set", items: [] },
  ];
}

function specReply({ flags, begin, find }: KeySpec): Reply {
  const stepReply = ({ type, ...spec }: KeySpec["begin" | "find"]): Reply =>
    mapReply({ type, spec: mapReply(spec) });
  return mapReply({
    flags: statusSet(flags),
    begin_search: stepReply(begin),
    find_keys: stepReply(find),
  });
}

export function statusSet(texts: Iterable<string>): Reply {
  return { type: "set", items: Array.from(texts, (text) => ({ type: "status", text })) };
}
