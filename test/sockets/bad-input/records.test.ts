// Checks that each malformed record is dropped individually, with a logged reason and a counter, and that the call that
// carried it succeeds.

import { status } from "@grpc/grpc-js";
import type { RejectionReason } from "gossip";
import { expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { forEachFailureDetection, startPeer } from "../../support/peers.js";
import { SHARE_DATA } from "../../support/raw-client.js";
import { answerWith, startRawServer } from "../../support/raw-server.js";
import { Victim } from "../../support/victim.js";
import { peerData } from "../../support/wire.js";

const MEGABYTE = 1_024 * 1_024;
const NOT_UTF8 = Uint8Array.of(0x6e, 0xc3, 0x28, 0xff);
const SOMEWHERE = "127.0.0.1:1";

const badMessages: readonly [string, RejectionReason, Buffer][] = [
  ["no address", "address-empty", peerData({ version: 1, name: "nobody" })],
  ["an address without a port", "address-malformed", peerData({ addr: "127.0.0.1", version: 1 })],
  [
    "an address a megabyte long",
    "address-too-long",
    peerData({ addr: `${"a".repeat(MEGABYTE)}:1` }),
  ],
  ["a negative version", "version-negative", peerData({ addr: SOMEWHERE, version: -1 })],
  ["a name above 1 KiB", "name-too-long", peerData({ addr: SOMEWHERE, name: "x".repeat(1_025) })],
  ["invalid UTF-8 in a name", "undecodable", peerData({ addr: SOMEWHERE, name: NOT_UTF8 })],
  ["invalid UTF-8 in an address", "undecodable", peerData({ addr: NOT_UTF8 })],
  ["bytes that are no protobuf", "undecodable", Buffer.alloc(100, 0xff)],
  ["a record that breaks off", "undecodable", peerData({ addr: SOMEWHERE }).subarray(0, 5)],
  ["text", "undecodable", Buffer.from("GET / HTTP/1.1\r\n\r\n")],
];

forEachFailureDetection(() => {
  test("a peer does not forward a forged member record with a very high version, even if the record's address answers pings", async () => {
    const victim = await Victim.start({ exchangeTimeoutMs: 100 });
    const busy = await startRawServer((call) => call.on("error", () => {}));
    await victim.attacker.share([{ addr: busy, version: 2 ** 31 - 1, name: "forged" }]);
    await eventually(() => expect(victim.peer.stats().pingsAnswered).toBeGreaterThan(0));

    // Whatever the peer does with the record, it must not forward the forged version.
    const { records } = await victim.attacker.share([]);
    for (const record of records) expect(record.version).toBeLessThanOrEqual(2 ** 30);
  });

  test("malformed member records in a legacy ShareData call are counted and dropped, and a valid record in the same call is still processed", async () => {
    const victim = await Victim.start();
    const newcomer = await startPeer({ name: "newcomer" });
    const messages = [
      ...badMessages.map(([, , message]) => message),
      peerData({ addr: newcomer.address, version: 1, name: "third-party" }),
      ...badMessages.map(([, , message]) => message),
    ];
    const { code } = await victim.attacker.call(SHARE_DATA, messages);
    expect(code).toBe(status.OK);
    // The peer does not trust the relayed record, but dials the newcomer and gets the record from the newcomer itself.
    await victim.expectUnharmed([newcomer]);

    const counts: Partial<Record<RejectionReason, number>> = {};
    for (const [, reason] of badMessages) counts[reason] = (counts[reason] ?? 0) + 2;
    victim.expectRejected(counts);
  });

  test("a peer drops and logs malformed member records in a seed's answer to its legacy ShareData call", async () => {
    const victim = await Victim.start();
    const hostile = await startRawServer(answerWith(badMessages.map(([, , message]) => message)));
    await victim.peer.addSeed(hostile);
    await eventually(() => {
      expect(victim.peer.stats().rejected.undecodable).toBeGreaterThanOrEqual(5);
    });
    expect(victim.logger.lines).toContainEqual({
      level: "warn",
      message: expect.stringContaining("undecodable"),
      fields: expect.objectContaining({ source: `the answer of ${hostile}` }),
    });
    await victim.expectUnharmed();
  });
});
