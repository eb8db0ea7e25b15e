// `node --import ./scripts/loader.ts scripts/screenshots.ts`, after a build: redraws docs/images. The overview shows real peers with a sick
// application, the stores real peers under load, and the other pictures a made-up cluster. Needs pngquant.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Peer } from "gossip";
import type { Browser, Page } from "playwright-core";
import { launchBrowser } from "../test/browser/support/browser.js";
import { startMockAdmin } from "../test/browser/support/mock-admin.js";
import { addressOf, type MockCluster } from "../test/browser/support/mock-cluster.js";
import { SMALL_MAPS, sicken } from "../test/support/sick-application.js";

const BUILT = new URL("../dist/index.js", import.meta.url).href;
const built = await import(BUILT);
const { startAdmin } = await import(new URL("admin/index.js", BUILT).href);
const FOLDER = "docs/images";
const SIZE = 30;
/** So that a spark is on its second hop when the picture is taken. */
const SPARK_MS = 620;

interface Picture {
  readonly name: string;
  readonly view: string;
  readonly isDark?: boolean;
  readonly height?: number;
  /** What stands in the view once it has its content. */
  readonly ready: string;
  /** Called once the view is there, before the picture is taken. */
  stage?(page: Page): Promise<void>;
}

function release(cluster: MockCluster, index: number): void {
  const address = addressOf(index);
  cluster.update(address, cluster.members.get(address)?.info?.name ?? "", { release: "2026.11" });
}

async function letSpread(page: Page, cluster: MockCluster): Promise<void> {
  await page.getByText(/[1-9]\d+ links/).waitFor();
  // The members have to have come to rest at their places.
  await sleep(2_000);
  release(cluster, 7);
  await sleep(SPARK_MS);
}

const picturesOf = (cluster: MockCluster): Picture[] => [
  { name: "members", view: "members", ready: "tr[data-address]" },
  {
    name: "graph",
    view: "graph",
    ready: ".graph canvas",
    isDark: true,
    stage: (page) => letSpread(page, cluster),
  },
  {
    name: "member",
    view: `member/${encodeURIComponent(addressOf(7))}`,
    ready: ".history li",
  },
  { name: "reach", view: "reach", ready: "td[data-state=one-way]" },
  { name: "timeline", view: "timeline", ready: "tr[data-type]" },
  { name: "charts", view: "charts", ready: ".plot canvas" },
];

/** What happened before the pictures: enough for each status and each kind of event to be seen. */
async function play(cluster: MockCluster): Promise<void> {
  const steps: (() => void)[] = [
    () => release(cluster, 2),
    () => cluster.suspect(addressOf(9)),
    () => cluster.clear(addressOf(9)),
    () => cluster.suspect(addressOf(4)),
    () => cluster.fail(addressOf(4)),
    () => cluster.leave(addressOf(12)),
    () => release(cluster, 5),
    () => cluster.fail(addressOf(16)),
    () => cluster.rejoin(addressOf(16)),
    () => cluster.markNotServing(addressOf(11), "the database refuses connections"),
    () => cluster.suspect(addressOf(14)),
  ];
  for (const step of steps) {
    step();
    await sleep(1_500);
  }
}

async function take(browser: Browser, url: string, picture: Picture): Promise<void> {
  const { name, view, ready, isDark = false, height = 750 } = picture;
  const colorScheme = isDark ? "dark" : "light";
  const page = await browser.newPage({ colorScheme, viewport: { width: 1_200, height } });
  await page.goto(`${url}#/${view}`);
  await page.locator(ready).first().waitFor();
  await picture.stage?.(page);
  const input = await page.screenshot({ animations: "disabled" });
  // The pictures ship in the package, and a palette cuts them to a third.
  writeFileSync(
    `${FOLDER}/${name}.png`,
    execFileSync("pngquant", ["--nofs", "--strip", "64", "-"], { input }),
  );
  await page.close();
  console.log(`${FOLDER}/${name}.png`);
}

async function takeOverview(browser: Browser): Promise<void> {
  const peers: Peer[] = [];
  for (const name of ["shop-1", "shop-2", "shop-3", "worker-1"]) {
    const seeds = peers.map(({ address }) => address);
    const peer = await built.Peer.start({
      address: "127.0.0.1:0",
      seeds,
      info: { name, metadata: { machine: `host-of-${name}` } },
      limits: SMALL_MAPS,
    });
    peer.singleton("reports", () => {});
    peer.store("sessions");
    peers.push(peer);
  }
  const sessions = peers[0].store("sessions");
  await sessions.ready();
  for (let user = 0; user < 1_200; user++) await sessions.set(`user-${user}`, { cart: [user] });
  for (let user = 0; user < 1_250; user++) await sessions.get(`user-${user}`);
  await sicken(peers[3]);
  await using admin = await startAdmin(peers[0], { address: "127.0.0.1:0" });
  const picture = { name: "overview", view: "overview", ready: ".findings li", height: 1_130 };
  await take(browser, admin.url, picture);
  await Promise.all(peers.map((peer) => peer.stop()));
}

async function takeStores(browser: Browser): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "gossip-screenshots-"));
  const peers: Peer[] = [];
  for (const name of ["store-0", "store-1", "store-2"]) {
    const seeds = peers.map(({ address }) => address);
    const peer = await built.Peer.start({
      address: "127.0.0.1:0",
      seeds,
      info: { name },
      dataDir: join(folder, name),
    });
    peer.store("sessions", { maxBytes: 3_500_000 });
    peer.store("cache", { maxBytes: 1_000_000, whenFull: "evict" });
    peers.push(peer);
  }
  const stores = [peers[0].store("sessions"), peers[0].store("cache")];
  for (const store of stores) await store.ready();
  const stage = async (): Promise<void> => {
    for (let user = 0; user < 2_800; user++) {
      for (const store of stores) {
        await store.set(`user-${user}`, "x".repeat(1_000));
        for (const age of [0.5, 0.9, 0.8 + Math.random() / 3])
          await store.get(`user-${Math.floor(age * user)}`);
      }
      await sleep(12);
    }
  };
  await using admin = await startAdmin(peers[0], { address: "127.0.0.1:0" });
  const picture = { name: "stores", view: "stores?store=sessions", ready: ".plot canvas" };
  await take(browser, admin.url, { ...picture, height: 1_180, stage });
  await Promise.all(peers.map((peer) => peer.stop()));
  rmSync(folder, { recursive: true });
}

async function takePictures(browser: Browser): Promise<void> {
  const admin = await startMockAdmin(SIZE);
  try {
    admin.cluster.namePods();
    const from = addressOf(1);
    const to = admin.cluster.neighboursOf(from).at(-1) ?? "";
    admin.cluster.cuts.add(`${from} ${to}`);
    await play(admin.cluster);
    for (const picture of picturesOf(admin.cluster)) await take(browser, admin.url, picture);
  } finally {
    await admin.stop();
  }
}

const browser = await launchBrowser();
try {
  await takeOverview(browser);
  await takeStores(browser);
  await takePictures(browser);
} finally {
  await browser.close();
}
