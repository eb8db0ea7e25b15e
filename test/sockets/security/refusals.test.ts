// Tests different kinds of invalid certificates between two peers on real sockets. The refusing side logs and counts
// the cause, and the refused side logs the TLS error with a hint.

import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";
import type { TlsRefusalCause } from "gossip";
import { describe, expect, onTestFinished, test } from "vitest";
import { REPEATS_WRITTEN } from "../../../src/base/repeated-log-lines.js";
import type { TlsMaterial } from "../../../src/transport/tls/transport-tls.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { portOf } from "../../support/hosts.js";
import { errorOf, startPeer } from "../../support/peers.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { expectWarning, type LoggedPeer, startTlsPeer } from "../../support/tls-peers.js";

const HOUR_MS = 3_600_000;
/** A certificate lifetime that is long enough for the peer to join before it expires, even on a busy machine. */
const ENDS_SOON_MS = 3_000;
const authority = await TestAuthority.make();
/** A CA with the same name as `authority` and a different key. */
const impostor = await TestAuthority.make();
const other = await TestAuthority.make("another authority");
const sound = await authority.issue();

const WRONG: readonly (readonly [string, TlsRefusalCause, TlsMaterial])[] = [
  ["of a wrong CA", "untrusted", await other.issue({}, [authority])],
  ["of a CA that only has the right name", "untrusted", await impostor.issue({}, [authority])],
  ["that is self-signed", "untrusted", await authority.selfSigned()],
  ["that has expired", "expired", await authority.issue({ from: -2 * HOUR_MS, to: -HOUR_MS })],
  [
    "that is not valid yet",
    "not-yet-valid",
    await authority.issue({ from: HOUR_MS, to: 2 * HOUR_MS }),
  ],
];

describe.each(WRONG)("a certificate %s", (_, cause, wrong) => {
  test("an invalid TLS certificate is refused when the dialling peer presents it, and both peers log the refusal", async () => {
    const called = await startTlsPeer(sound);
    const caller = await startTlsPeer(wrong);
    const error = await errorOf(caller.peer.addSeed(called.peer.address));
    await expectRefusal(called, cause, caller);
    expect(error.message).toContain("gossip_tls_refused_total");
  });

  test("an invalid TLS certificate is refused when the dialled peer presents it, and both peers log the refusal", async () => {
    const called = await startTlsPeer(wrong);
    const caller = await startTlsPeer(sound);
    const error = await errorOf(caller.peer.addSeed(called.peer.address));
    await expectRefusal(caller, cause, called);
    expect(error.code).toBe("SEED_UNREACHABLE");
    expect(error.message).toMatch(/certificate/);
  });
});

test("repeated refusals of the same certificate are logged only a few times, and then summarized", async () => {
  const [, , expired] = WRONG[3] ?? expect.fail();
  const called = await startTlsPeer(sound);
  const caller = await startTlsPeer(expired);
  for (let attempt = 0; attempt < 8; attempt += 1) {
    await errorOf(caller.peer.addSeed(called.peer.address));
  }
  await eventually(() => expect(called.peer.stats().tlsRefused.expired).toBeGreaterThan(7));
  const lines = called.logger.messages.filter((line) => line.startsWith("TLS refused 127.0.0.1"));
  expect(lines).toHaveLength(REPEATS_WRITTEN);
  await called.peer.stop();
  expect(called.logger.messages.at(-1)).toMatch(/^… \d+ more in \d+ s: TLS refused 127\.0\.0\.1/);
});

test("a peer whose TLS certificate expires logs the reason, and counts as not joined until it loads a valid certificate", async () => {
  const seed = await startTlsPeer(sound);
  const { peer, logger } = await startTlsPeer(await authority.issue({ to: ENDS_SOON_MS }), {
    seeds: [seed.peer.address],
  });
  await eventually(() => expect(peer.health().isJoined).toBe(true));
  await eventually(() => expect(peer.health().isJoined).toBe(false));
  expect(peer.health().reason).toMatch(/^our certificate has expired .* renew it/);
  await eventually(() => expect(logger.messages).toContain(peer.health().reason));
  await peer.reloadTls(sound);
  expect(peer.health()).toEqual({ isJoined: true, stage: "agreed", score: 0 });
});

test("a peer refuses a TLS certificate that does not name the host that it dialled", async () => {
  const called = await startTlsPeer(await authority.issue({ hosts: ["other.test"] }), {
    advertiseAddress: "other.test:0",
  });
  const caller = await startTlsPeer(sound);
  const error = await errorOf(caller.peer.addSeed(`127.0.0.1:${portOf(called.peer.address)}`));
  await expectRefusal(caller, "wrong-name", called);
  expect(error.message).toContain("it names other.test");
});

describe("a peer without TLS", () => {
  test("a peer without TLS is refused when it dials a peer with TLS", async () => {
    const secure = await startTlsPeer(sound);
    const logger = new RecordingLogger();
    const plain = { peer: await startPeer({ logger }), logger };
    await errorOf(plain.peer.addSeed(secure.peer.address));
    await eventually(() => expect(secure.peer.stats().tlsRefused["no-tls"]).toBeGreaterThan(0));
    await expectWarning(secure, "give both sides the option tls, or neither");
    expectAlone(secure, plain);
  });

  test("a peer with TLS fails to link to a peer without TLS, and reports that the other peer does not speak TLS", async () => {
    const secure = await startTlsPeer(sound);
    const logger = new RecordingLogger();
    const plain = { peer: await startPeer({ logger }), logger };
    const error = await errorOf(secure.peer.addSeed(plain.peer.address));
    expect(error.message).toContain("it does not speak TLS");
    await eventually(() => expect(secure.peer.stats().tlsRefused["no-tls"]).toBeGreaterThan(0));
    expectAlone(secure, plain);
  });
});

