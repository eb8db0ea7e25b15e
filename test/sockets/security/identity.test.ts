// Checks that the address that a peer claims is verified against its certificate, so that a valid certificate does not
// allow impersonating another peer.

import type { Peer } from "gossip";
import { describe, expect, onTestFinished, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { RejectionCounter } from "../../../src/base/core/rejection.js";
import { LINK_METHOD, NativeCodec } from "../../../src/membership/codec/native-dialect.js";
import type { Frame } from "../../../src/membership/core/links/frames.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { type TlsMaterial, TransportTls } from "../../../src/transport/tls/transport-tls.js";
import type { LinkEnd } from "../../../src/transport/transport.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { helloOf } from "../../support/hello.js";
import { unusedAddress } from "../../support/hosts.js";
import { errorOf, expectAllSeeAll, startPeer } from "../../support/peers.js";
import { expectWarning, startTlsPeer } from "../../support/tls-peers.js";

const authority = await TestAuthority.make();
const codec = new NativeCodec(DEFAULT_LIMITS);

describe("a caller with a valid certificate", () => {
  test("a caller with a valid TLS certificate cannot claim an address whose host the certificate does not name", async () => {
    const called = await startTlsPeer(await authority.issue());
    const wrong = await authority.issue({ hosts: ["10.9.9.9"] });
    const claim = await claimBy(wrong, called.peer.address, "127.0.0.1:7946");
    await eventually(() => expect(claim.ends).toHaveLength(1));
    expect(claim.ends).toEqual([
      {
        type: "refused",
        reason: expect.stringContaining("does not name the host of 127.0.0.1:7946"),
      },
    ]);
    expect(called.peer.stats().rejected["identity-mismatch"]).toBe(1);
    await expectWarning(called, "identity-mismatch");
    expect(called.peer.members().size).toBe(1);
  });

  test("a caller whose TLS certificate contains a peer ID can claim only that peer's address", async () => {
    const called = await startTlsPeer(await authority.issue());
    const own = await unusedAddress();
    const bound = await authority.issue({ peerIds: [own] });
    const honest = await claimBy(bound, called.peer.address, own);
    await eventually(() => expect(honest.frames).toContain("hello"));
    const liar = await claimBy(bound, called.peer.address, "127.0.0.1:7946");
    await eventually(() => expect(liar.ends).toHaveLength(1));
    expect(liar.ends).toEqual([
      { type: "refused", reason: `the certificate is of the peer ${own}, not of 127.0.0.1:7946` },
    ]);
    expect(honest.ends).toEqual([]);
  });

  test("a caller whose TLS certificate contains a peer ID cannot switch to another address on an established link", async () => {
    const called = await startTlsPeer(await authority.issue());
    const own = await unusedAddress();
    const claim = await claimBy(
      await authority.issue({ peerIds: [own] }),
      called.peer.address,
      own,
    );
    await eventually(() => expect(claim.frames).toContain("hello"));
    claim.say("127.0.0.1:7946");
    await eventually(() => expect(claim.ends).toHaveLength(1));
    expect(called.peer.stats().rejected["identity-mismatch"]).toBe(1);
  });
});

test("a dialled peer cannot claim an address other than the peer ID in its TLS certificate", async () => {
  const victim = await unusedAddress();
  const bound = await authority.issue({ peerIds: [victim] });
  const transport = new GrpcTransport(DEFAULT_LIMITS, { tls: new TransportTls(bound) });
  onTestFinished(() => transport.close());
  const told: Frame["type"][] = [];
  const port = await transport.listen({
    address: "127.0.0.1:0",
    methods: [],
    handler: () => {},
    maxMessages: 1,
    receiveTimeoutMs: 1_000,
    sendTimeoutMs: 1_000,
    links: {
      method: LINK_METHOD,
      onLink(link) {
        link.send(helloBytes("127.0.0.1:7946"));
        return {
          onFrame(bytes) {
            const frame = codec.decode(bytes, new RejectionCounter());
            if (frame !== undefined) told.push(frame.type);
          },
          onDrained: () => {},
          onEnd: () => {},
        };
      },
    },
  });
  const caller = await startTlsPeer(await authority.issue());
  const error = await errorOf(caller.peer.addSeed(`127.0.0.1:${port}`));
  expect(error.message).toContain(`the certificate is of the peer ${victim}`);
  expect(caller.peer.stats().rejected["identity-mismatch"]).toBeGreaterThan(0);
  await eventually(() => expect(told).toContain("goodbye"));
  expect(caller.peer.members().size).toBe(1);
});

test("peers whose TLS certificates contain their own peer IDs form a cluster", async () => {
  const addresses = [await unusedAddress(), await unusedAddress(), await unusedAddress()];
  const peers: Peer[] = [];
  for (const address of addresses) {
    const tls = await authority.issue({ peerIds: [address] });
    peers.push((await startTlsPeer(tls, { address, seeds: addresses.slice(0, 1) })).peer);
  }
  await eventually(() => expectAllSeeAll(peers));
});

test("a peer refuses to start with a TLS certificate that contains another peer's ID", async () => {
  const tls = await authority.issue({ peerIds: ["127.0.0.1:1"] });
  const error = await errorOf(startPeer({ tls }));
  expect(error.code).toBe("INVALID_TLS");
  expect(error.message).toContain("is of the peer 127.0.0.1:1");
});

test("a seed that is dialled by host name may have a TLS certificate that names only that host, and no IP address", async () => {
  const address = await unusedAddress();
  const advertiseAddress = address.replace("127.0.0.1", "localhost");
  const named = await authority.issue({ hosts: ["localhost"] });
  const { peer: called } = await startTlsPeer(named, { address, advertiseAddress });
  const { peer: caller } = await startTlsPeer(await authority.issue());
  await caller.addSeed(advertiseAddress);
  await eventually(() => expectAllSeeAll([called, caller]));
});

/** Opens a link to `to` with the given certificate, and claims in its hello to be the peer at `address`. */
async function claimBy(material: TlsMaterial, to: string, address: string) {
  const transport = new GrpcTransport(DEFAULT_LIMITS, { tls: new TransportTls(material) });
  onTestFinished(() => transport.close());
  const frames: Frame["type"][] = [];
  const ends: LinkEnd[] = [];
  const request = { address: to, method: LINK_METHOD, timeoutMs: 20_000 };
  const link = transport.openLink(request, {
    onFrame(bytes) {
      const frame = codec.decode(bytes, new RejectionCounter());
      if (frame !== undefined) frames.push(frame.type);
    },
    onDrained: () => {},
    onEnd: (end) => void ends.push(end),
  });
  const say = (claimed: string): void => link.send(helloBytes(claimed));
  say(address);
  return { frames, ends, say };
}

function helloBytes(address: string): Uint8Array {
  return codec.encode({ ...helloOf(address, 1), isMerging: true });
}
