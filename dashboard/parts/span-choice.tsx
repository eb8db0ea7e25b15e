// The buttons that select the time span that a view shows.

import type { Signal } from "@preact/signals";

const MINUTE_MS = 60_000;
const SPANS_MIN = [5, 15, 60] as const;

/** A selectable time span, in minutes. */
export type SpanMin = (typeof SPANS_MIN)[number];

/** Converts a time span from minutes to milliseconds. */
export function spanMsOf(spanMin: SpanMin): number {
  return spanMin * MINUTE_MS;
}

interface SpanChoiceProps {
  readonly label: string;
  readonly spanMin: Signal<SpanMin>;
}

export function SpanChoice({ label, spanMin }: SpanChoiceProps) {
  return (
    <fieldset class="span-choice" aria-label={label}>
      {SPANS_MIN.map((minutes) => (
        <button
          key={minutes}
          type="button"
          class="button is-quiet"
          aria-pressed={spanMin.value === minutes}
          onClick={() => {
            spanMin.value = minutes;
          }}
        >
          {minutes} min
        </button>
      ))}
    </fieldset>
  );
}
