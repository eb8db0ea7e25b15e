// The reachability matrix of a small cluster, as an HTML table: a row for each member that sends probes, and a column
// for each member that is probed.

import type { MemberView } from "../../model/members/member-view.js";
import { type ReachState, reachMap, reachState } from "../../model/members/reach.js";
import { REACH_WORDS, reachText, reachTime } from "../../model/members/reach-text.js";
import { hrefTo } from "../../model/route.js";
import { MemberName } from "../../parts/members/member-name.js";

const SIGNS: Readonly<Record<ReachState, string>> = {
  ok: "",
  "one-way": "!",
  cut: "×",
  none: "",
  silent: "?",
};

export function ReachTable({ members }: { readonly members: readonly MemberView[] }) {
  const sorted = [...members].sort((a, b) => (a.title < b.title ? -1 : 1));
  return (
    <section class="matrix-box" aria-label="Matrix of who reaches whom">
      <table class="matrix">
        <thead>
          <tr>
            <th scope="col">
              <span class="muted">from ↓ to →</span>
            </th>
            {sorted.map(({ address, title }) => (
              <th key={address} scope="col">
                <span class="matrix-title">
                  <MemberName title={title} />
                </span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.map((from) => (
            <tr key={from.address}>
              <th scope="row">
                <a href={hrefTo({ type: "member", address: from.address })}>
                  <MemberName title={from.title} />
                </a>
              </th>
              {sorted.map((to) => (
                <MatrixCell key={to.address} from={from} to={to} />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface CellProps {
  readonly from: MemberView;
  readonly to: MemberView;
}

function MatrixCell({ from, to }: CellProps) {
  if (from.address === to.address)
    return (
      <td class="is-same">
        <span class="visually-hidden">itself</span>
      </td>
    );
  const map = reachMap.value;
  const state = reachState(map, from.address, to.address);
  const time = reachTime(map, from.address, to.address);
  return (
    <td data-state={state} title={reachText(map, from, to)}>
      <span class={`cell is-${state}`} aria-hidden="true">
        {time === "" ? SIGNS[state] : time.replace(" ms", "")}
      </span>
      <span class="visually-hidden">{REACH_WORDS[state]}</span>
    </td>
  );
}
