// The Reach view: a list of connectivity problems, followed by the matrix of which member reaches which.

import { useComputed } from "@preact/signals";
import { counted } from "../../model/common/format.js";
import { LARGE_CLUSTER } from "../../model/common/limits.js";
import { pollReach } from "../../model/looking.js";
import { table } from "../../model/members/member-snapshot.js";
import { pairs, reachMap, type Trouble, troubles } from "../../model/members/reach.js";
import { isPresent } from "../../model/members/status.js";
import { useWhileVisible } from "../../parts/hooks/use-looking.js";
import { Icon } from "../../parts/icon.js";
import { Empty, View } from "../../parts/layout/view.js";
import { MemberLink, MemberList } from "../../parts/members/member-link.js";
import { ReachCanvas } from "./reach-canvas.js";
import { ReachTable } from "./reach-table.js";

const TROUBLES_SHOWN = 50;

export function ReachView() {
  useWhileVisible(pollReach);
  const members = useComputed(() =>
    [...(table.value?.values() ?? [])].filter(({ status }) => isPresent(status)),
  );
  const found = useComputed(() => {
    const present = new Set(members.value.map(({ address }) => address));
    return pairs(reachMap.value).filter(({ from, to }) => present.has(from) && present.has(to));
  });
  const silent = members.value.filter(
    ({ address }) => reachMap.value.get(address)?.hasAnswered === false,
  );
  const isLarge = members.value.length > LARGE_CLUSTER;
  return (
    <View title="Reach" about="Who reaches whom, from each member's recent probes.">
      <Troubles
        isAlone={members.value.length === 1}
        found={troubles(found.value)}
        known={found.value.length}
      />
      {silent.length === 0 ? null : (
        <p class="banner is-mild">
          <Icon name="alert" />
          <span>
            {counted(silent.length, "member")} did not answer when asked whom they reach:{" "}
            <MemberList addresses={silent.map(({ address }) => address)} />.
          </span>
        </p>
      )}
      <section class="card reach-card">
        <h2>Matrix</h2>
        <ReachLegend isDrawn={isLarge} />
        {isLarge ? <ReachCanvas members={members.value} /> : <ReachTable members={members.value} />}
      </section>
    </View>
  );
}

interface TroublesProps {
  readonly found: readonly Trouble[];
  readonly known: number;
  readonly isAlone: boolean;
}

function Troubles({ found, known, isAlone }: TroublesProps) {
  if (isAlone) return <Empty>There is no other member to reach.</Empty>;
  if (known === 0) return <Empty>The members are being asked …</Empty>;
  if (found.length === 0) {
    return (
      <p class="banner is-good">
        <Icon name="check" />
        <span>
          All {counted(known, "link")} work in both directions, as far as they were probed.
        </span>
      </p>
    );
  }
  return (
    <section class="card">
      <h2>What does not work as it should</h2>
      <ul class="troubles">
        {found.slice(0, TROUBLES_SHOWN).map((trouble) => (
          <li key={`${trouble.type} ${trouble.from} ${trouble.to}`} data-trouble={trouble.type}>
            <Icon name="alert" />
            <span>
              <TroubleText trouble={trouble} />
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

function TroubleText({ trouble }: { readonly trouble: Trouble }) {
  switch (trouble.type) {
    case "one-way":
      return (
        <>
          <strong>One way only:</strong> <MemberLink address={trouble.from} /> does not reach{" "}
          <MemberLink address={trouble.to} />, which reaches it.
        </>
      );
    case "cut":
      return (
        <>
          <MemberLink address={trouble.to} /> is not reached by{" "}
          <MemberList addresses={trouble.from} />.
        </>
      );
    default:
      trouble satisfies never;
      return null;
  }
}

/**
 * The legend of the reachability matrix. `isDrawn` is true if the matrix is a canvas and not a table. The canvas uses
 * stronger colours, because its cells contain no text.
 */
function ReachLegend({ isDrawn }: { readonly isDrawn: boolean }) {
  return (
    <ul class={isDrawn ? "reach-legend is-drawn" : "reach-legend"}>
      <li>
        <span class="cell is-ok" /> reaches it{isDrawn ? "" : ", in so many ms"}
      </li>
      <li>
        <span class="cell is-one-way" /> does not, though it is reached: one way only
      </li>
      <li>
        <span class="cell is-cut" /> does not
      </li>
      <li>
        <span class="cell is-none" /> has not probed it lately
      </li>
      <li>
        <span class="cell is-silent" /> did not answer when asked
      </li>
    </ul>
  );
}
