// Attacks by a member that follows the protocol but sends false information. The attacker opens its links as any member
// would.

import { createServer, type Server } from "node:net";
import { OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { ByteWriter } from "../../src/base/protobuf/byte-writer.js";
import type { RecordStatus } from "../../src/membership/core/table/member-record.js";
import { ringPositions } from "../../src/membership/core/table/rings.js";
import type { Attack, Round } from "./attack.js";
import {
  forgeRecord,
  generationNow,
  HostileLink,
  type HostileLinkOptions,
} from "./hostile-link.js";

const HOUR_MS = 3_600_000;
const YEAR_MS = 8_766 * HOUR_MS;
/** The attacker's claimed address: a loopback address at which nothing listens. */
const ME = "127.9.0.1:9";

function link({ target }: Round, options: HostileLinkOptions = {}, address = ME): HostileLink {
  return new HostileLink(target.port, address, options);
}

function fakeAddresses(count: number, port: number, from = 0): string[] {
  return Array.from({ length: count }, (_, index) => {
    const number = from + index;
    return `127.${1 + (number >> 16)}.${(number >> 8) & 255}.${number & 255}:${port}`;
  });
}

/**
 * Starts a TCP server that is not part of the cluster, and counts its incoming connections. The server closes each
 * connection if `hangsUp` is true, and otherwise never responds.
 */
async function thirdParty(hangsUp: boolean) {
  const seen = { connections: 0 };
  const server: Server = createServer((socket) => {
    seen.connections += 1;
    socket.on("error", () => {});
    if (hangsUp) socket.destroy();
  });
  await new Promise<void>((resolve) => server.listen(0, "0.0.0.0", resolve));
  const bound = server.address();
  const port = typeof bound === "object" && bound !== null ? bound.port : 0;
  return { port, seen };
}

/**
 * Creates an attack that calls `say` repeatedly on one link. The attack respects backpressure, and reopens the link if
 * it closes.
 */
function repeats(
  say: (link: HostileLink, round: Round, step: number) => void,
  everyMs = 0,
  options: HostileLinkOptions = {},
): Attack {
  return async (round) => {
    let one = link(round, options);
    for (let step = 0; !round.isOver(); step += 1) {
      if (one.isClosed) {
        await round.wait(50);
        one = link(round, options);
      }
      say(one, round, step);
      await one.drained();
      if (everyMs > 0) await round.wait(everyMs);
    }
    return undefined;
  };
}

const declarations: readonly RecordStatus[] = ["failed", "left", "forgotten"];

/** The attacks in which a cluster member sends false information, keyed by the attack's name. */
export const MEMBER_ATTACKS = {
  "false declarations on all, five times a second": repeats((one, { target }, step) => {
    const status = declarations[step % declarations.length] ?? "failed";
    one.tells(target.honest.map((address) => forgeRecord(address, { status })));
  }, 200),
  "a generation that is 47 h ahead": async (round) => {
    const [victim = "", ...others] = round.target.honest;
    const generation = generationNow() + 47 * HOUR_MS;
    link(round).tells([forgeRecord(victim, { generation })]);
    const dead = others.map((address) => forgeRecord(address, { generation, status: "failed" }));
    link(round, {}, "127.9.0.2:9").tells(dead);
    await round.wait(Number.POSITIVE_INFINITY);
    return undefined;
  },
  "30 links with clocks ten years ahead": async (round) => {
    const clock = generationNow() + 10 * YEAR_MS;
    const links = Array.from({ length: 30 }, () => link(round, { hello: { clock } }));
    await round.wait(1_000);
    const dead = round.target.honest.map((address) =>
      forgeRecord(address, { generation: clock, status: "failed" }),
    );
    for (const each of links) each.tells(dead);
    await round.wait(Number.POSITIVE_INFINITY);
    return undefined;
  },
  "1,000 members that do not exist": async (round) => {
    const { port } = await thirdParty(false);
    const generation = generationNow();
    link(round).tells(
      fakeAddresses(1_000, port).map((address) => forgeRecord(address, { generation })),
    );
    await round.wait(Number.POSITIVE_INFINITY);
    return undefined;
  },
  "members that do not exist, ever others": repeats((one, _round, step) => {
    one.tells(fakeAddresses(50, 9, 50 * step).map((address) => forgeRecord(address)));
  }, 200),
  "members that do not exist, told of first as failed": repeats((one, _round, step) => {
    const addresses = fakeAddresses(50, 9, 50 * step);
    one.tells(addresses.map((address) => forgeRecord(address, { status: "failed" })));
    one.tells(addresses.map((address) => forgeRecord(address, { incarnation: 1 })));
  }, 200),
  "one port under many names": async (round) => {
    const links: HostileLink[] = [];
    for (let step = 0; !round.isOver(); step += 1) {
      const [address = ME] = fakeAddresses(1, 9, step);
      const one = link(round, {}, address);
      one.tells([forgeRecord(address)]);
      links.push(one);
      await round.wait(20);
    }
    for (const each of links) each.close();
    return undefined;
  },
  "200 addresses of a third party": async (round) => {
    const { port, seen } = await thirdParty(true);
    link(round).tells(fakeAddresses(200, port).map((address) => forgeRecord(address)));
    await round.wait(Number.POSITIVE_INFINITY);
    return `${seen.connections} connections to the third party`;
  },
  "members with 128 tiny keys each": repeats((one, _round, step) => {
    const records = fakeAddresses(30, 9, 30 * step).map((address, index) => {
      const entry = (key: number) =>
        [`k${key}-${step}-${index}`, { value: "v", version: 1 }] as const;
      const metadata = new Map(Array.from({ length: 128 }, (_, key) => entry(key)));
      return forgeRecord(address, { metadata });
    });
    one.tells(records);
  }),
  "120 links that ask for all and read nothing": async (round) => {
    link(round).tells(fakeAddresses(3_000, 9).map((address) => forgeRecord(address)));
    await round.wait(500);
    const links = Array.from({ length: 120 }, (_, index) =>
      link(round, { reads: false }, `127.9.1.${index + 1}:9`),
    );
    for (let seq = 1; !round.isOver(); seq += 1) {
      for (const each of links) each.says({ type: "records-request", seq, hashes: [], all: true });
      await round.wait(50);
    }
    return undefined;
  },
  "probes of false fingerprints without end": repeats((one, { random }, step) => {
    for (let seq = 1; seq <= 50; seq += 1) {
      const lane = (): number => Math.floor((random() - 0.5) * 2 ** 32);
      const lanes = [lane(), lane(), lane(), lane()] as const;
      one.says({ type: "probe", seq: 50 * step + seq, fingerprint: { lanes, count: seq } });
    }
  }, 15),
  "hellos with ids of clusters without end": repeats((one, { random }) => {
    const clusterIds = Array.from({ length: 256 }, () => 1 + Math.floor(random() * 2 ** 50));
    const now = generationNow();
    one.says({
      type: "hello",
      cluster: "",
      address: ME,
      generation: now,
      minVersion: 1,
      release: "",
      maxVersion: 1,
      originals: [],
      clock: now,
      process: 1,
      clusterIds,
      isMerging: true,
      capabilities: OWN_CAPABILITIES,
    });
  }, 10),
  "links in the name of a member, each of a later boot": async (round) => {
    const [, other = ""] = round.target.honest;
    while (!round.isOver()) {
      const generation = generationNow() + 1_000;
      const one = link(round, { hello: { generation } }, other);
      await round.wait(100);
      one.close();
    }
    return undefined;
  },
  "tombstones of members that there never were": repeats((one, _round, step) => {
    one.tells(
      fakeAddresses(200, 9, 200 * step).map((address) =>
        forgeRecord(address, { status: "failed" }),
      ),
    );
  }, 20),
  "100 false members that report one": async (round) => {
    const [, victim = ""] = round.target.honest;
    const addresses = fakeAddresses(100, 9);
    const links = addresses.map((address) => link(round, { result: "silent" }, address));
    for (const [index, each] of links.entries()) each.tells([forgeRecord(addresses[index] ?? "")]);
    while (!round.isOver()) {
      for (const each of links) each.tells([forgeRecord(victim, { status: "failed" })]);
      await round.wait(500);
    }
    return undefined;
  },
  "eight false members around one on the rings": async (round) => {
    const { honest } = round.target;
    const [, victim = ""] = honest;
    const around = neighboursOf(victim);
    const links = around.flatMap((address) =>
      honest
        .filter((other) => other !== victim)
        .map((other) => {
          const port = Number(other.split(":")[1]);
          const one = new HostileLink(port, address, { result: "silent" });
          one.tells([forgeRecord(address)]);
          return one;
        }),
    );
    while (!round.isOver()) {
      for (const each of links) each.tells([forgeRecord(victim, { status: "failed" })]);
      await round.wait(300);
    }
    return undefined;
  },
  "hellos that name 64 originals each": async (round) => {
    const { port, seen } = await thirdParty(true);
    for (let step = 0; !round.isOver(); step += 1) {
      const originals = fakeAddresses(64, port, 64 * step);
      const one = link(round, { hello: { originals } }, `127.9.2.${1 + (step % 250)}:9`);
      await round.wait(50);
      one.close();
    }
    return `${seen.connections} connections to the third party`;
  },
  "links that begin and end": async (round) => {
    const one = async (index: number): Promise<void> => {
      while (!round.isOver()) {
        const each = link(round, {}, `127.9.3.${index + 1}:9`);
        await each.drained();
        each.says({ type: "goodbye", reason: "\u001b[2J\nnothing" });
        await round.wait(5);
        each.close();
      }
    };
    await Promise.all(Array.from({ length: 20 }, (_, index) => one(index)));
    return undefined;
  },
  "a member that always names others who have time": async (round) => {
    const { port, seen } = await thirdParty(true);
    const one = link(round, { busyWith: fakeAddresses(200, port) });
    one.tells([forgeRecord(ME)]);
    await round.wait(Number.POSITIVE_INFINITY);
    return `${seen.connections} connections to the third party`;
  },
  "malformed and oversized messages of features": repeats(
    (one, { random }, step) => {
      // Start one of three nested messages of the protobuf type `Message`, depending on `step`. Field 4 is for the
      // registry (including shard claims), field 5 for maps, and field 40 for stores.
      const writer = new ByteWriter();
      const message = writer.open();
      const start = writer.open([0x22, 0x2a, 0x142][step % 3] ?? 0);
      writer.number(0x08, 1 + Math.floor(random() * 5));
      // Append up to 3 MB of empty elements to one repeated protobuf field of the message. A decoder without limits
      // would allocate an object for each element.
      const tag = [0x12, 0x1a, 0x22, 0x2a, 0x5a, 0x6a][Math.floor(random() * 6)] ?? 0;
      for (let left = 1.5e6 * random(); left > 0; left -= 1) writer.presentText(tag, "");
      writer.close(start);
      writer.close(message);
      for (let rest = writer.kept(); rest.length > 0; rest = rest.subarray(60_000))
        one.says({ type: "messages", data: rest.subarray(0, 60_000) });
    },
    0,
    { hello: { capabilities: OWN_CAPABILITIES } },
  ),
  "addresses that are none, with line ends in them": repeats((one, _round, step) => {
    const addresses = Array.from({ length: 200 }, (_, index) => `\n\u001b[31m${step} ${index}`);
    one.tells(addresses.map((address) => forgeRecord(address)));
  }, 5),
} as const satisfies Readonly<Record<string, Attack>>;

/**
 * Returns loopback addresses that would become the victim's neighbours. Neighbours are determined by hash rings, so
 * these are the addresses that hash just before and just after the victim on each ring.
 */
function neighboursOf(victim: string): string[] {
  const own = ringPositions(victim);
  const candidates = Array.from({ length: 60_000 }, (_, index) => `127.0.0.1:${1_024 + index}`);
  const places = candidates.map((address) => ({ address, positions: ringPositions(address) }));
  const nearest = new Set<string>();
  for (let ring = 0; ring < own.length; ring += 1) {
    const from = Number(own[ring]);
    const distances = places.map(({ address, positions }) => ({
      address,
      ahead: (Number(positions[ring]) - from + 2 ** 32) % 2 ** 32,
    }));
    distances.sort((a, b) => a.ahead - b.ahead);
    for (const found of [distances[1], distances.at(-1)]) {
      if (found !== undefined && found.address !== victim) nearest.add(found.address);
    }
  }
  return [...nearest];
}
