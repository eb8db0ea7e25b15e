// docs/ARCHITECTURE.md tells the ways that a record really takes between two peers on loopback.

import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { LinkControl } from "../../src/core/links/link-control.js";
import { MemberViews } from "../../src/core/membership/member-views.js";
import { TableChanges } from "../../src/core/membership/table-changes.js";
import { RumorQueue } from "../../src/core/replication/rumor-queue.js";
import { EventQueue } from "../../src/peer/members/event-queue.js";
import { MessageReader } from "../../src/transport/grpc-message.js";
import { InboundStream } from "../../src/transport/inbound-stream.js";
import { WriteBatches } from "../../src/transport/write-batches.js";
import { ByteReader } from "../../src/wire/byte-reader.js";
import { ByteWriter } from "../../src/wire/byte-writer.js";
import { eventually } from "../support/eventually.js";
import { sectionOf, tableRows } from "../support/markdown.js";
import { startCluster } from "../support/peers.js";
import { before, type Walk, WalkRecorder } from "./walk.js";

const ROOT = new URL("../../", import.meta.url);
const MARKDOWN = readFileSync(new URL("docs/ARCHITECTURE.md", ROOT), "utf8");

/** Traces at the innermost call of each stage, so that the stacks show all that leads there. */
function newRecorder(): WalkRecorder {
  const recorder = new WalkRecorder();
  recorder.traceAt(ByteReader.prototype, "text", "wire/byte-reader.ts");
  recorder.traceAt(TableChanges.prototype, "onChange", "core/membership/table-changes.ts");
  recorder.traceAt(EventQueue.prototype, "push", "peer/members/event-queue.ts");
  recorder.traceAt(MemberViews.prototype, "members", "core/membership/member-views.ts");
  recorder.traceAt(RumorQueue.prototype, "add", "core/replication/rumor-queue.ts");
  recorder.traceAt(LinkControl.prototype, "send", "core/links/link-control.ts");
  recorder.traceAt(ByteWriter.prototype, "text", "wire/byte-writer.ts");
  recorder.traceAt(WriteBatches.prototype, "send", "transport/write-batches.ts");
  recorder.traceAt(InboundStream.prototype, "send", "transport/inbound-stream.ts");
  return recorder;
}

function expectDocumented(heading: string, walk: Walk | undefined): void {
  const section = sectionOf(MARKDOWN, heading);
  const files = tableRows(section, "files").flatMap(([cell = ""]) => cell.split(", "));
  expect(walk?.onStacks).toEqual(files);
  expect(walk?.executed).toEqual(expect.arrayContaining(files));
  const [onStacks, executed, entries] = tableRows(section, "count").map(([, value]) => value);
  expect(onStacks).toBe(`${files.length}`);
  expect(entries).toBe(`${walk?.entries.length}: ${walk?.entries.join(", ")}`);
  // Caches and the version of V8 move this count a little.
  const about = Number(executed?.replace("about ", ""));
  expect(walk?.executed.length).toBeGreaterThan(0.9 * about);
  expect(walk?.executed.length).toBeLessThan(1.1 * about);
}

test("a record goes out and comes in through the documented files", async () => {
  const recorder = newRecorder();
  const [sender, receiver] = await startCluster(2, { pingPeriodMs: 3_600_000 });
  const events = receiver?.events();
  let out: Walk | undefined;
  // The way out ends where the receiver begins to read.
  before(MessageReader.prototype, "push", () => {
    out ??= recorder.take();
  });
  // A timer left from the join may fall into an attempt, and add its files.
  await eventually(async () => {
    const name = `${sender.members().get(sender.address)?.info.name}+`;
    out = undefined;
    recorder.take();
    void sender.update({ name });
    await events?.next();
    expect(receiver?.members().get(sender.address)?.info.name).toBe(name);
    const back = recorder.take();
    expectDocumented("A record goes out", out);
    expectDocumented("A record comes in", back);
  });
});

test("every file and folder that it names by a path exists", () => {
  const bases = ["", "src/", "src/agent/"];
  const paths = Array.from(MARKDOWN.matchAll(/`(\w[\w.-]*\/[\w./-]*)`/g), ([, path]) => path);
  expect(paths.length).toBeGreaterThan(50);
  const lost = paths.filter(
    (path) => !bases.some((base) => existsSync(new URL(base + path, ROOT))),
  );
  expect(lost).toEqual([]);
});
