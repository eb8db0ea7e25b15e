// Rules broken: how a cluster comes together, again and after a restart.

import { rulesOf } from "../rule-mutant.js";

const FORMER = "src/core/discovery/former-members.ts";
const SEEDS = "src/core/discovery/seed-schedule.ts";
const SNAPSHOT = "src/core/discovery/snapshot.ts";

export const HEALING = rulesOf("ALGORITHM", [
  {
    name: "a server that sends back what it is sent is a seed that answered",
    rule: "A server that echoes its input is no peer.",
    file: "src/core/links/handshake.ts",
    from: "    if (isOurs && link.isOutbound && hello.isMerging) return this.#parts.control.refuse(link, ECHO);\n",
    to: "",
  },
  {
    name: "any server of gRPC is a seed that answered",
    rule: "A seed has answered only when a peer of either dialect has",
    file: "src/core/links/link-purposes.ts",
    from: 'seeds.onOtherDialect(purpose.seed, address ?? "");',
    to: "seeds.onDialEnded(purpose.seed, undefined, now);",
  },
  {
    name: "a seed that does not answer is not dialled again",
    rule: "A peer dials its seeds at once and for ever",
    file: SEEDS,
    from: "      entry.dueMs = now + backoffMs(entry.failures, SEED_BACKOFF, this.#random);\n",
    to: "      entry.dueMs = Number.POSITIVE_INFINITY;\n",
  },
  {
    name: "a seed is not dialled at once",
    rule: "A peer dials its seeds at once and for ever",
    file: SEEDS,
    from: "      dueMs: now,\n      failures: 0,\n",
    to: "      dueMs: now + 5_000,\n      failures: 0,\n",
  },
  {
    name: "failed members are not dialled",
    rule: "Every 2 s a peer may dial one failed member, drawn at random",
    file: "src/core/discovery/reconnects.ts",
    from: "    if (address !== undefined && random() < share) dials.suggest(address, now);\n",
    to: "",
  },
  {
    name: "members that left are dialled",
    rule: "Every 2 s a peer may dial one failed member, drawn at random",
    file: "src/core/membership/membership-table.ts",
    from: 'if (this.get(address)?.record.status === "failed") failed.push(address);',
    to: 'if (this.get(address)?.record.status !== "forgotten") failed.push(address);',
  },
  {
    name: "all dial each failed member",
    rule: "It picks the odds so that about eight peers in all dial each failed member.",
    file: "src/core/base/native-timing.ts",
    from: "export const RECONNECTING = 8;",
    to: "export const RECONNECTING = 8_000_000;",
  },
  {
    name: "a dial in vain is made again at once",
    rule: "with a back-off to 5 s",
    file: "src/core/discovery/dial-queue.ts",
    from: "    if (rest !== undefined && now < rest.untilMs) return undefined;\n",
    to: "",
  },
  {
    name: "what was kept does not raise the generation",
    rule: "It takes the greatest of its clock, the saved time, and the saved generation plus one.",
    file: SNAPSHOT,
    from: "generation: isCredible ? Math.max(clock, above) : clock,",
    to: "generation,",
  },
  {
    name: "a kept generation sets the time of day",
    rule: "forged generations do not add up from boot to boot",
    file: SNAPSHOT,
    from: "    wallMs: clock,\n",
    to: "    wallMs: isCredible ? Math.max(clock, above) : clock,\n",
  },
  {
    name: "a kept generation of any future is outdone",
    rule: "It does not overtake a saved generation more than a day ahead of both",
    file: SNAPSHOT,
    from: "generation: isCredible ? Math.max(clock, above) : clock,",
    to: "generation: Math.max(clock, above),",
  },
  {
    name: "what was kept does not raise the version",
    rule: "A peer with a `dataDir` saves its live and failed members, its generation and version, the time of day",
    file: SNAPSHOT,
    from: "version: Math.max(version, Math.min(snapshot.version + 1, HIGHEST_VERSION)),",
    to: "version,",
  },
  {
    name: "members that were kept are not looked for",
    rule: "It looks for saved members as for failed ones",
    file: SNAPSHOT,
    from: "    formerMembers: snapshot.members,\n",
    to: "    formerMembers: snapshot.members.slice(0, 0),\n",
  },
  {
    name: "who is not alone looks for as many former members",
    rule: "16 at random every 2 s while it is alone, then one",
    file: FORMER,
    from: "isAlone ? SOUGHT_ALONE : 1",
    to: "isAlone || left.length > 0 ? SOUGHT_ALONE : 1",
  },
  {
    name: "former members are looked for beyond their time",
    rule: "It goes on until each is known again or has expired.",
    file: FORMER,
    from: "if (untilMs <= now) this.delete(address);",
    to: "if (untilMs <= Number.NEGATIVE_INFINITY) this.delete(address);",
  },
  {
    name: "former members that are known again are looked for",
    rule: "It goes on until each is known again or has expired.",
    file: "src/core/membership/table-changes.ts",
    from: "    if (after !== undefined) this.#parts.former.delete(address);\n",
    to: "",
  },
]);
