import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect as connectTcp, createServer as createTcp } from "node:net";
import { join } from "node:path";
import { type ConnectionOptions, connect } from "node:tls";
import { inspect } from "node:util";
import type { Peer } from "gossip";
import { describe, expect, onTestFinished, test } from "vitest";
import { TransportKeys } from "../../../src/transport/tls/transport-keys.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import {
  errorOf,
  expectAllSeeAll,
  restartPeer,
  startCluster,
  startPeer,
} from "../../support/peers.js";
import { needsPosix } from "../../support/platform.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { testEach } from "../../support/test-sets.js";

const newKey = () => randomBytes(32).toString("base64");
const [OLD, NEW] = [newKey(), newKey()];
const portOf = (peer: Peer) => Number(peer.address.split(":")[1]);
const certificate = async () => await (await TestAuthority.make()).issue({ hosts: ["127.0.0.1"] });

function offerOf(key: string) {
  const psk = Buffer.from(key, "base64");
  return { psk, identity: new TransportKeys([psk], () => {}).all[0]?.id ?? "" };
}

/**
 * Connects to the peer with TLS. Returns `isAdmitted`, which is true if the peer sent HTTP/2 data, and `session`, the
 * last session ticket that the peer sent.
 */
async function call(peer: Peer, options: ConnectionOptions) {
  const target = { host: "127.0.0.1", port: portOf(peer), rejectUnauthorized: false };
  const socket = connect({ ...target, ciphers: "TLS_AES_128_GCM_SHA256", ...options });
  let session: Buffer | undefined;
  socket.on("session", (ticket) => {
    session = ticket;
  });
  const isAdmitted = await new Promise((resolve) => {
    socket.on("data", () => resolve(true)).on("close", () => resolve(false));
    socket.on("error", () => {});
  });
  socket.destroy();
  return { isAdmitted, session };
}

