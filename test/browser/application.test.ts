// Tests the dashboard's views of application features (stores, maps, topics and shards) against real peers.

import type { Page } from "playwright-core";
import * as v from "valibot";
import { expect, onTestFinished, test, vi } from "vitest";
import { serve, startAgent } from "../sockets/admin/clients.js";
import { eventually } from "../support/eventually.js";
import { startCluster } from "../support/peers.js";
import { SMALL_MAPS, sicken } from "../support/sick-application.js";
import {
  expectUsable,
  goToView,
  isFocused,
  openPage,
  PHONE,
  rowOf,
  submitDialog,
} from "./support/open-page.js";

function rowIn(page: Page, name: string, hasText: string | RegExp) {
  return page.getByRole("region", { name }).getByRole("row").filter({ hasText });
}

test("the dashboard's start page shows the problems that `gossip doctor` finds and a stopped singleton, and its timeline shows lost shard state", async () => {
  const [agent, app] = await startCluster(2, { limits: SMALL_MAPS });
  await sicken(app);
  const page = await openPage((await serve(agent)).url);
  const finding = page.getByRole("listitem").filter({ hasText: 'shards "carts"' });
  await finding.filter({ hasText: /peer1: shards.*Remedy: repair that cause/ }).waitFor();
  await page.getByRole("link", { name: /\d+ findings/ }).waitFor();
  await rowIn(page, "Shards and singletons", /billing.*Stopped.*no such column/).waitFor();
  await rowIn(page, "Stores", /cache.*64 shards/).waitFor();
  await expectUsable(page);
  await page.setViewportSize(PHONE.viewport);
  await expectUsable(page);
  await goToView(page, "Timeline");
  await page.locator('tr[data-type="lost"]').getByText('shards "rooms"').waitFor();
});

test("the dashboard's Stores view shows memory usage, holders and call rates, but no keys or values unless store browsing is enabled", async () => {
  const [peer] = await startCluster(1);
  const admin = await serve(peer, { hasStoreAccess: true });
  peer.store("cache");
  const store = peer.store("sessions", { maxBytes: 100_000 });
  await store.set("secret", "secret".repeat(14_000));
  const page = await openPage(`${admin.url}/#/stores`);
  await page.getByRole("link", { name: "sessions" }).click();
  await rowIn(page, "Holders of sessions", /8\d %.*64 of 64.*off/).waitFor();
  await eventually(async () => {
    await store.get("secret");
    expect(await page.locator(".latest").first().textContent()).toMatch(/^Reads[\d.]*[1-9]/);
  });
  await page.getByText("--browse-stores").waitFor();
  expect(await page.content()).not.toContain("secret");
  await expectUsable(page);
});

