// Opens the dashboard for a test. Importing this file starts a browser for the test file.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { BrowserContextOptions, Locator, Page } from "playwright-core";
import { afterAll, expect, onTestFinished } from "vitest";
import { launchBrowser } from "./browser.js";
import { startMockAdmin } from "./mock-admin.js";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

export const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true };

const browser = await launchBrowser();
afterAll(() => browser.close());

/**
 * Opens `url` in a new page. The test fails if the page logs an unexpected error or warning, throws, or sends a request
 * to another origin.
 */
export async function openPage(url: string, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage(options);
  page.setDefaultTimeout(60_000);
  const faults: string[] = [];
  page.on("console", (message) => {
    // Ignore two kinds of log entry that the browser itself writes: errors for calls to an agent that is stopped or
    // refuses the call, and performance warnings when a test reads canvas pixels.
    const isExpected = /AdminService|net::ERR_|willReadFrequently/.test(
      message.location().url + message.text(),
    );
    if (["error", "warning"].includes(message.type()) && !isExpected) faults.push(message.text());
  });
  page.on("pageerror", (error) => faults.push(String(error)));
  page.on("request", (request) => {
    const { origin } = new URL(request.url());
    if (origin !== new URL(url).origin) faults.push(`a request to ${origin}`);
  });
  onTestFinished(async () => {
    await page.close();
    expect(faults).toEqual([]);
  });
  await page.goto(url);
  return page;
}

/** Starts a mock cluster of `size` members, and opens a dashboard view of it. */
export async function openMock(size: number, view: string, options: BrowserContextOptions = {}) {
  const admin = await startMockAdmin(size);
  onTestFinished(() => admin.stop());
  return { admin, cluster: admin.cluster, page: await openPage(`${admin.url}#/${view}`, options) };
}

/** Opens a view by clicking its link in the navigation, as a user would. */
export async function goToView(page: Page, name: string): Promise<void> {
  await page.getByRole("navigation").getByRole("link", { name }).click();
  await page.getByRole("heading", { level: 1, name }).waitFor();
}

/** Locates a member's row in the members table. */
export function rowOf(page: Page, name: string) {
  return page.locator("table.members tbody tr").filter({ hasText: name });
}

export function isFocused(element: Locator): Promise<boolean> {
  return element.evaluate((each) => each === document.activeElement);
}

/** Asserts that each element lies within the window's width, and that none of its text is cut off. */
export async function expectReadable(elements: Locator): Promise<void> {
  await elements.first().waitFor();
  const cut = await elements.evaluateAll((all) =>
    all
      .filter((each) => {
        const isClipped =
          each.scrollWidth > each.clientWidth || each.scrollHeight > each.clientHeight;
        return isClipped || each.getBoundingClientRect().right > innerWidth;
      })
      .map((each) => each.textContent),
  );
  expect(cut).toEqual([]);
}

/** Clicks the button `name` to open its dialog, unless a dialog is already open. Then fills in `fields` and submits. */
export async function submitDialog(page: Page, name: string, fields: Record<string, string> = {}) {
  const dialog = page.getByRole("dialog");
  if ((await dialog.count()) === 0)
    await page.getByRole("button", { name: RegExp(`^ ?${name}\\b`) }).click();
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
  await dialog.locator("[type=submit]").click();
}

/** Asserts that the page passes axe-core's WCAG 2.2 AA checks and needs no horizontal scrolling. */
export async function expectUsable(page: Page): Promise<void> {
  await page.evaluate(AXE);
  const violations = await page.evaluate(async () => {
    const { axe } = globalThis as unknown as { axe: typeof import("axe-core") };
    const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];
    const { violations: found } = await axe.run({ runOnly: tags });
    return found.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`);
  });
  expect(violations).toEqual([]);
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(width).toBe(page.viewportSize()?.width);
}
