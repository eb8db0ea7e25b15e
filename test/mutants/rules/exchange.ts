// Rules broken: the exchange of a period, and how two lists are made equal.

import { rulesOf } from "../rule-mutant.js";

const CONTACTS = "packages/gossip/src/core/detection/last-contacts.ts";
const EXCHANGES = "packages/gossip/src/core/replication/exchanges.ts";

export const EXCHANGE = rulesOf("ALGORITHM", [
  {
    name: "the exchange is with the neighbour that had one last",
    rule: "It probes the neighbour whose last exchange is oldest.",
    file: CONTACTS,
    from: "const address = this.#longestUntouched(neighbours, latest);",
    to: "const address = this.#longestUntouched(neighbours, (other) => -latest(other));",
  },
  {
    name: "no exchange is ever with others than neighbours",
    rule: "Every sixtieth period it opens a link to the least recently contacted of all other members, so every pair meets in time.",
    file: "packages/gossip/src/core/node.ts",
    from: "this.#periods % FAR_EXCHANGE_PERIODS === 0;",
    to: "this.#periods % FAR_EXCHANGE_PERIODS === -1;",
  },
  {
    name: "exchanges begin together",
    rule: "A peer starts an exchange once a ping period, at a random phase",
    file: "packages/gossip/src/core/node-parts.ts",
    from: "    this.pingAtMs = now + random() * this.timing.pingPeriodMs;\n",
    to: "    this.pingAtMs = now + (1 + 0 * random()) * this.timing.pingPeriodMs;\n",
  },
  {
    name: "no period is left out",
    rule: "So a peer skips a period unless one of these conditions holds",
    file: CONTACTS,
    from: "    return isDue || isUnproven ? address : undefined;\n",
    to: "    return isDue || isUnproven || now > 0 ? address : undefined;\n",
  },
  {
    name: "a neighbour that begins exchanges is never probed",
    rule: "A neighbour acked none of this peer's probes for two rounds.",
    file: CONTACTS,
    from: "    if (now - contactMs > OWN_ROUNDS * roundMs) return contactMs;\n",
    to: "",
  },
  {
    name: "a period is left out by who was not answered lately",
    rule: "Nobody acked in the last one and a half periods.",
    file: CONTACTS,
    from: "    return isDue || isUnproven ? address : undefined;\n",
    to: "    return isDue && (isDue || isUnproven) ? address : undefined;\n",
  },
  {
    name: "a newcomer has no exchanges beside its periods",
    rule: "A newcomer makes four extra exchanges, after a sixteenth, an eighth, a quarter and a half of its first period.",
    file: "packages/gossip/src/core/node.ts",
    from: "    this.#catchUp = { atMs: now + (1 + random()) * waitMs, waitMs };\n",
    to: "    this.#catchUp = { atMs: Number.POSITIVE_INFINITY * (1 + random()), waitMs };\n",
  },
  {
    name: "the fingerprint leaves out what became of a member",
    rule: "A probe carries the **fingerprint** of the whole membership table.",
    file: "packages/gossip/src/core/membership/record-hash.ts",
    from: "const { address, generation, incarnation, version, verdict } = record;",
    to: 'const { address, generation, incarnation, version } = record;\n    const verdict = "live";',
  },
  {
    name: "the fingerprint leaves out the version",
    rule: "A probe carries the **fingerprint** of the whole membership table.",
    file: "packages/gossip/src/core/membership/record-hash.ts",
    from: "const { address, generation, incarnation, version, verdict } = record;",
    to: "const { address, generation, incarnation, verdict } = record;\n    const version = 0;",
  },
  {
    name: "the fingerprint keeps what was replaced",
    rule: "That is the sum and the count of the records' 128-bit hashes, and each change updates it in constant time.",
    file: "packages/gossip/src/core/membership/membership-table.ts",
    from: "    if (before !== undefined) this.#sum.subtract(before);\n",
    to: "",
  },
  {
    name: "no difference is ever found",
    rule: "Otherwise the ack holds 64 coded symbols of a rateless invertible Bloom lookup table over the records' hashes",
    file: EXCHANGES,
    from: "fingerprint === undefined || sameFingerprint(fingerprint, table.fingerprint)",
    to: "fingerprint === undefined || fingerprint.count >= 0",
  },
  {
    name: "the prober does not ask for what it lacks",
    rule: "It requests the records that it lacks.",
    file: EXCHANGES,
    from: 'else send(link, { type: "records-request", seq, hashes: difference.theirs, all: false });',
    to: "else this.#finish(link, session);",
  },
  {
    name: "the prober does not give what the other lacks",
    rule: "Then it sends those that the other side lacks.",
    file: EXCHANGES,
    from: "    if (lacking.length > 0) this.#sendRecords(link, 0, lacking);\n",
    to: "",
  },
  {
    name: "a sketch that is too short is the end of it",
    rule: "The prober requests 512, or as many as fit in a message.",
    file: EXCHANGES,
    from: "    } else if (!session.hasAskedForMore) {\n",
    to: "    } else if (seq < 0) {\n",
  },
  {
    name: "lists that more symbols do not make equal stay apart",
    rule: "The prober requests all records.",
    file: EXCHANGES,
    from: '      send(link, { type: "records-request", seq, hashes: [], all: true });\n',
    to: "      this.#sessions.delete(link.id);\n",
  },
  {
    name: "lists of very different lengths are compared by sketch",
    rule: "The other side sends its whole list, compressed, at a bounded rate.",
    file: EXCHANGES,
    from: "if (apart <= Math.max(1, Math.min(MAX_COUNT_DIFFERENCE, count / 4))) {",
    to: "if (apart <= Math.max(1_000_000, Math.min(MAX_COUNT_DIFFERENCE, count / 4))) {",
  },
  {
    name: "whole lists are sent at any rate",
    rule: "Whole lists exceed that rate.",
    file: EXCHANGES,
    from: "const LIST_RECORDS_PER_SECOND = 50_000;",
    to: "const LIST_RECORDS_PER_SECOND = Number.MAX_SAFE_INTEGER;",
  },
  {
    name: "a peer beyond its rate names nobody",
    rule: "The other side names other peers to ask.",
    file: EXCHANGES,
    from: '    return { type: "busy", addresses };\n',
    to: '    return { type: "busy", addresses: addresses.slice(0, 0) };\n',
  },
  {
    name: "frames hold any number of bytes",
    rule: "A peer splits batches of records by bytes and by count",
    file: "packages/gossip/src/core/replication/frame-batches.ts",
    from: "const isFull = index - begin >= mostRecords || bytes + recordBytes > FRAME_BYTES;",
    to: "const isFull = index - begin >= mostRecords;",
  },
  {
    name: "keys that were deleted take no room in a frame",
    rule: "A peer splits batches of records by bytes and by count",
    file: "packages/gossip/src/core/replication/frame-batches.ts",
    from: "  for (const key of deletedKeys) bytes += KEY_BYTES + MOST_UNIT_BYTES * key.length;\n",
    to: "",
  },
]);
