import { expect, test } from "vitest";
import { LINK_REFRESH_MS, LINK_RETRY_MS, MAX_LINKS_WANTED, ReadyLinks } from "./ready-links.js";

function link(linkId: number, address: string) {
  return { linkId, address, process: 1, capabilities: 1 };
}

/**
 * Builds a `ReadyLinks` and a helper, `usedBy`. The helper runs the timer at the given time, and returns the addresses
 * to which links were requested since its last call.
 */
function newLinks() {
  let used: string[] = [];
  const links = new ReadyLinks((address) => used.push(address));
  const usedBy = (now: number): string[] => {
    links.onTimeout(now);
    const result = used;
    used = [];
    return result;
  };
  return { links, usedBy };
}

test("the mesh keeps requesting a needed link until the link is ready, and then keeps it from being closed as idle", () => {
  const { links, usedBy } = newLinks();
  links.want("a", 0, "keeping");
  expect(usedBy(0)).toEqual(["a"]);
  expect(usedBy(LINK_RETRY_MS - 1)).toEqual([]);
  expect(usedBy(LINK_RETRY_MS)).toEqual(["a"]);
  links.add(link(1, "a"), LINK_RETRY_MS);
  expect(usedBy(2 * LINK_RETRY_MS)).toEqual(["a"]);
  expect(usedBy(LINK_REFRESH_MS - 1)).toEqual([]);
  expect(usedBy(LINK_REFRESH_MS)).toEqual(["a"]);
});

test("the mesh stops requesting a link to a member after the last service that needed it releases it", () => {
  const { links, usedBy } = newLinks();
  links.want("a", 0);
  links.want("a", 0);
  links.release("a");
  expect(usedBy(0)).toEqual(["a"]);
  links.release("a");
  expect(usedBy(links.nextAtMs())).toEqual([]);
  expect(links.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
});

test("the mesh requests at most MAX_LINKS_WANTED missing links at a time, and requests the next when one becomes ready", () => {
  const { links, usedBy } = newLinks();
  for (let index = 0; index <= MAX_LINKS_WANTED; index += 1) links.want(`${index}`, 0);
  expect(usedBy(0)).toHaveLength(MAX_LINKS_WANTED);
  links.add(link(1, "0"), 1);
  expect(usedBy(1)).toEqual([`${MAX_LINKS_WANTED}`]);
});

test("messages use the newer of two links to a member, and fall back to the older link when the newer one closes", () => {
  const { links } = newLinks();
  links.add(link(1, "a"), 0);
  links.add(link(2, "a"), 0);
  expect(links.to("a")?.linkId).toBe(2);
  links.delete(2, 0);
  expect(links.to("a")?.linkId).toBe(1);
});
