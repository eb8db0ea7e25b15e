// Tests how a one-off peer starts beside a replica whose options it shares.

import { optionsFromEnv, Peer } from "gossip";
import { expect, test } from "vitest";
import { besideReplica } from "../../src/peer/one-off-start.js";
import { resolveOptions } from "../../src/peer/options/options.js";
import { TestAuthority } from "../support/certificates.js";
import { testFolder } from "../support/folder.js";
import { errorOf, startPeer } from "../support/peers.js";

test("the errors for a taken port and a taken folder name GOSSIP_ONE_OFF, with which a script joins the replica", async () => {
  const dataDir = testFolder();
  const { address } = await startPeer({ dataDir });
  for (const options of [{ address }, { address, dataDir }]) {
    const { message } = await errorOf(Peer.start(options));
    expect(message.match(/\w+=\w+/g)).toEqual(["GOSSIP_ONE_OFF=true"]);
  }
  const variables = { GOSSIP_LISTEN: address, GOSSIP_ADVERTISE: address, GOSSIP_DATA_DIR: dataDir };
  const script = await startPeer(optionsFromEnv({ ...variables, GOSSIP_ONE_OFF: "true" }));
  expect([...script.members().keys()]).toEqual([script.address, address]);
});

test("in development, a one-off peer finds the processes of its project", async () => {
  const options = { dev: true, dataDir: testFolder() };
  const { address } = await startPeer(options);
  expect((await startPeer({ ...options, oneOff: true })).members().has(address)).toBe(true);
});

test.each([
  [undefined, "127.0.0.1:7946"],
  [["fdaa::/16", "127.0.0.0/8"], "127.0.0.1:7946"],
  [["fdaa::/16"], "[fdaa::1]:7946"],
])(
  "with allowedAddresses %j, a one-off peer dials the local replica at %s",
  async (allowed, seed) => {
    const options = { address: "[::]:7946", advertiseAddress: "[fdaa::1]:0", oneOff: true };
    const { seeds } = await besideReplica(
      resolveOptions({ ...options, allowedAddresses: allowed }),
    );
    expect(seeds).toEqual([seed]);
  },
);

test("a one-off peer refuses a certificate that is bound to a port, and names the cure", async () => {
  const address = "127.0.0.1:1";
  const tls = await (await TestAuthority.make()).issue({ peerIds: [address] });
  await expect(Peer.start({ address, tls, oneOff: true })).rejects.toThrow("--host HOST");
});
