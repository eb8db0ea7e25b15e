// Validates the info (name and metadata) that an application sets for its peer.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import type { Limits } from "../../base/core/limits.js";
import type { MetadataValue, PeerInfo, PeerMetadata } from "../../base/core/members/record.js";
import { readGiven } from "../../base/input/read-given.js";
import { utf8Length } from "../../base/protobuf/utf8.js";
import { OWN_KEYS } from "../../membership/core/table/availability.js";

/** The change that {@link Peer.update} applies. */
export interface InfoChange {
  /** The new name. If it is omitted, the name is unchanged. */
  readonly name?: string | undefined;
  /** The metadata keys to set. A value of `undefined` deletes the key. Keys that are not listed are unchanged. */
  readonly metadata?: Readonly<Record<string, MetadataValue | undefined>> | undefined;
}

/** Returns a copy of the peer's name and metadata with the change applied. */
export function changedInfo(info: PeerInfo, change: InfoChange): PeerInfo {
  checkParts(change);
  const { name = info.name, metadata } = change;
  const merged = { ...info.metadata, ...metadata };
  const kept = Object.entries(merged).filter(([, value]) => value !== undefined);
  return kept.length === 0
    ? { name }
    : { name, metadata: Object.fromEntries(kept) as PeerMetadata };
}

/** Validates a user-supplied name and metadata, and returns a copy. Throws INVALID_INFO if they are invalid. */
export function checkInfo(info: PeerInfo, limits: Limits): PeerInfo {
  return readGiven("INVALID_INFO", "the info", () => checkedInfo(info, limits));
}

function checkedInfo(info: PeerInfo, limits: Limits): PeerInfo {
  const { name, metadata } = (info ?? {}) as {
    readonly name?: unknown;
    readonly metadata?: unknown;
  };
  if (typeof name !== "string") {
    throw new GossipError("INVALID_INFO", 'info.name must be a string: pass { name: "..." }');
  }
  if (!name.isWellFormed()) {
    const message = "info.name holds half of a surrogate pair, which UTF-8 cannot carry: remove it";
    throw new GossipError("INVALID_INFO", message);
  }
  const bytes = utf8Length(name);
  if (bytes > limits.maxNameBytes) {
    const message = `info.name takes ${bytes} bytes of UTF-8: shorten it to ${limits.maxNameBytes}, or others drop it`;
    throw new GossipError("INVALID_INFO", message);
  }
  return metadata === undefined ? { name } : { name, metadata: checkMetadata(metadata, limits) };
}

/** Rejects fields other than `name` and `metadata`, which would otherwise be ignored silently. */
function checkParts(change: InfoChange): void {
  const other = Object.keys(change).find((key) => key !== "name" && key !== "metadata");
  if (other === undefined) return;
  const key = JSON.stringify(other);
  const message = `${key} is not a field of info: write it as { metadata: { ${key}: "..." } }`;
  throw new GossipError("INVALID_INFO", message);
}

function checkMetadata(metadata: unknown, limits: Limits): Record<string, MetadataValue> {
  if (typeof metadata !== "object" || metadata === null || Array.isArray(metadata)) {
    throw new GossipError("INVALID_INFO", 'info.metadata must be an object: pass { key: "value" }');
  }
  const entries = Object.entries(metadata).map(([key, value]) => {
    return [key, checkValue(key, value, limits)] as const;
  });
  if (entries.length > limits.maxMetadataKeys) {
    const message = `info.metadata has ${entries.length} keys: keep to ${limits.maxMetadataKeys} (limits.maxMetadataKeys), or others drop it`;
    throw new GossipError("INVALID_INFO", message);
  }
  let bytes = 0;
  for (const [key, value] of entries) bytes += utf8Length(key) + sizeOf(value);
  if (bytes > limits.maxMetadataBytes) {
    const message = `info.metadata takes ${bytes} bytes: keep to ${limits.maxMetadataBytes} (limits.maxMetadataBytes), or others drop it`;
    throw new GossipError("INVALID_INFO", message);
  }
  return Object.fromEntries(entries);
}

function checkValue(key: string, value: unknown, limits: Limits): MetadataValue {
  if (OWN_KEYS.includes(key)) {
    const message = `info.metadata has the key ${JSON.stringify(key)}, which is reserved: choose another key`;
    throw new GossipError("INVALID_INFO", message);
  }
  if (key === "" || !key.isWellFormed() || utf8Length(key) > limits.maxMetadataKeyBytes) {
    const message = `info.metadata has the key ${JSON.stringify(key)}: keys are well-formed text of 1 to ${limits.maxMetadataKeyBytes} bytes of UTF-8`;
    throw new GossipError("INVALID_INFO", message);
  }
  if (typeof value === "string" && value.isWellFormed()) return value;
  // Copy the bytes, because the application may modify its array later.
  if (isUint8Array(value)) return new Uint8Array(value);
  const is = typeof value === "string" ? "half of a surrogate pair" : String(value).slice(0, 32);
  const message = `info.metadata.${key} holds ${is}: give a well-formed string, like "3", or a Uint8Array; in peer.update undefined deletes a key`;
  throw new GossipError("INVALID_INFO", message);
}

function sizeOf(value: MetadataValue): number {
  return typeof value === "string" ? utf8Length(value) : value.length;
}
