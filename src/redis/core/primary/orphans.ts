// Deletes the pages that belong to no key. A merge with an unrelated copy leaves them, where both copies had a key.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { idIn } from "../data/page-chain.js";
import { databaseIn, expiryIn, ID_LENGTH, isHashed } from "../data/stored-format.js";
import { unpack } from "../packing.js";

export function deleteOrphans(view: AtomicView): void {
  const ids = new Set<string>();
  const pageKeys: string[] = [];
  view.scan(0, Infinity, 1, (key) => {
    if (databaseIn(key) === undefined) return void pageKeys.push(key);
    const head = view.read(key) as string;
    const textAt = Number(expiryIn(head) !== undefined) + Number(isHashed(key));
    for (const reference of unpack(head, 1).slice(textAt + 1)) ids.add(idIn(reference));
  });
  for (const key of pageKeys) if (!ids.has(key.slice(1, 1 + ID_LENGTH))) view.write(key, undefined);
  view.onChecked();
}
