import { expect, test } from "vitest";
import { callAll, ProcessCluster } from "../support/process-cluster.js";

test("three processes that share a rate limit of 600 with a 5% tolerance admit between 600 and 630 of 1,500 requests", async () => {
  await using cluster = new ProcessCluster(new URL("limited-server.ts", import.meta.url));
  for (const server of cluster.fork(3)) await cluster.join(server);
  const ports = await callAll(cluster.serving, "listen", 3, 600, 0.05);
  const counts = { 200: 0, 429: 0 };
  const flood = async (_, lane) => {
    for (let index = 0; index < 50; index += 1) {
      const response = await fetch(`http://127.0.0.1:${ports[(lane + index) % 3]}`);
      await response.text();
      counts[response.status] += 1;
    }
  };
  await Promise.all(Array.from({ length: 30 }, flood));
  expect(counts[200]).toBeGreaterThanOrEqual(600);
  expect(counts[200]).toBeLessThanOrEqual(630);
  expect(counts[429]).toBe(1_500 - counts[200]);
});