test("links between peers with a shared key are encrypted, so a relay sees no member names or addresses", async () => {
  const first = await startPeer({ keys: [NEW], name: "first-member" });
  let seen = "";
  const relay = createTcp((caller) => {
    const callee = connectTcp(portOf(first), "127.0.0.1");
    for (const socket of [caller, callee]) {
      socket.on("data", (bytes) => (seen += bytes.toString("latin1"))).on("error", () => {});
      onTestFinished(() => void socket.destroy());
    }
    caller.pipe(callee).pipe(caller);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void relay.close());
  await once(relay, "listening");
  const seeds = [`127.0.0.1:${(relay.address() as AddressInfo).port}`];
  const second = await startPeer({ keys: [NEW], seeds });
  await eventually(() => expectAllSeeAll([first, second]));
  expect(seen).toContain(offerOf(NEW).identity);
  expect(seen).not.toMatch(/first-member|127\.0\.0\.1|HTTP\/2/);
});

test("a peer with a shared key does not blame a certificate in its log when a caller abandons the handshake", async () => {
  const logger = new RecordingLogger();
  const member = await startPeer({ keys: [NEW], logger });
  const caller = connectTcp(portOf(member), "127.0.0.1").on("error", () => {});
  onTestFinished(() => void caller.destroy());
  // Send only the first bytes of a TLS record, and then close the connection.
  caller.end(Uint8Array.of(22, 3, 1, 1, 0, 1));
  await eventually(() => expect(logger.messages.join()).toMatch(/broke off the handshake/));
  expect(logger.messages.join()).not.toMatch(/certificate/);
});

describe("a peer with shared keys and a peer without a matching key", () => {
  test.each([
    [
      "a wrong key",
      async () => ({ keys: [OLD, newKey()] }),
      "wrong-key",
      /none of our shared keys/,
    ],
    ["a certificate", async () => ({ tls: await certificate() }), "no-key", /no shared key/],
    ["plain text", async () => ({}), "no-tls", /does not speak TLS|have no cluster secret/],
  ] as const)(
    "a peer with shared keys refuses links in both directions, and reports the reason, if the other peer uses %s",
    async (_, optionsOf, cause, reason) => {
      const logger = new RecordingLogger();
      const member = await startPeer({ keys: [NEW], logger });
      const outsider = await startPeer(await optionsOf());
      await expect(outsider.addSeed(member.address)).rejects.toThrow("did not answer");
      await eventually(() => expect(member.stats().tlsRefused[cause]).toBeGreaterThan(0));
      expect(logger.messages.join()).toMatch(reason);
      await expect(member.addSeed(outsider.address)).rejects.toThrow(reason);
      for (const peer of [member, outsider]) {
        expect(peer.details()).toHaveLength(1);
        expect(peer.stats().framesIn.hello).toBe(0);
      }
    },
  );
});

test("a peer with a shared key refuses a caller that offers no key, or that offers the key's ID without the right key", async () => {
  const peer = await startPeer({ keys: [NEW] });
  const forged = { ...offerOf(NEW), psk: offerOf(OLD).psk };
  const strange = { ...forged, identity: "__proto__ é".repeat(9) };
  expect(await call(peer, {})).toMatchObject({ isAdmitted: false });
  for (const offer of [forged, strange])
    expect(await call(peer, { pskCallback: () => offer })).toMatchObject({ isAdmitted: false });
  await eventually(() => {
    expect(peer.stats().tlsRefused).toMatchObject({ "no-key": 1, "wrong-key": 2 });
  });
});

test("a caller that prefers a SHA-384 cipher can still authenticate with its shared key", async () => {
  const ciphers = "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256";
  const called = await call(await startPeer({ keys: [NEW] }), {
    ciphers,
    pskCallback: () => offerOf(NEW),
  });
  expect(called.isAdmitted).toBe(true);
});

test("a TLS session ticket cannot be used after reloadKeys() removes the shared key that it was issued for", async () => {
  const peer = await startPeer({ keys: [NEW, OLD] });
  const { isAdmitted, session } = await call(peer, { pskCallback: () => offerOf(OLD) });
  expect(isAdmitted).toBe(true);
  await peer.reloadKeys([NEW]);
  expect(await call(peer, { session })).toMatchObject({ isAdmitted: false });
});

test("a dialling peer falls back to its second shared key without counting a refusal, and loses its link when that key is removed", async () => {
  const behind = await startPeer({ keys: [OLD] });
  const ahead = await startPeer({ keys: [NEW, OLD] });
  await ahead.addSeed(behind.address);
  for (const peer of [behind, ahead]) expect(peer.stats().tlsRefused["wrong-key"]).toBe(0);
  await ahead.reloadKeys([NEW]);
  await eventually(() => expect(ahead.stats().tlsRefused["wrong-key"]).toBeGreaterThan(0));
  expect(ahead.links().filter((link) => link.roundTripMs !== undefined)).toEqual([]);
});

const MANY_PEERS = process.env["TEST_DETECTOR"] === "worker" ? [] : [12];

testEach({ quick: [4], slow: MANY_PEERS })(
  "rotating the shared key under load causes no member failure and loses no message (%i peers)",
  async (count) => {
    const options = { keys: [OLD], pingPeriodMs: 500 };
    const [offline, ...peers] = await startCluster(count, options);
    await eventually(() => expectAllSeeAll([offline, ...peers]));
    await offline.leave();
    const failures: string[] = [];
    const topics = peers.flatMap((peer) => [
      peer.topic("kept"),
      peer.topic("live", { retain: false }),
    ]);
    const subscriptions = topics.map((topic) => topic.subscribe());
    const received = subscriptions.map(() => ({ messages: 0, others: [] as unknown[] }));
    subscriptions.forEach(async (subscription, index) => {
      for await (const event of subscription) {
        if (event.type === "message") received[index].messages += 1;
        else received[index].others.push(event);
      }
    });
    const watch = async (peer: Peer) => {
      peer.handle("echo", {}, (bytes) => bytes);
      for await (const event of peer.events())
        if (event.type === "member-failed") failures.push(event.member.address);
    };
    for (const peer of peers) void watch(peer);
    await Promise.all(subscriptions.map((subscription) => subscription.ready()));
    let rounds = 0;
    const rotate = async (keys: string[]) => {
      for (const peer of peers) {
        rounds += 1;
        for (const topic of topics) topic.publish(new Uint8Array(100));
        // Use a long timeout, because removing a shared key makes all peers repeat their handshakes. They share one
        // thread in this test, so that is slow on a busy machine.
        const asked = peers.map((other) =>
          other.request(peer.address, "echo", new Uint8Array(1), { timeoutMs: 60_000 }),
        );
        await Promise.all([peer.reloadKeys(keys), ...asked]);
      }
    };
    await rotate([NEW, OLD]);
    const back = await restartPeer(offline.address, { ...options, seeds: [peers[0].address] });
    await eventually(() => expectAllSeeAll([back, ...peers]));
    await back.reloadKeys([NEW, OLD]);
    await rotate([NEW]);
    await back.reloadKeys([NEW]);
    await eventually(() => {
      expectAllSeeAll([back, ...peers]);
      expect(received).toEqual(topics.map(() => ({ messages: rounds * peers.length, others: [] })));
    });
    expect(failures).toEqual([]);
  },
);

test("reloadKeys rereads the keys file, and keeps the old keys if the file is invalid or world-readable", async () => {
  needsPosix("file modes");
  const keysFile = join(testFolder(), "gossip.keys");
  writeFileSync(keysFile, `\ufeff# current\r\n${OLD}\r\n\r\n`, { mode: 0o600 });
  const peer = await startPeer({ keysFile });
  writeFileSync(keysFile, NEW.slice(0, 24));
  await expect(peer.reloadKeys()).rejects.toThrow("key 1 has 24 characters");
  writeFileSync(keysFile, NEW);
  chmodSync(keysFile, 0o644);
  await expect(peer.reloadKeys()).rejects.toThrow("open to other users: run chmod 600");
  expect(await call(peer, { pskCallback: () => offerOf(OLD) })).toMatchObject({ isAdmitted: true });
  chmodSync(keysFile, 0o640);
  await peer.reloadKeys();
  expect(await call(peer, { pskCallback: () => offerOf(NEW) })).toMatchObject({ isAdmitted: true });
});

test.each([
  [{ keys: [] }, "1 to 4 keys"],
  [{ keys: NEW as never }, "must be a list"],
  [{ keys: [NEW, undefined as never] }, "key 2 must be 32 random bytes"],
  [{ keys: [`${NEW}AAAA`] }, "key 1 has 48 characters"],
  [{ keysFile: NEW }, "may be a secret"],
  [{ keys: [NEW], tls: { ca: "a", cert: "b", key: "c" } }, "keys and tls cannot both be given"],
])(
  "invalid shared-key options are rejected without repeating the key in the error (case %#)",
  async (options, text) => {
    const error = await errorOf(startPeer(options));
    expect(error.message).toContain(text);
    expect(inspect(error)).not.toContain(NEW.slice(8, 24));
  },
);
