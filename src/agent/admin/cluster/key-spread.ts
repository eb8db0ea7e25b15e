// Estimates how keys are distributed over the members, from a fixed sample of keys.

import { create } from "@bufbuild/protobuf";
import type { Peer } from "gossip/internal/peer.js";
import {
  type GetKeySpreadResponse,
  GetKeySpreadResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { SAMPLE_KEYS } from "../common/limits.js";

/**
 * Computes which member owns each key of a fixed sample. The result is cached until `peer.epoch` changes, because each
 * key costs a pass over all members.
 */
export class KeySpread {
  #latest: GetKeySpreadResponse | undefined;

  of(peer: Peer): GetKeySpreadResponse {
    const { epoch } = peer;
    if (this.#latest?.epoch === epoch) return this.#latest;
    const keys = Array.from({ length: SAMPLE_KEYS }, (_, index) => `key-${index}`);
    const owners = keys.flatMap((key) => peer.owner(key)?.address ?? []);
    this.#latest = create(GetKeySpreadResponseSchema, { owners, epoch });
    return this.#latest;
  }
}
