// Tests that calls are reported on node:diagnostics_channel, from which traces can be built.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, onTestFinished, test } from "vitest";
import { Peer } from "../../src/index.js";
import { LOADER, startNode } from "../support/child.js";

test("examples/traces.ts: one OpenTelemetry trace spans three processes", {
  tags: "slow",
}, async () => {
  await using shop = startNode([...LOADER, "examples/traces.ts"], {
    env: { TSX_TSCONFIG_PATH: "tsconfig.base.json" },
  });
  expect(await shop.ended).toMatchObject({ code: 0 });
  const spans = shop.stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const names = new Map(spans.map(({ spanId, role, name }) => [spanId, `${role}: ${name}`]));
  expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(1);
  expect(
    Object.fromEntries(spans.map((span) => [names.get(span.spanId), names.get(span.parent)])),
  ).toStrictEqual({
    "shop: request order": undefined,
    "orders: handle order": "shop: request order",
    "orders: store sold": "orders: handle order",
    "orders: publish placed": "orders: handle order",
    "mail: send mail": "orders: publish placed",
  });
});

test("a handler's error appears in the gossip:end diagnostics-channel events of both the handler and the request", async () => {
  await using peer = await Peer.start({ address: "127.0.0.1:0" });
  const ended = [];
  const onEnd = ({ type, error }) => ended.push([type, error.message]);
  subscribe("gossip:end", onEnd);
  onTestFinished(() => void unsubscribe("gossip:end", onEnd));
  peer.handle("fail", {}, () => JSON.parse("{"));
  const { message } = await peer.request(peer.address, "fail").catch((error) => error);
  expect(ended).toEqual([
    ["handle", message],
    ["request", message],
  ]);
});
