import { X509Certificate } from "node:crypto";
import { expect, test, vi } from "vitest";
import { TestAuthority } from "../../../test/support/certificates.js";
import { identityFault } from "./server-identity.js";

// Behaves as Node.js 26.3.1 does for IPv6 addresses.
vi.mock("node:tls", () => ({ checkServerIdentity: () => new Error("not in the certificate") }));

test("a server's IPv6 address matches its certificate even if Node.js does not find it there", async () => {
  const authority = await TestAuthority.make();
  const { cert } = await authority.issue({ hosts: ["fd00::1"] });
  const certificate = new X509Certificate(cert).toLegacyObject();
  expect(identityFault("fd00::1", certificate)).toBeUndefined();
  expect(identityFault("fd00::2", certificate)).toBeInstanceOf(Error);
});
