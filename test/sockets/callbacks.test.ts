// Tests application callbacks that fail, and promises that the application does not await. The peer must carry on as
// usual, and must cause no uncaught exception or unhandled rejection.

import type { LinkCandidate, Logger, PeerInfo, PeerOptions, TlsOptions } from "gossip";
import { Peer } from "gossip";
import { startAdmin } from "gossip/admin";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Callbacks } from "../../src/base/callbacks.js";
import { readTls } from "../../src/peer/security/tls-files.js";
import { eventually } from "../support/eventually.js";
import { unusedAddress } from "../support/hosts.js";
import { addressesSeenBy, errorCodeOf, errorOf, startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

/** The uncaught exceptions and unhandled rejections that would have crashed the process. */
const uncaught: unknown[] = [];
const onUncaught = (error: unknown): void => {
  uncaught.push(error);
};

beforeEach(() => {
  process.on("uncaughtException", onUncaught).on("unhandledRejection", onUncaught);
});
afterEach(async () => {
  // Node reports an unhandled rejection only after the current tick, so wait for the next event-loop iteration.
  await new Promise((resolve) => setImmediate(resolve));
  process.off("uncaughtException", onUncaught).off("unhandledRejection", onUncaught);
  expect(uncaught.splice(0)).toEqual([]);
});

/** Returns an object with the given property names. Reading any of these properties throws. */
function unreadable(...names: readonly string[]): object {
  const get = (): never => {
    throw new Error("not yet configured");
  };
  return Object.defineProperties(
    {},
    Object.fromEntries(names.map((name) => [name, { get, enumerable: true }])),
  );
}

/** Returns a logger whose methods all call `log`. */
function loggerThat(log: () => unknown): Logger {
  const write = log as () => void;
  return { debug: write, info: write, warn: write, error: write };
}

describe("a failing logger", () => {
  test.each([
    [
      "throws",
      () => {
        throw new Error("the disk is full");
      },
    ],
    ["rejects", () => Promise.reject(new Error("the disk is full"))],
    [
      "throws a value that cannot be converted to text",
      () => {
        throw Object.create(null);
      },
    ],
  ])("a peer keeps working with a logger that %s, and counts the failures", async (_how, log) => {
    const other = await startPeer({ name: "other" });
    const peer = await startPeer({ seeds: [other.address], logger: loggerThat(log) });
    await eventually(() => expect(addressesSeenBy(other)).toHaveLength(2));
    other.updateInfo({ name: "renamed" });
    peer.updateInfo({ name: "peer" });
    await eventually(() => {
      expect(peer.detail(other.address)?.info.name).toBe("renamed");
      expect(other.detail(peer.address)?.info.name).toBe("peer");
    });
    await peer.leave();
    await eventually(() => expect(other.detail(peer.address)?.status).toBe("left"));
    expect(peer.stats().callbacksFailed).toBeGreaterThan(0);
  });

  test("a peer and its admin service keep working with a logger whose method getters throw, and the peer counts the failures", async () => {
    const logger = unreadable("debug", "info", "warn", "error") as Logger;
    const peer = await startPeer({ logger });
    const admin = await startAdmin(peer, { address: "127.0.0.1:0", logger });
    await admin.close();
    expect(peer.stats().callbacksFailed).toBeGreaterThan(0);
  });

  test("a logger that works again after failing receives a message with the number of lost lines and the cause", () => {
    const kept = new RecordingLogger();
    let isBroken = true;
    const logger = new Callbacks().logger({
      ...loggerThat(() => {}),
      info: (fields, message) => {
        if (isBroken) throw new Error("no space");
        kept.info(fields, message);
      },
      warn: (fields, message) => kept.warn(fields, message),
    });
    logger.info({}, "a");
    logger.info({}, "b");
    expect(kept.messages).toEqual([]);
    isBroken = false;
    logger.info({}, "c");
    logger.info({}, "d");
    expect(kept.messages).toEqual([
      "c",
      "2 lines of the log were lost: the logger failed (no space)",
      "d",
    ]);
  });
});

describe("an input object whose getters throw", () => {
  const address = "127.0.0.1:0";
  test.each([
    [
      "a top-level option",
      () => Peer.start(unreadable("address") as PeerOptions),
      "INVALID_OPTION",
    ],
    [
      "a nested option",
      () => Peer.start({ address, limits: unreadable("maxSeeds") }),
      "INVALID_OPTION",
    ],
    [
      "a TLS certificate",
      () => Peer.start({ address, tls: unreadable("ca") as TlsOptions }),
      "INVALID_OPTION",
    ],
    [
      "the member's info",
      () => Peer.start({ address, info: unreadable("name") as PeerInfo }),
      "INVALID_INFO",
    ],
  ])(
    "Peer.start() rejects with a validation error if a getter throws while it reads %s",
    async (_what, start, code) => {
      const error = await errorOf(start());
      expect(error).toMatchObject({ code, message: expect.stringContaining("not yet configured") });
    },
  );

  test("updateInfo() fails with INVALID_INFO and leaves the info unchanged if a metadata getter throws", async () => {
    const peer = await startPeer({ name: "peer" });
    const metadata = unreadable("role") as PeerInfo["metadata"];
    const update = async () => peer.updateInfo({ name: "new", metadata });
    expect(await errorCodeOf(update())).toBe("INVALID_INFO");
    expect(peer.info.name).toBe("peer");
  });

  test("readTls() fails with the getter's message if a getter of the TLS options throws", async () => {
    const certificates = await readTls(unreadable("ca", "cert", "key") as TlsOptions).catch(String);
    expect(certificates).toContain("not yet configured");
  });
});

describe("an allow callback", () => {
  test.each([
    [
      "throws",
      () => {
        throw new Error("the list is not loaded");
      },
    ],
    ["rejects", () => Promise.reject(new Error("the list is not loaded"))],
    ["returns a truthy value other than true", () => "yes"],
  ])("a peer whose allow callback %s refuses the incoming link", async (_how, rule) => {
    const allow = rule as unknown as (candidate: LinkCandidate) => boolean;
    const choosy = await startPeer({ allow });
    const other = await startPeer();
    expect(await errorCodeOf(other.addSeed(choosy.address))).toBe("SEED_UNREACHABLE");
    expect(choosy.stats().rejected["not-allowed"]).toBeGreaterThan(0);
  });
});

describe("a promise that the application does not await", () => {
  test("a failing addSeed(), askLinks() or reloadTls() causes no unhandled rejection if it is not awaited, and still rejects if it is awaited later", async () => {
    const logger = new RecordingLogger();
    const peer = await startPeer({ logger, limits: { maxSeeds: 1 } });
    const failures = [
      [peer.addSeed(await unusedAddress()), "SEED_UNREACHABLE"],
      [peer.addSeed("10.0.0.5:7946"), "TOO_MANY_SEEDS"],
      [peer.addSeed("no address"), "INVALID_ADDRESS"],
      [peer.askLinks("10.0.0.5:7946"), "UNKNOWN_MEMBER"],
      [peer.reloadTls(), "INVALID_OPTION"],
    ] as const;
    await eventually(() => {
      expect(logger.messages.some((message) => message.includes("did not answer"))).toBe(true);
    });
    for (const [promise, code] of failures) expect(await errorCodeOf(promise)).toBe(code);
    expect(logger.messages).toContainEqual(expect.stringMatching(/^the seed was not added: .*max/));
    await peer.stop();
    void peer.addSeed("10.0.0.5:7946");
    void peer.leave();
  });
});
