import { expect, test, vi } from "vitest";
import { showFindings } from "./diagnosis-text.js";

test("a finding that several members share is printed once, with all their addresses", () => {
  using log = vi.spyOn(console, "log").mockReturnValue();
  const shared = { severity: "warning", check: "no-keys", name: "", problem: "p", remedy: "r" };
  showFindings([
    { ...shared, address: "a:1" },
    { ...shared, address: "a:1", problem: "q" },
    { ...shared, address: "b:1", name: "web" },
    { ...shared, address: "c:1" },
  ]);
  expect(log.mock.calls.flat().map((line) => line.trim())).toEqual([
    "warning   no-keys  a:1: p",
    "remedy: r",
    "also at: b:1 (web), c:1",
    "warning   no-keys  a:1: q",
    "remedy: r",
  ]);
});

test("with --no-header, each member keeps its own line for scripts", () => {
  using log = vi.spyOn(console, "log").mockReturnValue();
  const shared = { severity: "warning", check: "no-keys", name: "", problem: "p", remedy: "r" };
  const findings = ["a:1", "b:1"].map((address) => ({ ...shared, address }));
  showFindings(findings, { header: false });
  expect(log).toHaveBeenCalledWith("warning   no-keys  b:1: p");
});
