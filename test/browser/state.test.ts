// The view State, in front of a real peer.

import * as v from "valibot";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../sockets/admin/clients.js";
import { eventually } from "../support/eventually.js";
import { violations } from "./support/axe.js";
import { launchBrowser } from "./support/browser.js";
import { goToView, openPage } from "./support/open-page.js";

test("shows stores, maps and presence as text, on a phone too", async () => {
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const { peer, admin } = await startAgent();
  const schema = v.string();
  peer.map("flags", { schema, expireAfterMs: 3_600_500 }).set("<b>key</b>", "<i>on</i>");
  peer.presence("online", { schema }).set("ann", "lobby");
  await peer.store("sessions").set("secret", 1);
  const { page } = await openPage(browser, admin.url, { viewport: { width: 390, height: 800 } });
  const textOf = (name: string) => page.getByRole("region", { name }).textContent();
  await goToView(page, "State");
  await eventually(async () => expect(await textOf("Entries of flags")).toContain("<i>on</i>"));
  await page.getByRole("link", { name: "online" }).click();
  await eventually(async () => expect(await textOf("Entries of online")).toContain("lobby"));
  await eventually(async () => expect(await textOf("Stores")).toMatch(/sessions11.*64 shards/));
  expect(await violations(page)).toEqual([]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
});
