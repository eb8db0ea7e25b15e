import { expect, test } from "vitest";
import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { DirectMembers } from "./direct-members.js";

test.each([
  ["one member goes", 11, OWN_CAPABILITIES, 11],
  ["the cluster becomes a full mesh", 3, OWN_CAPABILITIES, 0],
  ["the cluster becomes large", 40, OWN_CAPABILITIES, 0],
  ["the members roll back", 12, 0, 0],
])("needless direct links are released when %s", (_, count, capabilities, keptCount) => {
  const wanted: string[] = [];
  const links = {
    want: (address) => wanted.push(address),
    release: (address) => wanted.splice(wanted.indexOf(address), 1),
  };
  const membersOf = (length, member) =>
    new Map(Array.from({ length }, (_, index) => [`member-${index}`, member]));
  let members = membersOf(12, { capabilities: OWN_CAPABILITIES });
  const membership = { liveMembers: () => members };
  const direct = new DirectMembers({ membership, links, limits: DEFAULT_LIMITS });
  direct.onMembersChanged(0);
  expect(wanted).toEqual([...members.keys()]);
  members = membersOf(count, { capabilities });
  direct.onMembersChanged(0);
  expect(wanted).toEqual([...members.keys()].slice(0, keptCount));
});
