// Checks the dashboard's accessibility: its views in both themes, on a phone, and with the keyboard alone.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { addressOf } from "./support/mock-cluster.js";
import { expectUsable, openMock, PHONE, rowOf } from "./support/open-page.js";

/** Each view's route, with a selector that matches once the view has loaded its content. */
const VIEWS = [
  ["members", "tr[data-address]"],
  ["members?sort=-name&group=zone&column=status&column=phase&column=meta.zone", "tr[data-group]"],
  ["graph", ".graph canvas"],
  ["reach", "td[data-state=one-way]"],
  ["timeline", "tr[data-type]"],
  ["charts", ".plot canvas"],
  [`member/${encodeURIComponent(addressOf(1))}`, ".history li"],
];

/**
 * Returns the text of each matching element whose content overflows or is less than 4 pixels from the left or right
 * edge.
 */
function clippedTexts(page: Page, selector: string): Promise<string[]> {
  return page.locator(selector).evaluateAll((elements) => {
    const isCrowded = (element: Element): boolean => {
      const text = document.createRange();
      text.selectNodeContents(element);
      const [inner, outer] = [text.getBoundingClientRect(), element.getBoundingClientRect()];
      const isCut = element.scrollWidth > element.clientWidth;
      return isCut || inner.left < outer.left + 4 || inner.right > outer.right - 4;
    };
    return elements.filter(isCrowded).map((element) => element.textContent);
  });
}

test.each([
  { colorScheme: "light", ...PHONE, viewport: { width: 390, height: 780 } },
  { colorScheme: "dark" },
] as const)(
  "the dashboard's membership views pass the accessibility checks and clip no count, filter or event cell with the browser options %j",
  async (options) => {
    const { admin, cluster, page } = await openMock(12, "members", options);
    expect(await page.locator("html").getAttribute("data-theme")).toBe(options.colorScheme);
    cluster.suspect(addressOf(2));
    cluster.fail(addressOf(3));
    cluster.leave(addressOf(4));
    const to = cluster.neighboursOf(addressOf(1)).find((address) => address > addressOf(4));
    cluster.cuts.add(`${addressOf(1)} ${to}`);
    for (const [view, content] of VIEWS) {
      await page.goto(`${admin.url}#/${view}`);
      await page.locator(content).first().waitFor();
      await expectUsable(page);
      const cells = ".count, .filter, .events tbody td:not(.column-reason)";
      expect(await clippedTexts(page, cells), view).toEqual([]);
    }
  },
);

test("on a phone, the dashboard's default member table needs no horizontal scrolling, and the graph's legend stays visible below a warning banner", async () => {
  const { admin, page } = await openMock(1, "members", PHONE);
  await page.getByText("This agent is alone").waitFor();
  const box = page.locator(".table-box");
  expect(await box.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0);
  await page.goto(`${admin.url}#/graph`);
  const legend = await page.locator(".legend").boundingBox();
  const places = await page.getByRole("navigation").boundingBox();
  expect(legend.y + legend.height).toBeLessThanOrEqual(places.y);
});

test("a button switches the dashboard's colour theme, and the choice survives a reload", async () => {
  const { page } = await openMock(1, "members", { colorScheme: "light" });
  await page.getByRole("button", { name: "Use dark colours" }).click();
  await page.reload();
  await page.getByRole("button", { name: "Use light colours" }).waitFor();
  expect(await page.locator("html").getAttribute("data-theme")).toBe("dark");
});

test("a keyboard user can skip the dashboard's navigation and open a member's page", async () => {
  const { page } = await openMock(3, "members");
  await rowOf(page, addressOf(0)).waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  expect(await page.evaluate(() => document.activeElement?.id)).toBe("main");
  const link = rowOf(page, addressOf(0)).getByRole("link");
  const isThere = () => link.evaluate((element) => element === document.activeElement);
  for (let presses = 0; presses < 30 && !(await isThere()); presses++) {
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Record" }).waitFor();
  await expect.poll(() => page.evaluate(() => document.activeElement?.textContent)).toBe("gateway");
});
