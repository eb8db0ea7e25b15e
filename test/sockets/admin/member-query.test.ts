// Checks that a member list that is too long for one response is returned completely across several pages.

import { create } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { inParts } from "../../../src/agent/admin/cluster/member-parts.js";
import { pickedBy } from "../../../src/agent/admin/cluster/member-query.js";
import { ListMembersRequestSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { memberDetail } from "../../support/member-detail.js";

const SELF = "10.0.0.50:7946";

function listOf(sizes: readonly number[]) {
  const others = sizes.map((size, index) => {
    const address = `10.0.0.${100 + index}:7946`;
    return memberDetail({ address, info: { name: "", metadata: { blob: "é".repeat(size) } } });
  });
  return [memberDetail({ address: SELF, isSelf: true }), ...others];
}

test("paging a member list returns each member exactly once, and no page exceeds the size limit", async () => {
  const sizes = fc.array(fc.nat(900), { maxLength: 30 });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 2_000, max: 9_000 }), (given, maxBytes) => {
      const all = listOf(given);
      const seen: string[] = [];
      for (let after = ""; ;) {
        const wanted = pickedBy(create(ListMembersRequestSchema, { after }), all);
        const [part = []] = inParts(wanted, maxBytes);
        const bytes = part.reduce((sum, { info }) => {
          return sum + Buffer.byteLength(String(info.metadata?.["blob"] ?? ""));
        }, 0);
        expect(bytes).toBeLessThanOrEqual(maxBytes);
        seen.push(...part.map(({ address }) => address));
        if (part.length === wanted.length) break;
        after = part.at(-1)?.address ?? "";
      }
      expect(seen).toEqual(all.map(({ address }) => address));
    }),
  );
});
