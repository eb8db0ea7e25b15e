// Tests the commands `gossip map` and `gossip presence`, and the admin service methods that they call.

import { Code } from "@connectrpc/connect";
import * as v from "valibot";
import { expect, test } from "vitest";
import { clientOf, serve, startAgent } from "../../sockets/admin/clients.js";
import { gossip } from "../../support/command.js";
import { startCluster } from "../../support/peers.js";

test("`gossip map` reads and writes an application's map entries, and `gossip presence` lists its presence entries", {
  tags: "slow",
  timeout: 120_000,
}, async () => {
  const [agent, application] = await startCluster(2);
  const { url } = await serve(agent);
  const run = (...words) => gossip([...words, "--admin", new URL(url).host]);
  const flags = application.map("flags", { schema: v.number(), expireAfterMs: 3_600_000 });
  const online = application.presence("online", { schema: v.string() });
  online.set("ann\u001b[2J", "lobby");
  await Promise.all([flags.set("old", 1, { seenBy: "all" }), online.ready()]);

  expect(await run("map", "set", "flags", "new", "2", "--seen-by-all")).toMatchObject({ code: 0 });
  expect(await run("map", "delete", "flags", "old", "--seen-by-all")).toMatchObject({ code: 0 });
  expect(flags.entries()).toEqual([["new", 2]]);
  const [value, missing, list, names, watched, presence] = await Promise.all([
    run("map", "get", "flags", "new"),
    run("map", "get", "flags", "old"),
    run("map", "list", "flags", "--json"),
    run("map", "list"),
    run("map", "watch", "flags", "--count", "1"),
    run("presence", "online"),
  ]);
  expect([value.stdout, watched.stdout]).toEqual(["2\n", "new  2\n"]);
  expect(missing).toMatchObject({ code: 4, stderr: expect.stringContaining('no key "old"') });
  expect(JSON.parse(list.stdout).entries).toMatchObject([{ key: "new", value: 2 }]);
  expect(names.stdout).toMatch(/flags +1 +1 +\d+ +1 h/);
  expect(presence.stdout).toContain(`${application.address}  lobby`);
  expect(presence.stdout).not.toContain("\u001b");
});

test("the admin service returns a large map in pages", async () => {
  const { peer, admin } = await startAgent();
  for (let key = 10; key < 22; key += 1) peer.map("m").set(`${key}`, new Uint8Array(60_000));
  const first = await clientOf(admin).listMapEntries({ map: "m" });
  const rest = await (await fetch(`${admin.url}/v1/map?map=m&after=${first.next}`)).json();
  expect([first.entries.length, rest.entries.length, rest.next]).toEqual([9, 3, ""]);
});

test("a read-only admin service rejects map writes, and its reads do not fix a map's `expireAfterMs` before the application opens the map", async () => {
  const { peer, admin } = await startAgent({}, { isReadOnly: true });
  const client = clientOf(admin);
  expect(await client.listMapEntries({ map: "m" })).toMatchObject({ entries: [] });
  peer.map("m", { expireAfterMs: 3_600_000 }).set("k", Uint8Array.of(1));
  const entry = { map: "m", key: "k" };
  for (const write of [() => client.setMapEntry(entry), () => client.deleteMapEntry(entry)]) {
    await expect(write()).rejects.toMatchObject({ code: Code.PermissionDenied });
  }
  expect(await client.getMapEntry(entry)).toMatchObject({ value: { kind: { case: "data" } } });
});
