// Builds the request failures that the sender detects locally. Each failure's reason shows whether the request may have
// run.

import type { FailureReason } from "../../base/core/errors.js";
import { bracketsHint } from "../../base/core/members/address.js";
import type { PeerStatus } from "../../mesh/core/member-lookup.js";
import type { Target } from "./question-target.js";

/** Why a request to a target failed. */
export type Failure = readonly [reason: FailureReason, message: string];

/** Returns the failure for a recipient that is not a live member, or that speaks only the legacy protocol. */
export function noMember(address: string, status: PeerStatus): Failure {
  if (status === "legacy") {
    const message = `${address} speaks the legacy protocol, which has no requests`;
    return ["unsupported", message];
  }
  const what = status === "unknown" ? "is not a member that this peer knows" : `has ${status}`;
  const advice = ["nothing was sent", bracketsHint(address)].filter((each) => each !== undefined);
  return ["not-sent", `${address} ${what}: ${advice.join("; ")}`];
}

/** Returns the failure for a recipient that has announced that it is leaving. */
export function leaving(address: string): Failure {
  return ["not-sent", `${address} is leaving: nothing was sent`];
}

/** The failure for a target that has failed or left. */
export function dead({ address, generation }: Target, status: "failed" | "left"): Failure {
  if (generation === undefined) {
    return ["not-sent", `${address} has ${status} before the request was sent`];
  }
  return [`member-${status}`, `${address} has ${status} before it answered`];
}

/** The failure for a request whose deadline has passed. */
export function late({ asked, address, generation, slot }: Target): Failure {
  const within = `within ${asked.question.timeoutMs} ms`;
  if (generation !== undefined) return ["timed-out", `${address} did not answer ${within}`];
  const why =
    slot?.node === undefined
      ? `there was no link to ${address}`
      : `${address} did not answer enough earlier requests`;
  return ["not-sent", `${why} ${within}: nothing was sent`];
}

/**
 * Returns the failure for a request that would exceed this peer's limit on the number or size of its pending requests.
 */
export function excess(limit: string): Failure {
  return [
    "not-sent",
    `the requests of this peer that are under way exceed ${limit}: wait for answers before sending more`,
  ];
}
