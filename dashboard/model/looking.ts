// Polls the agent for links, reachability between members, round-trip times and statistics. This data is costly for the
// cluster, so it is polled only while a view shows it.

import { signal as makeSignal } from "@preact/signals";
import {
  FIGURES_PERIOD_MS,
  FIGURES_RELOAD_MS,
  LARGE_CLUSTER,
  LARGE_REACH_PERIOD_MS,
  LINKS_PERIOD_MS,
  REACH_PERIOD_MS,
  ROUND_TRIP_KEPT_MS,
  ROUND_TRIPS_AT_ONCE,
  ROUND_TRIPS_PERIOD_MS,
} from "./common/limits.js";
import { admin, userCallOptions } from "./connection/admin-client.js";
import { pause } from "./connection/pause.js";
import { takeFigures } from "./figures/figures.js";
import { type AskedRoundTrips, lacksRoundTrip } from "./member-table/member-list.js";
import { self, table } from "./members/member-snapshot.js";
import { epochMs, lengthMs } from "./members/member-view.js";
import {
  type ProbeReport,
  probeReportFrom,
  probeReportFromLinks,
  reachMap,
} from "./members/reach.js";

const SHOWN_EVERY_MS = 200;

/** Repeatedly polls each member's report of which other members it can reach, until `signal` aborts. */
export async function pollReach(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await quietly(() => askForReach(signal));
    const isLarge = (table.peek()?.size ?? 0) > LARGE_CLUSTER;
    await pause(isLarge ? LARGE_REACH_PERIOD_MS : REACH_PERIOD_MS, signal);
  }
}

/**
 * Collects one report from each member on which other members it can reach. Reports are shown in batches, a few times a
 * second.
 *
 * A second report from the same member means that the agent has begun its next round of polling, so the stream is then
 * closed. An open stream would permanently occupy one of the few connections that a browser allows per host.
 */
async function askForReach(signal: AbortSignal): Promise<void> {
  const fresh = new Map<string, ProbeReport>();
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
    fresh.set(reach.address, probeReportFrom(reach));
    if (timer === undefined) timer = setTimeout(show, SHOWN_EVERY_MS);
  }
}

/** Drops the entries of members that are no longer listed. */
function withoutUnknown<Kept>(map: ReadonlyMap<string, Kept>): ReadonlyMap<string, Kept> {
  const known = table.peek();
  return known === undefined ? map : new Map([...map].filter(([address]) => known.has(address)));
}

/** Polls this agent's own links, which are available before the other members have reported. */
export async function pollLinks(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await quietly(async () => {
      const own = self.peek()?.address;
      if (own === undefined || reachMap.peek().has(own)) return;
      const { links } = await admin.listLinks({}, { ...userCallOptions, signal });
      reachMap.value = new Map([...reachMap.peek(), [own, probeReportFromLinks(links)]]);
    });
    await pause(LINKS_PERIOD_MS, signal);
  }
}

/** The addresses of the members whose round-trip time is currently on screen. */
export const seenMembers = makeSignal<readonly string[]>([]);

/**
 * The round-trip times that the page has asked the agent to measure, for members that had no round-trip time. They are
 * in milliseconds, keyed by address.
 */
export const askedRoundTrips = makeSignal<AskedRoundTrips>(new Map());

/** When each member was last measured. A failed attempt counts too, so that it is not retried immediately. */
const askedAtMs = new Map<string, number>();

/** Measures the missing round-trip times of the members on screen, a few members at a time. */
export async function pollRoundTrips(signal: AbortSignal): Promise<void> {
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
      const { roundTrip } = await admin.measureRoundTrip(
        { address },
        { ...userCallOptions, signal },
      );
      const ms = lengthMs(roundTrip);
      if (ms === undefined) return;
      askedRoundTrips.value = withoutUnknown(new Map([...askedRoundTrips.peek(), [address, ms]]));
    });
    // A cancelled measurement does not count as an attempt.
    if (signal.aborted) askedAtMs.delete(address);
  }
}

function isDue(address: string): boolean {
  const member = table.peek()?.get(address);
  const isOld = Date.now() - (askedAtMs.get(address) ?? 0) > ROUND_TRIP_KEPT_MS;
  return member !== undefined && isOld && lacksRoundTrip(member);
}

/** Loads the history of the agent's statistics, and then polls for new samples. */
export async function pollFigures(signal: AbortSignal): Promise<void> {
  let cursor = "";
  let wholeAtMs = 0;
  while (!signal.aborted) {
    await quietly(async () => {
      if (performance.now() - wholeAtMs > FIGURES_RELOAD_MS) cursor = "";
      const answer = await admin.getStatsHistory({ cursor }, { ...userCallOptions, signal });
      if (cursor === "") wholeAtMs = performance.now();
      cursor = answer.cursor;
      takeFigures(
        answer.samples.map(({ at, figures }) => ({ atMs: epochMs(at) ?? Date.now(), figures })),
      );
    });
    await pause(FIGURES_PERIOD_MS, signal);
  }
}

/** Runs `ask` and ignores its failure, because the page's connection state already shows whether the agent answers. */
async function quietly(ask: () => Promise<void>): Promise<void> {
  try {
    await ask();
  } catch {
    // The caller retries after its pause.
  }
}
