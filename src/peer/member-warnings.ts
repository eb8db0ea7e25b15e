// Collects the warnings in a member's report for `gossip doctor`: the problems that other members cannot see.

import type { EngineApi } from "./engine/engine.js";
import type { Features } from "./features.js";

const MAX_WORK_WARNINGS = 100;

/** A problem that a member reports about itself. The doctor classifies it by its fields, and never parses its text. */
export interface MemberWarning {
  readonly problem: string;
  readonly remedy: string;
  /** Whether the warning is about the past, or needs no remedy. It does not fail `gossip check`. */
  readonly isHarmless?: boolean | undefined;
  /** Whether calls fail because of the problem. */
  readonly isCritical?: boolean | undefined;
  /** The address of the member that the reporting member cannot reach, if that is the problem. */
  readonly unreachable?: string | undefined;
}

export function memberWarnings(
  engine: Pick<EngineApi, "warnings" | "unreachableByWarning">,
  features: Features,
): MemberWarning[] {
  const unreachable = engine.unreachableByWarning();
  const ofMembership = engine.warnings.map((sentence) => ({
    ...warningOf(sentence),
    unreachable: unreachable.get(sentence),
  }));
  return [...ofMembership, ...[...workWarnings(features)].slice(0, MAX_WORK_WARNINGS)];
}

/** Why calls fail at this member until other members return, or an operator acts. */
export function outagesOf({ voters, stores }: Features): string[] {
  return [...voters.outages, ...stores.outages];
}

export function warningsOf({ voters, shards, stores }: Features): string[] {
  return [...voters.warnings, ...shards.warnings, ...stores.warnings];
}

/** Splits a text of the form "Problem. Remedy", or else "problem: remedy" at its last colon. */
function warningOf(text: string): MemberWarning {
  const parts = /^(.*?)\. ([A-Z].*)$/s.exec(text) ?? /^(.*): (.*)$/s.exec(text);
  const [, problem = text, remedy = "see its log"] = parts ?? [];
  return { problem, remedy };
}

function* workWarnings(features: Features): Generator<MemberWarning> {
  const { maps, shards, stores } = features;
  yield* outagesOf(features).map((text) => ({ ...warningOf(text), isCritical: true }));
  yield* warningsOf(features).map(warningOf);
  if (maps.fileFault !== undefined)
    yield { problem: maps.fileFault, remedy: "repair its data directory" };
  for (const { name, bytes = 0 } of maps.stats()) {
    const percent = Math.floor((100 * bytes) / shards.context.limits.maxMapBytes);
    if (percent < 80) continue;
    yield { problem: `the map "${name}" is ${percent}% full`, remedy: "raise limits.maxMapBytes" };
  }
  for (const { name, core, directory } of stores.members.values()) {
    if (!core.holder?.budget.refusals) continue;
    yield {
      problem: `the store "${name}" has refused writes for lack of room`,
      remedy: roomRemedy(directory.holders.size),
      // A store that is still full has its own finding.
      isHarmless: true,
    };
  }
}

/**
 * Returns advice for a full store. It suggests adding holders only if the store already has more than three. With up to
 * three holders, a store has only the capacity of a single holder, and a fourth holder adds little.
 */
export function roomRemedy(holders: number): string {
  const remedy = "raise maxBytes or the holders' memory, or give keys a shorter lifetime";
  return holders > 3 ? `${remedy}, or add holders` : remedy;
}
