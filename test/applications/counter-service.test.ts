import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { Deployment } from "./deployment.js";

/**
 * With FULL_DEPLOY=1, the test scales up to eight holders, scales down to five, and replaces those five in three
 * rolling restarts.
 */
const [MOST, KEPT, ROLLS] = process.env["FULL_DEPLOY"] === "1" ? [8, 5, 3] : [3, 2, 1];

test("a sharded counter service neither loses nor repeats an increment while holders are added, replaced and removed", async () => {
  const deployment = new Deployment(new URL("counter-service.ts", import.meta.url));
  const holders = [await deployment.add(true)];
  const gateway = await deployment.add(false);
  await gateway.call("load");
  const add = async () => {
    const holder = await deployment.add(true);
    holders.push(holder);
    await eventually(async () => expect(await holder.call("open")).toBeGreaterThan(0));
  };
  const removeOldest = async () => {
    const before = await gateway.call("acknowledged");
    await deployment.remove(holders.shift());
    await eventually(async () =>
      expect(await gateway.call("acknowledged")).toBeGreaterThan(before + 1_024),
    );
  };
  while (holders.length < MOST) await add();
  while (holders.length > KEPT) await removeOldest();
  for (let replaced = 0; replaced < ROLLS * KEPT; replaced += 1) await add().then(removeOldest);
  while (holders.length > 1) await removeOldest();
  await eventually(async () => expect(await holders[0].call("open")).toBe(257));
  await deployment.remove(gateway);
  expect(deployment.accounts.flat().slice(0, 5)).toEqual([]);
}, 600_000);
