// How full a store or one of its holders is, as a bar and a number.

import { UNKNOWN } from "../model/common/format.js";

/** The fill level at which `gossip doctor` starts to warn. */
const NEARLY_FULL_PERCENT = 80;

interface FullnessProps {
  readonly fullness: number | undefined;
  /** Whether the store evicts keys. Such a store is expected to be full, so no warning colour is shown. */
  readonly isEvicting: boolean;
}

export function Fullness({ fullness, isEvicting }: FullnessProps) {
  if (fullness === undefined) return <>{UNKNOWN}</>;
  const percent = Math.floor(100 * fullness);
  const alarm = percent < 100 ? "warned" : "failed";
  const tone = isEvicting || percent < NEARLY_FULL_PERCENT ? "live" : alarm;
  return (
    <span class={`fullness is-${tone}`}>
      <span class="fullness-bar" style={{ "--filled": `${percent}%` }} aria-hidden="true" />
      {percent} %
    </span>
  );
}
