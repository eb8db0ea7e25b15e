import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { Deployment } from "./deployment.js";

async function deploy() {
  const deployment = new Deployment(new URL("rpc-service.ts", import.meta.url));
  const workers = [await deployment.add("worker"), await deployment.add("worker")];
  return { deployment, workers, gateway: await deployment.add("gateway") };
}

async function untilItHasWork(worker) {
  const before = await worker.call("quoted");
  await eventually(async () => expect(await worker.call("quoted")).toBeGreaterThan(before + 50));
}

/** Stops all processes, and returns the IDs of the orders that the workers' `quote` handlers processed. */
async function stopAll(deployment) {
  for (const child of [...deployment.serving]) await deployment.remove(child);
  return deployment.accounts.flat();
}

test("an RPC gateway's 5,000 concurrent requests are all answered and run exactly once, even though each handler makes a nested request", async () => {
  const { deployment, gateway } = await deploy();
  const { answered, failed } = await gateway.call("burst", 5_000);
  expect(failed.slice(0, 5)).toEqual([]);
  expect((await stopAll(deployment)).sort()).toEqual(answered.sort());
  expect(answered).toHaveLength(5_000);
}, 60_000);

test("a gateway loses no request in a rolling restart of its workers", async () => {
  const { deployment, workers, gateway } = await deploy();
  await gateway.call("open");
  for (const old of workers) {
    await untilItHasWork(await deployment.add("worker"));
    await deployment.remove(old);
  }
  const { sent, answered, failed } = await gateway.call("close");
  expect(failed.slice(0, 5)).toEqual([]);
  expect(answered).toHaveLength(sent);
  expect((await stopAll(deployment)).sort()).toEqual(answered.sort());
}, 60_000);

test("the crash of an RPC worker fails at most 20 requests of a gateway with 20 clients, and no request runs twice", async () => {
  const { deployment, workers, gateway } = await deploy();
  await gateway.call("open");
  await untilItHasWork(workers[0]);
  await deployment.kill([workers[0]]);
  await untilItHasWork(workers[1]);
  const { sent, answered, failed } = await gateway.call("close");
  expect(answered.length + failed.length).toBe(sent);
  expect(failed.length).toBeLessThanOrEqual(20);
  expect(
    failed.filter(({ reason }) => !["member-failed", "handler-failed"].includes(reason)),
  ).toEqual([]);
  const quoted = await stopAll(deployment);
  expect(new Set(quoted).size).toBe(quoted.length);
}, 60_000);
