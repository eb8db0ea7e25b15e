// Tests the dashboard as served by a real agent.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startAgent, type TestAgent } from "../support/agent.js";
import { testFolder } from "../support/folder.js";
import { freePorts } from "../support/hosts.js";
import {
  expectReadable,
  expectUsable,
  goToView,
  isFocused,
  openPage,
  PHONE,
  rowOf,
  submitDialog,
} from "./support/open-page.js";

const TOKEN = "a-token-that-is-long-enough";

/**
 * Starts an agent with a long probe timeout, so that a CPU-starved agent is not suspected. A crash is still detected at
 * once, because the port closes.
 */
function start(name: string, ...flags: string[]): Promise<TestAgent> {
  return startAgent(["--name", name, "--ping-period", "200ms", "--probe-timeout", "10s", ...flags]);
}

test("the dashboard shows a join, a metadata update and a crash, and its Forget button removes the dead member", async () => {
  await using agent = await start("anna", "--metadata", "zone=oslo");
  await using other = await start("bo");
  const page = await openPage(`http://${agent.admin}/#/members`);
  await page.getByText(`--seed ${agent.address}`).waitFor();
  await submitDialog(page, "Join", { Seeds: other.address });
  await rowOf(page, "bo").waitFor();

  const setInfo = page.getByRole("button", { name: "Set info" });
  await setInfo.click();
  await page.getByRole("dialog").getByLabel("Name").fill("never");
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  expect(await isFocused(setInfo)).toBe(true);
  await submitDialog(page, "Set info", { "Value of zone": "bergen" });
  await rowOf(page, "anna").getByText("bergen").waitFor();

  await goToView(page, "Graph");
  await page.getByText("2 members, 1 link").waitFor();
  await goToView(page, "Reach");
  await page.getByText("work in both directions").waitFor();
  await goToView(page, "Charts");
  await expect.poll(() => page.locator("figure.chart").count()).toBe(8);

  await goToView(page, "Members");
  await rowOf(page, "bo").getByRole("link").click();
  await page
    .getByRole("row")
    .filter({ hasText: /anna.*(itself|the other)/ })
    .waitFor();
  expect(await page.getByRole("button", { name: "Forget" }).count()).toBe(0);
  other.signal("SIGKILL");
  await submitDialog(page, "Forget");
  await rowOf(page, "anna").waitFor();
  await rowOf(page, "bo").waitFor({ state: "detached" });
  await goToView(page, "Timeline");
  await page.locator('tr[data-type="failed"]').getByText(other.address).waitFor();
});

test("on a phone, the dashboard shows why the agent could not join a cluster, prompts for the admin token, and can make the agent leave", async () => {
  const file = join(testFolder(), "token");
  writeFileSync(file, TOKEN, { mode: 0o600 });
  await using agent = await start("anna", "--seed", "127.0.0.1:1", "--admin-token-file", file);
  const page = await openPage(`http://${agent.admin}/#/timeline`, PHONE);
  await page.getByText("127.0.0.1:1 did not answer: nothing listens there").waitFor();
  await expectUsable(page);

  await goToView(page, "Members");
  await submitDialog(page, "Join", { Seeds: "127.0.0.1:1" });
  await submitDialog(page, "Join", { "Token of the agent": "a-token-that-is-not-the-right-one" });
  await page.getByRole("alert").getByText("token").waitFor();
  await submitDialog(page, "Join", { "Token of the agent": TOKEN });
  await page.getByRole("alert").getByText("ECONNREFUSED").waitFor();
  await expectUsable(page);
  await page.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });

  await submitDialog(page, "Leave");
  expect(await agent.ended()).toBe(0);
});

test("on a phone's screen, the dashboard cuts off no store column or event, and its timeline reports the agent's restart", async () => {
  const flags = ["--admin", `127.0.0.1:${(await freePorts(1))[0]}`, "--store", "carts"];
  await using other = await start("bo");
  await using agent = await start("anna", "--seed", other.address, ...flags);
  const viewport = { width: 390, height: 720 };
  const page = await openPage(`http://${agent.admin}/#/stores`, { ...PHONE, viewport });
  await page.locator('[data-label="Shards without backup"]').getByText("64 shards").waitFor();
  await expectReadable(page.locator(".table-card td"));

  await goToView(page, "Timeline");
  await page.locator('tr[data-type="joined"]').waitFor();
  agent.signal("SIGKILL");
  await agent.ended();
  await using _again = await start("anna", "--seed", other.address, ...flags);
  const restart = page.locator("tr").filter({ hasText: "The agent restarted." });
  await restart.getByText("Restarted", { exact: true }).waitFor();
  expect(await page.content()).not.toContain("too slow");
  await expectReadable(page.locator(".events td"));
  const second = await page.locator("tr[data-type]").nth(1).boundingBox();
  const places = await page.getByRole("navigation").boundingBox();
  expect(second.y + second.height).toBeLessThan(places.y);
  await expectUsable(page);
});
