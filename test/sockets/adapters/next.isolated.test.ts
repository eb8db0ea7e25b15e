// Tests the Next.js adapter against a stub of Next.js. test/packed uses the real Next.js.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { nextCacheHandler } from "gossip/next";
import { expect, onTestFinished, test, vi } from "vitest";
import { ROOT } from "../../files/packages.js";
import { startNode } from "../../support/child.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { testEach } from "../../support/test-sets.js";

const INTERNALS = "node_modules/next/dist/server/lib/incremental-cache";
const TAGS = `${INTERNALS}/tags-manifest.external.js`;
const DISK = `${INTERNALS}/file-system-cache.js`;
const NEXT_16 = {
  "node_modules/next/package.json": '{ "version": "16.99.0" }',
  [TAGS]: `const times = exports.tagsManifest = new Map();
    exports.areTagsExpired = (tags, at) => tags.some((tag) => times.get(tag)?.expired >= at);`,
  [DISK]: `exports.default = class {
    async get() { return "from disk"; }
    async revalidateTag([tag]) { require("./tags-manifest.external.js").tagsManifest.set(tag, { expired: Date.now() }); }
  };`,
  ".next/BUILD_ID": "constant",
  ".next/required-server-files.json": "{}",
  ".next/build-manifest.json": "{}",
  ".next/server/app/next.js/page.js": "first edition",
};
const NEXT_15 = {
  [TAGS]: `const times = exports.tagsManifest = new Map();
    exports.isStale = (tags, at) => tags.some((tag) => times.get(tag) >= at);`,
  ".next/BUILD_ID": "15",
};

function project(changes: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "gossip-next-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries({ ...NEXT_16, ...changes })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

function cacheOf(peer, changes: Record<string, string> = {}) {
  return new (nextCacheHandler(peer))({ serverDistDir: join(project(changes), ".next/server") });
}

test("two Next.js builds with the same build ID share cached pages only if their code is identical", async () => {
  const peer = await startPeer();
  await cacheOf(peer).set("/", { html: "page" }, {});
  const same = cacheOf(peer, { ".next/server/app/later.html": "" });
  expect(await same.get("/", {})).toMatchObject({ value: { html: "page" } });
  const other = cacheOf(peer, { ".next/server/app/next.js/page.js": "second edition" });
  expect(await other.get("/", {})).toBe("from disk");
});

test("the Next.js cache handler tells Next.js the cache lifetime of a page that another server has rendered", async () => {
  const peer = await startPeer();
  const cacheControl = { revalidate: 60 };
  await cacheOf(peer).set("/index", {}, { cacheControl });
  const file = `${INTERNALS}/shared-cache-controls.external.js`;
  const folder = project({ [file]: "exports.SharedCacheControls = { cacheControls: new Map() };" });
  const cache = new (nextCacheHandler(peer))({ serverDistDir: join(folder, ".next/server") });
  await cache.get("/index", {});
  const { cacheControls } = createRequire(import.meta.url)(join(folder, file)).SharedCacheControls;
  expect(Object.fromEntries(cacheControls)).toEqual({ "/": cacheControl, "/index": cacheControl });
});

test("a page from the build does not return after the store has lost its newer version", async () => {
  const peer = await startPeer();
  const builtAt = (lastModified) => ({
    [DISK]: NEXT_16[DISK].replace('"from disk"', JSON.stringify({ lastModified })),
  });
  const cache = cacheOf(peer, builtAt(1));
  expect(await cache.get("/news", {})).toEqual({ lastModified: 1 });
  await cache.set("/news", { html: "new" }, { cacheControl: { revalidate: false } });
  await peer.store("next", { whenFull: "evict" }).clear();
  expect(await cacheOf(peer, builtAt(1)).get("/news", {})).toBeNull();
  expect(await cacheOf(peer, builtAt(Date.now() + 1_000)).get("/news", {})).not.toBeNull();
});

test("servers on Next.js 15 and 16 apply each other's tag revalidations, even repeated revalidations of the same tag", async () => {
  const peer = await startPeer();
  const caches = [cacheOf(peer, NEXT_15), cacheOf(peer)];
  for (const sender of [...caches, ...caches]) {
    const reads = () => Promise.all(caches.map((cache) => cache.get("data", { tags: ["tea"] })));
    const refill = () => Promise.all(caches.map((cache) => cache.set("data", {}, {}))).then(reads);
    await expect.poll(refill).not.toContain(null);
    await sender.revalidateTag("tea");
    await expect.poll(reads).toEqual([null, null]);
  }
});

test("revalidateTag resolves only once the other servers have the revalidation", async () => {
  const peers = await startCluster(2);
  const folder = project();
  const sender = cacheOf(peers[0]);
  const reader = new (nextCacheHandler(peers[1]))({ serverDistDir: join(folder, ".next/server") });
  const read = () => reader.get("data", { tags: ["tea"] });
  await sender.set("data", {}, {});
  expect(await read()).toMatchObject({ value: {} });
  await sender.revalidateTag("tea");
  // Look at the manifest first, because a late revalidation could arrive during the read's round trip.
  expect(createRequire(import.meta.url)(join(folder, TAGS)).tagsManifest.has("tea")).toBe(true);
  expect(await read()).toBeNull();
});

test.each([
  ["tag manifest", TAGS, "from disk"],
  ["default cache handler", DISK, null],
])(
  "if Next.js's internal %s is missing, the cache handler logs a warning with the Next.js version and still answers reads",
  async (name, file, entry) => {
    const warn = vi.fn();
    const peer = await startPeer({ logger: { debug() {}, info() {}, warn, error() {} } });
    expect(await cacheOf(peer, { [file]: "" }).get("/", {})).toBe(entry);
    await expect.poll(() => warn.mock.calls.join()).toContain(`${name} of Next.js 16.99.0`);
  },
);

testEach({
  quick: [
    [
      "shuts its peer down first if the listener calls process.exit(0)",
      "const cleanup = () => process.exit(0)",
      "down\n",
      /^$/,
    ],
  ],
  slow: [
    [
      "shuts its peer down first if the listener calls process.exit(143)",
      "const cleanup = (signal) => process.exit(143)",
      "down\n",
      /^$/,
    ],
    [
      "prints a warning if it does not recognise the listener",
      "const other = () => process.exit(), cleanup = other",
      "",
      /listener of Next.js 16.99.0/,
    ],
  ],
})(
  "when Next.js's own signal listener ends the process on SIGTERM, nextPeer %s",
  async (_, listener, stdout, stderr) => {
    const program = `
    import { nextPeer } from "gossip/next";
    process.chdir(${JSON.stringify(project())});
    process.title = "next-server";
    ${listener};
    process.on("SIGTERM", cleanup).on("SIGINT", cleanup);
    await nextPeer({ address: "127.0.0.1:0" }, { noticeMs: 0, onShutdown: () => console.log("down") });
    setImmediate(() => process.emit("SIGTERM", "SIGTERM"));`;
    await using child = startNode(["--input-type=module", "--eval", program], { cwd: ROOT });
    expect(await child.ended).toMatchObject({ stdout, stderr: expect.stringMatching(stderr) });
  },
);
