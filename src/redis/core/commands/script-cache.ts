// The sources of scripts by their digests. They are hashes in the hidden database, so a digest works at every agent,
// and after a failover.
//
// A full hash drops scripts, which clients then load again. Some programs generate a new source for each EVAL. So the
// scripts that clients name by digest have a hash of their own, from which those cannot displace them.

import type { Keyspace } from "../data/keyspace.js";
import { NameMap } from "../data/name-map.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { LIMITS } from "../limits.js";
import type { Script } from "../script-engine.js";
import type { Session } from "./session.js";

interface Cache {
  readonly key: string;
  readonly maxBytes: number;
}

export const BY_DIGEST: Cache = { key: "scripts", maxBytes: LIMITS.scriptBytes };
export const EVALUATED: Cache = { key: "evaluated", maxBytes: LIMITS.scriptBytes / 4 };

export function sourceIn({ keyspace }: Session, { key }: Cache, sha: string): string | undefined {
  const scripts = keyspace.peek(HIDDEN_DATABASE, key);
  return scripts && new NameMap(scripts).get(sha);
}

export function isStored(db: Session, sha: string): boolean {
  return (sourceIn(db, EVALUATED, sha) ?? sourceIn(db, BY_DIGEST, sha)) !== undefined;
}

export function store(db: Session, { key, maxBytes }: Cache, { sha, source }: Script): void {
  const value = db.keyspace.peek(HIDDEN_DATABASE, key) ?? db.create(key, "hash", HIDDEN_DATABASE);
  const scripts = new NameMap(value);
  while (scripts.size > 0 && value.sequence(0).bytes + source.length > maxBytes)
    scripts.delete(scripts.at(Math.floor(db.random() * scripts.size))[0]);
  scripts.set(sha, source);
}

/** Moves a script that EVAL has stored among those that clients name by digest. Returns its source. */
export function promote(db: Session, sha: string): string | undefined {
  const scripts = db.keyspace.peek(HIDDEN_DATABASE, EVALUATED.key);
  const source = scripts && new NameMap(scripts).delete(sha);
  if (source !== undefined) store(db, BY_DIGEST, { sha, source });
  return source;
}

export function storedScripts(keyspace: Keyspace): Value[] {
  return [BY_DIGEST, EVALUATED].flatMap(({ key }) => keyspace.peek(HIDDEN_DATABASE, key) ?? []);
}
