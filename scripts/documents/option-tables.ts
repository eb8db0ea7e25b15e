// The tables of options and limits, from their doc comments and their defaults.

import { DEFAULT_LIMITS } from "gossip";
import { DEFAULT_ADMIN_LIMITS } from "../../src/agent/admin/limits.js";
import { resolveOptions } from "../../src/peer/options/options.js";
import { docComments } from "./doc-comments.js";
import { code, type Sections, table } from "./sections.js";

type Comments = Iterable<readonly [name: string, comment: string]>;
type Defaults = Readonly<Record<string, number>>;

const PEER_OPTIONS = docComments("src/peer/options/options.ts", "PeerOptions");
const DEFAULT = / Default (2\^)?(\d+(?:,\d{3})*)( MiB)?(\.)?/;
const RANGE = / From ([\d,]+ to [\d,]+)\./;

export function optionSections(): Sections {
  return {
    PeerOptions: optionTable(PEER_OPTIONS),
    AdminOptions: optionTable(docComments("src/agent/admin/options.ts", "AdminOptions")),
  };
}

export function limitSections(): Sections {
  const limits = docComments("src/core/base/limits.ts", "Limits");
  const admin = docComments("src/agent/admin/limits.ts", "AdminLimits");
  return {
    Limits: table(["limit", "default", "meaning"], rowsOf(limits, { ...DEFAULT_LIMITS })),
    AdminLimits: table(
      ["admin limit", "default", "meaning"],
      rowsOf(admin, { ...DEFAULT_ADMIN_LIMITS }),
    ),
    durations: durationTable(),
  };
}

function optionTable(comments: Comments): string {
  const rows = Array.from(comments, ([name, comment]) => [code(name), comment]);
  return table(["option", "meaning"], rows);
}

function durationTable(): string {
  const { timing, probeTimeoutMs } = resolveOptions({ address: "127.0.0.1:0" });
  const defaults = { ...timing, probeTimeoutMs };
  const durations = [...PEER_OPTIONS].filter(([name]) => name in defaults);
  const rows = rowsOf(durations, defaults).map(([name, value, text]) => {
    return [name, value, RANGE.exec(text)?.[1] ?? "", text.replace(RANGE, "")];
  });
  return table(["option", "default", "range", "meaning"], rows);
}

/** Throws if a comment states another default than the code has. */
function rowsOf(comments: Comments, defaults: Defaults): (readonly [string, string, string])[] {
  return Array.from(comments, ([name, comment]) => {
    const [phrase = "", power, digits = "NaN", mebibytes, fullStop] = DEFAULT.exec(comment) ?? [];
    const number = Number(digits.replaceAll(",", ""));
    const stated = (power ? 2 ** number : number) * (mebibytes ? 2 ** 20 : 1);
    if (stated !== defaults[name]) {
      throw new Error(`The doc comment of ${name} has to say "Default ${defaults[name]}".`);
    }
    // A sentence that also explains the default stays.
    const text = fullStop ? comment.replace(phrase, "") : comment;
    return [code(name), stated.toLocaleString("en-US"), text];
  });
}
