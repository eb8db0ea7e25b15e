// The store calls of four simulated members, while the fifth is sick.

import { callsBeside, SICKNESSES } from "../test/support/sick-member.js";
import { printTable } from "./support/report.js";

const rows: string[][] = [];
for (const [name, sickness] of Object.entries(SICKNESSES)) {
  const { failures, medianMs, p99Ms } = await callsBeside(sickness);
  rows.push([name, `${failures.length}`, medianMs.toFixed(1), p99Ms.toFixed(1)]);
}
printTable(["the fifth member has", "failed calls", "median, ms", "p99, ms"], rows);
