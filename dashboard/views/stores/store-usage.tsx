// The usage of a store by prefix, and its largest entries, as `gossip store usage` prints them.

import type { ComponentChildren } from "preact";
import { useCallback, useRef, useState } from "preact/hooks";
import type { KeyGroup, StoreUsage } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted } from "../../model/common/format.js";
import { KEYS_MEASURED_UNASKED, USAGE_ROWS } from "../../model/common/limits.js";
import { reasonOf } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { TableCard } from "../../parts/layout/table-card.js";

const TITLE = "Usage by prefix";
const APPROXIMATE =
  "There are too many prefixes to count each, so small ones may be missing or too low.";

/** One message of a measurement. Only the last has the usage. */
interface Progress {
  readonly keys: number;
  readonly usage?: StoreUsage | undefined;
}

interface UsageProps<Step extends Progress> {
  measure(limit: number, signal: AbortSignal): AsyncIterable<Step>;
  /** The number of keys to measure. `isAll` is true if no filter excludes any key of the store. */
  readonly keys: number;
  readonly isAll: boolean;
  /** Renders the prefix of a group, or the key of one of the largest entries. */
  prefixCell(result: Step, index: number): ComponentChildren;
  keyCell(result: Step, index: number): ComponentChildren;
}

export function UsageCards<Step extends Progress>(props: UsageProps<Step>) {
  const [isWanted, setWanted] = useState(props.keys <= KEYS_MEASURED_UNASKED);
  const frame = useRef<HTMLDivElement>(null);
  // The frame takes the focus, because the pressed button disappears.
  const toggle = (): void => {
    frame.current?.focus({ preventScroll: true });
    setWanted(!isWanted);
  };
  const text = `Measuring ${counted(props.keys, "key")} puts load on the holders.`;
  return (
    <div ref={frame} class="focus-frame" tabIndex={-1}>
      {isWanted ? (
        <Measurement {...props} onStop={toggle} />
      ) : (
        <Prompt text={text} button="Measure" onClick={toggle} />
      )}
    </div>
  );
}

function Measurement<Step extends Progress>({
  onStop,
  ...props
}: UsageProps<Step> & { onStop(): void }) {
  const [keysRead, setKeysRead] = useState(0);
  const measure = async (signal: AbortSignal): Promise<Step | undefined> => {
    let result: Step | undefined;
    for await (result of props.measure(USAGE_ROWS, signal)) setKeysRead(result.keys);
    return result;
  };
  const { answer, error } = useCall(useCallback(measure, []));
  if (answer?.usage) return <Tables {...props} result={answer} usage={answer.usage} />;
  if (error !== undefined)
    return <Prompt text={`Measuring failed: ${reasonOf(error)}`} button="Back" onClick={onStop} />;
  return <Prompt text={`${counted(keysRead, "key")} read …`} button="Stop" onClick={onStop} />;
}

function Prompt(props: { readonly text: string; readonly button: string; onClick(): void }) {
  return (
    <section class="card" aria-label={TITLE}>
      <h2>{TITLE}</h2>
      <div class="card-foot">
        <p class="muted">{props.text}</p>
        <button type="button" class="button" onClick={props.onClick}>
          {props.button}
        </button>
      </div>
    </section>
  );
}

interface TablesProps<Step extends Progress> extends UsageProps<Step> {
  readonly result: Step;
  readonly usage: StoreUsage;
}

function Tables<Step extends Progress>(props: TablesProps<Step>) {
  const { result, usage, isAll, prefixCell, keyCell } = props;
  const total = `${counted(usage.keys, "key")}, ${bytes(usage.bytes)} without backups.`;
  const label = (group: KeyGroup) => {
    if (group.kind === "prefix") return prefixCell(result, usage.groups.indexOf(group));
    const unprefixed = isAll ? "No prefix" : "No further prefix";
    return <span class="muted">{group.kind === "other" ? "Other prefixes" : unprefixed}</span>;
  };
  return (
    <div class="card-pair usage-cards">
      <TableCard
        title={TITLE}
        note={usage.approximate ? `${total} ${APPROXIMATE}` : total}
        empty="There are no keys."
        rows={usage.groups}
        columns={{
          Prefix: label,
          Keys: (group) => boundOf(group) + count(group.keys),
          Size: (group) => boundOf(group) + bytes(group.bytes),
          Share: (group) => `${((100 * group.bytes) / usage.bytes).toFixed(1)} %`,
        }}
      />
      <TableCard
        title="Largest entries"
        empty="There are no keys."
        rows={usage.largest}
        columns={{
          Key: (entry) => keyCell(result, usage.largest.indexOf(entry)),
          Size: (entry) => bytes(entry.bytes),
        }}
      />
    </div>
  );
}

function boundOf({ kind, approximate }: KeyGroup): string {
  if (!approximate) return "";
  return kind === "other" ? "≤ " : "≥ ";
}
