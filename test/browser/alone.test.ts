import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { startAgent } from "../support/agent.js";
import { launchBrowser } from "./support/browser.js";
import { type MockAdmin, startMockAdmin } from "./support/mock-admin.js";
import { openPage } from "./support/open-page.js";

let browser: Browser;
let admin: MockAdmin | undefined;

beforeAll(async () => {
  browser = await launchBrowser();
});

afterAll(() => browser.close());

afterEach(async () => {
  await admin?.stop();
  admin = undefined;
});

test("an agent that is alone says why: each seed, what it answered, and when it is tried next", async () => {
  const endedAt = timestampFromMs(Date.now());
  const nextBy = timestampFromMs(Date.now() + 3_600_000);
  const seeds = [
    { seed: "10.9.9.9:7946", endedAt, nextBy, reason: "connection refused" },
    { seed: "gossip.internal:7946" },
  ];
  const health = { joined: false, reason: "it has met no member", seeds };
  admin = await startMockAdmin(1, { isReadOnly: false, health });
  const { page, faults } = await openPage(browser, admin.url);
  await page.getByText("not part of a cluster: it has met no member").waitFor();
  const [silent, waiting] = await page.locator(".seeds li").allTextContents();
  expect(silent).toMatch(
    /^10\.9\.9\.9:7946 did not answer: connection refused; tried again within \d+ s$/,
  );
  expect(waiting).toBe("gossip.internal:7946 is being tried");
  await page.getByText("Not joined").waitFor();
  expect(await page.getByText("In good health").count()).toBe(0);
  expect(faults).toEqual([]);
  await page.close();
});

test("an agent without seeds says how others join it", async () => {
  admin = await startMockAdmin(1);
  const { page } = await openPage(browser, admin.url);
  await page.getByText("--seed 10.0.0.1:7946").waitFor();
  await page.close();
});

test("a real agent tells of a seed that does not answer, until it does", async () => {
  await using agent = await startAgent(["--name", "hanna", "--seed", "127.0.0.1:1"]);
  const { page, faults } = await openPage(browser, `http://${agent.admin}/`);
  await page
    .getByText(/127\.0\.0\.1:1 did not answer: nothing listens there; (tried|being tried) again/)
    .waitFor();
  await using other = await startAgent(["--name", "ines", "--seed", agent.address]);
  await page.getByText("Part of the cluster").waitFor();
  expect(await page.locator(".seeds").count()).toBe(0);
  expect(other.address).not.toBe(agent.address);
  expect(faults).toEqual([]);
  await page.close();
});
