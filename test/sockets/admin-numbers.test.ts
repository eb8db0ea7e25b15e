import { startAdmin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { startPeer } from "../support/peers.js";

test("the admin API rejects a JSON value that contains a number too large to be parsed without rounding", async () => {
  const admin = await startAdmin(await startPeer(), { address: "127.0.0.1:0" });
  onTestFinished(() => admin.close());
  const publish = (id: string) =>
    fetch(new URL("/gossip.admin.v1.AdminService/Publish", admin.url), {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: `{"topic":"ids","value":{"json":{"id":${id}}}}`,
    });
  const refused = await publish("1234567890123456789");
  expect(refused.status).toBe(400);
  expect(await refused.text()).toContain("would change the number 1234567890123456789");
  expect((await publish('"1234567890123456789"')).status).toBe(200);
});
