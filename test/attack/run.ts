// `npm run attack` runs each known attack against fresh agents, and prints a table of the attacker's cost and the
// effect on the honest peers.
//
// Options:
// - `--only TEXT` runs the attacks whose name contains TEXT.
// - `--few` runs only the most damaging attacks.
// - `--short` runs the most damaging attacks for a few seconds each.
// - `--with REVISION` attacks agents built from another commit.

import { parseArgs } from "node:util";
import { describeMachine } from "../../bench/support/report.js";
import { buildRevision, ROOT } from "../../scripts/revision.js";
import { buildAgent } from "./agent-program.js";
import { type Durations, type Measured, measure } from "./measure.js";
import { MEMBER_ATTACKS } from "./member-attacks.js";
import { PORT_ATTACKS } from "./port-attacks.js";
import { isWithinGoals, tableOf } from "./table.js";

const LONG: Durations = { attackMs: 10_000, restMs: 60_000 };
const SHORT: Durations = { attackMs: 3_000, restMs: 2_000 };
/** The attacks that `--few` and `--short` select. They do the most damage to a peer without defences. */
const FEW: readonly string[] = [
  "false declarations on all, five times a second",
  "a generation that is 47 h ahead",
  "30 links with clocks ten years ahead",
  "1,000 members that do not exist",
  "200 addresses of a third party",
  "members with 128 tiny keys each",
  "hellos with ids of clusters without end",
  "tombstones of members that there never were",
  "malformed and oversized messages of features",
  "rapid resets",
  "a message in frames of one byte",
  "4 KB that inflate to 4 MiB, without a hello",
  "4,096 connections that say nothing",
  "admin: requests that never end",
];

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "" },
    few: { type: "boolean", default: false },
    short: { type: "boolean", default: false },
    with: { type: "string" },
  },
});
const all = [...Object.keys(MEMBER_ATTACKS), ...Object.keys(PORT_ATTACKS)];
const isSelection = (values.few || values.short) && values.only === "";
const names = (isSelection ? FEW : all).filter((name) => name.includes(values.only));
if (names.length === 0) {
  console.error(`no attack has "${values.only}" in its name; there are:\n  ${all.join("\n  ")}`);
  process.exitCode = 2;
}
const program = await buildAgent(
  values.with === undefined ? ROOT : (await buildRevision(values.with)).source,
);
console.log(`${describeMachine()}\n\n${tableOf([]).join("\n")}`);
const measuring: Promise<Measured>[] = [];
for (const name of names) {
  await new Promise<void>((onRest, onFault) => {
    const one = measure(name, program, values.short ? SHORT : LONG, onRest);
    one.then((found) => console.log(tableOf([found]).at(-1)), onFault);
    measuring.push(one);
  });
}
const measured = await Promise.all(measuring);
const beyond = measured.filter((each) => !isWithinGoals(each));
if (beyond.length > 0) {
  console.error(`beyond the goals:\n  ${beyond.map(({ name }) => name).join("\n  ")}`);
  process.exitCode = 1;
}
