// Runs the parts of one command or transaction. The parts for one key run together, atomically.

import { write } from "./core/cell.js";
import { type Part, partOf } from "./core/key-commands.js";
import { LIMITS } from "./core/limits.js";
import {
  caught,
  type ErrorReply,
  encodeReply,
  isList,
  Refusal,
  type Reply,
} from "./core/replies.js";
import type { Keyspace } from "./keyspace.js";

/** Groups parts by their keys, in their order. */
export function groupsOf(parts: readonly Part[]): Part[][] {
  const groups = new Map<string, Part[]>();
  for (const part of parts) {
    const name = `${part.database} ${part.key}`;
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [part]);
    else group.push(part);
  }
  return [...groups.values()];
}

/**
 * Joins the parts for one key into one part, whose reply lists their replies. As in Redis, an error does not stop the
 * later parts. A refusal undoes them all.
 */
export function joined(
  { database, key }: Pick<Part, "database" | "key">,
  group: readonly Part[],
): Part {
  const command = write(2, (cell) => {
    const undo = cell.checkpoint();
    const limit = group.length > LIMITS.runningKeys ? replyLimit() : undefined;
    const replies: Reply[] = [];
    for (const { command, args } of group) {
      const reply = caught(() => command.run(cell, args));
      const limited = limit === undefined ? reply : limit(reply);
      if (limited instanceof Refusal) {
        undo();
        return limited;
      }
      replies.push(reply);
    }
    return replies;
  });
  return partOf(database, key, command);
}

/** Runs parts key by key, and returns their replies in order. It starts the first keys at once, and never rejects. */
export async function runParts(keyspace: Keyspace, parts: readonly Part[]): Promise<Reply[]> {
  const groups = groupsOf(parts);
  const limit = groups.length > LIMITS.runningKeys ? replyLimit() : undefined;
  const replies = new Map<Part, Reply>();
  const runGroup = async (group: Part[]): Promise<void> => {
    const first = group[0] as Part;
    const found = await keyspace.run(group.length === 1 ? first : joined(first, group));
    const reply = limit === undefined ? found : limit(found);
    const isJoined = group.length > 1 && isList(reply);
    for (const [index, part] of group.entries())
      replies.set(part, isJoined ? (reply[index] ?? null) : reply);
  };
  while (groups.length > 0) await Promise.all(groups.splice(0, LIMITS.runningKeys).map(runGroup));
  return parts.map((part) => replies.get(part) ?? null);
}

export function replyTooLarge(): Refusal {
  return new Refusal(
    "a reply of over 32 MiB",
    "ask for less at once; writes may have taken effect",
  );
}

/** Returns a function that passes replies on until their total is too large. */
function replyLimit(): (reply: Reply) => Reply {
  let bytes = 0;
  let refusal: ErrorReply | undefined;
  return (reply) => {
    bytes += encodeReply(reply, 2).length;
    if (bytes > LIMITS.replyBytes) refusal ??= replyTooLarge();
    return refusal ?? reply;
  };
}
