// The views Topics and Owners, in front of real peers.

import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { serve } from "../sockets/admin/clients.js";
import { eventually } from "../support/eventually.js";
import { startCluster } from "../support/peers.js";
import { violations } from "./support/axe.js";
import { launchBrowser } from "./support/browser.js";
import { goToView, openPage, rowOf } from "./support/open-page.js";

const SCREENS = [
  { colorScheme: "light", viewport: { width: 1_200, height: 900 } },
  { colorScheme: "dark", viewport: { width: 390, height: 800 } },
] as const;

let browser: Browser;

beforeAll(async () => {
  browser = await launchBrowser();
});

afterAll(() => browser.close());

/** Opens a dialog by its button, fills it in and confirms it. */
async function act(page: Page, name: string, fields: Record<string, string> = {}): Promise<void> {
  await page.getByRole("main").getByRole("button", { name }).click();
  const dialog = page.getByRole("dialog");
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
  await dialog.getByRole("button", { name }).click();
}

function rowIn(page: Page, name: string, hasText: string | RegExp) {
  return page.getByRole("region", { name }).getByRole("row").filter({ hasText });
}

async function expectUsable(page: Page): Promise<void> {
  expect(await violations(page)).toEqual([]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(
    page.viewportSize()?.width,
  );
}

test.each(SCREENS)(
  "Topics shows figures and messages, publishes and asks, in $colorScheme",
  async (screen) => {
    const [peer, other = expect.fail()] = await startCluster(2, {
      limits: { maxQueuedMessages: 2 },
    });
    const slow = peer.topic("ticks").subscribe();
    for (let n = 0; n < 5; n += 1) peer.topic("ticks").publish(Buffer.from("tick"));
    await slow.next();
    const ticker = setInterval(() => other.topic("ticks").publish(Buffer.from("<b>tock</b>")), 100);
    onTestFinished(() => clearInterval(ticker));
    other.handle("size", {}, () => ({ entries: 42 }));
    const deploys = other.topic("deploys").subscribe();
    const { page, faults } = await openPage(browser, (await serve(peer)).url, screen);
    await goToView(page, "Topics");
    await eventually(async () => {
      const cells = await rowIn(page, "All topics", "ticks").getByRole("cell").allTextContents();
      const [rate, publishers, gaps, missed] = cells.map(Number);
      expect(rate).toBeGreaterThan(0);
      expect({ publishers, gaps, missed }).toEqual({ publishers: 2, gaps: 1, missed: 3 });
    }, 30_000);
    await rowIn(page, "Last messages on ticks", "<b>tock</b>").first().waitFor();
    await rowIn(page, "publishers of ticks", "peer1").waitFor();

    await act(page, "Publish", { Value: "{oops" });
    await page.getByRole("alert").getByText("not JSON").waitFor();
    expect(await violations(page)).toEqual([]);
    await page.getByRole("button", { name: "Cancel" }).click();
    await act(page, "Publish", { Topic: "deploys", Value: '{"release": 7}' });
    expect(new TextDecoder().decode((await deploys.next()).value?.value)).toBe('{"release":7}');
    await rowIn(page, "Last messages on deploys", '{"release":7}').waitFor();

    await act(page, "Ask", { Handler: "size" });
    await rowIn(page, "Replies to size", /peer1.*"entries":42/).waitFor();
    await rowIn(page, "Replies to size", /peer0.*no-handler/).waitFor();
    await expectUsable(page);
    expect(faults).toEqual([]);
    await page.close();
  },
);

test.each(SCREENS)(
  "Owners finds a key's owner, shows shards, and follows health and cordon, in $colorScheme",
  async (screen) => {
    const [peer, sick, successor = expect.fail()] = await startCluster(5);
    sick?.setHealth("disk is full");
    const { page, faults } = await openPage(browser, (await serve(peer)).url, screen);
    await goToView(page, "Owners");
    await rowIn(page, "Not ready", /peer1.*Not serving.*disk is full/).waitFor();
    await page.getByRole("img", { name: "over 4 members" }).waitFor();

    const hold = (member: typeof peer) => {
      for (const name of ["carts", "<b>rooms</b>"])
        member.shards(name, { count: 64, open: () => 0 });
      member.singleton("billing", () => {});
    };
    hold(peer);
    await rowIn(page, "Shards and singletons", /billing.*peer0/).waitFor();
    await page.getByRole("button", { name: "carts" }).click();
    await rowIn(page, "Holders of carts", /peer0.*64.*0, 1, 2/).waitFor();
    hold(successor);

    await act(page, "Cordon", { Reason: "new disks" });
    await rowIn(page, "Shards and singletons", /<b>rooms<\/b>.*64 of 64.*peer2/).waitFor();
    await rowIn(page, "Latest moves", /peer0.*peer2/)
      .first()
      .waitFor();
    await rowIn(page, "Not ready", /peer0.*Cordoned.*new disks/).waitFor();
    await page.getByRole("img", { name: "over 3 members" }).waitFor();
    await page.getByLabel("Key", { exact: true }).fill("cart-17");
    await page.keyboard.press("Enter");
    await page.getByText(`Owner ${peer.owner("cart-17")?.info.name}`).waitFor();
    await expectUsable(page);

    await act(page, "Uncordon");
    await rowIn(page, "Shares", "peer0").waitFor();
    expect(faults).toEqual([]);
    await page.close();
  },
);

test("a read-only page shows a degraded member with its reason, and offers no cordon", async () => {
  const [peer] = await startCluster(1);
  await peer.ready();
  const [own = expect.fail()] = peer.details();
  const degraded = Object.assign({ ...own }, { health: "degraded", reason: "most callers fail" });
  vi.spyOn(peer, "details").mockReturnValue([degraded]);
  const { page } = await openPage(
    browser,
    (await serve(peer, { isReadOnly: true })).url,
    SCREENS[0],
  );
  await rowOf(page, "peer0").getByText("Degraded").waitFor();
  await page.getByRole("region", { name: "This agent" }).getByText("Degraded").waitFor();
  await expectUsable(page);
  await rowOf(page, "peer0").getByRole("link").click();
  await page.locator(".record").getByText("most callers fail").waitFor();
  await goToView(page, "Owners");
  await rowIn(page, "Not ready", /Degraded.*most callers fail/).waitFor();
  expect(await page.getByRole("button", { name: "Cordon" }).count()).toBe(0);
  await page.close();
});
