// Tests that text filters select the same members as their equivalent functions, and that syntax errors report their
// position.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { memberDetail } from "../../test/support/member-detail.js";
import { GossipError } from "../base/core/errors.js";
import { type FilteredMember, predicateOf } from "./member-filter.js";

const API = memberDetail({
  address: "10.0.0.1:7946",
  info: { name: "api-1", metadata: { role: "api", zone: "a", load: "7", "odd key": "x" } },
  version: 12,
  roundTripMs: 3,
});
const WORKER = memberDetail({
  address: "10.0.0.2:7946",
  info: { name: "worker 2", metadata: { role: "worker", zone: "b", version: "1.2.0" } },
  phase: "cordoned",
  health: "not-serving",
  roundTripMs: undefined,
});
const MEMBERS = [API, WORKER, memberDetail({ address: "10.0.0.3:7946", status: "failed" })];

function picked(where: string): string[] {
  return MEMBERS.filter(predicateOf(where)).map(
    ({ address }) => address.split(":")[0]?.at(-1) ?? "",
  );
}

describe("a member filter given as text", () => {
  test.each([
    ["", ["1", "2", "3"]],
    ["role=api", ["1"]],
    ["role != api", ["2", "3"]],
    ["role=api,zone=a", ["1"]],
    ["role=api and zone=b", []],
    ["role=api or zone=b", ["1", "2"]],
    ["zone in (a, b) and not cordoned", ["1"]],
    ["not (role=api or role=worker)", ["3"]],
    ["not not live", ["1", "2"]],
    ["failed", ["3"]],
    ["phase=ready and health=serving and live", ["1"]],
    ["suspected or status in (suspected)", []],
    ["rtt = 3000us", ["1"]],
    ["rtt < 5ms", ["1"]],
    ["rtt >= 0.003s", ["1"]],
    ["load > 6 and load <= 7", ["1"]],
    ["info.metadata.role=api,live", ["1"]],
    ["version >= 1.2.0 and version < 1.10", ["2"]],
    ['role="a*"', []],
    ["role==api", ["1"]],
    ["version=1.2.0", ["2"]],
    ["version=12", ["1"]],
    ['name="worker 2"', ["2"]],
    ["name='worker 2'", ["2"]],
    ['metadata.role=api and address="10.0.0.1:7946"', ["1"]],
    ["zone", ["1", "2"]],
    ["toString", []],
    ['"odd key" = x', ["1"]],
  ])("the text filter '%s' selects exactly the expected members", (where, expected) => {
    expect(picked(where)).toEqual(expected);
  });

  test.each([
    ["role=", "a value is missing at character 6"],
    ["role=api and", "a field is missing at character 13"],
    ["(role=api", '")" is missing at character 10'],
    ["role=api)", '")" is not expected at character 9'],
    ["zone in a", '"(" is missing at character 9'],
    ["role=api,worker", "several values go into in (…)"],
    ["role:api", 'compared by "="'],
    ["role=a*", "no wildcards"],
    ["load < much", "is not a number"],
    ["health=failing", "health is one of serving, not-serving"],
    ["a ! b", "the rest cannot be parsed at character 2"],
    ['name="x', "the rest cannot be parsed at character 6"],
  ])("the member filter %s is a syntax error", (where, message) => {
    expect(() => predicateOf(where)).toThrow(message);
  });

  test("any text used as a member filter is either parsed or refused with a GossipError", async () => {
    const words = fc.constantFrom(
      "role",
      "=",
      "(",
      ")",
      "and",
      "or",
      "not",
      "in",
      ",",
      "<",
      "'",
      "a",
    );
    const texts = fc.oneof(
      fc.string(),
      fc.array(words, { maxLength: 40 }).map((all) => all.join(" ")),
    );
    await fc.assert(
      fc.property(texts, (text) => {
        try {
          expect(typeof predicateOf(text)(API)).toBe("boolean");
        } catch (error) {
          expect(error).toBeInstanceOf(GossipError);
        }
      }),
    );
  });

  test("a member filter given as text selects the same members as the equivalent function", async () => {
    interface Written {
      readonly text: string;
      readonly isPicked: (member: FilteredMember) => boolean;
    }
    const leaf = fc
      .tuple(fc.constantFrom("role", "zone"), fc.constantFrom("api", "worker", "a", "b"))
      .map(
        ([key, value]): Written => ({
          text: `${key}=${value}`,
          isPicked: ({ info }) => info.metadata?.[key] === value,
        }),
      );
    const { written } = fc.letrec<{ written: Written }>((tie) => ({
      written: fc.oneof(
        { maxDepth: 4 },
        leaf,
        tie("written").map(({ text, isPicked }) => ({
          text: `not (${text})`,
          isPicked: (member: FilteredMember) => !isPicked(member),
        })),
        fc.tuple(tie("written"), tie("written"), fc.boolean()).map(([a, b, isAnd]) => ({
          text: `(${a.text}) ${isAnd ? "and" : "or"} (${b.text})`,
          isPicked: (member: FilteredMember) =>
            isAnd
              ? a.isPicked(member) && b.isPicked(member)
              : a.isPicked(member) || b.isPicked(member),
        })),
      ),
    }));
    await fc.assert(
      fc.property(written, ({ text, isPicked }) => {
        expect(MEMBERS.map(predicateOf(text))).toEqual(MEMBERS.map(isPicked));
      }),
    );
  });
});

test("a member filter function receives a metadata object even for a member without metadata", () => {
  const bare = memberDetail({ address: "10.0.0.4:7946", info: { name: "bare" } });
  expect([API, bare].map(predicateOf(({ info }) => info.metadata["role"] !== "api"))).toEqual([
    false,
    true,
  ]);
});
