// Plots recent events on a strip, with one lane per event type and time from left to right. The strip is hidden from
// screen readers, because the table below it has the same data.

import { useSignal } from "@preact/signals";
import { nowMs } from "../model/common/clock.js";
import { timeOfDay } from "../model/common/format.js";
import {
  HAPPENING_NAMES,
  HAPPENING_TYPES,
  type Happening,
  type HappeningType,
} from "../model/happening.js";
import { table } from "../model/members/member-snapshot.js";
import { SpanChoice, type SpanMin, spanMsOf } from "../parts/span-choice.js";

const LANE_PX = 20;
const TICKS = 5;
/** The maximum number of events plotted on the strip. Further dots would only overlap. */
const MARKS_SHOWN = 300;

export function EventStrip({ shown }: { readonly shown: readonly Happening[] }) {
  const spanMin = useSignal<SpanMin>(5);
  const spanMs = spanMsOf(spanMin.value);
  const endMs = nowMs.value;
  const startMs = endMs - spanMs;
  const lanes: readonly HappeningType[] = HAPPENING_TYPES.filter((type) => type !== "dropped");
  const marks = shown.filter(({ atMs }) => atMs >= startMs).slice(0, MARKS_SHOWN);
  const left = (atMs: number): string => `${Math.min(100, ((atMs - startMs) / spanMs) * 100)}%`;
  return (
    <div class="strip card">
      <SpanChoice label="How far back the strip goes" spanMin={spanMin} />
      <div class="strip-lanes" aria-hidden="true" style={{ height: `${lanes.length * LANE_PX}px` }}>
        {lanes.map((type, lane) => (
          <span key={type} class="strip-lane" style={{ top: `${lane * LANE_PX}px` }}>
            <span class="strip-name">{HAPPENING_NAMES[type]}</span>
          </span>
        ))}
        <div class="strip-marks">
          {marks.map(({ id, type, atMs, address, title }) => (
            <span
              key={id}
              class={`strip-mark is-${type}`}
              title={`${timeOfDay(atMs)} ${table.value?.get(address)?.title ?? title}`}
              style={{ left: left(atMs), top: `${lanes.indexOf(type) * LANE_PX + LANE_PX / 2}px` }}
            />
          ))}
        </div>
      </div>
      <StripTicks startMs={startMs} endMs={endMs} left={left} />
    </div>
  );
}

interface TicksProps {
  readonly startMs: number;
  readonly endMs: number;
  left(atMs: number): string;
}

/** The labels of the time axis, placed at whole minutes. */
function StripTicks({ startMs, endMs, left }: TicksProps) {
  const stepMs = (endMs - startMs) / TICKS;
  const first = Math.ceil(startMs / stepMs) * stepMs;
  const times = Array.from({ length: TICKS }, (_, index) => first + index * stepMs);
  return (
    <div class="strip-ticks" aria-hidden="true">
      {times.map((atMs) => (
        <span key={atMs} style={{ left: left(atMs) }}>
          {timeOfDay(atMs).slice(0, 5)}
        </span>
      ))}
    </div>
  );
}
