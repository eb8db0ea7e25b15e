// Shows how a sample of keys is distributed over the members: a grid with one cell per key, and a table with each
// member's share.

import type { CallOptions } from "@connectrpc/connect";
import { count, counted } from "../../model/common/format.js";
import { admin } from "../../model/connection/admin-client.js";
import { table } from "../../model/members/member-snapshot.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { Empty } from "../../parts/layout/view.js";
import { MemberLink } from "../../parts/members/member-link.js";

const MAP_COLUMNS = 64;
/**
 * The hue difference between consecutive members, in degrees. The golden angle keeps any number of hues well separated.
 */
const GOLDEN_ANGLE = 137.5;

interface Share {
  readonly address: string;
  readonly colour: string;
  /** The indexes of the sample keys that this member owns. */
  readonly keys: number[];
}

export function KeySpread() {
  const { answer, placeholder } = usePolled(readSpread);
  if (answer === undefined) return <Empty>{placeholder}</Empty>;
  const { owners, epoch } = answer;
  if (owners.length === 0)
    return (
      <Empty>Nobody owns keys: too few members take work, or this agent is still joining.</Empty>
    );
  const shares = sharesOf(owners);
  const summary = `${count(owners.length)} sample keys over ${counted(shares.length, "member")}`;
  return (
    <div class="card-pair">
      <section class="card">
        <h2>How keys spread</h2>
        <svg
          class="key-map"
          role="img"
          aria-label={summary}
          viewBox={`0 0 ${MAP_COLUMNS} ${Math.ceil(owners.length / MAP_COLUMNS)}`}
        >
          {shares.map(({ address, colour, keys }) => (
            <path key={address} fill={colour} d={keys.map(cellPath).join("")}>
              <title>{table.value?.get(address)?.title ?? address}</title>
            </path>
          ))}
        </svg>
        <p class="muted small">
          {summary}. Each cell is a key in the colour of its owner. Epoch <code>{epoch}</code>.
        </p>
      </section>
      <TableCard
        title="Shares of the sample"
        empty=""
        rows={shares}
        columns={{
          Member: ({ address, colour }) => (
            <>
              <span class="swatch" style={{ background: colour }} />
              <MemberLink address={address} />
            </>
          ),
          Keys: ({ keys }) => count(keys.length),
          Share: ({ keys }) => `${((100 * keys.length) / owners.length).toFixed(1)} %`,
        }}
      />
    </div>
  );
}

function readSpread(options: CallOptions) {
  return admin.getKeySpread({}, options);
}

/**
 * Groups the sample keys by owner, largest share first. Colours are assigned from the list of all members, not only the
 * owners, so that cordoning a member recolours only the keys that move.
 */
function sharesOf(owners: readonly string[]): Share[] {
  const addresses = new Set([...(table.value?.keys() ?? []), ...owners]);
  const shares = new Map<string, Share>();
  for (const address of addresses) {
    const colour = `hsl(${175 + shares.size * GOLDEN_ANGLE} 50% ${38 + 13 * (shares.size % 3)}%)`;
    shares.set(address, { address, colour, keys: [] });
  }
  for (const [index, address] of owners.entries()) shares.get(address)?.keys.push(index);
  return [...shares.values()]
    .filter(({ keys }) => keys.length > 0)
    .sort((a, b) => b.keys.length - a.keys.length);
}

function cellPath(index: number): string {
  return `M${index % MAP_COLUMNS} ${Math.floor(index / MAP_COLUMNS)}h.85v.85h-.85z`;
}
