import { timestampNow } from "@bufbuild/protobuf/wkt";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { violations } from "./support/axe.js";
import { launchBrowser } from "./support/browser.js";
import { type MockAdmin, startMockAdmin } from "./support/mock-admin.js";
import { addressOf } from "./support/mock-cluster.js";
import { openPage, rowOf } from "./support/open-page.js";

const PHONE = { width: 360, height: 740 };
const DESK = { width: 1280, height: 800 };
const ARRANGED = "members?sort=-name&group=zone&column=status&column=phase&column=meta.zone";
const MEMBER = `member/${encodeURIComponent(addressOf(1))}`;

/** Each view, and what stands in it once it has its content. */
const VIEWS = [
  ["members", "table.members tbody tr[data-address]"],
  [ARRANGED, "tr[data-group]"],
  ["graph", ".graph canvas"],
  ["reach", "td[data-state=one-way]"],
  ["timeline", "tr[data-type]"],
  ["charts", ".plot canvas"],
  [MEMBER, ".history li"],
] as const;

let browser: Browser;
let admin: MockAdmin;

beforeAll(async () => {
  browser = await launchBrowser();
  admin = await startMockAdmin(12);
  admin.cluster.suspect(addressOf(2));
  admin.cluster.fail(addressOf(3));
  admin.cluster.leave(addressOf(4));
  const to = admin.cluster.neighboursOf(addressOf(1)).find((address) => address > addressOf(4));
  admin.cluster.cuts.add(`${addressOf(1)} ${to}`);
});

afterAll(async () => {
  await browser.close();
  await admin.stop();
});

describe.each(["light", "dark"] as const)("in %s colours", (colorScheme) => {
  test.each(VIEWS)("%s breaks no rule of accessibility", async (view, content) => {
    const url = `${admin.url}#/${view}`;
    const { page, faults } = await openPage(browser, url, { colorScheme, viewport: DESK });
    await page.locator(content).first().waitFor();
    const theme = await page.locator("html").getAttribute("data-theme");
    expect(theme).toBe(colorScheme);
    expect(await violations(page)).toEqual([]);
    expect(faults).toEqual([]);
    await page.close();
  });
});

test.each([DESK, PHONE])("an agent that is alone breaks none either, at %o", async (viewport) => {
  const seeds = [{ seed: "10.9.9.9:7946", endedAt: timestampNow(), nextBy: timestampNow() }];
  const health = { joined: false, reason: "it has met no member", seeds };
  const alone = await startMockAdmin(1, { isReadOnly: false, health });
  const { page } = await openPage(browser, alone.url, { viewport });
  await page.locator(".seeds li").waitFor();
  expect(await violations(page)).toEqual([]);
  await page.close();
  await alone.stop();
});

test.each([DESK, PHONE])("nor does the matrix of a large cluster, at %o", async (viewport) => {
  const large = await startMockAdmin(60);
  const { page } = await openPage(browser, `${large.url}#/reach`, { viewport });
  await page.locator(".reach-rows span").first().waitFor();
  expect(await violations(page)).toEqual([]);
  await page.close();
  await large.stop();
});

test.each(VIEWS)("on a phone, %s needs no scrolling sideways", async (view, content) => {
  const url = `${admin.url}#/${view}`;
  const { page } = await openPage(browser, url, { viewport: PHONE, hasTouch: true });
  await page.locator(content).first().waitFor();
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(width).toBe(PHONE.width);
  await page.close();
});

test("on a phone, an agent can be let leave too", async () => {
  const { page } = await openPage(browser, admin.url, { viewport: PHONE, hasTouch: true });
  await page.getByRole("button", { name: "Leave" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
  await page.close();
});

test("colours are chosen by a button, and stay chosen", async () => {
  const { page } = await openPage(browser, admin.url, { colorScheme: "light" });
  await page.getByRole("button", { name: "Use dark colours" }).click();
  await page.reload();
  await page.getByRole("button", { name: "Use light colours" }).waitFor();
  expect(await page.locator("html").getAttribute("data-theme")).toBe("dark");
  await page.close();
});

test("the keyboard alone leads to a member's page: past the navigation, to the table, into a row", async () => {
  const { page } = await openPage(browser, admin.url);
  await rowOf(page, addressOf(0)).waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  expect(await page.evaluate(() => document.activeElement?.id)).toBe("main");
  const link = rowOf(page, addressOf(0)).getByRole("link");
  const isThere = () => link.evaluate((element) => element === document.activeElement);
  for (let presses = 0; presses < 30 && !(await isThere()); presses++) {
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Record" }).waitFor();
  expect(await page.evaluate(() => document.activeElement?.textContent)).toBe("gateway");
  await page.close();
});
