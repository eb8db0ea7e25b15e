// `gossip agent --on member-joined=PROGRAM`: runs programs for the changes of the member list.
//
// Each round compares the list with the one that the previous round saw. So a burst costs one run for each kind of
// event, nothing queues up behind a slow program, and the last round always sees the present list.

import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Member } from "gossip";
import { isOneOff, type KindLogger, type Peer, thrownText } from "gossip/internal/peer.js";
import { MEMBER_EVENTS, type MemberEventName, memberEventsOf } from "./agent-settings.js";
import { runProgram } from "./program-handler.js";

/** How long a round waits for the rest of a burst. */
const GATHER_MS = 250;

export interface MemberProgramParts {
  /** The programs, by the keys of the setting `listeners`. Keys that name topics are ignored. */
  readonly listeners: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly logger: KindLogger;
  /** Kills the running program when it aborts, and skips the others. */
  readonly signal: AbortSignal;
}

/** Runs the programs one at a time. Resolves after the last round, once the peer has stopped. */
export async function runForMembers(peer: Peer, parts: MemberProgramParts): Promise<void> {
  const programs = Object.entries(parts.listeners).flatMap(([key, command]) =>
    (memberEventsOf(key) ?? []).map((event) => ({ event, command })),
  );
  if (programs.length === 0) return;
  const changes = new MemberChanges(peer);
  let rounds = Promise.resolve();
  let isRoundWaiting = false;

  async function runRound(): Promise<void> {
    await sleep(GATHER_MS);
    isRoundWaiting = false;
    const changed = changes.take();
    for (const event of MEMBER_EVENTS) {
      if (changed[event].length === 0) continue;
      for (const { command } of programs.filter((each) => each.event === event))
        await run(command, event, changed[event], parts);
    }
  }

  function askForRound(): void {
    if (!isRoundWaiting) rounds = rounds.then(runRound);
    isRoundWaiting = true;
  }

  askForRound();
  for await (const event of peer.events()) {
    if (event.type === "member-failed") changes.onGone({ ...event.member, reason: event.reason });
    if (event.type === "member-left") changes.onGone(event.member);
    askForRound();
  }
  await rounds;
}

async function run(
  command: string,
  event: MemberEventName,
  members: readonly object[],
  { timeoutMs, logger, signal }: MemberProgramParts,
): Promise<void> {
  if (signal.aborted) return;
  const input = Buffer.from(`${JSON.stringify(members)}\n`);
  try {
    await runProgram(command, { input, variables: { GOSSIP_EVENT: event }, timeoutMs, signal });
  } catch (error) {
    const reason = thrownText(error);
    const kind = `the program for ${event} failed`;
    logger.warn({ event, reason }, `${kind}: ${reason}`, kind);
  }
}

/** The changes since the previous round. One-off members are left out, because each command that joins is one. */
export class MemberChanges {
  readonly #peer: Pick<Peer, "members" | "detail">;
  #known = new Map<string, Member>();
  /** The list alone would not show a member that has failed and returned between two rounds. */
  readonly #gone = new Map<string, Member>();

  constructor(peer: Pick<Peer, "members" | "detail">) {
    this.#peer = peer;
  }

  onGone(member: Member): void {
    if (!isOneOff(member.info)) this.#gone.set(member.address, member);
  }

  take(): Record<MemberEventName, object[]> {
    const live = new Map([...this.#peer.members()].filter(([, { info }]) => !isOneOff(info)));
    for (const [address, member] of this.#known) {
      if (live.has(address) || this.#gone.has(address)) continue;
      // The member's event was dropped from a full queue.
      const status = this.#peer.detail(address)?.status === "left" ? "left" : "failed";
      this.onGone({ ...member, status });
    }
    const gone = [...this.#gone.values()];
    const [joined, updated]: [object[], object[]] = [[], []];
    for (const [address, member] of live) {
      const known = this.#gone.has(address) ? undefined : this.#known.get(address);
      if (known === undefined) joined.push(jsonOf(member));
      else updated.push(...updateOf(known, member));
    }
    this.#known = live;
    this.#gone.clear();
    return {
      "member-left": gone.filter(({ status }) => status === "left").map(jsonOf),
      "member-failed": gone.filter(({ status }) => status === "failed").map(jsonOf),
      "member-joined": joined,
      "member-updated": updated,
    };
  }
}

/** Returns nothing if a program could see no difference. */
function updateOf(before: Member, after: Member): object[] {
  if (before === after) return [];
  const [previous, member] = [jsonOf(before), jsonOf(after)];
  if (isDeepStrictEqual(previous, member)) return [];
  return [{ ...member, previous, hasRestarted: before.startedAtMs !== after.startedAtMs }];
}

/** The fields have the same names and forms as in `gossip members --json`. */
function jsonOf({
  address,
  info,
  status,
  startedAtMs,
  phase,
  health,
  reason = "",
}: Member): object {
  const entries = Object.entries(info.metadata ?? {}).map(([key, value]) => [
    key,
    typeof value === "string" ? value : { base64: Buffer.from(value).toString("base64") },
  ]);
  return {
    address,
    info: { name: info.name, metadata: Object.fromEntries(entries) },
    status,
    startedAt: startedAtMs === undefined ? undefined : new Date(startedAtMs).toISOString(),
    phase,
    health,
    reason,
  };
}
