// The tables of options, limits, errors and rejection reasons, from their doc comments.

import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { resolveOptions } from "../../src/peer/options/options.js";
import { type Comments, elementComments, propertyComments } from "./doc-comments.js";
import { code, type Sections, table } from "./sections.js";

const OPTIONS = propertyComments("src/peer/options/options.ts", "PeerOptions");
const LIMITS = propertyComments("src/base/core/limits.ts", "Limits");
/** A comment that begins with this goes to docs/internals/legacy-protocol.md. */
const LEGACY = "Legacy protocol: ";
const DEFAULT = / Default ((2\^)?(\d+(?:,\d{3})*)( [KM]iB)?)(\.)?/;
const UNITS: Readonly<Record<string, number>> = { " KiB": 2 ** 10, " MiB": 2 ** 20 };

export function apiSections(): Sections {
  const { timing, probeTimeoutMs } = resolveOptions({ address: "127.0.0.1:0" });
  const durations = { ...timing, probeTimeoutMs };
  for (const [name, comment] of OPTIONS) if (name in durations) defaultOf(name, comment, durations);
  const adminOptions = propertyComments("src/agent/admin/common/options.ts", "AdminOptions");
  const codes = elementComments("src/base/core/errors.ts", "GOSSIP_ERROR_CODES");
  const reasons = elementComments("src/base/core/rejection.ts", "REJECTION_REASONS");
  return {
    options: meaningTable("option", general(OPTIONS)),
    limits: limitTable(general(LIMITS), DEFAULT_LIMITS),
    errors: meaningTable("code", codes),
    rejections: meaningTable("reason", reasons),
    "admin options": meaningTable("option", adminOptions),
  };
}

export function legacySections(): Sections {
  return {
    "legacy options": meaningTable("option", legacy(OPTIONS)),
    "legacy limits": limitTable(legacy(LIMITS), DEFAULT_LIMITS),
  };
}

function general(comments: Comments): Comments {
  return comments.filter(([, comment]) => !comment.startsWith(LEGACY));
}

function legacy(comments: Comments): Comments {
  return comments
    .filter(([, comment]) => comment.startsWith(LEGACY))
    .map(([name, comment]) => [
      name,
      comment.slice(LEGACY.length).replace(/^./, (first) => first.toUpperCase()),
    ]);
}

function meaningTable(heading: string, comments: Comments): string {
  const rows = comments.map(([name, comment]) => [code(name), comment]);
  return table([heading, "meaning"], rows);
}

function limitTable(comments: Comments, defaults: object): string {
  const rows = comments.map(([name, comment]) => [
    code(name),
    ...defaultOf(name, comment, defaults),
  ]);
  return table(["limit", "default", "meaning"], rows);
}

/** Splits a comment into its default and the rest. Throws if the code has another default. */
function defaultOf(name: string, comment: string, defaults: object): [string, string] {
  const [phrase = "", text = "", power, digits = "NaN", unit = "", fullStop] =
    DEFAULT.exec(comment) ?? [];
  const number = Number(digits.replaceAll(",", ""));
  const actual: unknown = Reflect.get(defaults, name);
  if ((power ? 2 ** number : number) * (UNITS[unit] ?? 1) !== actual) {
    throw new Error(`The doc comment of ${name} has to say "Default ${actual}".`);
  }
  // A sentence that also explains the default stays.
  return [text, fullStop ? comment.replace(phrase, "") : comment];
}
