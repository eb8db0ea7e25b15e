// Tests the dashboard's membership views against a mock cluster.

import { expect, test } from "vitest";
import { addressOf } from "./support/mock-cluster.js";
import { goToView, openMock, rowOf } from "./support/open-page.js";

test("when the agent is unreachable, the dashboard shows a warning, keeps the last known data, and recovers automatically", async () => {
  const { admin, cluster, page } = await openMock(5, "members");
  await rowOf(page, addressOf(1)).waitFor();
  await admin.stop();
  await page.getByText("The agent does not answer.").waitFor();
  expect(await rowOf(page, addressOf(1)).count()).toBe(1);
  expect(await page.getByRole("button", { name: "Join", exact: true }).isDisabled()).toBe(true);
  await goToView(page, "Graph");
  cluster.update(addressOf(1), "changed-meanwhile");
  await admin.restart();
  await page.locator(".graph canvas").waitFor();
  await goToView(page, "Members");
  await rowOf(page, "changed-meanwhile").waitFor();
  await page.getByText("The agent does not answer.").waitFor({ state: "detached" });
});

test("the dashboard's page for a member shows the member's failure-detection history and its watchers", async () => {
  const address = addressOf(1);
  const { cluster, page } = await openMock(12, `member/${encodeURIComponent(address)}`);
  await page.getByText("it did not answer our probe in time").waitFor();
  const [watcher] = cluster.neighboursOf(address);
  const name = cluster.members.get(watcher ?? "")?.info?.name ?? "";
  await page.locator(".name-list").getByRole("link", { name, exact: true }).waitFor();
});

test("the dashboard's graph shows the counts of members and links, and redraws when a member changes", async () => {
  const { cluster, page } = await openMock(12, "graph");
  await page.getByText(/12 members, [1-9]\d* links/).waitFor();
  const canvas = page.locator(".graph canvas").first();
  const before = await canvas.screenshot();
  cluster.update(addressOf(1), "renamed");
  await expect.poll(async () => (await canvas.screenshot()).equals(before)).toBe(false);
});

test("the dashboard reports a link that works in only one direction: as text, in the reachability matrix and in the graph", async () => {
  const { cluster, page } = await openMock(12, "members");
  const from = addressOf(1);
  const to = cluster.neighboursOf(from)[0] ?? "";
  cluster.cuts.add(`${from} ${to}`);
  await goToView(page, "Reach");
  await page.locator('li[data-trouble="one-way"]').waitFor();
  await expect.poll(() => page.locator('td[data-state="one-way"]').count()).toBe(1);
  await goToView(page, "Graph");
  await page.getByText("1 one way only").waitFor();
});

test("the dashboard's timeline shows events from before and after the page was opened, and can hide an event type", async () => {
  const { cluster, page } = await openMock(12, "timeline");
  cluster.suspect(addressOf(1));
  await page.reload();
  await page.locator('tr[data-type="suspected"]').waitFor();
  cluster.clear(addressOf(1));
  await page.locator('tr[data-type="cleared"]').waitFor();
  await page.getByRole("button", { name: "Suspected" }).click();
  await expect.poll(() => page.locator('tr[data-type="suspected"]').count()).toBe(0);
});

test("the dashboard's charts initially show the agent's last hour of history, and can be narrowed to five minutes", async () => {
  const { page } = await openMock(12, "charts");
  const agoMin = async (): Promise<number> => {
    const since = await page.locator("header time").getAttribute("datetime");
    return Math.round((Date.now() - Date.parse(since ?? "")) / 60_000);
  };
  await expect.poll(agoMin).toBe(60);
  await page.getByRole("button", { name: "5 min", exact: true }).click();
  await expect.poll(agoMin).toBe(5);
});