test("the dashboard's Stores view shows usage by key prefix, paginated keys and plain-text values when store browsing is enabled", async () => {
  const [peer] = await startCluster(1);
  const token = "a-token-of-sixteen-letters";
  const admin = await serve(peer, { hasStoreAccess: true, hasStoreBrowsing: true, token });
  const store = peer.store("shop");
  const userKey = (user: number) => `user:${1_000 + user}:cart`;
  // Write more keys than the dashboard fetches in one call to the admin API.
  await Promise.all(Array.from({ length: 1_010 }, (_, user) => store.set(userKey(user), ["tea"])));
  await store.set("page/<b>home</b>\u202e", { html: "<i>hi</i>" }, { ttlMs: 7_200_000 });
  await store.set(`image/${"long-name-".repeat(12)}.png`, new Uint8Array(50_000).fill(137));
  await store.increment("4fT9xQ2");
  const page = await openPage(`${admin.url}/#/stores`);
  const keys = page.getByRole("region", { name: "Keys", exact: true });
  const shownValue = async (name: string) => {
    await keys.getByRole("button", { name }).click();
    await page
      .getByRole("dialog")
      .getByText(/expire/i)
      .waitFor();
    const text = await page.getByRole("dialog").textContent();
    await page.keyboard.press("Escape");
    return text;
  };

  await page.getByRole("link", { name: "Browse its keys" }).click();
  await page.getByLabel("Token of the agent").fill(token);
  await page.keyboard.press("Enter");
  await rowIn(page, "Usage by prefix", /user:.*1,010.*123\.2 kB/).waitFor();
  await rowIn(page, "Largest entries", /image.{35}….{36}\.png.*50\.2 kB/).waitFor();
  await expectUsable(page);
  expect(await shownValue("page/<b>home</b>\\u202e")).toMatch(/Expires in [12]h.*"<i>hi<\/i>"/s);
  expect(await shownValue("image/")).toMatch(
    /(long-name-){12}.*Never expires.*89 89.*only the beginning/s,
  );
  await store.delete("4fT9xQ2");
  expect(await shownValue("4fT9xQ2")).toContain("was deleted");
  await page.setViewportSize(PHONE.viewport);
  await expectUsable(page);

  await page.getByRole("button", { name: "user:", exact: true }).click();
  await rowIn(page, "Usage by prefix", /Other prefixes.*1,000/).waitFor();
  await keys.getByText("1 to 20 of 1,010").waitFor();
  const next = keys.getByRole("button", { name: "Next" });
  await next.focus();
  for (let turn = 0; turn < 50; turn += 1) await page.keyboard.press("Enter");
  await keys.getByText("1,001 to 1,010 of 1,010").waitFor();
  expect(await keys.getByRole("listitem").first().textContent()).toBe(userKey(1_000));
  expect(await isFocused(next)).toBe(true);
  expect(peer.storeStats()[0].own).toMatchObject({ hits: 0, misses: 0 });
  await page.getByLabel("Prefix", { exact: true }).fill("nobody");
  await page.keyboard.press("Enter");
  await keys.getByText("No key has this prefix.").waitFor();
  expect(page.url()).toMatch(/#\/stores\?store=shop$/);
});

test("the dashboard's State view asks for the token, and shows map and presence entries as plain text, without interpreting HTML", async () => {
  const token = "a-token-of-sixteen-letters";
  const { peer, admin } = await startAgent({}, { token });
  const schema = v.string();
  peer.map("flags", { schema, expireAfterMs: 604_800_500 }).set("<b>key</b>", "<i>on</i>");
  peer.presence("online", { schema }).set("ann", "lobby");
  const page = await openPage(`${admin.url}/#/state`, PHONE);
  await page.getByLabel("Token of the agent").fill(token);
  await page.getByRole("button", { name: "Show" }).click();
  await rowIn(page, "Maps", "7d").waitFor();
  await rowIn(page, "Entries of flags", "<i>on</i>").waitFor();
  await page.getByRole("link", { name: "online" }).click();
  await rowIn(page, "Entries of online", "lobby").waitFor();
  await expectUsable(page);
});

test("the dashboard's Topics view shows statistics and recent messages, and can publish a message and send a request to all members", async () => {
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
  const page = await openPage(`${(await serve(peer)).url}/#/topics`, PHONE);
  await eventually(async () => {
    const cells = await rowIn(page, "All topics", "ticks").getByRole("cell").allTextContents();
    const [rate, publishers, gaps, missed] = cells.map(Number);
    expect(rate).toBeGreaterThan(0);
    expect({ publishers, gaps, missed }).toEqual({ publishers: 2, gaps: 1, missed: 3 });
  }, 30_000);
  await rowIn(page, "Last messages on ticks", "<b>tock</b>").first().waitFor();
  await rowIn(page, "publishers of ticks", "peer1").waitFor();

  await submitDialog(page, "Publish", { Value: "{oops" });
  await page.getByRole("alert").getByText("not JSON").waitFor();
  await submitDialog(page, "Publish", { Topic: "deploys", Value: '{"release": 7}' });
  expect(new TextDecoder().decode((await deploys.next()).value?.value)).toBe('{"release":7}');
  await rowIn(page, "Last messages on deploys", '{"release":7}').waitFor();

  await submitDialog(page, "Ask", { Handler: "size" });
  await rowIn(page, "Replies to size", /peer1.*"entries":42/).waitFor();
  await rowIn(page, "Replies to size", /peer0.*no-handler/).waitFor();
  await expectUsable(page);
});

test("the dashboard's Owners view finds a key's owner, lists shards, and shows members that are unhealthy or cordoned", async () => {
  const [peer, sick, successor = expect.fail()] = await startCluster(5);
  sick?.setHealth("disk is full");
  const page = await openPage(`${(await serve(peer)).url}/#/owners`, { colorScheme: "dark" });
  await rowIn(page, "Not ready", /peer1.*Not serving.*disk is full/).waitFor();
  await page.getByRole("img", { name: "over 4 members" }).waitFor();

  const hold = (member: typeof peer) => {
    for (const name of ["carts", "<b>rooms</b>"]) member.shards(name, { count: 64, open: () => 0 });
    member.singleton("billing", () => {});
  };
  hold(peer);
  await rowIn(page, "Shards and singletons", /billing.*peer0/).waitFor();
  await page.getByRole("button", { name: "carts" }).click();
  await rowIn(page, "Holders of carts", /peer0.*64.*0, 1, 2/).waitFor();
  hold(successor);

  await submitDialog(page, "Cordon", { Reason: "new disks" });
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

  await submitDialog(page, "Uncordon");
  await rowIn(page, "Shares", "peer0").waitFor();
});

test("a read-only dashboard shows a degraded member with the reason, and has no action buttons", async () => {
  const [peer] = await startCluster(1);
  await peer.ready();
  const [own = expect.fail()] = peer.details();
  const degraded = Object.assign({ ...own }, { health: "degraded", reason: "most callers fail" });
  vi.spyOn(peer, "details").mockReturnValue([degraded]);
  const page = await openPage(`${(await serve(peer, { isReadOnly: true })).url}/#/members`);
  await rowOf(page, "peer0").getByText("Degraded").waitFor();
  await page.getByRole("region", { name: "This agent" }).getByText("Degraded").waitFor();
  await expectUsable(page);
  await rowOf(page, "peer0").getByRole("link").click();
  await page.locator(".record").getByText("most callers fail").waitFor();
  await page.getByText("Read-only").waitFor();
  expect(await page.getByRole("button", { name: /Cordon|Set info|Leave/ }).count()).toBe(0);
});
