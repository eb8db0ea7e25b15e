// Loads a second copy of the package in another JavaScript realm, as Jest and vitest's vmThreads do for each test file.
// Each realm has its own built-in classes, so the package's type checks must not depend on class identity.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { deflateRawSync, gzipSync } from "node:zlib";
import { DEFAULT_LIMITS, GossipError, type Peer } from "gossip";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type * as admin from "../../src/agent/admin/index.js";
import type * as rejection from "../../src/base/core/rejection.js";
import type * as deflate from "../../src/membership/codec/native-deflate.js";
import type * as info from "../../src/peer/options/info-validation.js";
import type * as tlsFiles from "../../src/peer/security/tls-files.js";
import type * as portProbes from "../../src/transport/connections/port-probe.js";
import type * as resolvers from "../../src/transport/dns/name-resolver.js";
import type * as messages from "../../src/transport/grpc/grpc-message.js";
import { TestAuthority } from "../support/certificates.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { portOf, unusedAddress } from "../support/hosts.js";
import { errorCodeOf, errorOf, startPeer } from "../support/peers.js";
import { loadInRealm, type Realm } from "../support/realm.js";
import { RecordingLogger } from "../support/recording-logger.js";

type Library = typeof import("gossip");
type Inside = typeof admin &
  typeof deflate &
  typeof info &
  typeof portProbes &
  typeof messages &
  typeof resolvers &
  typeof rejection &
  typeof tlsFiles;

const SOURCE = `
export * from "./src/index.ts";
export { startAdmin } from "./src/agent/admin/start-admin.ts";
export { RejectionCounter } from "./src/base/core/rejection.ts";
export { checkInfo } from "./src/peer/options/info-validation.ts";
export { readTls } from "./src/peer/security/tls-files.ts";
export { MessageReader } from "./src/transport/grpc/grpc-message.ts";
export { PortProbe } from "./src/transport/connections/port-probe.ts";
export { NameResolver } from "./src/transport/dns/name-resolver.ts";
export { inflated } from "./src/membership/codec/native-deflate.ts";
`;

let realm: Realm<Library & Inside>;

beforeAll(async () => {
  realm = await loadInRealm(SOURCE);
});

async function startForeign(
  options: Omit<Parameters<typeof Peer.start>[0], "address"> = {},
): Promise<Peer> {
  const peer = await realm.exports.Peer.start({ address: "127.0.0.1:0", ...options });
  onTestFinished(() => peer.stop());
  return peer;
}

test("the test's second JavaScript realm has its own GossipError, Error and Uint8Array classes", () => {
  expect(realm.exports.GossipError).not.toBe(GossipError);
  expect(realm.run("Error")).not.toBe(Error);
  expect(realm.run("Uint8Array")).not.toBe(Uint8Array);
});

describe("a data directory", () => {
  test("a peer loaded in another JavaScript realm writes and locks its data directory like a peer in the main realm", async () => {
    const dataDir = testFolder();
    const logger = new RecordingLogger();
    const first = await startForeign({ dataDir, logger });
    expect(first.stats()).toMatchObject({ snapshotsWritten: 1, snapshotsFailed: 0 });
    const second = realm.exports.Peer.start({ address: "127.0.0.1:0", dataDir });
    expect(await errorCodeOf(second)).toBe("DATA_DIR_IN_USE");
    expect(await errorCodeOf(startPeer({ dataDir }))).toBe("DATA_DIR_IN_USE");
    await first.stop();
    const third = await startPeer({ dataDir });
    expect(third.stats().snapshotsFailed).toBe(0);
    expect(await errorCodeOf(startForeign({ dataDir }))).toBe("DATA_DIR_IN_USE");
  });
});

describe("GossipError", () => {
  test("instanceof GossipError recognises an error from a copy of the package in another JavaScript realm", async () => {
    const foreign = await startForeign().then((peer) => errorOf(peer.askLinks("127.0.0.1:1")));
    expect(foreign).toBeInstanceOf(GossipError);
    expect(foreign.code).toBe("UNKNOWN_MEMBER");
    const ours = new GossipError("STOPPED", "it stopped");
    expect(ours instanceof realm.exports.GossipError).toBe(true);
  });

  test("instanceof works for subclasses of GossipError, and instanceof GossipError is false for unrelated values", () => {
    class Special extends GossipError {}
    const special = new Special("STOPPED", "it stopped");
    expect(special).toBeInstanceOf(GossipError);
    expect(special).toBeInstanceOf(Special);
    expect(new GossipError("STOPPED", "it stopped")).not.toBeInstanceOf(Special);
    for (const other of [new Error("GossipError"), { code: "STOPPED" }, "STOPPED", null]) {
      expect(other instanceof GossipError).toBe(false);
    }
  });
});

