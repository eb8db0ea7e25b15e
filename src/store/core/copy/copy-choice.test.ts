import { expect, test } from "vitest";
import { chooseCopy } from "./copy-choice.js";

const JOURNALS = {
  absent: "none",
  hasLostTwo: false,
  lacksOnlySpare: false,
  isSomeoneStarting: false,
};
/** A backup whose holder has crashed. */
const BACKUP = {
  extent: "whole",
  hasServed: false,
  wasCurrent: true,
  isFromDisk: false,
  isNew: false,
  isTorn: false,
  hasExisted: true,
  isListed: true,
  unmerged: "nowhere",
  latest: "present",
  hasSilentMember: false,
  journals: JOURNALS,
  isStalled: false,
  isCache: false,
  mayGiveUp: false,
  isAccepted: false,
};
const NO_COPY = { extent: "partial", wasCurrent: false, isListed: false };
const RESTARTED = { wasCurrent: false, isFromDisk: true };
const CACHE = { isCache: true, mayGiveUp: true };
const SILENT = { hasSilentMember: true };
const journals = (absent, more = {}) => ({ journals: { ...JOURNALS, absent, ...more } });

test.each([
  ["a backup", "serve copy", {}],
  ["a backup beside an unmerged copy", "fetch false", { unmerged: "running-members" }],
  ["a backup while a journal is absent", "serve copy", journals("awaited")],
  ["a copy whose successors are silent", "wait transfer", { latest: "silent" }],
  ["a copy whose successors have ended", "closed", { latest: "ended", hasServed: true }],
  ["such a copy, once accepted", "serve old-copy", { latest: "silent", isAccepted: true }],
  ["such a copy, if it is torn", "serve-empty false", { latest: "ended", isTorn: true }],
  ["a copy that has caught up", "serve copy", { isTorn: true }],
  ["an old copy that was torn, but has caught up", "closed", { extent: "old", isTorn: true }],
  ["an old copy", "closed", { extent: "old" }],
  ["a cache's old copy", "serve-empty false", { extent: "old", ...CACHE }],
  ["a journal while another is awaited", "wait journals", { ...RESTARTED, ...journals("awaited") }],
  ["a journal while another is overdue", "closed", { ...RESTARTED, ...journals("overdue") }],
  ["a journal beside another", "fetch true", { ...RESTARTED, unmerged: "journals" }],
  [
    "a journal that lacks only a spare",
    "serve copy",
    { ...RESTARTED, ...journals("awaited", { lacksOnlySpare: true }) },
  ],
  [
    "a running copy that never was in sync",
    "serve copy",
    { wasCurrent: false, ...journals("awaited") },
  ],
  [
    "such a copy after two failures",
    "wait journals",
    { wasCurrent: false, ...journals("awaited", { hasLostTwo: true }) },
  ],
  [
    "a new copy while members start",
    "wait journals",
    { isNew: true, ...journals("awaited", { isSomeoneStarting: true }) },
  ],
  ["a new copy once all have started", "serve copy", { isNew: true, ...journals("awaited") }],
  ["a backup while members start", "serve copy", journals("awaited", { isSomeoneStarting: true })],
  [
    "a copy whose successors have ended, while a journal is awaited",
    "wait journals",
    { latest: "ended", ...journals("awaited") },
  ],
  ["no copy", "serve-empty false", NO_COPY],
  ["no copy at a stalled holder", "wait transfer", { ...NO_COPY, isStalled: true }],
  ["no copy beside a silent member", "wait transfer", { ...NO_COPY, ...SILENT }],
  [
    "no copy of a cache beside a silent member",
    "serve-empty false",
    { ...NO_COPY, ...SILENT, ...CACHE },
  ],
  ["no copy while a journal is overdue", "wait journals", { ...NO_COPY, ...journals("overdue") }],
  [
    "no copy once that journal is forgotten",
    "serve-empty true",
    { ...NO_COPY, ...journals("forgotten") },
  ],
])("the choice for %s is: %s", (_, expected, facts) => {
  expect(Object.values(chooseCopy({ ...BACKUP, ...facts })).join(" ")).toBe(expected);
});
