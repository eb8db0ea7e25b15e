// Rules broken: how a change goes round.

import { rulesOf } from "../rule-mutant.js";

const NEWS = "packages/gossip/src/core/updates/updates.ts";
const QUEUE = "packages/gossip/src/core/replication/rumor-queue.ts";
const OWN_MEMBER = "packages/gossip/src/core/membership/own-member.ts";

export const RUMORS = rulesOf("ALGORITHM", [
  {
    name: "nobody passes on what it hears",
    rule: "A peer sends each change once, on the next turn",
    file: NEWS,
    from: "    rumors.add(isAsSent ? sent : wholeRecord(merged), from, false, now);\n",
    to: "",
  },
  {
    name: "a change waits for a second before it goes out",
    rule: "A peer sends each change once, on the next turn",
    file: QUEUE,
    from: "    this.#flushAtMs ??= Math.max(now, this.#flushedAtMs + RUMOR_FLUSH_MS);\n",
    to: "    this.#flushAtMs ??= Math.max(now + 1_000, this.#flushedAtMs + RUMOR_FLUSH_MS);\n",
  },
  {
    name: "under load a change waits for long",
    rule: "Under load, changes wait up to two milliseconds to share a frame.",
    file: "packages/gossip/src/core/base/detection-timing.ts",
    from: "export const RUMOR_FLUSH_MS = 2;",
    to: "export const RUMOR_FLUSH_MS = 2_000;",
  },
  {
    name: "a change goes back to where it came from",
    rule: "It uses all overlay links except those that brought the change.",
    file: QUEUE,
    from: "    const knownBy = new Set(first ? [] : [from]);\n",
    to: "    const knownBy = new Set<string>();\n",
  },
  {
    name: "a change goes back to who told of it meanwhile",
    rule: "If another link brings the change meanwhile, the peer skips that link too.",
    file: NEWS,
    from: "      rumors.noteKnown(record.address, from);\n",
    to: "",
  },
  {
    name: "an update carries all keys",
    rule: "A metadata update carries only the changed keys and their base version.",
    file: OWN_MEMBER,
    from: "  const sent = { ...record, metadata: changed, sinceVersion: own.version, deletedKeys };\n",
    to: "  const sent = wholeRecord(record);\n",
  },
  {
    name: "an update leaves out that keys were deleted",
    rule: "A metadata update carries only the changed keys and their base version.",
    file: OWN_MEMBER,
    from: "  for (const key of deletedKeys) metadata.delete(key);\n",
    to: "",
  },
  {
    name: "an update is put on whatever version there is",
    rule: "A peer without that version requests the whole record.",
    file: OWN_MEMBER,
    from: "  if (held.version < sinceVersion) return undefined;\n",
    to: "",
  },
  {
    name: "nobody asks for the whole of an update that it cannot read",
    rule: "A peer without that version requests the whole record.",
    file: NEWS,
    from: "    if (record === undefined) return prober.compareOver(link, from, now);\n",
    to: "    if (record === undefined) return;\n",
  },
  {
    name: "in a full mesh all pass everything on",
    rule: "In a full mesh, of up to nine, only the originator sends.",
    file: NEWS,
    from: 'table.liveCount <= FULL_MESH_MEMBERS && first && record.status !== "left";',
    to: "table.liveCount === 0 && first;",
  },
  {
    name: "in a full mesh nobody passes on that one leaves",
    rule: "The others still forward a leave.",
    file: NEWS,
    from: 'table.liveCount <= FULL_MESH_MEMBERS && first && record.status !== "left";',
    to: "table.liveCount <= FULL_MESH_MEMBERS && first;",
  },
  {
    name: "the time for which a rumor was kept does not count",
    rule: "The sender adds the time for which it held the rumor.",
    file: QUEUE,
    from: "return ageMs === undefined ? undefined : ageMs + Math.max(0, now - addedAtMs);",
    to: "return addedAtMs > now ? undefined : ageMs;",
  },
  {
    name: "the way of a rumor does not count",
    rule: "The receiver adds half of the latest round trip that it measured on that link.",
    file: NEWS,
    from: "const ageMs = sentAgeMs + roundTripMs / 2;",
    to: "const ageMs = sentAgeMs;",
  },
  {
    name: "an age that nobody knows is taken for none",
    rule: "A peer does not guess unknown ages",
    file: QUEUE,
    from: "    const ageMs = first ? 0 : undefined;\n",
    to: "    const ageMs = 0;\n",
  },
  {
    name: "a farewell goes to neighbours alone",
    rule: "A leaving peer announces its leave on every link, also outside the overlay.",
    file: "packages/gossip/src/core/node.ts",
    from: "    this.#parts.updates.flushTo(this.#parts.links.readyAddresses(), now);\n",
    to: "    this.#parts.updates.flush(now);\n",
  },
  {
    name: "who leaves ends without passing on",
    rule: "It forwards what it hears until it stops",
    file: "packages/gossip/src/core/node-services.ts",
    from: '      this.updates.flush(this.now);\n      this.effects.push({ type: "leave-ended"',
    to: '      this.effects.push({ type: "leave-ended"',
  },
  {
    name: "who leaves waits for those that leave too",
    rule: "It does not wait for peers that are leaving too.",
    file: "packages/gossip/src/core/membership/table-changes.ts",
    from: '    if (after?.status !== "live") this.#parts.leaving.onDead(address);\n',
    to: "",
  },
  {
    name: "who leaves tells nobody else where all leave that it told",
    rule: "If all its linked peers are leaving, it dials other members until one that stays has heard.",
    file: "packages/gossip/src/core/self/leaving.ts",
    from: "    const others = this.#heard.size === 0 ? this.#others() : [];\n",
    to: "    const others: readonly string[] = [];\n",
  },
  {
    name: "who leaves tells of itself alone",
    rule: "It reports itself and those that left in the last five seconds.",
    file: "packages/gossip/src/core/base/detection-timing.ts",
    from: "const LEFT_LATELY_MS = 5_000;",
    to: "const LEFT_LATELY_MS = 0;",
  },
  {
    name: "a peer that left is not believed on others",
    rule: "Peers believe a member that left when it reports another leave.",
    file: "packages/gossip/src/core/updates/updates.ts",
    from: '    return status === "left" && table.get(from)?.record.status === "left";\n',
    to: "    return false;\n",
  },
  {
    name: "a watcher keeps for itself that one left",
    rule: "A watcher answers an indirect probe of a member that left with that leave.",
    file: "packages/gossip/src/core/detection/detector.ts",
    from: '    if (entry.record.status === "left") this.#context.tellEntry(link, entry);\n',
    to: "",
  },
]);
