// What each store survives, in the words of `gossip doctor`.

import type { StoreSurvival } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { diagnosis, isOutdated } from "../../model/diagnosis.js";
import { Badge } from "../../parts/badge.js";

const TITLE = "What each store survives";

export function SurvivalCard() {
  const survivals = diagnosis.value?.setup?.survivals ?? [];
  if (survivals.length === 0) return null;
  return (
    <section class="card findings" aria-label={TITLE}>
      <h2>{isOutdated.value ? "What each store survived before the members changed" : TITLE}</h2>
      <ul>
        {survivals.map((survival) => (
          <li key={survival.store}>
            <Badge {...badgeOf(survival)} />
            <p>{survival.text}</p>
          </li>
        ))}
      </ul>
    </section>
  );
}

function badgeOf({ oneCrash, stopOfAll }: StoreSurvival): { type: string; label: string } {
  if (oneCrash && stopOfAll) return { type: "live", label: "safe" };
  if (oneCrash || stopOfAll) return { type: "suspected", label: "partly" };
  return { type: "failed", label: "at risk" };
}
