// Which peers may link, by what is known of them.

import { expect, test } from "vitest";
import { LinkAdmission } from "./link-admission.js";

const admission = new LinkAdmission({ isSecure: false, allow: undefined });

test.each([
  ["127.0.0.1:7946", "10.0.0.7"],
  ["localhost:7946", "10.0.0.7"],
  ["[::1]:7946", "2001:db8::7"],
])("%s cannot be said by another machine, such as %s", (address, remoteIp) => {
  expect(admission.refusal({ remoteIp }, address)).toMatchObject({
    reason: "not-allowed",
    text: expect.stringContaining(
      `give the peer at ${remoteIp} an address by which others reach it`,
    ),
  });
});

test.each([
  ["127.0.0.1:7946", "127.0.0.1"],
  ["127.0.0.1:7946", undefined],
  ["10.0.0.7:7946", "10.0.0.7"],
  ["name:7946", "10.0.0.7"],
])("%s can be said from %s", (address, remoteIp) => {
  expect(admission.refusal({ remoteIp }, address)).toBeUndefined();
});
