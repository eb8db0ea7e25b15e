import { expect, test } from "vitest";
import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { DirectMembers } from "./direct-members.js";

test.each([
  ["one member leaves", 11, OWN_CAPABILITIES, 11],
  ["the cluster shrinks to the size of a full mesh", 3, OWN_CAPABILITIES, 0],
  ["the cluster grows too large for direct links", 40, OWN_CAPABILITIES, 0],
  ["the members are downgraded to a release without direct links", 12, 0, 0],
])(
  "the registry releases the direct links that it does not need when %s",
  (_, count, capabilities, keptCount) => {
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
  },
);

test("the registry dials older members immediately, but waits before it dials younger members, so that they can dial first", () => {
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
