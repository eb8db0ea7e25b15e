import { expect, test } from "vitest";
import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { DirectMembers } from "./direct-members.js";

test.each([
  ["one member goes", 11, OWN_CAPABILITIES, 11],
  ["the cluster becomes a full mesh", 3, OWN_CAPABILITIES, 0],
  ["the cluster becomes large", 40, OWN_CAPABILITIES, 0],
  ["the members roll back", 12, 0, 0],
])("direct links that are not needed are released when %s", (_, count, capabilities, keptCount) => {
  const wanted: string[] = [];
  const links = {
    want: (address) => wanted.push(address),
    release: (address) => wanted.splice(wanted.indexOf(address), 1),
  };
  const membersOf = (length, member) =>
    new Map(Array.from({ length }, (_, index) => [`member-${index}`, member]));
  let members = membersOf(12, { capabilities: OWN_CAPABILITIES });
  const membership = { liveMembers: () => members, generation: () => 1 };
  const direct = new DirectMembers({ membership, links, limits: DEFAULT_LIMITS });
  direct.onMembersChanged(0);
  expect(wanted).toEqual([...members.keys()]);
  members = membersOf(count, { capabilities });
  direct.onMembersChanged(0);
  expect(wanted).toEqual([...members.keys()].slice(0, keptCount));
});

test("a member dials older members immediately, but waits a while for younger members to dial first", () => {
  const wanted: string[] = [];
  const members = new Map(
    Array.from({ length: 12 }, (_, generation) => [
      `${generation}`,
      { generation, capabilities: OWN_CAPABILITIES },
    ]),
  );
  const direct = new DirectMembers({
    membership: { liveMembers: () => members, generation: () => 2 },
    links: { want: (address) => wanted.push(address) },
    limits: DEFAULT_LIMITS,
  });
  direct.onMembersChanged(0);
  expect(wanted).toEqual(["0", "1", "2"]);
  members.delete("11");
  direct.onMembersChanged(1);
  direct.onTimeout(direct.nextAtMs);
  expect([wanted, direct.nextAtMs]).toEqual([[...members.keys()], Infinity]);
});
