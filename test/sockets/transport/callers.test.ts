// Tests how a peer identifies a caller when it divides its resources among callers: by the caller's certificate if it
// has one, and otherwise by its IP address.

import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { type TlsMaterial, TransportTls } from "../../../src/transport/tls/transport-tls.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { closedAtEnd } from "./calling.js";
import { hostLinks, TestLink } from "./linking.js";

function transportWith(material: TlsMaterial | undefined): GrpcTransport {
  const tls = material && new TransportTls(material);
  return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS, { tls }));
}

/**
 * Starts a listener that uses the certificate `host`, and opens one link to the listener with each certificate in
 * `callers`. Returns the identity that the listener assigns to each caller.
 */
async function callersOf(
  host: TlsMaterial | undefined,
  callers: readonly (TlsMaterial | undefined)[],
): Promise<(string | undefined)[]> {
  const { address, links } = await hostLinks(transportWith(host));
  for (const [index, material] of callers.entries()) {
    TestLink.open(transportWith(material), { address }).send("hello");
    await eventually(() => expect(links).toHaveLength(index + 1));
  }
  return links.map(({ link }) => link.caller);
}

test("the transport counts connections as one caller if their certificates have the same peer ID, even after a certificate is renewed", async () => {
  const authority = await TestAuthority.make();
  const one = { peerIds: ["127.0.0.1:1"] };
  const [first, renewed] = [await authority.issue(one), await authority.issue(one)];
  const other = await authority.issue({ peerIds: ["127.0.0.1:2"] });
  const [a, b, c, d] = await callersOf(await authority.issue(), [first, first, renewed, other]);
  expect(a).toBe("127.0.0.1:1");
  expect([b, c]).toEqual([a, a]);
  expect(d).toBe("127.0.0.1:2");
});

test("without certificates, the transport counts all connections from one IP address as one caller", async () => {
  expect(await callersOf(undefined, [undefined, undefined])).toEqual(["127.0.0.1", "127.0.0.1"]);
});
