// Listens on an address whose host may be a DNS name. If the name resolves to several IP addresses, the first that
// belongs to this machine is used.

import type { AddressInfo, Server } from "node:net";
import { GossipError } from "../../base/core/errors.js";
import { addressHint, parseListenAddress } from "../../base/core/members/address.js";
import type { NameResolver } from "../dns/name-resolver.js";
import { listenError } from "../grpc-errors.js";
import { stoppedError } from "../transport.js";

/**
 * The size of the accept backlog, which matches the default limit on inbound connections. Node's default of 511 is too
 * small when all members of a cluster start at once and join through one seed. A client that finds the backlog full
 * retries only after a second.
 */
const BACKLOG = 4_096;

/** An attempt in progress to listen on an address. It provides the resulting port, and can be cancelled. */
export interface Listening {
  /** Resolves with the bound port. Rejects with INVALID_ADDRESS, ADDRESS_IN_USE, LISTEN_FAILED, or STOPPED. */
  readonly port: Promise<number>;
  /** Cancels the attempt if it is still pending. */
  cancel(): void;
}

/** Starts listening on the address, after resolving it if it is a name. */
export function listenAt(
  server: Server,
  address: string,
  names: Pick<NameResolver, "lookup">,
): Listening {
  let cancel = (): void => {};
  const port = new Promise<number>((resolve, reject) => {
    const parts = parseListenAddress(address);
    if (parts === undefined) {
      const message = `${address} is not a host:port to listen on: ${addressHint(address, "127.0.0.1:7946")}`;
      reject(new GossipError("INVALID_ADDRESS", message));
      return;
    }
    const tryNext = ([host, ...rest]: readonly string[]): void => {
      const onError = (cause: NodeJS.ErrnoException): void => {
        if (cause.code === "EADDRNOTAVAIL" && rest.length > 0) tryNext(rest);
        else reject(listenError(address, cause));
      };
      server.once("error", onError);
      // Without `exclusive`, node:cluster workers would share the port and its calls.
      server.listen({ host, port: parts.port, exclusive: true, backlog: BACKLOG }, () => {
        server.off("error", onError);
        resolve((server.address() as AddressInfo).port);
      });
    };
    const stop = (): void => reject(stoppedError(address));
    cancel = stop;
    if (parts.hostType !== "name") return tryNext([parts.host]);
    const stopLookup = names.lookup(parts.host, (answer) => {
      if (answer.type === "found") tryNext(answer.addresses);
      else reject(listenError(address, answer.error));
    });
    cancel = () => {
      stopLookup();
      stop();
    };
  });
  return { port, cancel: () => cancel() };
}
