// Tests the controls of the Members view. The logic of the member list is covered by unit tests.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { addressOf } from "./support/mock-cluster.js";
import { MEASURED_MS } from "./support/mock-service.js";
import { goToView, openMock, openPage, rowOf } from "./support/open-page.js";

const ROWS = "table.members tr[data-address]";

/** Uses the Columns dialog to make the member table show exactly the columns in `names`. */
async function chooseColumns(page: Page, names: readonly string[]): Promise<void> {
  await page.locator(ROWS).first().waitFor();
  await page.getByRole("button", { name: "Columns" }).click();
  const dialog = page.getByRole("dialog");
  // `all()` does not wait, and the dialog opens in an effect after it has been rendered.
  await dialog.waitFor();
  for (const box of await dialog.getByRole("checkbox").all()) await box.uncheck();
  for (const name of names) await dialog.getByRole("checkbox", { name, exact: true }).check();
  await dialog.getByRole("button", { name: "Show" }).click();
  await dialog.waitFor({ state: "hidden" });
}

test("the dashboard remembers the table columns that a user picks in the Columns dialog, but does not remember columns set by a URL", async () => {
  const { admin, page } = await openMock(12, "members");
  const heads = () => page.getByRole("columnheader").allTextContents();
  await chooseColumns(page, ["Phase", "zone"]);
  await page.goto("about:blank");
  await page.goto(`${admin.url}#/members?sort=name&column=meta.role`);
  await expect.poll(heads).toEqual(["Member", "role"]);
  await goToView(page, "Members");
  await expect.poll(heads).toEqual(["Member", "Phase", "zone"]);
});

test("the dashboard's member list can be filtered, grouped, sorted and searched, and its URL restores the same view", async () => {
  const { cluster, page } = await openMock(12, "members");
  await chooseColumns(page, ["Status", "Round trip"]);
  cluster.fail(addressOf(2));
  cluster.leave(addressOf(3));
  await page.getByRole("button", { name: "1 Failed" }).click();
  await page.getByRole("button", { name: "1 Left" }).click();
  await expect.poll(() => page.locator(ROWS).count()).toBe(2);
  await page.getByRole("button", { name: "All" }).click();
  await page.getByRole("button", { name: "Ready 10" }).click();
  await page.getByLabel("Group members by metadata").selectOption("zone");
  await page.getByRole("button", { name: "Round trip" }).click();
  await page.getByRole("searchbox").fill(addressOf(5));
  await expect.poll(() => page.url()).toContain("search=10.0.0");

  const other = await openPage(page.url());
  await expect.poll(() => other.locator(ROWS).count()).toBe(1);
  expect(await other.locator("tr[data-group]").textContent()).toMatch(/^zone: \w+1 member$/);
  const header = other.getByRole("columnheader", { name: "Round trip" });
  expect(await header.getAttribute("aria-sort")).toBe("ascending");
});

test("with 1,000 members, the dashboard renders fewer than 60 table rows, and measures the round-trip time of fewer than 60 members", async () => {
  const { cluster, page } = await openMock(1_000, "members");
  await rowOf(page, addressOf(0)).waitFor();
  for (let index = 1; index < 1_000; index++) cluster.loseRoundTrip(addressOf(index));
  const known = page.locator("td.column-roundTrip").filter({ hasText: `${MEASURED_MS} ms` });
  await expect.poll(async () => (await page.locator(ROWS).count()) - (await known.count())).toBe(1);
  expect(await page.locator(ROWS).count()).toBeLessThan(60);
  expect(new Set(cluster.measured).size).toBeLessThan(60);
  await page.locator(".table-box").evaluate((box) => box.scrollTo(0, box.scrollHeight));
  await page.locator('tr[aria-rowindex="1001"]').waitFor();
  await goToView(page, "Graph");
  await page.getByText(/1,000 members, [34],\d{3} links/).waitFor();
});
