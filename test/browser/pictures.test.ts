// Checks the position, shape and colour of what the graph and the reachability matrix draw on their canvases.

import { expect, test } from "vitest";
import { type Mark, marksLike } from "./support/canvas-marks.js";
import { addressOf } from "./support/mock-cluster.js";
import { expectUsable, openMock } from "./support/open-page.js";

const GRAPH = ".graph canvas";
const MATRIX = ".reach-figure canvas";
const FAILED = ".legend .is-failed .badge-mark";
const MANY = 60;
/** The minimum contrast ratio that WCAG requires for graphics. */
const LEAST_CONTRAST = 3;

/** Opens the given dashboard view for a mock cluster of 60 members, three of which have failed. */
async function open(view: string) {
  const { cluster, page } = await openMock(MANY, view);
  for (const index of [3, 20, 33]) cluster.fail(addressOf(index));
  await page.reload();
  return page;
}

/** Counts the failed members that the graph draws as whole squares within its canvas. */
async function countFailed(page): Promise<number> {
  const room = await page.locator(GRAPH).first().boundingBox();
  const marks = await marksLike(page, GRAPH, FAILED);
  const isWithin = ({ x, y, width, height }: Mark) =>
    x > 0 && y > 0 && x + width < room.width && y + height < room.height;
  return marks.filter((mark) => isWithin(mark) && mark.fill > 0.9).length;
}

test("the dashboard's graph of 60 members fits all failed members on the canvas, also after a resize during a zoom, and draws each as the legend's square", async () => {
  const page = await open("graph");
  await page.getByText(/60 members, [12]\d\d links/).waitFor();
  await expect.poll(() => countFailed(page)).toBe(3);
  expect(await page.locator(FAILED).evaluate((mark) => getComputedStyle(mark).rotate)).toBe("none");

  await page.getByRole("button", { name: "Show all" }).evaluate((button) => {
    button.click();
    document.querySelector(".graph").style.height = "400px";
  });
  await expect.poll(async () => (await page.locator(GRAPH).first().boundingBox()).height).toBe(400);
  await expect.poll(() => countFailed(page)).toBe(3);
});

test.each(["light", "dark"] as const)(
  "the links in the dashboard's graph meet the WCAG contrast ratio in the %s theme",
  async (colorScheme) => {
    const { page } = await openMock(2, "graph", { colorScheme, deviceScaleFactor: 2 });
    await page.getByText("2 members, 1 link").waitFor();
    // With two members, one is drawn above the centre and one below, so their link passes through the centre.
    const contrast = () => page.evaluate(contrastInTheMiddle, GRAPH);
    await expect.poll(contrast).toBeGreaterThan(LEAST_CONTRAST);
  },
);

/**
 * Returns the highest contrast ratio between the background and the pixels at the centre of a canvas. Runs in the
 * browser.
 */
function contrastInTheMiddle(selector: string): number {
  const canvas = document.querySelector<HTMLCanvasElement>(selector);
  const context = canvas?.getContext("2d");
  const card = document.querySelector(".graph-box");
  if (!canvas || !context || !card) return 0;
  const light = (color: readonly number[]): number => {
    const [red = 0, green = 0, blue = 0] = color.map((part) => {
      const share = part / 255;
      return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
    });
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
  };
  const ground = (getComputedStyle(card).backgroundColor.match(/\d+/g) ?? []).map(Number);
  const { data } = context.getImageData(canvas.width / 2 - 4, canvas.height / 2, 8, 1);
  let best = 1;
  for (let at = 0; at < data.length; at += 4) {
    const alpha = (data[at + 3] ?? 0) / 255;
    const seen = ground.map((part, index) => part + ((data[at + index] ?? 0) - part) * alpha);
    const [a, b] = [light(seen), light(ground)];
    best = Math.max(best, Math.max(a, b) / Math.min(a, b));
  }
  return best;
}

test("the dashboard's reachability matrix of 57 live members shows member names, a tooltip for a hovered cell, and cells in the legend's colour", async () => {
  const page = await open("reach");
  const present = MANY - 3;
  await expect.poll(() => page.locator(".reach-rows span").count()).toBe(present);
  expect(await page.locator(".reach-columns span").count()).toBe(present);
  await expect
    .poll(async () => (await marksLike(page, MATRIX, ".reach-legend .is-ok")).length)
    .toBeGreaterThan(present);
  const [mark] = await marksLike(page, MATRIX, ".reach-legend .is-ok");
  if (mark === undefined) throw new Error("there is a mark");
  await page.locator(MATRIX).hover({ position: { x: mark.x + 4, y: mark.y + 4 } });
  const names = await page.locator(".reach-rows span").allTextContents();
  const tip = await page.locator(".reach-tip").textContent();
  const [from = "", to = ""] =
    /^(\S+) → (\S+): reaches it, [\d.]+ ms$/.exec(tip ?? "")?.slice(1) ?? [];
  expect(names).toContain(from);
  expect(names).toContain(to);
  await expectUsable(page);
});
