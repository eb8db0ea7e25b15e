// The usage of a store by prefix, and its largest entries, as `gossip store usage` prints them.

import { useCallback, useState } from "preact/hooks";
import type { KeyGroup, StoreUsage } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted } from "../../model/common/format.js";
import { USAGE_ROWS } from "../../model/common/limits.js";
import { admin, reasonOf } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { KeyButton } from "../../parts/key-button.js";
import { TableCard } from "../../parts/layout/table-card.js";

const TITLE = "Usage by prefix";
const APPROXIMATE =
  "There are too many prefixes to count each, so small ones may be missing or too low.";

interface UsageProps {
  readonly store: string;
  readonly prefix: string;
  /**
   * Whether the usage is measured as soon as the component is mounted, without waiting for the user to click Measure.
   */
  readonly startsAtOnce: boolean;
  onPrefix(prefix: string): void;
  onKey(key: string): void;
}

export function UsageCards(props: UsageProps) {
  const [isWanted, setWanted] = useState(props.startsAtOnce);
  if (isWanted) return <Measurement {...props} onStop={() => setWanted(false)} />;
  const text =
    "Measuring reads every value. The store counts those reads as hits, and as recent use.";
  return <Prompt text={text} button="Measure" onClick={() => setWanted(true)} />;
}

function Measurement({ onStop, ...props }: UsageProps & { onStop(): void }) {
  const { store, prefix } = props;
  const [keysRead, setKeysRead] = useState(0);
  const measure = async (signal: AbortSignal): Promise<StoreUsage | undefined> => {
    let result: StoreUsage | undefined;
    const request = { store, prefix, limit: USAGE_ROWS };
    for await (const { keys, usage } of admin.measureStoreUsage(request, { signal })) {
      setKeysRead(keys);
      result = usage;
    }
    return result;
  };
  const { answer, error } = useCall(useCallback(measure, [store, prefix]));
  if (answer !== undefined) return <Tables {...props} usage={answer} />;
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

function Tables({ usage, prefix, onPrefix, onKey }: UsageProps & { readonly usage: StoreUsage }) {
  const total = `${counted(usage.keys, "key")}, ${bytes(usage.bytes)} without backups.`;
  const label = (group: KeyGroup) => {
    if (group.kind === "prefix") return <KeyButton text={group.prefix} onChoose={onPrefix} />;
    const unprefixed = prefix === "" ? "No prefix" : "No further prefix";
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
          Key: ({ key }) => <KeyButton text={key} onChoose={onKey} />,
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
