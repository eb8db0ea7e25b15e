import { describe, expect, test } from "vitest";
import { parseAddress } from "../../base/core/members/address.js";
import type { Snapshot } from "../../membership/core/discovery/snapshot.js";
import { maxSnapshotBytes, readSnapshot, writeSnapshot } from "./snapshot-format.js";

const OWNER = { cluster: "blue", address: "10.0.0.1:7946" };
const SNAPSHOT: Snapshot = {
  generation: 90_000_000_000,
  version: 90_000_000,
  savedAt: 90_000_000_001,
  members: [
    { address: "10.0.0.2:7946", remainingMs: 86_400_000 },
    { address: "[::1]:7946", remainingMs: 1 },
  ],
};
/** The snapshot size limit for a peer with the default limits. */
const MAX_BYTES = 1_048_576;
const TEXT = writeSnapshot(SNAPSHOT, OWNER, MAX_BYTES);

function faultOf(text: string, cluster = "blue"): string {
  const reading = readSnapshot(text, cluster);
  return reading.type === "fault" ? reading.fault : expect.fail("no fault was found");
}

test("readSnapshot returns the snapshot that writeSnapshot serialised", () => {
  expect(readSnapshot(TEXT, "blue")).toMatchObject({ type: "snapshot", snapshot: SNAPSHOT });
});

test("a snapshot's times are rounded to whole milliseconds", () => {
  const members = [{ address: "a:1", remainingMs: 0.6 }];
  const text = writeSnapshot({ ...SNAPSHOT, savedAt: 1.4, members }, OWNER, MAX_BYTES);
  expect(readSnapshot(text, "blue")).toMatchObject({
    snapshot: { savedAt: 1, members: [{ remainingMs: 1 }] },
  });
});

describe("a snapshot", () => {
  test("the size limit of a snapshot file grows with maxFormerMembers, from a minimum of 1 MiB to a maximum of 4 MiB", () => {
    const most = (maxFormerMembers: number) => maxSnapshotBytes({ maxFormerMembers });
    expect(most(1)).toBe(1_048_576);
    expect(most(3_244)).toBe(1_048_576);
    expect(most(3_245)).toBe(10_240 + 320 * 3_245);
    expect(most(13_075)).toBe(10_240 + 320 * 13_075);
    expect(most(13_076)).toBe(4_194_304);
    expect(most(Number.MAX_SAFE_INTEGER)).toBe(4_194_304);
  });

  test("a snapshot holds 4,000 members with the longest valid addresses within its size limit when maxFormerMembers is 4,000", () => {
    const maxFormerMembers = 4_000;
    const name = `${"abc.".repeat(62)}abcde`;
    const members = Array.from({ length: maxFormerMembers }, (_, index) => {
      return { address: `${name}:${10_000 + index}`, remainingMs: 2_147_483_647 };
    });
    expect(members.filter(({ address }) => parseAddress(address) === undefined)).toEqual([]);
    // The longest cluster name, with every byte escaped in JSON.
    const owner = { cluster: "\u0001".repeat(256), address: `${name}:65535` };
    const most = maxSnapshotBytes({ maxFormerMembers });
    const text = writeSnapshot({ ...SNAPSHOT, members }, owner, most);
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(most);
    expect(readSnapshot(text, owner.cluster)).toMatchObject({ snapshot: { members } });
  });

  test("writeSnapshot keeps only the first members of the list if the whole list would exceed the size limit", () => {
    const members = Array.from({ length: 1_000 }, (_, index) => {
      return { address: `10.0.0.1:${index + 1}`, remainingMs: 1_000 };
    });
    const most = 20_000;
    const text = writeSnapshot({ ...SNAPSHOT, members }, OWNER, most);
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(most);
    const reading = readSnapshot(text, "blue");
    if (reading.type === "fault") expect.fail(reading.fault);
    expect(reading.snapshot.members.length).toBeGreaterThan(100);
    expect(reading.snapshot.members).toEqual(members.slice(0, reading.snapshot.members.length));
  });
});

describe("reading an invalid snapshot", () => {
  test("readSnapshot reports a truncated snapshot file as damaged, at every possible length", () => {
    // The last byte is a newline, so at least two bytes must be cut to make the JSON invalid.
    for (let length = 0; length <= TEXT.length - 2; length += 1) {
      expect(faultOf(TEXT.slice(0, length))).toContain("is damaged");
    }
  });

  test("readSnapshot reports a snapshot file as damaged if a bit is flipped in any byte of its content", () => {
    const bytes = Buffer.from(TEXT);
    for (let index = TEXT.indexOf('"content"'); index < bytes.length - 1; index += 1) {
      const changed = Buffer.from(bytes);
      changed.writeUInt8((bytes[index] ?? 0) ^ 1, index);
      expect(faultOf(changed.toString()), changed.toString()).toContain("is damaged");
    }
  });

  test.each([
    ["readSnapshot reports an empty file as damaged", ""],
    ["readSnapshot reports a file full of zeros as damaged", "\0".repeat(TEXT.length)],
    [
      "readSnapshot reports another program's JSON file as damaged",
      '{"name":"other","version":"1.0.0"}',
    ],
    ["readSnapshot reports a file that holds a JSON array as damaged", "[]"],
    ["readSnapshot reports a file that holds a JSON string as damaged", '"gossip-snapshot"'],
    [
      "readSnapshot reports a file with format version 0 as damaged",
      TEXT.replace('"version":1', '"version":0'),
    ],
    [
      "readSnapshot reports a file with a fractional format version as damaged",
      TEXT.replace('"version":1', '"version":0.5'),
    ],
  ])("%s", (_, text) => {
    expect(faultOf(text)).toContain("is damaged");
  });

  test("readSnapshot reports that a file with a higher format version was written by a later release", () => {
    const text = JSON.stringify({ format: "gossip-snapshot", version: 2, peers: [] });
    expect(faultOf(text)).toBe("was written by a later version of gossip (format 2)");
  });

  test("readSnapshot rejects a snapshot that belongs to another cluster, and names that cluster", () => {
    expect(faultOf(TEXT, "green")).toBe('belongs to the cluster "blue", not to this one');
  });

  test("readSnapshot reports a snapshot as damaged if a member's address is malformed", () => {
    const members = [{ address: "nowhere", remainingMs: 1 }];
    expect(faultOf(writeSnapshot({ ...SNAPSHOT, members }, OWNER, MAX_BYTES))).toBe("is damaged");
  });
});
