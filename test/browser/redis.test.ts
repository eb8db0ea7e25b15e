// Tests the dashboard of agents with a Redis port, as an operator who comes from Redis uses it.

import { Redis } from "ioredis";
import type { Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../support/agent.js";
import { gossip } from "../support/command.js";
import { eventually } from "../support/eventually.js";
import { expectUsable, goToView, isFocused, openPage, PHONE } from "./support/open-page.js";

const BROWSING = ["--admin-stores", "--browse-stores"];

async function start(name: string, ...flags: string[]) {
  const agent = await startAgent(["--name", name, "--redis", "127.0.0.1:0", ...flags]);
  onTestFinished(() => {
    agent.signal("SIGKILL");
  });
  return agent;
}

/** Starts one agent, lets `fill` write to its Redis port, and opens the page of its keys. */
async function openKeys(fill: (redis: Redis) => Promise<unknown>, options = {}) {
  const agent = await start("anna", ...BROWSING);
  const redis = new Redis(`redis://${(await agent.says(/^Redis protocol on/))["redis"]}`);
  onTestFinished(() => redis.disconnect());
  await fill(redis);
  return {
    agent,
    redis,
    page: await openPage(`http://${agent.admin}/#/stores?store=redis`, options),
  };
}

/** Returns the texts of the cells in the body of a region's table. */
function cellsIn(page: Page, name: string): Promise<string[][]> {
  return page
    .getByRole("region", { name, exact: true })
    .locator("tbody tr")
    .evaluateAll((rows) => rows.map((row) => Array.from(row.children, (cell) => cell.textContent)));
}

async function search(page: Page, pattern: string): Promise<void> {
  await page.getByLabel("Pattern").fill(pattern);
  await page.keyboard.press("Enter");
}

async function openValue(page: Page, name: string) {
  await page.keyboard.press("Escape");
  await page
    .getByRole("region", { name: "Keys" })
    .getByRole("button", { name, exact: true })
    .click();
  await page
    .getByRole("dialog")
    .getByText(/expire/i)
    .waitFor();
  return page.getByRole("dialog");
}

test("the dashboard shows the same findings as gossip doctor, and reports a frozen member promptly, with its name and the time", async () => {
  const anna = await start("anna");
  const [bo] = await Promise.all(["bo", "cy"].map((name) => start(name, "--seed", anna.address)));
  const lines = await eventually(async () => {
    const { stdout } = await gossip(["doctor", "--admin", anna.admin]);
    expect(stdout).toMatch(/survives one crash, but not.*examined 3 of 3 live members/s);
    return stdout.trim().split("\n");
  }, 30_000);
  const page = await openPage(`http://${anna.admin}/`);
  const survivals = page.getByRole("region", { name: "What each store survives" }).locator("li p");
  const verdicts = lines.filter((line) => line.startsWith("store "));
  await page.getByText("examined 3 of 3 live members").waitFor();
  expect(await survivals.allTextContents()).toEqual(verdicts);
  const notes = lines.filter((line) => line.startsWith("note")).map((line) => line.split("): ")[1]);
  const headlines = await page.locator(".findings li:has(.is-left) strong").allTextContents();
  expect(headlines.map((text) => text.slice(text.indexOf(": ") + 2))).toEqual(notes);
  await page.getByText("A stop of all holders loses 1 store.").waitFor();
  await goToView(page, "Stores");
  expect(await survivals.allTextContents()).toEqual(verdicts);

  await goToView(page, "Overview");
  bo.signal("SIGSTOP");
  await page.getByRole("link", { name: "1 Failed" }).waitFor();
  expect(await page.locator("body").textContent()).not.toMatch(/found nothing|No findings/);
  const failure = page.locator(".findings li").filter({ hasText: "it has failed" });
  expect(await failure.locator("strong").textContent()).toMatch(
    /^bo: it has failed \(.* \d\d:\d\d:\d\d\)$/,
  );
  await expectUsable(page);
});

test("the dashboard finds Redis keys by database, pattern and type, and shows binary names and markup as text", async () => {
  const { page } = await openKeys((redis) =>
    redis
      .pipeline()
      .set("user:1", "a")
      .set(Buffer.from([0x62, 0xff]), Buffer.from([0, 0xfe]))
      .set("<b>[1]</b>", "<i>hi</i>", "EX", 7_200)
      .select(1)
      .hset("user:2", "name", "Åsa")
      .exec(),
  );
  const keys = () => cellsIn(page, "Keys");
  const [one, two] = [
    ["user:1", "0", "string"],
    ["user:2", "1", "hash"],
  ];
  await expect
    .poll(keys)
    .toEqual([["<b>[1]</b>", "0", "string"], ["b\\xff", "0", "string"], one, two]);
  expect(await (await openValue(page, "<b>[1]</b>")).textContent()).toMatch(
    /Expires in [12]h.*<i>hi<\/i>/,
  );
  expect(await (await openValue(page, "b\\xff")).locator("pre").textContent()).toBe("\\x00\\xfe");
  await page.keyboard.press("Escape");
  await page.getByRole("region", { name: "Largest entries" }).getByText("db 1").waitFor();
  expect(await page.content()).not.toContain("␛");
  await expectUsable(page);

  for (const name of ["user:2", "<b>[1]</b>", "b\\xff"]) {
    await search(page, name);
    await expect.poll(async () => (await keys()).map(([key]) => key)).toEqual([name]);
  }
  await search(page, "user:*");
  await expect.poll(keys).toEqual([one, two]);
  await page.getByLabel("Type").selectOption("string");
  await expect.poll(keys).toEqual([one]);
  await page.getByLabel("Database").selectOption("1 (1 key)");
  await page.getByText("No key matches.").waitFor();

  await page.getByRole("button", { name: "All keys" }).click();
  await page.getByRole("row", { name: "user: db 1" }).getByRole("button").click();
  await expect.poll(keys).toEqual([two]);
  expect(await isFocused(page.getByLabel("Pattern"))).toBe(true);
});

test("on a phone's screen, the dashboard shows each type of Redis value, pages through a large one, and changes no statistics", async () => {
  const members = Array.from({ length: 20_000 }, (_, at) => [20_000 - at, `m${at}`]);
  const { page, redis } = await openKeys(
    (client) =>
      client
        .pipeline()
        .hset("hash", "name", "<b>Åsa</b>", "long", "x".repeat(50_000))
        .zadd("board", "-inf", "last", ...members.flat())
        .rpush("list", "b", "a")
        .sadd("set", "tea")
        .xadd("stream", "5-1", "job", "mail")
        .set("text", `${"a".repeat(50_000)}z`)
        .exec(),
    PHONE,
  );
  const figures = async () => (await redis.info("stats")).match(/keyspace_\w+:\d+/g);
  const before = await figures();
  const itemsOf = async (key: string) => {
    await openValue(page, key);
    return cellsIn(page, "Items");
  };
  const sizes: number[] = [];
  page.on("requestfinished", async (request) => {
    if (request.url().includes("Redis")) sizes.push((await request.sizes()).responseBodySize);
  });
  expect(await itemsOf("hash")).toEqual([
    ["name", "<b>Åsa</b>"],
    ["long", `Read all 50.0 kB${"x".repeat(4_096)} …`],
  ]);
  expect(await itemsOf("list")).toEqual([
    ["0", "b"],
    ["1", "a"],
  ]);
  expect(await itemsOf("set")).toEqual([["tea"]]);
  expect(await itemsOf("stream")).toEqual([["5-1", "jobmail"]]);
  const text = await openValue(page, "text");
  await text.getByRole("button", { name: "Last" }).click();
  await text.getByText(/az$/).waitFor();

  expect((await itemsOf("board")).slice(0, 2)).toEqual([
    ["0", "-inf", "last"],
    ["1", "1", "m19999"],
  ]);
  const dialog = page.getByRole("dialog");
  await dialog.getByText("A sorted set of 20,001 members in database 0.").waitFor();
  await expectUsable(page);
  await dialog.getByRole("button", { name: "Last" }).press("Enter");
  await expect.poll(() => cellsIn(page, "Items")).toEqual([["20,000", "20000", "m0"]]);
  expect(await isFocused(dialog.getByRole("button", { name: "Last" }))).toBe(true);
  expect(Math.max(...sizes)).toBeLessThan(30_000);

  expect(await figures()).toEqual(before);
  expect(await page.locator('[data-label="Keys"]').first().textContent()).toBe("6");
});

test("the dashboard finds a field of a large hash, shows all of a long value, and lists a stream's groups", async () => {
  const fields = Array.from({ length: 5_000 }, (_, at) => [`field${at}`, at]);
  const { page } = await openKeys((redis) =>
    redis
      .pipeline()
      .hset("hash", ...fields.flat(), "long", `${"x".repeat(6_000)}end`)
      .xadd("stream", "5-1", "job", "mail")
      .xgroup("CREATE", "stream", "mailers", 0)
      .xreadgroup("GROUP", "mailers", "ada", "STREAMS", "stream", ">")
      .exec(),
  );
  const dialog = await openValue(page, "hash");
  await dialog.getByLabel("Find fields").fill("field4321");
  await expect.poll(() => cellsIn(page, "Items")).toEqual([["field4321", "4321"]]);
  await dialog.getByLabel("Find fields").fill("long");
  await dialog.getByRole("button", { name: "Read all" }).click();
  await dialog.getByText(/xend$/).waitFor();
  await expectUsable(page);

  await openValue(page, "stream");
  expect(await cellsIn(page, "Consumer groups")).toEqual([
    ["mailers", "5-1", "0", "1", expect.stringMatching(/^ada: 1 pending/)],
  ]);
});

test("the dashboard names the primary and the busiest commands, and a view starts at its top", async () => {
  const { page } = await openKeys((redis) => redis.pipeline().get("a").get("b").exec(), PHONE);
  await goToView(page, "Overview");
  await goToView(page, "Stores");
  await expect
    .poll(() => cellsIn(page, "Who serves the Redis keys"))
    .toMatchObject([{ 0: "anna", 2: "anna" }]);
  const callsOfGet = async () =>
    (await cellsIn(page, "Busiest commands")).find(([name]) => name === "GET")?.[3];
  await expect.poll(callsOfGet).toBe("2");
  await page.evaluate(() => window.scrollTo(0, 600));
  await page.evaluate(() => location.assign("#/charts"));
  await page.getByRole("heading", { level: 1, name: "Charts" }).waitFor();
  await expect.poll(() => page.evaluate(() => window.scrollY)).toBe(0);
});

test("a chart above 100 kB/s draws the whole labels of its axis", async () => {
  const { agent, redis, page } = await openKeys(async () => {}, PHONE);
  await start("bert", "--seed", agent.address);
  await page.evaluate(() => {
    const { fillText } = CanvasRenderingContext2D.prototype;
    globalThis.labels = [];
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
      globalThis.labels.push({ text, left: x - this.measureText(text).actualBoundingBoxLeft });
      fillText.call(this, text, x, y);
    };
    location.assign("#/charts");
  });
  const writing = setInterval(() => redis.set("a", "x".repeat(30_000)).catch(() => {}), 100);
  onTestFinished(() => clearInterval(writing));
  const longLabels = async () =>
    (await page.evaluate(() => globalThis.labels)).filter(({ text }) => /^\d{3}.* kB/.test(text));
  await expect.poll(longLabels, { timeout: 45_000 }).not.toEqual([]);
  expect((await longLabels()).filter(({ left }) => left < 0)).toEqual([]);
});
