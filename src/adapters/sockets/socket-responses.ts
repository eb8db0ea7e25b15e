// Delivers the responses of other socket.io servers to the calls that wait for them. It lasts as long as its peer,
// because calls can outlive their server: `io.close()` runs `disconnect` listeners, which often call `fetchSockets`.

import type { ClusterResponse } from "socket.io-adapter";
import { inEmptyContext } from "../../base/empty-context.js";
import type { RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { Assembly } from "../../topics/pieces.js";
import { addressIn, partsOfKey, serverIdOf } from "./server-ids.js";
import { decodeMessage } from "./socket-json.js";

/** The name of the request that carries responses. */
export const RESPONSE = "socket.io response";

/** A call that waits for responses. */
export interface PendingCall {
  /** The registry key of the call's namespace. */
  readonly key: string;
  onResponse(serverId: string, response: ClusterResponse): void;
  /** The servers that `isGone` selects will send no more responses. */
  onGone(isGone: (serverId: string) => boolean): void;
}

export class SocketResponses {
  /** The pending calls, by request ID. */
  readonly calls = new Map<string, PendingCall>();
  readonly #assembly = new Assembly();

  constructor(peer: Peer, namespaces: RegistryTable) {
    peer.handle(RESPONSE, {}, (piece, { from }) => this.#receive(from, piece));
    namespaces.observe((slotKey, owner, value) => {
      if (value !== undefined) return;
      const [slot, key] = partsOfKey(slotKey);
      for (const call of this.calls.values())
        if (call.key === key) call.onGone((id) => id === serverIdOf(owner, slot));
    });
    inEmptyContext(() => void this.#watchMembers(peer));
  }

  #receive(from: string, piece: Uint8Array): void {
    const bytes = this.#assembly.add(from, piece);
    if (bytes === undefined) return;
    for (const response of decodeMessage(bytes) as (ClusterResponse & { slot?: number })[])
      this.calls
        .get(response.data.requestId)
        ?.onResponse(serverIdOf(from, response.slot), response);
  }

  async #watchMembers(peer: Peer): Promise<void> {
    for await (const event of peer.events()) {
      if (event.type !== "member-left" && event.type !== "member-failed") continue;
      for (const call of this.calls.values())
        call.onGone((id) => addressIn(id) === event.member.address);
    }
  }
}
