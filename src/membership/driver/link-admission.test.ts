// Tests which advertised addresses are accepted, given the IP address that a peer connects from.

import { expect, test } from "vitest";
import { linkRefusal } from "./link-admission.js";

const admission = { isSecure: false, allow: undefined };

test.each([
  ["127.0.0.1:7946", "10.0.0.7"],
  ["localhost:7946", "10.0.0.7"],
  ["[::1]:7946", "2001:db8::7"],
])(
  "link admission refuses a peer that advertises the loopback address %s but connects from another machine (%s)",
  (address, remoteIp) => {
    expect(linkRefusal(admission, { remoteIp }, address)).toMatchObject({
      reason: "not-allowed",
      text: expect.stringContaining(
        `give the peer at ${remoteIp} an address by which others reach it`,
      ),
    });
  },
);

test.each([
  ["127.0.0.1:7946", "127.0.0.1"],
  ["127.0.0.1:7946", undefined],
  ["10.0.0.7:7946", "10.0.0.7"],
  ["name:7946", "10.0.0.7"],
])("link admission accepts a peer that advertises %s and connects from %s", (address, remoteIp) => {
  expect(linkRefusal(admission, { remoteIp }, address)).toBeUndefined();
});
