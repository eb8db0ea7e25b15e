// The commands for Lua scripts.

import type { CommandRecord } from "../command-records.js";
import { indexOf } from "../numbers.js";
import { ErrorReply, fail, OK } from "../replies.js";
import type { Script, ScriptCall } from "../script-engine.js";
import type { Args, Commands, Run } from "./command.js";
import { checkFlushMode } from "./keys.js";
import {
  BY_DIGEST,
  EVALUATED,
  isStored,
  promote,
  sourceIn,
  store,
  storedScripts,
} from "./script-cache.js";
import { Session } from "./session.js";

const FLAGS = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"];

/** Returns the command that a script's words name, or the error for them. It throws a refusal. */
export type FindCommand = (words: readonly string[]) => CommandRecord | ErrorReply;

/** Compiles and stores a script. */
function load(db: Session, source: string): Script {
  const script = { sha: db.host.scripts.shaOf(source), source };
  if (isStored(db, script.sha)) return script;
  flagsOf(source);
  const problem = db.host.scripts.compile(script);
  if (problem !== undefined) throw problem;
  store(db, EVALUATED, script);
  return script;
}

function find(db: Session, given: string): Script {
  const sha = given.toLowerCase();
  const source = sourceIn(db, BY_DIGEST, sha) ?? promote(db, sha);
  if (source === undefined) throw new ErrorReply("NOSCRIPT No matching script.");
  return { sha, source };
}

/** Returns the flags in a script's first line, or undefined if that line does not begin with `#!`. */
function flagsOf(source: string): readonly string[] | undefined {
  if (!source.startsWith("#!")) return undefined;
  const end = source.indexOf("\n");
  if (end < 0) fail("Invalid script shebang");
  const [engine, ...options] = source.slice(0, end).trim().split(/\s+/);
  if (engine !== "#!lua") fail(`Unexpected engine in script shebang: ${engine}`);
  return options.flatMap((option) => {
    if (!option.startsWith("flags=")) fail(`Unknown lua shebang option: ${option}`);
    const flags = option === "flags=" ? [] : option.slice("flags=".length).split(",");
    const unknown = flags.find((flag) => !FLAGS.includes(flag));
    return unknown === undefined ? flags : fail(`Unexpected flag in script shebang: ${unknown}`);
  });
}

/** What a script may do. */
interface Rights {
  readonly mayWrite: boolean;
  /**
   * Whether the script may grow a full store freely. As in Redis, every script may after its first write.
   */
  mayOverfill: boolean;
}

function rightsOf(db: Session, { source }: Script, isReadOnly: boolean): Rights {
  const flags = flagsOf(source);
  if (flags === undefined) return { mayWrite: !isReadOnly, mayOverfill: false };
  const mayWrite = !flags.includes("no-writes");
  if (mayWrite && isReadOnly) fail("Can not execute a script with write flag using *_ro command.");
  if (mayWrite && !flags.includes("allow-oom") && db.host.isFull())
    throw new ErrorReply(
      "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'",
    );
  return { mayWrite, mayOverfill: true };
}

function problemOf(db: Session, { access }: CommandRecord, rights: Rights): ErrorReply | undefined {
  if (access === "read") return undefined;
  if (!rights.mayWrite)
    return new ErrorReply("ERR Write commands are not allowed from read-only scripts.");
  if (access === "grow" && !rights.mayOverfill) db.host.beforeGrowth();
  rights.mayOverfill = true;
  return undefined;
}

function evaluating(
  findCommand: FindCommand,
  scriptOf: (db: Session, word: string) => Script,
  isReadOnly: boolean,
): Run {
  return (db, args: Args) => {
    const keyCount = indexOf(args[1]);
    if (keyCount > args.length - 2) fail("Number of keys can't be greater than number of args");
    if (keyCount < 0) fail("Number of keys can't be negative");
    const script = scriptOf(db, args[0]);
    const rights = rightsOf(db, script, isReadOnly);
    const inner = new Session(db.host);
    inner.database = db.database;
    inner.isInScript = true;
    const onCall: ScriptCall["onCall"] = (words, protocol) => {
      const command = findCommand(words);
      if (command instanceof ErrorReply) return command;
      inner.protocol = protocol;
      return problemOf(db, command, rights) ?? db.host.call(inner, command, words);
    };
    const isTurnOver = (): boolean => db.host.isTurnOver();
    return db.host.scripts.run({ script, keyCount, words: args.slice(2), onCall, isTurnOver });
  };
}

export function scriptCommands(findCommand: FindCommand): Commands {
  return {
    eval: evaluating(findCommand, load, false),
    eval_ro: evaluating(findCommand, load, true),
    evalsha: evaluating(findCommand, find, false),
    evalsha_ro: evaluating(findCommand, find, true),
    "script|load": (db, [source]) => find(db, load(db, source).sha).sha,
    "script|exists": (db, shas) => shas.map((sha) => Number(isStored(db, sha.toLowerCase()))),
    "script|flush": ({ keyspace }, args) => {
      checkFlushMode(args, "SCRIPT FLUSH only support SYNC|ASYNC option");
      for (const scripts of storedScripts(keyspace)) keyspace.delete(scripts);
      return OK;
    },
    // SCRIPT KILL never finds a script, because no command runs while a script does. The time limit ends a script
    // instead.
    "script|kill": () => new ErrorReply("NOTBUSY No scripts in execution right now."),
  };
}
