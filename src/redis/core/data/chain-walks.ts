// Finds the groups of a sequence that has no records of them: one that is short, or that format 2 has stored. That
// means reading every page, so a long chain is walked in steps, and the commands that need it are postponed meanwhile.
//
// A walk stays valid until its sequence is saved, because no command can change a sequence before it has the groups.

import { Postponed } from "../steps.js";
import { type PageChain, workOf } from "./page-chain.js";
import { GROUP_PAGES, groupOf, PageGroup, type PageGroupSummary } from "./page-list.js";

/** One step reads pages that take this much work, which is about 20 ms. */
const STEP_WORK = 32 * 1_048_576;

interface Walk {
  readonly summaries: PageGroupSummary[];
  nextNumber: number;
}

export class ChainWalks {
  /** Whether a long walk may stop after a step. Otherwise it goes on to its end. */
  mayPostpone = false;
  readonly #byId = new Map<string, Walk>();

  /** @throws Postponed */
  groupsOf(chain: PageChain, firstNumber: number): PageGroup[] {
    const walk = this.#byId.get(chain.id) ?? { summaries: [], nextNumber: firstNumber };
    for (let work = 0; walk.nextNumber !== 0;) {
      if (work > STEP_WORK && this.mayPostpone) throw new Postponed();
      const { pages, nextNumber } = chain.readPages(walk.nextNumber, GROUP_PAGES);
      const group = groupOf(pages);
      if (nextNumber === 0 && walk.summaries.length === 0) return [group];
      for (const page of pages) work += workOf(page);
      walk.summaries.push(new PageGroup(group));
      walk.nextNumber = nextNumber;
      this.#byId.set(chain.id, walk);
    }
    return walk.summaries.map((summary) => new PageGroup(summary));
  }

  forget(id: string): void {
    this.#byId.delete(id);
  }
}
