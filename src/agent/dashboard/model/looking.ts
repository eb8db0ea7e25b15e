// Asks for what costs others something only while somebody looks at it: links, reach, round trips, and
// figures.

import { signal as makeSignal } from "@preact/signals";
import { admin, asked } from "./admin-client.js";
import { takeFigures } from "./figures.js";
import {
  FIGURES_ANEW_MS,
  FIGURES_PERIOD_MS,
  LARGE_CLUSTER,
  LARGE_REACH_PERIOD_MS,
  LINKS_PERIOD_MS,
  REACH_PERIOD_MS,
  ROUND_TRIP_KEPT_MS,
  ROUND_TRIPS_AT_ONCE,
  ROUND_TRIPS_PERIOD_MS,
} from "./limits.js";
import { type AskedRoundTrips, lacksRoundTrip } from "./member-list.js";
import { self, table } from "./member-snapshot.js";
import { epochMs, lengthMs } from "./member-view.js";
import { pause } from "./pause.js";
import { reachMap, type Told, toldFrom, toldFromLinks } from "./reach.js";

const SHOWN_EVERY_MS = 200;

/** Asks who reaches whom, round after round. */
export async function lookAtReach(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await quietly(() => askForReach(signal));
    const isLarge = (table.peek()?.size ?? 0) > LARGE_CLUSTER;
    await pause(isLarge ? LARGE_REACH_PERIOD_MS : REACH_PERIOD_MS, signal);
  }
}

/**
 * One round: answers come one by one, and are shown together a few times a second. The stream is let go
 * when a member answers for the second time: a page that held it for ever would take a third of the
 * connections that a browser allows to one host.
 */
async function askForReach(signal: AbortSignal): Promise<void> {
  const fresh = new Map<string, Told>();
  const answered = new Set<string>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const show = (): void => {
    timer = undefined;
    reachMap.value = withoutUnknown(new Map([...reachMap.peek(), ...fresh]));
    fresh.clear();
  };
  for await (const { reach } of admin.watchReach({}, { signal })) {
    if (reach === undefined) continue;
    if (answered.has(reach.address)) return;
    answered.add(reach.address);
    fresh.set(reach.address, toldFrom(reach));
    if (timer === undefined) timer = setTimeout(show, SHOWN_EVERY_MS);
  }
}

/** Forgets what members told that are no longer on the list. */
function withoutUnknown<Kept>(map: ReadonlyMap<string, Kept>): ReadonlyMap<string, Kept> {
  const known = table.peek();
  return known === undefined ? map : new Map([...map].filter(([address]) => known.has(address)));
}

/** Asks for this agent's own links, again and again: they are there before all others have answered. */
export async function lookAtLinks(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await quietly(async () => {
      const own = self.peek()?.address;
      if (own === undefined || reachMap.peek().has(own)) return;
      const { links } = await admin.listLinks({}, { ...asked, signal });
      reachMap.value = new Map([...reachMap.peek(), [own, toldFromLinks(links)]]);
    });
    await pause(LINKS_PERIOD_MS, signal);
  }
}

/** The members that are shown together with the round trip to them. */
export const seenMembers = makeSignal<readonly string[]>([]);

/** What was found out of members that the agent has no link to. */
export const askedRoundTrips = makeSignal<AskedRoundTrips>(new Map());

/** When each was asked for: again only after a while, whatever came of it. */
const askedAtMs = new Map<string, number>();

/** Asks for the round trips that are lacking, a few at a time. */
export async function lookAtRoundTrips(signal: AbortSignal): Promise<void> {
  const askers = Array.from({ length: ROUND_TRIPS_AT_ONCE }, () => askForRoundTrips(signal));
  await Promise.all(askers);
}

async function askForRoundTrips(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const address = seenMembers.peek().find(isDue);
    if (address === undefined) {
      await pause(ROUND_TRIPS_PERIOD_MS, signal);
      continue;
    }
    askedAtMs.set(address, Date.now());
    await quietly(async () => {
      const { roundTrip } = await admin.measureRoundTrip({ address }, { ...asked, signal });
      const ms = lengthMs(roundTrip);
      if (ms === undefined) return;
      askedRoundTrips.value = withoutUnknown(new Map([...askedRoundTrips.peek(), [address, ms]]));
    });
    // Nobody waited for the answer.
    if (signal.aborted) askedAtMs.delete(address);
  }
}

function isDue(address: string): boolean {
  const member = table.peek()?.get(address);
  const isOld = Date.now() - (askedAtMs.get(address) ?? 0) > ROUND_TRIP_KEPT_MS;
  return member !== undefined && isOld && lacksRoundTrip(member);
}

/** Asks for the figures that the agent has kept, and then, again and again, for those that came since. */
export async function lookAtFigures(signal: AbortSignal): Promise<void> {
  let cursor = "";
  let wholeAtMs = 0;
  while (!signal.aborted) {
    await quietly(async () => {
      if (performance.now() - wholeAtMs > FIGURES_ANEW_MS) cursor = "";
      const answer = await admin.getStatsHistory({ cursor }, { ...asked, signal });
      if (cursor === "") wholeAtMs = performance.now();
      cursor = answer.cursor;
      takeFigures(
        answer.samples.map(({ at, figures }) => ({ atMs: epochMs(at) ?? Date.now(), figures })),
      );
    });
    await pause(FIGURES_PERIOD_MS, signal);
  }
}

/** A failure needs no word here: the connection shows whether the agent answers. */
async function quietly(ask: () => Promise<void>): Promise<void> {
  try {
    await ask();
  } catch {
    // Asked again after the pause.
  }
}
