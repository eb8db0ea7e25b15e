// The lies (deceits) that a simulated hostile member can tell: well-formed protocol frames with false content. A
// simulation uses one or several kinds of lie, and repeats each of them.

import { type Random, randomIndex } from "../../../src/base/core/random.js";
import type { Frame } from "../../../src/membership/core/links/frames.js";
import type {
  MemberRecord,
  RecordStatus,
} from "../../../src/membership/core/table/member-record.js";
import { MAX_COUNTER } from "../../../src/membership/core/table/own-member.js";
import type { HostileMember } from "./hostile-member.js";

/** One kind of lie: frames to send, a rewrite of honest frames, or both. */
export interface Deceit {
  /** Sends false frames. It is called periodically while the member is hostile. */
  says?(liar: HostileMember, random: Random): void;
  /** Rewrites a frame that the member's normal protocol code is about to send. Returning undefined drops the frame. */
  rewrites?(frame: Frame, random: Random): Frame | undefined;
}

const HOUR_MS = 3_600_000;
const YEAR_MS = 8_766 * HOUR_MS;
const DAY_MINUTES = 1_440;
/** The number of non-existent members that the hostile member announces in one frame. */
const INVENTED_AT_ONCE = 20;
const NOWHERE = 100;
const QUESTIONS_AT_ONCE = 40;
const STATUSES: readonly RecordStatus[] = ["failed", "left", "forgotten"];

function pick<T>(items: readonly T[], random: Random): T | undefined {
  return items[randomIndex(items.length, random)];
}

/** Picks a random record of another member from the hostile member's list. */
function victimOf(liar: HostileMember, random: Random): MemberRecord | undefined {
  const { address } = liar.peer;
  const others = liar.records.filter((record) => record.address !== address);
  return pick(others, random);
}

/**
 * Returns a random address at which no peer runs. The range of such addresses is small, to keep the simulation fast.
 */
function nowhere(random: Random): string {
  return `10.200.0.${1 + randomIndex(NOWHERE, random)}:7946`;
}

function dead(record: MemberRecord, random: Random): MemberRecord {
  const status = pick(STATUSES, random) ?? "failed";
  return { ...record, status, expiresAt: Math.ceil(record.generation / 60_000) + DAY_MINUTES };
}

function invented(liar: HostileMember, random: Random): MemberRecord[] {
  const { own } = liar;
  return Array.from({ length: INVENTED_AT_ONCE }, () => ({ ...own, address: nowhere(random) }));
}

function int32(random: Random): number {
  return Math.floor((random() - 0.5) * 2 ** 32);
}

function falseFingerprint(random: Random) {
  const lanes = [int32(random), int32(random), int32(random), int32(random)] as const;
  return { lanes, count: 1 + randomIndex(1_000, random) };
}

