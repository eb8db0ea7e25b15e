// `npx tsx scripts/screenshots.ts`, after a build: makes the pictures of docs/images anew, of a made-up cluster in which
// something happens. With `--all` it makes sheets to look through instead, in .cache/screenshots: each view at
// 1, 5, 30, 200 and 1,000 members, light and dark, wide and narrow. Each of those has to pass axe.

import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { violations } from "../test/browser/support/axe.js";
import { launchBrowser } from "../test/browser/support/browser.js";
import { type MockAdmin, startMockAdmin } from "../test/browser/support/mock-admin.js";
import { addressOf, type MockCluster } from "../test/browser/support/mock-cluster.js";

const FOLDER = "docs/images";
const SHEETS = ".cache/screenshots";
const SHEET_SIZES = [1, 5, 30, 200, 1_000];
/** For a view to fill, and a graph to come to rest. */
const SETTLE_MS = 2_500;
const SIZE = 30;
const WIDTH = 1_200;
const HEIGHT = 750;
const PHONE = { width: 390, height: 780 };
/** So that a spark is on its second hop when the picture is taken. */
const SPARK_MS = 620;

interface Picture {
  readonly name: string;
  readonly view: string;
  readonly isDark?: boolean;
  readonly isPhone?: boolean;
  /** What stands in the view once it has its content. */
  readonly ready: string;
  /** Called once the view is there, before the picture is taken. */
  stage?(page: Page, cluster: MockCluster): Promise<void>;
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

const PICTURES: readonly Picture[] = [
  { name: "members", view: "members", ready: "tr[data-address]" },
  { name: "graph", view: "graph", ready: ".graph canvas", isDark: true, stage: letSpread },
  {
    name: "member",
    view: `member/${encodeURIComponent(addressOf(7))}`,
    ready: ".history li",
  },
  { name: "reach", view: "reach", ready: "td[data-state=one-way]" },
  { name: "timeline", view: "timeline", ready: "tr[data-type]" },
  { name: "charts", view: "charts", ready: ".plot canvas" },
  { name: "phone", view: "members", ready: "tr[data-address]", isPhone: true, isDark: true },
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
    () => cluster.sicken(addressOf(11), "the database refuses connections"),
    () => cluster.suspect(addressOf(14)),
  ];
  for (const step of steps) {
    step();
    await sleep(1_500);
  }
}

async function take(browser: Browser, admin: MockAdmin, picture: Picture): Promise<void> {
  const { name, view, ready, isDark = false, isPhone = false } = picture;
  const page = await browser.newPage({
    colorScheme: isDark ? "dark" : "light",
    viewport: isPhone ? PHONE : { width: WIDTH, height: HEIGHT },
  });
  await page.goto(`${admin.url}#/${view}`);
  await page.locator(ready).first().waitFor();
  await picture.stage?.(page, admin.cluster);
  await page.screenshot({ path: `${FOLDER}/${name}.png`, animations: "disabled" });
  await page.close();
  console.log(`${FOLDER}/${name}.png`);
}

/** All views of one cluster at one width, as one picture. */
async function takeSheet(
  browser: Browser,
  admin: MockAdmin,
  name: string,
  viewport: typeof PHONE,
): Promise<void> {
  const views = [
    "members",
    "graph",
    "reach",
    "timeline",
    "charts",
    `member/${encodeURIComponent(addressOf(0))}`,
  ];
  const images: string[] = [];
  for (const colorScheme of ["light", "dark"] as const) {
    const page = await browser.newPage({ colorScheme, viewport });
    for (const view of views) {
      await page.goto(`${admin.url}#/${view}`);
      await sleep(SETTLE_MS);
      const image = await page.screenshot({ animations: "disabled" });
      images.push(`<img src="data:image/png;base64,${image.toString("base64")}">`);
      for (const violation of await violations(page)) {
        console.error(name, colorScheme, view, violation);
        process.exitCode = 1;
      }
    }
    await page.close();
  }
  const columns = viewport === PHONE ? views.length : views.length / 2;
  const sheet = await browser.newPage();
  await sheet.setContent(
    `<body style="display:grid;grid-template-columns:repeat(${columns},auto);gap:8px;background:gray">${images.join("")}`,
  );
  await sheet.screenshot({ path: `${SHEETS}/${name}.png`, fullPage: true });
  await sheet.close();
  console.log(`${SHEETS}/${name}.png`);
}

async function takeSheets(browser: Browser, size: number): Promise<void> {
  const admin = await startMockAdmin(size);
  try {
    admin.cluster.namePods();
    if (size > 1) {
      admin.cluster.sicken(addressOf(1), "the database refuses connections");
      admin.cluster.suspect(addressOf(2));
      admin.cluster.fail(addressOf(3));
    }
    for (const viewport of [{ width: WIDTH, height: HEIGHT }, PHONE]) {
      await takeSheet(browser, admin, `${size}-members-${viewport.width}px`, viewport);
    }
  } finally {
    await admin.stop();
  }
}

async function takePictures(browser: Browser): Promise<void> {
  const admin = await startMockAdmin(SIZE);
  try {
    admin.cluster.namePods();
    const from = addressOf(1);
    const to = admin.cluster.neighboursOf(from).at(-1) ?? "";
    admin.cluster.cuts.add(`${from} ${to}`);
    await play(admin.cluster);
    for (const picture of PICTURES) await take(browser, admin, picture);
  } finally {
    await admin.stop();
  }
}

const browser = await launchBrowser();
try {
  if (process.argv.includes("--all"))
    for (const size of SHEET_SIZES) await takeSheets(browser, size);
  else await takePictures(browser);
} finally {
  await browser.close();
}
