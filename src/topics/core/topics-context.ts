// What the parts of topics need from the peer around them.

import type { Limits } from "../../base/core/limits.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { ReadyLinks } from "../../mesh/core/ready-links.js";
import type { Registry } from "../../registry/core/registry.js";
import type { TopicFrame } from "./topic-frames.js";

/** The surroundings of a peer's topics. */
export interface TopicsContext {
  readonly limits: Limits;
  readonly membership: Omit<Membership, "overlay">;
  readonly links: Pick<ReadyLinks, "get" | "to" | "want" | "release">;
  readonly registry: Pick<Registry, "set" | "delete" | "ownersOf" | "observe" | "confirm">;
  /** Whether a peer with those capabilities has batches, direct messages and checks. Release 070bc21 has none. */
  knowsBatches(capabilities: number): boolean;
  send(linkId: number, frame: TopicFrame): void;
  /** Whether a link takes more at present. */
  hasRoom(linkId: number): boolean;
  reject(reason: RejectionReason, example: string, count?: number): void;
}
