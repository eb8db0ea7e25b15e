// The network interface that a peer needs: calls, links and port probes, which all carry plain bytes.

import { GossipError } from "../base/core/errors.js";

/** The parameters of an outbound call. */
export interface CallRequest {
  /** The `host:port` to call. */
  readonly address: string;
  /** The gRPC path, such as `/GossipService/Ping`. */
  readonly method: string;
  /**
   * The request messages to send, after which our side of the stream is closed. Do not modify them until the call ends.
   */
  readonly messages: readonly Uint8Array[];
  /** How long the whole call may take, including the time for a connection to be made. */
  readonly timeoutMs: number;
  /** Maximum number of answer messages to keep (CallInbox also limits their bytes). The rest are dropped and counted. */
  readonly maxMessages: number;
}

/** How a call ended. */
export type CallOutcome =
  | {
      readonly type: "answered";
      readonly messages: readonly Uint8Array[];
      /** The number of answer messages that were dropped because they exceeded the limits on count or size. */
      readonly dropped: number;
    }
  /** The call failed. The error's code is STOPPED, or one of the codes that start with `CALL_`. */
  | { readonly type: "failed"; readonly error: GossipError };

/** A gRPC call that this peer has received, with all of its request messages. */
export interface IncomingCall {
  readonly method: string;
  /** The messages received before the caller closed its side, went away or timed out. */
  readonly messages: readonly Uint8Array[];
  /** The number of request messages that were dropped because they exceeded the limits on count or size. */
  readonly dropped: number;
}

/**
 * Answers an inbound call with these messages and the gRPC status OK. It has no effect if the call has already been
 * answered, or if the caller has disconnected.
 */
export type Respond = (messages: readonly Uint8Array[]) => void;

/** Handles inbound calls. */
export type CallHandler = (call: IncomingCall, respond: Respond) => void;

/** Where and how to listen. */
export interface ListenOptions {
  /** `host:port`; port 0 is any free one. */
  readonly address: string;
  /** The gRPC paths that `handler` serves. A call to a path that is not served is answered with UNIMPLEMENTED. */
  readonly methods: readonly string[];
  readonly handler: CallHandler;
  /** Maximum number of messages to keep per call (CallInbox also limits their bytes). The rest are dropped and counted. */
  readonly maxMessages: number;
  /**
   * How long a caller may take to send its messages. After that the handler gets what has arrived, so a slow or silent
   * caller is still answered.
   */
  readonly receiveTimeoutMs: number;
  /** How long a caller may take to read the answer. Then its connection is closed. */
  readonly sendTimeoutMs: number;
  /** Called when a caller is cut off for exceeding the rate limit on calls or on resets of calls. */
  readonly onTooFast?: ((from: string) => void) | undefined;
  /** Called when the system could not accept a connection, or the limit on open connections was reached. */
  readonly onNotAccepted?: ((reason: string) => void) | undefined;
  /** The service that accepts links. Without it, links are not served. */
  readonly links?: LinkService | undefined;
  /** Extra services for gRPC tools. Only the gRPC transport serves them. */
  readonly streams?: readonly StreamService[] | undefined;
}

/**
 * Serves a streaming gRPC method, such as health checks or reflection. It reads requests and yields answers one at a
 * time.
 */
