// Deletes the pages that belong to no key. A merge with an unrelated copy leaves them, where both copies had a key.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { idIn } from "../data/page-chain.js";
import { databaseIn, fieldsIn, idInKey } from "../data/stored-format.js";

export function deleteOrphans(view: AtomicView): void {
  const ids = new Set<string>();
  const pageKeys: string[] = [];
  view.scan(0, Infinity, 1, (key) => {
    if (databaseIn(key) === undefined) return void pageKeys.push(key);
    for (const reference of fieldsIn(key, view.read(key) as string).slice(2))
      ids.add(idIn(reference));
  });
  for (const key of pageKeys) if (!ids.has(idInKey(key))) view.write(key, undefined);
  view.onChecked();
}
