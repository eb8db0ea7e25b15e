// Collects the warnings in a member's report for `gossip doctor`: the problems that other members cannot see.

import type { FeatureSet, MemberWarning } from "../mesh/feature.js";
import type { EngineApi } from "./engine/engine.js";

const MAX_WORK_WARNINGS = 100;

export function memberWarnings(
  engine: Pick<EngineApi, "warnings" | "unreachableByWarning">,
  features: FeatureSet,
): MemberWarning[] {
  const unreachable = engine.unreachableByWarning();
  const ofMembership = engine.warnings.map((sentence) => ({
    ...warningOf(sentence),
    unreachable: unreachable.get(sentence),
  }));
  return [...ofMembership, ...[...workWarnings(features)].slice(0, MAX_WORK_WARNINGS)];
}

export function outagesOf({ built }: FeatureSet): string[] {
  return built.flatMap(({ outages = [] }) => outages);
}

export function warningsOf({ built }: FeatureSet): string[] {
  return built.flatMap(({ warnings = [] }) => warnings);
}

/** Splits a text of the form "Problem. Remedy", or else "problem: remedy" at its last colon. */
function warningOf(text: string): MemberWarning {
  const parts = /^(.*?)\. ([A-Z].*)$/s.exec(text) ?? /^(.*): (.*)$/s.exec(text);
  const [, problem = text, remedy = "see its log"] = parts ?? [];
  return { problem, remedy };
}

function* workWarnings(features: FeatureSet): Generator<MemberWarning> {
  yield* outagesOf(features).map((text) => ({ ...warningOf(text), isCritical: true }));
  yield* warningsOf(features).map(warningOf);
  for (const feature of features.built) yield* feature.advice?.() ?? [];
}
