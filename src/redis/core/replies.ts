// The replies to commands, and their encoding in RESP2 and RESP3. In all of `src/redis`, a string holds one byte in
// each character.

import { mebibytesOf } from "./limits.js";
import { detached } from "./packing.js";
import { atOnce, type Steps } from "./steps.js";

/** A long reply is encoded in parts of `items` items. A part below `bytes` is flattened by copying it. */
const JOINED = { items: 1_000, bytes: 100_000 };

/** An error reply. Its message begins with Redis's error code, such as ERR or WRONGTYPE. */
export class ErrorReply extends Error {}

/** An error that comes from the cluster, such as a full store or a timeout, and not from the command's semantics. */
export class Failure extends ErrorReply {}

/** Rejects a request that Redis would accept. The request changes nothing, and each `kind` is logged once. */
export class Refusal extends Failure {
  readonly kind: string;
  readonly advice: string;

  constructor(kind: string, advice: string, opening = "ERR") {
    super(`${opening} gossip refuses ${kind}: ${advice}`);
    this.kind = kind;
    this.advice = advice;
  }
}

export type Protocol = 2 | 3;

/** A plain string is a bulk string, and a number is an integer. A `map` alternates names and values. */
export type Reply =
  | string
  | number
  | bigint
  | null
  | ErrorReply
  | readonly Reply[]
  | { readonly type: "status"; readonly text: string }
  | Resp3Reply
  | Resp3List
  /** Text that is sent as it is. */
  | { readonly type: "encoded"; readonly text: string };

interface Resp3List {
  readonly type: "map" | "set" | "pairs" | "push";
  readonly items: readonly Reply[];
}

type Resp3Reply =
  | { readonly type: "double" | "verbatim" | "big-number"; readonly text: string }
  | { readonly type: "null-array" }
  | { readonly type: "boolean"; readonly isTrue: boolean };

export const OK: Reply = { type: "status", text: "OK" };
export const NULL_ARRAY: Reply = { type: "null-array" };
/** The result of a command that has sent its own replies. */
export const NOTHING: Reply = { type: "encoded", text: "" };

export function fail(message: string): never {
  throw new ErrorReply(`ERR ${message}`);
}

export function outOfMemory(): Failure {
  return new Failure("OOM command not allowed when used memory > 'maxmemory'.");
}

export function replyTooLarge(maxBytes: number): Refusal {
  return new Refusal(`a reply of over ${mebibytesOf(maxBytes)}`, "ask for less at once");
}

export function failSyntax(): never {
  fail("syntax error");
}

export function failArity(name: string): never {
  fail(`wrong number of arguments for '${name}' command`);
}

export function checkArity(name: string, arity: number, wordCount: number): void {
  if (!hasArity(arity, wordCount)) failArity(name);
}

/** As in Redis, the arity counts the command's name, and -n means at least n. */
export function hasArity(arity: number, wordCount: number): boolean {
  return arity < 0 ? wordCount >= -arity : wordCount === arity;
}

export function pongOf(args: readonly string[]): Reply {
  if (args.length > 1) failArity("ping");
  return args[0] ?? { type: "status", text: "PONG" };
}

/** Returns the result of `run`, or the error reply that it throws. */
export function caught<Result>(run: () => Result): Result | ErrorReply {
  try {
    return run();
  } catch (error) {
    if (error instanceof ErrorReply) return error;
    throw error;
  }
}

export function isList(reply: Reply): reply is readonly Reply[] {
  return Array.isArray(reply);
}

export function encodeReply(reply: Reply, protocol: Protocol): string {
  if (typeof reply === "string") return `$${reply.length}\r\n${reply}\r\n`;
  if (typeof reply !== "object") return `:${reply}\r\n`;
  if (reply === OK) return "+OK\r\n";
  if (reply === null) return protocol === 2 ? "$-1\r\n" : "_\r\n";
  if (hasItems(reply)) return encodeItems(reply, protocol);
  if (reply instanceof ErrorReply) return encodeLine("-", reply.message);
  if (reply.type === "status") return encodeLine("+", reply.text);
  if (reply.type === "encoded") return reply.text;
  if (protocol === 3) return encodeResp3(reply);
  if ("text" in reply) return encodeReply(reply.text, 2);
  return reply.type === "boolean" ? `:${Number(reply.isTrue)}\r\n` : "*-1\r\n";
}