describe("byte arrays from another realm", () => {
  test("a Uint8Array from another JavaScript realm is accepted as a metadata value", async () => {
    const value = realm.run("Uint8Array.of(1, 2, 3)") as Uint8Array;
    const peer = await startPeer({ info: { name: "", metadata: { key: value } } });
    expect(peer.info.metadata).toEqual({ key: Uint8Array.of(1, 2, 3) });
    const info = { name: "", metadata: { key: Uint8Array.of(4) } };
    const checked = realm.exports.checkInfo(info, DEFAULT_LIMITS);
    expect(checked.metadata?.["key"]).toHaveProperty("length", 1);
  });

  test("the admin service shows metadata byte arrays from another JavaScript realm as binary data", async () => {
    const metadata = { key: Uint8Array.of(1, 2, 3) };
    const seed = await startPeer({ info: { name: "ours", metadata } });
    const peer = await startForeign({ info: { name: "foreign", metadata }, seeds: [seed.address] });
    await eventually(() => expect(peer.members().size).toBe(2));
    const admin = await realm.exports.startAdmin(peer, { address: "127.0.0.1:0" });
    onTestFinished(() => admin.close());
    const response = await fetch(`http://${admin.address}/v1/members`);
    const expected = { key: { data: "AQID" } };
    expect(await response.json()).toMatchObject({
      members: [
        { info: { name: "foreign", metadata: expected } },
        { info: { name: "ours", metadata: expected } },
      ],
    });
  });

  test("byte arrays from another JavaScript realm are accepted as TLS certificates", async () => {
    const { ca, cert, key } = await (await TestAuthority.make()).issue();
    const tls = { ca: Buffer.from(ca), cert: new TextEncoder().encode(cert), key };
    expect(await realm.exports.readTls(tls)).toMatchObject({ ca, cert, key });
  });
});

describe("in another realm, errors from Node", () => {
  test("in another JavaScript realm, the package still recognises zlib's error for a frame that inflates beyond its size limit", () => {
    const rejections = new realm.exports.RejectionCounter();
    const bytes = deflateRawSync(Buffer.alloc(2_000));
    expect(realm.exports.inflated(bytes, 1_000, rejections)).toBeUndefined();
    expect(rejections.take().map(({ reason }) => reason)).toEqual(["inflated-too-long"]);
  });

  test("in another JavaScript realm, the package still recognises zlib's error for a gRPC message that decompresses beyond its size limit", () => {
    const reader = new realm.exports.MessageReader({
      maxBytes: 1_000,
      encoding: "gzip",
      onMessage: () => {},
    });
    const body = gzipSync(Buffer.alloc(2_000));
    const head = Buffer.of(1, 0, 0, 0, body.length);
    const fault = reader.push(Buffer.concat([head, body]));
    expect(fault?.details).toContain("decompresses to a size larger than max");
  });

  test("in another JavaScript realm, a port probe still recognises a refused connection, for an IP address and for a host name", async () => {
    const port = portOf(await unusedAddress());
    for (const host of ["127.0.0.1", "localhost"]) {
      const outcome = await new Promise((resolve) => {
        const names = new realm.exports.NameResolver();
        new realm.exports.PortProbe(
          { address: `${host}:${port}`, timeoutMs: 5_000 },
          { names },
          resolve,
        );
      });
      expect(outcome).toBe("refused");
    }
  });
});

/**
 * Matches `instanceof` checks for any error class, and for the built-in and web classes of which each realm has its own
 * copy.
 */
const PER_REALM_INSTANCEOF =
  /instanceof (\w*Error|\w+Array|ArrayBuffer|DataView|Map|Set|WeakMap|Promise|RegExp|Date|Function|Object|Array|URL|AbortSignal|Headers|Buffer)\b/g;
/**
 * Error classes that are safe to use with `instanceof`, because they are not built in. They belong to this package, to
 * commander or to Connect.
 */
const BRANDED_ERRORS: readonly string[] = [
  "CommanderError",
  "ConnectError",
  "GossipError",
  "InvalidArgumentError",
  "KeyRefusedError",
  "WrongNameError",
];

test("no source file outside the generated code uses instanceof with a built-in class that differs between JavaScript realms", () => {
  const root = fileURLToPath(new URL("../../src", import.meta.url));
  const files = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((name) => {
    return /^(?!agent.gen|gen).*[.]ts$/.test(name) && !/[.]test[.]ts$/.test(name);
  });
  const found = files.flatMap((name) => {
    const text = readFileSync(join(root, name), "utf8");
    return Array.from(text.matchAll(PER_REALM_INSTANCEOF), ([, asked = ""]) => ({ name, asked }));
  });
  expect(files.length).toBeGreaterThan(200);
  expect(found.filter(({ asked }) => !BRANDED_ERRORS.includes(asked))).toEqual([]);
});
