// The page on a phone: nothing is cut off, and nothing touches an edge.

import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { violations } from "./support/axe.js";
import { launchBrowser } from "./support/browser.js";
import { type MockAdmin, startMockAdmin } from "./support/mock-admin.js";
import { addressOf } from "./support/mock-cluster.js";
import { openPage } from "./support/open-page.js";

const PHONE = { width: 390, height: 780 };

let browser: Browser;
let admin: MockAdmin;

beforeAll(async () => {
  browser = await launchBrowser();
  admin = await startMockAdmin(5);
  admin.cluster.suspect(addressOf(2));
  admin.cluster.fail(addressOf(3));
});

afterAll(async () => {
  await browser.close();
  await admin.stop();
});

async function open(view: string): Promise<Page> {
  const url = `${admin.url}#/${view}`;
  return (await openPage(browser, url, { viewport: PHONE, hasTouch: true })).page;
}

/** The texts of those elements whose content comes nearer than 4 pixels to their sides, or leaves them. */
function crowded(page: Page, selector: string): Promise<string[]> {
  return page.locator(selector).evaluateAll((elements) => {
    const isCrowded = (element: Element): boolean => {
      const text = document.createRange();
      text.selectNodeContents(element);
      const [inner, outer] = [text.getBoundingClientRect(), element.getBoundingClientRect()];
      const isCut = element.scrollWidth > element.clientWidth;
      return isCut || inner.left < outer.left + 4 || inner.right > outer.right - 4;
    };
    return elements.filter(isCrowded).map((element) => element.textContent);
  });
}

test("the counts of members have room for their names", async () => {
  const page = await open("members");
  await page.locator("tr[data-address]").first().waitFor();
  expect(await page.locator(".count").count()).toBe(5);
  expect(await crowded(page, ".count")).toEqual([]);
  await page.close();
});

test("the timeline has whole times, names and kinds, and says why", async () => {
  const page = await open("timeline");
  const row = page.locator('tr[data-type="suspected"]');
  const why = row.getByText("it did not answer a probe in time");
  await why.waitFor();
  expect(await crowded(page, ".events tbody td:not(.column-reason), .filter")).toEqual([]);
  const [inner, outer] = [await why.boundingBox(), await row.boundingBox()];
  if (inner === null || outer === null) throw new Error("both are seen");
  expect(inner.width).toBeGreaterThan(outer.width / 2);
  expect(inner.y + inner.height).toBeLessThanOrEqual(outer.y + outer.height);
  await page.close();
});

test("a wrong address is told of in the dialog, which is all in the window", async () => {
  const page = await open("members");
  await page.getByRole("button", { name: "Join", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Seeds").fill("10.9.9.9:7946");
  await dialog.getByRole("button", { name: "Join", exact: true }).click();
  await dialog.getByRole("alert").getByText("did not answer").waitFor();
  const box = await dialog.boundingBox();
  if (box === null) throw new Error("the dialog is seen");
  expect(box.x).toBeGreaterThan(4);
  expect(box.x + box.width).toBeLessThan(PHONE.width - 4);
  expect(box.y + box.height).toBeLessThan(PHONE.height);
  await page.close();
});

test("a view that fills the window leaves room for a banner above it", async () => {
  const alone = await startMockAdmin(1);
  const { page } = await openPage(browser, `${alone.url}#/graph`, { viewport: PHONE });
  await page.getByText("This agent is alone").waitFor();
  const [legend, places] = [page.locator(".legend"), page.getByRole("navigation")];
  const [above, below] = [await legend.boundingBox(), await places.boundingBox()];
  expect((above?.y ?? PHONE.height) + (above?.height ?? 0)).toBeLessThanOrEqual(below?.y ?? 0);
  await page.close();
  await alone.stop();
});

test("below the banner of a lone agent the timeline keeps its table, and reach waits for nobody", async () => {
  const alone = await startMockAdmin(1);
  const { page } = await openPage(browser, `${alone.url}#/timeline`, { viewport: PHONE });
  await page.getByText("This agent is alone").waitFor();
  await page.getByText("Nothing has happened").waitFor();
  expect(await violations(page)).toEqual([]);
  await page.goto(`${alone.url}#/reach`);
  await page.getByText("There is no other member to reach.").waitFor();
  await page.close();
  await alone.stop();
});
