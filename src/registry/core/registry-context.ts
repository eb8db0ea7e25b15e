// What the registry's parts need from the peer around them.

import type { RejectionReason } from "../../base/core/rejection.js";
import type { LiveMembers } from "../../mesh/core/live-members.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { DirectMembers } from "./direct-members.js";
import type { RegistryFrame } from "./registry-frames.js";

/** The services of the peer that the registry uses: the member list, the clock, and sending over links. */
export interface RegistryContext extends Pick<Membership, "statusOf"> {
  readonly address: string;
  readonly blocked: ReadonlySet<string>;
  readonly maxMembers: number;
  readonly members: LiveMembers;
  readonly direct: DirectMembers;
  generation(): number;
  /** The wall-clock time, in milliseconds since 2024. */
  wallMs(now: number): number;
  hasRoom(linkId: number): boolean;
  send(linkId: number, frame: RegistryFrame): void;
  updateAll(): void;
  reject(reason: RejectionReason, example: string): void;
}