describe("a client of a peer's TLS port", () => {
  test("a peer's TLS port refuses a client that speaks only TLS 1.2", async () => {
    const called = await startTlsPeer(sound);
    const socket = connectTls({ ...at(called), ...sound, maxVersion: "TLSv1.2" });
    const code = await new Promise((resolve) => {
      socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code));
    });
    expect(code).toBe("ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION");
    await eventually(() => expect(called.peer.stats().tlsRefused["old-version"]).toBe(1));
    await expectWarning(called, "it does not support TLS 1.3");
  });

  test('a peer\'s TLS port refuses a client without a certificate with the TLS alert "certificate required"', async () => {
    const called = await startTlsPeer(sound);
    const socket = connectTls({ ...at(called), ca: sound.ca });
    const code = await new Promise((resolve) => {
      socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code));
    });
    expect(code).toBe("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED");
    await eventually(() => expect(called.peer.stats().tlsRefused["no-certificate"]).toBe(1));
  });

  test("a client of a peer's TLS port cannot resume an earlier TLS session, which would skip the certificate check", async () => {
    const called = await startTlsPeer(sound);
    const session = await new Promise<Buffer | undefined>((resolve) => {
      const socket = connectTls({ ...at(called), ...sound, ALPNProtocols: ["h2"] });
      socket.once("session", (ticket) => resolve(ticket));
      socket.once("close", () => resolve(undefined));
      // Any session ticket arrives before the first HTTP/2 data, so the socket can be closed at that point.
      socket.once("data", () => setImmediate(() => socket.destroy()));
    });
    const isReused = await new Promise<boolean>((resolve, reject) => {
      const options = { ...at(called), ...sound, ALPNProtocols: ["h2"] };
      const socket = connectTls(session === undefined ? options : { ...options, session });
      onTestFinished(() => void socket.destroy());
      socket.once("secureConnect", () => resolve(socket.isSessionReused()));
      socket.once("error", reject);
    });
    expect(isReused).toBe(false);
  });

  test("a peer does not count a TLS refusal for a client that only connects and disconnects, like a port probe", async () => {
    const called = await startTlsPeer(sound);
    for (let count = 0; count < 5; count += 1) {
      await new Promise<void>((resolve) => {
        const socket = connectTcp(at(called), () => socket.destroy());
        socket.once("close", () => resolve());
      });
    }
    const plain = await startPeer();
    await errorOf(plain.addSeed(called.peer.address));
    await eventually(() => expect(called.peer.stats().tlsRefused["no-tls"]).toBeGreaterThan(0));
    const { tlsRefused, tlsRefusedByOthers } = called.peer.stats();
    expect({ ...tlsRefused, "no-tls": 0 }).toEqual(
      Object.fromEntries(Object.keys(tlsRefused).map((cause) => [cause, 0])),
    );
    expect(tlsRefusedByOthers).toBe(0);
  });

  test("a peer's TLS port evicts silent connections beyond maxHandshakes, so that other peers can still connect", async () => {
    const called = await startTlsPeer(sound, { limits: { maxHandshakes: 4 } });
    const sockets = Array.from({ length: 12 }, () => connectTcp(at(called)).on("error", () => {}));
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
    });
    await eventually(() => expect(called.peer.stats().tlsRefused["too-many"]).toBe(8));
    const { peer } = await startTlsPeer(sound);
    await peer.addSeed(called.peer.address);
    expect(peer.members().size).toBe(2);
  });

  test("a peer's TLS port disconnects a client that does not finish its handshake in time", {
    tags: "slow",
  }, async () => {
    const called = await startTlsPeer(sound);
    const closed = new Promise<void>((resolve) => {
      connectTcp(at(called)).once("close", () => resolve());
    });
    await closed;
    await eventually(() => expect(called.peer.stats().tlsRefused["too-slow"]).toBe(1));
    await expectWarning(called, "did not finish the handshake in time");
  });
});

/**
 * Asserts that `refuser` counted and logged a refusal for `cause`, that `refused` logged being refused, and that
 * neither lists the other.
 */
async function expectRefusal(
  refuser: LoggedPeer,
  cause: TlsRefusalCause,
  refused: LoggedPeer,
): Promise<void> {
  await eventually(() => expect(refuser.peer.stats().tlsRefused[cause]).toBeGreaterThan(0));
  await expectWarning(refuser, "TLS refused ");
  await eventually(() => expect(refused.peer.stats().tlsRefusedByOthers).toBeGreaterThan(0));
  await expectWarning(refused, "its log and the metric gossip_tls_refused_total there say why");
  const counted = Object.entries(refuser.peer.stats().tlsRefused).filter(([, count]) => count > 0);
  expect(counted.map(([found]) => found)).toEqual([cause]);
  expectAlone(refuser, refused);
}

function expectAlone(...peers: readonly LoggedPeer[]): void {
  for (const { peer } of peers) expect(peer.members().size).toBe(1);
}

function at({ peer }: LoggedPeer): { readonly host: string; readonly port: number } {
  return { host: "127.0.0.1", port: portOf(peer.address) };
}
