// One process whose function calls V8 counts. Its argument is a built checkout.

import { readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import type { Peer, Store } from "gossip";
import { serve } from "../../test/support/child.js";
import { importBuilt } from "../support/builds.js";

export interface FunctionCount {
  readonly file: string;
  readonly name: string;
  readonly calls: number;
}

const inspector = new Session();
inspector.connect();
await inspector.post("Profiler.enable");
await inspector.post("Profiler.startPreciseCoverage", { callCount: true });
const library = await importBuilt(process.argv[2]);
let peer: Peer;
let store: Store;
let seed: string;

const CALLS: Record<string, (key: string) => Promise<unknown>> = {
  get: (key) => store.get(key),
  increment: (key) => store.increment(`count-${key}`),
  request: (key) => peer.request(seed, "echo", key),
};

function countsOf({ url, functions }: Profiler.ScriptCoverage): FunctionCount[] {
  const text = url.includes("/dist/") ? readFileSync(new URL(url), "utf8") : "";
  // In a bundle, a comment names the source of the code that follows.
  const sources = [...text.matchAll(/^\/\/ (src\/.*)$/gm)];
  return functions.map(({ functionName, ranges: [{ startOffset, count }] }) => ({
    file: sources.findLast(({ index }) => index < startOffset)?.[1] ?? url,
    name: functionName || "(anonymous)",
    calls: count,
  }));
}

serve({
  async start(seeds: string[], hold: boolean) {
    [seed] = seeds;
    peer = await library.Peer.start({ address: "127.0.0.1:0", seeds });
    peer.handle("echo", {}, () => "v");
    store = peer.store("bench", { hold });
    await store.ready();
    return peer.address;
  },
  async fill(count: number) {
    const keys = Array.from({ length: count }, (_, index) => `key${index}`);
    await Promise.all(keys.flatMap((key) => [store.set(key, "v"), CALLS.increment(key)]));
  },
  /** Each call has a key of its own, so no near cache answers it. */
  async run(kind: string, first: number, count: number) {
    for (let index = first; index < first + count; index += 1) await CALLS[kind](`key${index}`);
  },
  /** The calls since the last count. */
  async counts() {
    const { result } = await inspector.post("Profiler.takePreciseCoverage");
    const measured = result.filter(({ url }) => url.startsWith("node:") || url.includes("/dist/"));
    return measured.flatMap(countsOf).filter(({ calls }) => calls > 0);
  },
});
