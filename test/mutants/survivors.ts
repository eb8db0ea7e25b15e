// The mutants of the sample that nobody killed, each with its class and why it is in it.

import type { Patch } from "../../scripts/mutants/patch.js";

/**
 * - `equivalent`: no input tells it from the code;
 * - `cost`: it does the same with more or less work, and how much is not promised;
 * - `words`: a text for people, which says something else;
 * - `missing test`: it does something else, and no test sees it yet.
 */
export const CLASSES = ["equivalent", "cost", "words", "missing test"] as const;

/** A mutant that survived. */
export interface Survivor extends Patch {
  readonly type: (typeof CLASSES)[number];
  readonly why: string;
}

/** All of them. */
export const SURVIVORS: readonly Survivor[] = [
  {
    file: "src/core/base/caller-shares.ts",
    from: '    const [name = "", heaviest] = callers[0] ?? [];\n',
    to: '    const [name = "Stryker was here!", heaviest] = callers[0] ?? [];\n',
    type: "equivalent",
    why: "Without a caller there is no holder, and the name is not used.",
  },
  {
    file: "src/core/legacy/legacy-core.ts",
    from: "      hasYielded: () => false,\n",
    to: "      hasYielded: () => undefined,\n",
    type: "equivalent",
    why: "It is only used as a condition, where undefined is false.",
  },
  {
    file: "src/core/links/handshake.ts",
    from: "    if (this.#parts.view.isLeaving && own !== undefined) this.#parts.updates.tellEntry(link, own);\n",
    to: "    if (this.#parts.view.isLeaving && true) this.#parts.updates.tellEntry(link, own);\n",
    type: "equivalent",
    why: "A table always holds its owner.",
  },
  {
    file: "src/core/membership/member-views.ts",
    from: "  const known = metadata.size < MANY_KEYS ? undefined : KNOWN.get(metadata);\n",
    to: "  const known = false ? undefined : KNOWN.get(metadata);\n",
    type: "cost",
    why: "One more look-up, which finds nothing: small metadata is never cached.",
  },
  {
    file: "src/core/membership/merge.ts",
    from: "  if (a === b) return a;\n",
    to: "  if (false) return a;\n",
    type: "cost",
    why: "A short cut: comparing a record with itself gives the same record.",
  },
  {
    file: "src/core/messages/outgoing-requests.ts",
    from: "    target.way = [];\n",
    to: '    target.way = ["Stryker was here"];\n',
    type: "equivalent",
    why: "The way is only compared with addresses, and that text is none.",
  },
  {
    file: "src/core/messages/outgoing-requests.ts",
    from: "    const asked = [...targets.values()].filter(({ linkId }) => linkId !== undefined);\n",
    to: "    const asked = [...targets.values()];\n",
    type: "cost",
    why: "One more cancel, to a member that was not asked and ignores it.",
  },
  {
    file: "src/core/messages/ready-links.ts",
    from: "    const others = this.#byAddress.get(link.address)?.filter((other) => other !== link) ?? [];\n",
    to: '    const others = this.#byAddress.get(link.address)?.filter((other) => other !== link) ?? ["Stryker was here"];\n',
    type: "equivalent",
    why: "A link that is held by its id is held by its address too.",
  },
  {
    file: "src/core/messages/topic-overlay.ts",
    from: "    if (address === undefined || this.#used.get(address) !== linkId) return;\n",
    to: "    if (false || this.#used.get(address) !== linkId) return;\n",
    type: "equivalent",
    why: "No link is in use for an undefined address, so the second condition holds.",
  },
  {
    file: "src/core/updates/updates.ts",
    from: "    for (let index = 0; index < records.length; index += 1) {\n",
    to: "    for (let index = 0; index <= records.length; index += 1) {\n",
    type: "equivalent",
    why: "The record beyond the end is undefined, and is passed over.",
  },
  {
    file: "src/core/updates/updates.ts",
    from: "    const isUnheard = isNew && record.incarnation === 0 && before === undefined;\n",
    to: "    const isUnheard = false;\n",
    type: "cost",
    why: "A joining peer also sends its teacher rumors that the teacher has.",
  },
  {
    file: "src/core/self/clock-comparison.ts",
    from: "      if (address === undefined || clockOffsetMs === undefined) continue;\n",
    to: "      if (false || clockOffsetMs === undefined) continue;\n",
    type: "equivalent",
    why: "A link is told the time only after its address is set.",
  },
  {
    file: "src/core/self/refutation.ts",
    from: "  #round: Round = { asked: new Set(), isOpen: false, timely: new Set() };\n",
    to: "  #round: Round = { asked: new Set(), isOpen: true, timely: new Set() };\n",
    type: "equivalent",
    why: "The first round is replaced before any is read.",
  },
  {
    file: "src/wire/message-stream.ts",
    from: "    if (this.#byteLength === 0 && piece.length >= this.#wanted) return piece;\n",
    to: "    if (this.#byteLength === 0 && piece.length > this.#wanted) return piece;\n",
    type: "cost",
    why: "A piece of just the wanted length is copied once more.",
  },
  {
    file: "src/wire/message-stream.ts",
    from: "      const grown = new Uint8Array(Math.max(byteLength, 2 * this.#memory.length));\n",
    to: "      const grown = new Uint8Array(Math.max(byteLength, 2 / this.#memory.length));\n",
    type: "cost",
    why: "The buffer grows by what is needed and not to its double: more copies, the same bytes.",
  },
  {
    file: "src/wire/topic-codec.ts",
    from: "      default:\n        return type satisfies never;\n",
    to: "      default:\n",
    type: "equivalent",
    why: "Every type has its case, so the default is never reached.",
  },
  {
    file: "src/core/messages/payload-shelf.ts",
    from: "    if (this.#used + size > this.#shared.length) {\n",
    to: "    if (true) {\n",
    type: "cost",
    why: "Each payload gets memory of its own: more allocations, the same bytes.",
  },
];
