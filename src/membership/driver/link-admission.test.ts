// Which peers may link, given what is known about them.

import { expect, test } from "vitest";
import { linkRefusal } from "./link-admission.js";

const admission = { isSecure: false, allow: undefined };

test.each([
  ["127.0.0.1:7946", "10.0.0.7"],
  ["localhost:7946", "10.0.0.7"],
  ["[::1]:7946", "2001:db8::7"],
])("the address %s is refused from another machine, such as %s", (address, remoteIp) => {
  expect(linkRefusal(admission, { remoteIp }, address)).toMatchObject({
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
])("the address %s is accepted from %s", (address, remoteIp) => {
  expect(linkRefusal(admission, { remoteIp }, address)).toBeUndefined();
});
