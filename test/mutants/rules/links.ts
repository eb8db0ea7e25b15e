// Rules broken: links, and the overlay of them.

import { rulesOf } from "../rule-mutant.js";

const CARE = "src/core/links/link-lifetime.ts";
const TABLE = "src/core/links/link-table.ts";
const INQUIRIES = "src/core/links/link-inquiries.ts";
const OVERLAY = "src/core/links/neighbour-links.ts";
const RINGS = "src/core/membership/rings.ts";
const MEMBERS = "src/core/membership/membership-table.ts";
const TIMING = "src/core/base/native-timing.ts";

export const LINKS = rulesOf("ALGORITHM", [
  {
    name: "a peer of another cluster is let in",
    rule: "A peer refuses a peer of another cluster, and gives the reason.",
    file: "src/core/links/hello-validation.ts",
    from: "  if (cluster !== ownCluster) {\n",
    to: '  if (cluster !== ownCluster && cluster === "") {\n',
  },
  {
    name: "a second link to one peer stays",
    rule: "The side that opened the other link closes it.",
    file: CARE,
    from: "    links.isSuperfluous(link) &&\n    now - link.openedAtMs",
    to: "    links.isSuperfluous(link) &&\n    now - Number.POSITIVE_INFINITY",
  },
  {
    name: "a second link whose end was not heard of stays",
    rule: "It closes the link after 10 s of silence.",
    file: CARE,
    from: "(isHung(link) || silentMs > IDLE_LINK_MS) && links.isSuperfluous(link)",
    to: "isHung(link) && links.isSuperfluous(link)",
  },
  {
    name: "each side uses the link that it dialled itself",
    rule: "Both use the link that the smaller id dialled.",
    file: TABLE,
    from: 'return link.isOutbound === this.#own < (link.address ?? "");',
    to: "return link.isOutbound;",
  },
  {
    name: "a link that nobody needs stays",
    rule: "Nobody needs a link for 10 s.",
    file: CARE,
    from: "const isUnneeded = !neighbours.has(link.address) && now - link.usedAtMs > IDLE_LINK_MS;",
    to: "const isUnneeded = false;",
  },
  {
    name: "a link that nobody needs at the moment is closed at once",
    rule: "Nobody needs a link for 10 s.",
    file: TIMING,
    from: "export const IDLE_LINK_MS = 10_000;",
    to: "export const IDLE_LINK_MS = 0;",
  },
  {
    name: "a newcomer waits until others dial it",
    rule: "A newcomer dials its neighbours.",
    file: OVERLAY,
    from: "if (now - this.#startedAtMs < NEWCOMER_MS) return 0;",
    to: "if (now - this.#startedAtMs < NEWCOMER_MS) return NEWCOMER_MS;",
  },
  {
    name: "two that learn of each other both dial",
    rule: "The smaller id dials first.",
    file: OVERLAY,
    from: "return table.own.address < address && !isNewcomer ? 0 : LINK_PATIENCE_MS;",
    to: "return isNewcomer ? LINK_PATIENCE_MS : 0;",
  },
  {
    name: "the larger id never dials",
    rule: "The other dials after a second.",
    file: OVERLAY,
    from: "return table.own.address < address && !isNewcomer ? 0 : LINK_PATIENCE_MS;",
    to: "return table.own.address < address && !isNewcomer ? 0 : Number.POSITIVE_INFINITY;",
  },
  {
    name: "any number of links a second is opened for the overlay",
    rule: "A peer opens at most one overlay link a second",
    file: TIMING,
    from: "export const OVERLAY_LINKS_PER_SECOND = 1;",
    to: "export const OVERLAY_LINKS_PER_SECOND = 1_000;",
  },
  {
    name: "links to those who do not answer count against the rate",
    rule: "A link to a member that did not answer does not count.",
    file: OVERLAY,
    from: "      if (!table.isEligible(address)) this.#rate.giveBack();\n",
    to: "",
  },
  {
    name: "a link that hangs is kept",
    rule: "The peer replaces it with a fresh link",
    file: TABLE,
    from: "const HUNG_PROBES = 2;",
    to: "const HUNG_PROBES = 1_000_000;",
  },
  {
    name: "any number of peers is asked for its links at once",
    rule: "It asks 16 members at once.",
    file: INQUIRIES,
    from: "      if (asked >= MAX_LINK_INQUIRIES) return;\n",
    to: "",
  },
  {
    name: "any number of links a second is opened to ask for links",
    rule: "It opens up to 20 links a second for this",
    file: INQUIRIES,
    from: "      if (this.#rate.take(now)) return true;\n",
    to: "      if (this.#rate.take(now) || now > 0) return true;\n",
  },
  {
    name: "a link that was opened to ask for links stays",
    rule: "closes each when the answer arrives",
    file: INQUIRIES,
    from: '    if (isTemporary && !isNeeded) this.#context.control.close(link, "no longer needed");\n',
    to: "",
  },
  {
    name: "there is one ring",
    rule: "Each address hashes to a place on each of four rings",
    file: RINGS,
    from: "export const RING_COUNT = 4;",
    to: "export const RING_COUNT = 1;",
  },
  {
    name: "nobody links to the member before it",
    rule: "A peer links to its predecessor and its successor on each ring.",
    file: RINGS,
    from: "      if (before !== undefined) addresses.add(before.address);\n",
    to: "",
  },
  {
    name: "all link to all, however many they are",
    rule: "That makes eight links in any cluster of more than nine.",
    file: RINGS,
    from: "export const FULL_MESH_MEMBERS = 2 * RING_COUNT + 1;",
    to: "export const FULL_MESH_MEMBERS = 1_000_000;",
  },
  {
    name: "peers do not agree on who watches whom",
    rule: "Peers with equal lists agree on who watches whom.",
    file: MEMBERS,
    from: "    const search = new NeighbourSearch(around);\n",
    to: "    const positions = around.positions.toReversed();\n    const isOwn = around.address === this.#own;\n    const search = new NeighbourSearch(isOwn ? around : { ...around, positions });\n",
  },
  {
    name: "suspected members are watchers all the same",
    rule: "The rings skip suspects, so the members behind them get watchers at once, and a suspected watcher has no vote.",
    file: MEMBERS,
    from: "  return isListed(entry) && !entry.isSuspected;\n",
    to: "  return isListed(entry);\n",
  },
  {
    name: "links to a process of before stay",
    rule: "The peer closes its link to the earlier process",
    file: "src/core/links/link-table.ts",
    from: "return links.filter((link) => link.isReady && link.generation < generation);",
    to: "return links.filter((link) => link.isReady && link.generation > generation);",
  },
]);
