// Member records as a kind of replicated entry.

import type { EntryKind } from "../replication/entry-kind.js";
import type { MemberRecord } from "./member-record.js";
import { mergeRecords } from "./merge.js";
import { hashOf } from "./record-hash.js";
import { mostBytesOf } from "./record-size.js";

/** One record for each address. */
export const MEMBER_KIND: EntryKind<MemberRecord> = {
  keyOf: ({ address }) => address,
  merge: mergeRecords,
  hashOf,
  mostBytesOf,
};
