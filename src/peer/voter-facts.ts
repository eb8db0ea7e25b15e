// Tells the voters what the options, the member list and the seeds say about members that this peer does not reach.

import { isWitness } from "../membership/core/table/one-off.js";
import type { SeedFacts } from "../voters/core/group-context.js";
import type { VoterFacts } from "../voters/peer-voters.js";
import type { EngineApi } from "./engine/engine.js";
import type { MemberList } from "./members/member-list.js";
import type { Seeds } from "./members/seeds.js";
import type { PeerSetup } from "./network/peer-setup.js";

interface Parts {
  readonly setup: PeerSetup;
  readonly engine: EngineApi;
  readonly members: MemberList;
  readonly seeds: Seeds;
}

export function voterFactsOf(parts: Parts, onSeedsForgotten: () => void): VoterFacts {
  const { setup, engine, members } = parts;
  return {
    whenSplit: setup.options.whenSplit ?? "stop",
    arbiter: setup.options.arbiter,
    seeds: seedFactsOf(parts),
    onSeedsForgotten,
    memberCount: () => [...members.live().values()].filter(({ info }) => isWitness(info)).length,
    takesWork(address) {
      const { phase, health } = members.live().get(address) ?? {};
      return phase === "ready" && health === "serving";
    },
    isUnanswered: () => engine.isUnanswered,
    unlist: (address) => engine.unlist(address, "the arbiter lets this peer go on without it"),
  };
}

function seedFactsOf({ setup, engine, seeds, members }: Parts): SeedFacts {
  const { maxAddressesPerSeed } = setup.options.limits;
  const isLive = (address: string): boolean => members.live().has(address);
  return {
    silent() {
      const findings = seeds.latest.flatMap(({ seed }) => [...seeds.findingsAt(seed)]);
      const silent = findings.filter(([at, finding]) => finding === "unanswered" && !isLive(at));
      return [...new Set(silent.map(([address]) => address))];
    },
    liveCount() {
      const found = seeds.latest.flatMap(({ seed }) => [seed, ...seeds.findingsAt(seed).keys()]);
      const isOwn = ({ seed }: { seed: string }): boolean =>
        seeds
          .findingsAt(seed)
          .values()
          .some((finding) => finding === "self");
      const live = new Set(found.filter(isLive));
      return (seeds.latest.some(isOwn) ? live.add(engine.address) : live).size;
    },
    untriedCount: () => seeds.latest.filter(({ seed, ended }) => !ended && !isLive(seed)).length,
    hasDropped(address, present) {
      const listings = seeds.latest.map(({ seed, source }) => {
        const addresses = new Set(source?.addresses ?? seeds.findingsAt(seed).keys());
        // The name of a single host lists one member too, and only the first addresses of a name are known.
        const isWholeName = present.length > 1 && addresses.size <= maxAddressesPerSeed;
        return { addresses, isRoster: source ? source.error === undefined : isWholeName };
      });
      const listsOthers = listings.some(
        ({ addresses, isRoster }) => isRoster && addresses.isSupersetOf(new Set(present)),
      );
      return listsOthers && !listings.some(({ addresses }) => addresses.has(address));
    },
  };
}
