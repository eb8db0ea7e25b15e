// The Timeline view: the cluster's recent events, plotted on a time axis and listed in a table, newest first.

import { useComputed, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { counted, timeOfDay } from "../model/common/format.js";
import {
  HAPPENING_NAMES,
  HAPPENING_TYPES,
  type Happening,
  type HappeningType,
  happenings,
} from "../model/happening.js";
import { Badge } from "../parts/badge.js";
import { useVirtualRows } from "../parts/hooks/use-virtual-rows.js";
import { Empty, View } from "../parts/layout/view.js";
import { MemberLink } from "../parts/members/member-link.js";
import { NamedText } from "../parts/members/named-text.js";
import { isNarrow } from "../parts/narrow.js";
import { StepButton } from "../parts/pager.js";
import { SpacerBody } from "../parts/spacer-body.js";
import { EventStrip } from "./event-strip.js";

/** The height of a row in a wide window, which must match the style sheet. */
const ROW_PX = 44;
/** A narrow window shows this many events at first, and as many more at each request. */
const NARROW_ROWS = 100;

export function TimelineView() {
  const hidden = useSignal<ReadonlySet<HappeningType>>(new Set());
  const shown = useComputed(() => happenings.value.filter(({ type }) => !hidden.value.has(type)));
  const toggle = (type: HappeningType): void => {
    const next = new Set(hidden.value);
    if (!next.delete(type)) next.add(type);
    hidden.value = next;
  };
  return (
    <View
      title="Timeline"
      fills={!isNarrow.value}
      about="Joins, updates, suspicions, failures, moves of stores and lost state."
    >
      <TypeFilter hidden={hidden.value} onToggle={toggle} />
      {isNarrow.value ? (
        <NarrowList shown={shown.value} />
      ) : (
        <>
          <EventStrip shown={shown.value} />
          <WideList shown={shown.value} />
        </>
      )}
    </View>
  );
}

interface TypeFilterProps {
  readonly hidden: ReadonlySet<HappeningType>;
  onToggle(type: HappeningType): void;
}

function TypeFilter({ hidden, onToggle }: TypeFilterProps) {
  const counts = new Map<HappeningType, number>();
  for (const { type } of happenings.value) counts.set(type, (counts.get(type) ?? 0) + 1);
  // A narrow window has no room for the kinds that have not happened.
  const isOffered = (type: HappeningType): boolean =>
    counts.has(type) || (type !== "dropped" && !isNarrow.value);
  return (
    <fieldset class="filters" aria-label="Show events by kind">
      {HAPPENING_TYPES.filter(isOffered).map((type) => (
        <button
          key={type}
          type="button"
          class={`filter is-${type}`}
          aria-pressed={!hidden.has(type)}
          onClick={() => onToggle(type)}
        >
          <span class="badge-mark" aria-hidden="true" />
          {HAPPENING_NAMES[type]}
          <span class="filter-count">{counts.get(type) ?? 0}</span>
        </button>
      ))}
    </fieldset>
  );
}

function WideList({ shown }: { readonly shown: readonly Happening[] }) {
  const scroller = useRef<HTMLElement>(null);
  const { items, abovePx, belowPx } = useVirtualRows(scroller, shown.length, ROW_PX);
  return (
    <section class="table-box" ref={scroller} aria-label="Table of events">
      <EventTable shown={shown}>
        <SpacerBody px={abovePx} />
        <EventRows shown={shown} start={items[0]?.index ?? 0} count={items.length} />
        <SpacerBody px={belowPx} />
      </EventTable>
    </section>
  );
}

/** Each row is as tall as its text, and the page scrolls. */
function NarrowList({ shown }: { readonly shown: readonly Happening[] }) {
  const count = useSignal(NARROW_ROWS);
  const showOlder = (): void => {
    count.value += NARROW_ROWS;
  };
  return (
    <section class="card" aria-label="Table of events">
      <EventTable shown={shown}>
        <EventRows shown={shown} start={0} count={count.value} />
      </EventTable>
      {shown.length > NARROW_ROWS && (
        <StepButton isPossible={count.value < shown.length} onStep={showOlder}>
          Older events
        </StepButton>
      )}
    </section>
  );
}

interface EventTableProps {
  readonly shown: readonly Happening[];
  readonly children: ComponentChildren;
}

function EventTable({ shown, children }: EventTableProps) {
  return (
    <>
      <table class="events" aria-rowcount={shown.length + 1}>
        <caption class="visually-hidden">{counted(shown.length, "event")}, newest first</caption>
        <thead>
          <tr aria-rowindex={1}>
            <th scope="col">Time</th>
            <th scope="col">Event</th>
            <th scope="col">Member</th>
            <th scope="col" class="column-reason">
              Why
            </th>
          </tr>
        </thead>
        {children}
      </table>
      {shown.length === 0 ? <Empty>Nothing has happened that this agent remembers.</Empty> : null}
    </>
  );
}

interface EventRowsProps {
  readonly shown: readonly Happening[];
  readonly start: number;
  readonly count: number;
}

function EventRows({ shown, start, count }: EventRowsProps) {
  return (
    <tbody>
      {shown.slice(start, start + count).map((event, index) => (
        <EventRow key={event.id} event={event} index={start + index} />
      ))}
    </tbody>
  );
}

interface EventRowProps {
  readonly event: Happening;
  readonly index: number;
}

function EventRow({ event, index }: EventRowProps) {
  // The description of a "moved" event is long and already names the members involved, so it also takes up the member
  // column.
  const isMove = event.type === "moved";
  return (
    <tr aria-rowindex={index + 2} data-type={event.type}>
      <td class="number">
        <time>{timeOfDay(event.atMs)}</time>
      </td>
      <td>
        <Badge type={event.type} label={event.label} />
      </td>
      <td class="column-member" hidden={isMove}>
        {event.address === "" ? null : <MemberLink address={event.address} />}
      </td>
      <td class="column-reason muted" colSpan={isMove ? 2 : 1} title={event.reason}>
        <NamedText text={event.reason} />
      </td>
    </tr>
  );
}
