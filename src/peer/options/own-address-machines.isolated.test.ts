// Tests the detection of the advertised address on machines with various network interfaces.

import { writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { testFolder } from "../../../test/support/folder.js";
import { writeSnapshot } from "../storage/snapshot-format.js";
import { resolveOptions } from "./options.js";
import { withOwnAddress } from "./own-address.js";

vi.mock("node:os", async (original) => ({ ...(await original()), networkInterfaces: vi.fn() }));

function setIps(...ips) {
  networkInterfaces.mockReturnValue({ eth0: ips.map((address) => ({ address })) });
}

/** Detects the address with a name server that knows no name. */
function resolve(options, warn = vi.fn()) {
  const logger = { debug() {}, info() {}, warn, error() {} };
  const given = {
    address: "0.0.0.0:7946",
    cluster: "shop",
    lookup: async () => [],
    logger,
    ...options,
  };
  return withOwnAddress(resolveOptions(given), true);
}

const detect = async (...setup) => (await resolve(...setup)).advertiseAddress;

test.each([
  ["a seed's name", ["127.0.0.1:7946", "host-2:7946"]],
  ["a seed source", [() => Promise.reject(new Error("no network"))]],
])(
  "a machine without a network waits for an address if %s cannot be looked up",
  async (_, seeds) => {
    setIps();
    const onWaiting = () => setImmediate(setIps, "10.0.0.5");
    expect(await detect({ seeds }, onWaiting)).toBe("10.0.0.5:0");
  },
);

test("a machine that gets no network starts on loopback after the wait, with a warning", async () => {
  setIps();
  const warn = vi.fn();
  expect(await detect({ seeds: ["host-2:7946"], aloneAfterMs: 1 }, warn)).toBe("127.0.0.1:0");
  expect(warn).toHaveBeenLastCalledWith({}, expect.stringContaining("advertises 127.0.0.1"));
});

test("the wait for a network counts towards aloneAfterMs", async () => {
  setIps();
  expect(await resolve({ seeds: ["host-2:7946"], aloneAfterMs: 1 })).toMatchObject({
    aloneAfterMs: 0,
  });
});

test("a peer with a data directory waits only briefly for a network, and then advertises its last address", async () => {
  const dataDir = testFolder();
  const snapshot = { generation: 1, version: 1, savedAt: 1, members: [] };
  const text = writeSnapshot(snapshot, { cluster: "shop", address: "10.0.0.5:7946" }, 100_000);
  writeFileSync(join(dataDir, "snapshot.json"), text);
  setIps();
  const seeds = ["host-2:7946"];
  expect(await detect({ seeds, dataDir, aloneAfterMs: 0 })).toBe("10.0.0.5:0");
  const warn = vi.fn(() => setIps("10.0.0.6"));
  expect(await detect({ seeds, dataDir }, warn)).toBe("10.0.0.6:0");
  expect(warn).toHaveBeenCalledWith({}, expect.stringContaining("up to 5000 ms"));
});

test("a machine without a network stops waiting once its seed source answers", async () => {
  setIps();
  const source = vi.fn(async () => ["127.0.0.1:7947"]).mockRejectedValueOnce(new Error("starting"));
  const warn = vi.fn();
  expect(await detect({ seeds: [source], aloneAfterMs: 2_000 }, warn)).toBe("127.0.0.1:0");
  expect(warn).toHaveBeenLastCalledWith({}, expect.stringContaining("the start waits"));
});

test("a start with an AbortSignal does not wait for the network, because the signal may time out", async () => {
  setIps();
  const signal = AbortSignal.timeout(100);
  expect(await detect({ seeds: ["host-2:7946"], signal })).toBe("127.0.0.1:0");
});

test.each([[[]], [["127.0.0.1:7946"]]])(
  "a machine without a network does not wait if its seeds are %j",
  async (seeds) => {
    setIps();
    const warn = vi.fn();
    expect(await detect({ seeds }, warn)).toBe("127.0.0.1:0");
    expect(warn).not.toHaveBeenCalled();
  },
);

test.each([[["203.0.113.5"]], [["10.0.0.5", "172.17.0.1"]]])(
  "a machine with the addresses %j advertises loopback for a loopback seed, but not if the seed is a host name",
  async (ips) => {
    setIps(...ips);
    expect(await detect({ seeds: ["127.0.0.1:7946"] })).toBe("127.0.0.1:0");
    const ownName = { seeds: ["host-1:7946"], lookup: async () => ["127.0.0.1"] };
    await expect(detect(ownName)).rejects.toThrow("advertiseAddress is needed");
  },
);
