import { expect, test } from "vitest";
import { CAPABILITIES } from "../../../base/core/capabilities.js";
import { BlockedMembers } from "./blocked-members.js";

test("an unanswered ping is sent again when its link closes and another remains", () => {
  const link = { linkId: 1, address: "b:1", capabilities: CAPABILITIES.storeTerms };
  const pingedLinks = [];
  const mesh = {
    links: { to: () => link, want: () => {} },
    membership: { statusOf: () => "live" },
    send: (linkId) => pingedLinks.push(linkId),
  };
  const members = new BlockedMembers({ mesh, silenceMs: 500 });
  members.watch("b:1", 0);
  link.linkId = 2;
  members.onLinkOver("b:1");
  expect(pingedLinks).toEqual([1, 2]);
});