export interface StreamService {
  /** The gRPC path. */
  readonly method: string;
  /**
   * Serves one call. The generator yields answer messages until it is done, or until `signal` reports that the client
   * has disconnected. To end the call with an error, the generator returns a `StreamRefusal`.
   */
  serve(
    requests: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, StreamRefusal | undefined, undefined>;
}

/** Why a call of a {@link StreamService} ends with an error. */
export interface StreamRefusal {
  readonly type: "malformed" | "not-found" | "refused";
  /** A human-readable explanation for the caller. */
  readonly reason: string;
}

/** Accepts inbound links. */
export interface LinkService {
  /** The gRPC path. */
  readonly method: string;
  onLink(link: Link): LinkListener;
}

/** How a link ended. */
export type LinkEnd =
  /** The remote peer closed the link cleanly. */
  | { readonly type: "closed" }
  /** The other side refused the link. */
  | { readonly type: "refused"; readonly reason: string }
  /** The server at that address does not serve links. */
  | { readonly type: "unserved" }
  /** No connection could be made, or the connection broke. */
  | { readonly type: "broken"; readonly error: GossipError }
  /** The other side sent nothing before the timeout. */
  | { readonly type: "timed-out"; readonly error: GossipError };

/** A long-lived stream of frames between two peers, both ways. */
export interface Link {
  /** Sends a frame, in order. Do not modify the frame afterwards. Does nothing once the link has ended. */
  send(frame: Uint8Array): void;
  /** The size of the frames that are still queued because the network or the reader is slow. */
  readonly unsentBytes: number;
  /**
   * The identity in the remote peer's certificate. It is set once a frame has arrived, and stays undefined if the link
   * does not use certificates.
   */
  readonly holder?: CertificateHolder | undefined;
  /**
   * The key under which the remote side is counted for per-client resource limits. It is derived from the remote side's
   * certificate or address, and is not set on a simulated network.
   */
  readonly caller?: string | undefined;
  /** The remote IP address, once a frame has arrived. Set only on a real network. */
  readonly remoteIp?: string | undefined;
  /** Closes the link once all frames have been handed to the network, or after a second. `onEnd` is not called. */
  close(): void;
  /** Refuses an inbound link and sends the reason to the other side; `onEnd` is not called. */
  refuse(reason: string): void;
}

/** The identity in a verified certificate. */
export interface CertificateHolder {
  /** The peer addresses (`host:port`) that the certificate names. Empty if it names only hosts. */
  readonly peerIds: readonly string[];
  /** Returns why this certificate is not valid for the peer at `address`, or undefined if it is valid for that peer. */
  claimFault(address: string): string | undefined;
}

/**
 * Receives a link's events. The listener is either passed to `openLink` or returned from `onLink`, and receives no
 * event until that function has returned.
 */
export interface LinkListener {
  onFrame(frame: Uint8Array): void;
  /** Called each time queued frames have been written to the network. */
  onDrained(): void;
  /**
   * Called when TCP has connected but the first frame has not arrived within the timeout, if the request has a
   * {@link LinkRequest.graceMs}. The link then keeps waiting for that much longer.
   */
  onOverdue?(): void;
  /** Called once when the link ends. No other callback follows it. */
  onEnd(end: LinkEnd): void;
}

/** The parameters for opening an outbound link. */
export interface LinkRequest {
  /** The `host:port` to link to. */
  readonly address: string;
  /** The host name that resolved to the address, if any. The certificate may name either. */
  readonly foundBy?: string | undefined;
  /** True if the address belongs to one of this peer's seeds, and so was not chosen by another member. */
  readonly isSeed?: boolean | undefined;
  /** The gRPC path. */
  readonly method: string;
  /** How long to wait for the other side's first frame. */
  readonly timeoutMs: number;
  /** How much longer to wait for the first frame if TCP has connected when `timeoutMs` expires. */
  readonly graceMs?: number | undefined;
}

/**
 * The result of probing a TCP port: it accepted the connection, refused it, or gave no response in time (`silent`).
 * `dropped` means that it accepted the connection, and closed it while the probe held it.
 */
export type PortProbeOutcome = "accepted" | "refused" | "dropped" | "silent";

/** A network endpoint: it can call others, and listen for calls. */
export interface Transport {
  /**
   * Starts listening on one address, and resolves with the port. Rejects with INVALID_ADDRESS, ADDRESS_IN_USE,
   * LISTEN_FAILED or STOPPED.
   */
  listen(options: ListenOptions): Promise<number>;
  /**
   * Makes a call. `onEnd` is called exactly once: when the answer is complete, at the first error, or at the timeout.
   * It is never called before `call` returns.
   *
   * A call is not guaranteed to run exactly once. The other side may have processed a call that failed here. It may
   * also process a call twice, because a call may be retried if its connection was broken.
   */
  call(request: CallRequest, onEnd: (outcome: CallOutcome) => void): void;
  /**
   * Opens a link on its own connection. Frames can be sent at once, and are queued until it connects. The listener is
   * not called after the transport closes.
   */
  openLink(request: LinkRequest, listener: LinkListener): Link;
  /**
   * Checks whether the TCP port at `address` is open, without sending data. `onEnd` is called once, never before
   * `probePort` returns, and not at all after the transport closes. With `holdMs`, the probe keeps its connection open
   * for that long.
   */
  probePort(
    address: string,
    timeoutMs: number,
    onEnd: (outcome: PortProbeOutcome) => void,
    holdMs?: number,
  ): void;
  /** Whether the next call to this address would use a connection that is already open or opening. */
  isConnectedTo(address: string): boolean;
  /** The number of outbound connections that are open or being established. */
  readonly connectionCount: number;
  /** Ends all calls and connections without notifying the other side, and stops listening. Safe to call twice. */
  close(): Promise<void>;
}

/** The error of an operation that was started after the transport closed, or was still running then. */
export function stoppedError(address: string): GossipError {
  return new GossipError("STOPPED", `${address}: the peer has stopped`);
}
