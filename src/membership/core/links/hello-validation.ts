// Validates a hello, the first frame on a link: decides whether we link with its sender.

import { REQUIRED_CAPABILITIES } from "../../../base/core/capabilities.js";
import { parseAddress } from "../../../base/core/members/address.js";
import { VERSION } from "../../../gen/version.js";
import type { Hello } from "./frames.js";

/** The protocol version that this peer speaks. */
export const PROTOCOL_VERSION = 1;

/** Returns the reason for refusing a peer that sent this hello, or undefined if the hello is acceptable. */
export function helloRejectionReason(hello: Hello, ownCluster: string): string | undefined {
  const { cluster, minVersion, maxVersion, address, capabilities } = hello;
  if (cluster !== ownCluster) {
    return `this is cluster "${ownCluster}" and not "${cluster}": check the option cluster of both peers`;
  }
  if (minVersion > PROTOCOL_VERSION || maxVersion < PROTOCOL_VERSION) {
    return `this peer, of release ${VERSION}, speaks version ${PROTOCOL_VERSION} of the protocol, and ${releaseOf(hello)} speaks ${minVersion} to ${maxVersion}: update the older peer`;
  }
  if (parseAddress(address) === undefined)
    return `"${address}" is not an address that can be dialled`;
  if ((capabilities & REQUIRED_CAPABILITIES) !== REQUIRED_CAPABILITIES)
    return `the peer at ${address} runs ${releaseOf(hello)}, which lacks features that ${VERSION} needs: install each release in turn, or stop all members first`;
  return undefined;
}

/** The sender's text goes into logs, so only a version number is repeated. */
function releaseOf({ release }: Hello): string {
  return /^\d[\w.+-]{0,39}$/.test(release) ? `release ${release}` : "a release before 0.13.0";
}