/** All kinds of lie that a hostile member can tell, by name. */
const DECEITS = {
  /** Declares live members dead, as if most watchers had agreed. */
  declarations: {
    says(liar, random) {
      const victim = victimOf(liar, random);
      if (victim?.status === "live") liar.tells(dead(victim, random));
    },
  },
  /** Forges another member's record with a different name and a higher version. */
  names: {
    says(liar, random) {
      const victim = victimOf(liar, random);
      if (victim === undefined) return;
      const version = victim.version + 1 + randomIndex(1_000, random);
      liar.tells({ ...victim, version, name: `forged-${version}` });
    },
  },
  /**
   * Forges another member's record with the highest acceptable version or incarnation, or with a later generation. The
   * victim must then refute the forged record with an even higher value.
   */
  counters: {
    says(liar, random) {
      const victim = victimOf(liar, random);
      if (victim === undefined) return;
      const higher = random();
      if (higher < 1 / 3) liar.tells({ ...victim, version: MAX_COUNTER });
      else if (higher < 2 / 3) liar.tells({ ...victim, incarnation: MAX_COUNTER });
      else {
        const generation = victim.generation + Math.floor(random() * 47 * HOUR_MS);
        liar.tells({ ...victim, generation });
      }
    },
  },
  /** Saves member records, and later sends them again as rumors when they may be stale. */
  replays: {
    says(liar, random) {
      const { records } = liar;
      liar.heard.push(...records.slice(0, INVENTED_AT_ONCE));
      if (liar.heard.length > 1_000) liar.heard.splice(0, 500);
      const old = pick(liar.heard, random);
      if (old !== undefined) liar.tells(old);
    },
  },
  /** Announces members that do not exist. */
  invented: { says: (liar, random) => liar.tells(...invented(liar, random)) },
  /** Announces tombstones of invented members, to displace real tombstones. */
  tombstones: {
    says(liar, random) {
      liar.tells(...invented(liar, random).map((record) => dead(record, random)));
    },
  },
  /** Gives false answers to indirect probes. */
  results: {
    rewrites(frame, random) {
      if (frame.type !== "indirect-result") return frame;
      const result = pick(["reachable", "silent", "refused"] as const, random) ?? "silent";
      return { ...frame, result, late: randomIndex(10, random) };
    },
  },
  /** Forwards no rumors or records, and answers every probe by claiming that the two member lists are equal. */
  silence: {
    rewrites(frame) {
      if (frame.type === "rumors" || frame.type === "records") return undefined;
      if (frame.type !== "probe-answer") return frame;
      return { ...frame, comparison: { type: "same" } };
    },
  },
  /** Drops half of the hostile member's answers to probes, at random. */
  moods: {
    rewrites: (frame, random) =>
      frame.type === "probe-answer" && random() < 0.5 ? undefined : frame,
  },
  /** Floods the linked peers with probes and protocol requests. */
  questions: {
    says(liar, random) {
      for (let seq = 1; seq <= QUESTIONS_AT_ONCE; seq += 1) {
        const draw = random();
        if (draw < 0.5) liar.says({ type: "probe", seq, fingerprint: falseFingerprint(random) });
        else if (draw < 0.7) liar.says({ type: "records-request", seq, hashes: [], all: true });
        else if (draw < 0.9) liar.says({ type: "symbols-request", seq, from: 0, count: 256 });
        else liar.says({ type: "links-request", seq });
      }
    },
  },
  /** Casts suspicion on a random member, by asking the linked peers to probe it indirectly. */
  doubts: {
    says(liar, random) {
      const victim = victimOf(liar, random);
      if (victim === undefined) return;
      const { address, generation } = victim;
      const seq = randomIndex(2 ** 31, random);
      liar.says({
        type: "indirect-probe",
        seq,
        address,
        generation,
        qualityCheck: random() < 0.5 ? 0 : 10,
      });
    },
  },
  /** Answers every probe by claiming to be busy, and refers the prober to addresses at which no peer runs. */
  busy: {
    rewrites(frame, random) {
      if (frame.type !== "probe-answer") return frame;
      const addresses = Array.from({ length: INVENTED_AT_ONCE }, () => nowhere(random));
      return { ...frame, comparison: { type: "busy", addresses } };
    },
  },
  /**
   * Opens extra links whose hello carries a false wall-clock time. Also adds ten years to the time in the hellos of the
   * member's normal links.
   */
  clocks: {
    says(liar, random) {
      const victim = victimOf(liar, random);
      if (victim === undefined) return;
      const { hello } = liar;
      const clock = Math.max(1, hello.clock + Math.floor((random() - 0.3) * 20 * YEAR_MS));
      liar.links(victim.address, { ...hello, clock });
    },
    rewrites: (frame) =>
      frame.type === "hello" ? { ...frame, clock: frame.clock + 10 * YEAR_MS } : frame,
  },
  /** Keeps announcing new cluster IDs, and claims that they are being merged. */
  clusters: {
    says(liar, random) {
      const { hello } = liar;
      const ids = Array.from({ length: 8 }, () => 1 + Math.floor(random() * 2 ** 20));
      const clusterIds = [...ids, ...hello.clusterIds].slice(0, 256);
      liar.says({ ...hello, clusterIds, isMerging: true });
    },
  },
} satisfies Record<string, Deceit>;

export type DeceitName = keyof typeof DECEITS;

export const DECEIT_NAMES = Object.keys(DECEITS) as readonly DeceitName[];

/** Makes a hostile member tell the named kinds of lie every `everyMs`, for as long as its process runs. */
export function deceive(
  liar: HostileMember,
  names: readonly DeceitName[],
  everyMs: number,
  random: Random,
): void {
  const deceits: readonly Deceit[] = names.map((name) => DECEITS[name]);
  liar.rewrite = (frame) =>
    deceits.reduce<Frame | undefined>((said, { rewrites }) => {
      return said === undefined || rewrites === undefined ? said : rewrites(said, random);
    }, frame);
  liar.every(everyMs, () => {
    for (const { says } of deceits) says?.(liar, random);
  });
}

/** Draws a random, non-empty subset of the kinds of lie that a hostile member can tell. */
export function drawDeceits(random: Random): DeceitName[] {
  const drawn = DECEIT_NAMES.filter(() => random() < 0.2);
  return drawn.length > 0 ? drawn : [pick(DECEIT_NAMES, random) ?? "declarations"];
}