/** Encodes the replies that have a type of their own only in RESP3. */
function encodeResp3(reply: Resp3Reply): string {
  switch (reply.type) {
    case "double":
      return encodeLine(",", reply.text);
    case "verbatim":
      return `=${reply.text.length + 4}\r\ntxt:${reply.text}\r\n`;
    case "null-array":
      return "_\r\n";
    case "big-number":
      return encodeLine("(", reply.text);
    case "boolean":
      return reply.isTrue ? "#t\r\n" : "#f\r\n";
  }
}

/** Groups a list that alternates names and values. */
export function pairsOf<Item>(items: readonly Item[]): [Item, Item][] {
  const pairs: [Item, Item][] = [];
  for (let at = 0; at + 1 < items.length; at += 2)
    pairs.push([items[at] as Item, items[at + 1] as Item]);
  return pairs;
}

/** The inverse of {@link pairsOf}. It is many times faster than `Array.prototype.flat`. */
export function flatten<Name, Value>(pairs: Iterable<readonly [Name, Value]>): (Name | Value)[] {
  const items: (Name | Value)[] = [];
  for (const pair of pairs) items.push(pair[0], pair[1]);
  return items;
}

export function mapReply(fields: Readonly<Record<string, Reply>>): Reply {
  return { type: "map", items: flatten(Object.entries(fields)) };
}

function encodeLine(mark: string, text: string): string {
  return `${mark}${text.replace(/[\r\n]/g, " ")}\r\n`;
}

function hasItems(reply: Reply): reply is readonly Reply[] | Resp3List {
  return typeof reply === "object" && reply !== null && (isList(reply) || "items" in reply);
}

/** Returns the first line of a list, and the items that follow it. */
function partsOf(
  list: readonly Reply[] | Resp3List,
  protocol: Protocol,
): [head: string, items: readonly Reply[]] {
  if (isList(list)) return [`*${list.length}\r\n`, list];
  const { type, items } = list;
  if (protocol === 2) return partsOf(items, 2);
  if (type === "pairs") return partsOf(pairsOf(items), 3);
  if (type === "map") return [`%${items.length / 2}\r\n`, items];
  return [`${type === "set" ? "~" : ">"}${items.length}\r\n`, items];
}

function encodeItems(list: readonly Reply[] | Resp3List, protocol: Protocol): string {
  let [text, items] = partsOf(list, protocol);
  if (items.length > JOINED.items) return atOnce(encodeInSteps(list, protocol, Infinity));
  for (const item of items) text += encodeReply(item, protocol);
  return text;
}

/** Like {@link encodeReply}, for a reply that may be long. It stops as soon as the text is over `maxBytes`. */
export function* encodeInSteps(reply: Reply, protocol: Protocol, maxBytes: number): Steps<string> {
  let [text, part, count] = ["", "", 0];
  const lists = [[reply].values()];
  while (lists.length > 0) {
    const { done, value } = (lists.at(-1) as ArrayIterator<Reply>).next();
    if (done) lists.pop();
    else if (hasItems(value)) {
      const [head, items] = partsOf(value, protocol);
      part += head;
      lists.push(items.values());
    } else part += encodeReply(value, protocol);
    if (text.length + part.length > maxBytes) throw replyTooLarge(maxBytes);
    if (++count % JOINED.items !== 0) continue;
    // In V8, a concatenation keeps all its pieces, which for short items take many times their length.
    text += part.length < JOINED.bytes ? detached(part) : part;
    part = "";
    yield;
  }
  return text + part;
}
