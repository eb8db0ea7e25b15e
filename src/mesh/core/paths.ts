// Tunnels to members that this peer cannot link to directly. A tunnel runs through other members, and services use it
// like any link. It opens only after an offer has been accepted over its route, so it never opens to a member that
// crashed before the offer. A tunnel closes when a direct link becomes ready, and sends nothing while it is idle.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { FIRST_TUNNEL_ID, LINK_CHECK_MS } from "./ready-links.js";
import type { Service, ServiceContext, ServiceFacts, ServiceFrames } from "./service.js";
import { Tunnel, type TunnelFrame } from "./tunnel.js";
import { routesToTry, WAYS_TRIED_AT_ONCE } from "./ways.js";

/**
 * When a service has waited this long for a link to a live member, we try to open a tunnel to that member through other
 * members. The attempt is repeated at the same interval.
 */
const SEARCH_AFTER_MS = 1_000;
/**
 * The maximum bytes of tunnel traffic that a relaying peer adds to a link's send queue after that queue is full. Beyond
 * this limit the peer closes the tunnels, so that their traffic cannot cause the link itself to be closed.
 */
const MAX_RELAYED_BACKLOG_BYTES = 1_048_576;
/** The approximate memory of a frame, excluding its data. */
const FRAME_OVERHEAD_BYTES = 512;

/** Receives the same events for tunnels that membership reports for links. */
interface TunnelListener {
  onLinkReady(link: ReadyLink): void;
  onLinkOver(linkId: number): void;
  onData(linkId: number, data: Uint8Array): void;
  onDrained(linkId: number): void;
}

interface Search {
  dueAtMs: number;
  /** The ids of the latest `tunnel-offer` frames that we sent to the member, each over a different route. */
  offers: number[];
}

/** Manages the tunnels that end at this peer, and relays the frames of other peers' tunnels. */
export class Paths implements Service<TunnelFrame> {
  readonly #context: ServiceContext;
  readonly #listener: TunnelListener;
  /** The open tunnels, by link id. */
  readonly #tunnels = new Map<number, Tunnel>();
  readonly #searches = new Map<string, Search>();
  /**
   * For each link whose send queue is full, the bytes of tunnel traffic that this peer has relayed onto it since the
   * queue filled up.
   */
  readonly #backlogs = new Map<number, number>();
  #nextLinkId = FIRST_TUNNEL_ID;

  readonly frames: ServiceFrames<TunnelFrame> = {
    "tunnel-offer": this.#handler((link, frame) => this.#reply(link, frame, "tunnel-accept")),
    "tunnel-accept": this.#handler((link, frame, from) => {
      if (this.#searches.get(from)?.offers.includes(frame.id) !== true) return;
      this.#reply(link, frame, "tunnel-open");
      this.#open(link, frame, from);
    }),
    "tunnel-open": this.#handler((link, frame, from) => {
      // Close all existing tunnels to this member except the newest, because they are stale. The newest may still be
      // valid, because both ends may open a tunnel at the same moment.
      for (const stale of this.#to(from).slice(0, -1)) this.close(stale);
      this.#open(link, frame, from);
    }),
    "tunnel-data": this.#handler((link, frame, from) => {
      const { seq = 0, data } = frame;
      const tunnel = this.#find(from, frame);
      if (tunnel === undefined) return this.#reply(link, frame, "tunnel-close");
      if (!tunnel.onPiece(seq)) return this.close(tunnel);
      this.#send(tunnel, { type: "tunnel-ack", seq });
      if (data?.length) this.#context.later(() => this.#listener.onData(tunnel.link.linkId, data));
    }),
    "tunnel-ack": this.#handler((_, frame, from, now) => {
      const tunnel = this.#find(from, frame);
      if (tunnel === undefined) return;
      if (!tunnel.onAck(frame.seq ?? 0, now)) return this.close(tunnel);
      this.#context.later(() => this.#listener.onDrained(tunnel.link.linkId));
    }),
    "tunnel-close": this.#handler((_, frame, from) => {
      const tunnel = this.#find(from, frame);
      if (tunnel !== undefined) this.#end(tunnel);
    }),
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => {
      if (link.linkId < FIRST_TUNNEL_ID) this.#forget(link.address);
    },
    "link-room": ({ link }) => void this.#backlogs.delete(link.linkId),
    "link-over": ({ link }) => {
      this.#backlogs.delete(link.linkId);
      for (const tunnel of this.#tunnels.values()) if (tunnel.carrier === link) this.#end(tunnel);
    },
    "link-wanted": ({ address }, now) => this.#onWanted(address, now),
    "member-dead": ({ address }) => {
      for (const tunnel of this.#tunnels.values())
        if (tunnel.route.includes(address)) this.close(tunnel);
      this.#searches.delete(address);
    },
  };

  constructor(context: ServiceContext, listener: TunnelListener) {
    this.#context = context;
    this.#listener = listener;
  }

  get(linkId: number): Tunnel | undefined {
    return this.#tunnels.get(linkId);
  }

  /** Sends a chunk of the message stream through a tunnel, or a liveness probe if `data` is undefined. */
  send(tunnel: Tunnel, data: Uint8Array | undefined, now: number): void {
    const seq = tunnel.onSent(data?.length ?? 0, now);
    this.#send(tunnel, { type: "tunnel-data", seq, ...(data && { data }) });
  }

  /**
   * Records how many bytes of messages are buffered for a tunnel. All tunnels share `limits.maxUnsentBytesOfAll`, and
   * the tunnel whose bytes push the total over that limit is closed.
   */
  onHeld(tunnel: Tunnel, bytes: number): void {
    tunnel.heldBytes = bytes;
    let total = 0;
    for (const { heldBytes } of this.#tunnels.values()) total += heldBytes;
    if (total > this.#context.limits.maxUnsentBytesOfAll) this.close(tunnel);
  }

  close(tunnel: Tunnel): void {
    this.#send(tunnel, { type: "tunnel-close" });
    this.#end(tunnel);
  }

  nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const { deadlineMs } of this.#tunnels.values()) atMs = Math.min(atMs, deadlineMs);
    return atMs;
  }

  onTimeout(now: number): void {
    for (const tunnel of this.#tunnels.values()) if (now >= tunnel.deadlineMs) this.close(tunnel);
  }

  #onWanted(address: string, now: number): void {
    const { membership, random, send } = this.#context;
    const tunnel = this.#to(address).at(-1);
    if (tunnel !== undefined) {
      if (now - tunnel.sentAtMs >= LINK_CHECK_MS) this.send(tunnel, undefined, now);
      return;
    }
    if (membership.statusOf(address) !== "live") return;
    const search = this.#searches.get(address) ?? { dueAtMs: now + SEARCH_AFTER_MS, offers: [] };
    this.#searches.set(address, search);
    if (now < search.dueAtMs) return;
    search.dueAtMs = now + SEARCH_AFTER_MS;
    // Each attempt to open a tunnel sends offers to the member over several routes. Keep the previous attempt's offer
    // IDs, because the member's acceptance may still arrive over a slow connection.
    search.offers = search.offers.slice(-WAYS_TRIED_AT_ONCE);
    for (const [link, way] of routesToTry(this.#context, address)) {
      const id = Math.floor(random() * 2 ** 52);
      search.offers.push(id);
      send(link.linkId, { type: "tunnel-offer", id, route: [membership.address, ...way, address] });
    }
  }

  /**
   * Wraps a frame handler. Frames for other peers are relayed, and `handle` gets only the frames that a live member
   * addressed to this peer.
   */
  #handler(handle: (link: ReadyLink, frame: TunnelFrame, from: string, now: number) => void) {
    return (link: ReadyLink, frame: TunnelFrame, now: number): void => {
      const { membership } = this.#context;
      const { route } = frame;
      const index = route.indexOf(membership.address);
      // Accept a frame only from the member that precedes us in the frame's route, and only over a direct link. This
      // prevents routing loops and nested tunnels.
      if (route[index - 1] !== link.address || link.linkId >= FIRST_TUNNEL_ID) return;
      const [from = "", next] = [route[0], route[index + 1]];
      if (next !== undefined) this.#forward(link, frame, next);
      else if (from !== link.address && membership.statusOf(from) === "live")
        handle(link, frame, from, now);
    };
  }

  #forward(source: ReadyLink, frame: TunnelFrame, next: string): void {
    const { links, hasRoom, send } = this.#context;
    const link = links.directTo(next);
    if (link !== undefined) {
      if (hasRoom(link.linkId)) return send(link.linkId, frame);
      const bytes = (this.#backlogs.get(link.linkId) ?? 0) + (frame.data?.length ?? 0);
      this.#backlogs.set(link.linkId, bytes + FRAME_OVERHEAD_BYTES);
      if (bytes < MAX_RELAYED_BACKLOG_BYTES) return send(link.linkId, frame);
    }
    if (frame.type !== "tunnel-close") this.#reply(source, frame, "tunnel-close");
  }

  #reply({ linkId }: ReadyLink, { id, route }: TunnelFrame, type: TunnelFrame["type"]): void {
    this.#context.send(linkId, { type, id, route: route.toReversed() });
  }

  #send({ carrier, id, route }: Tunnel, frame: Omit<TunnelFrame, "id" | "route">): void {
    this.#context.send(carrier.linkId, { ...frame, id, route });
  }

  #to(address: string): Tunnel[] {
    return [...this.#tunnels.values()].filter(({ link }) => link.address === address);
  }

  #find(address: string, { id }: TunnelFrame): Tunnel | undefined {
    return this.#to(address).find((tunnel) => tunnel.id === id);
  }

  #open(carrier: ReadyLink, frame: TunnelFrame, address: string): void {
    const capabilities = this.#context.membership.capabilitiesOf(address);
    const link = { linkId: this.#nextLinkId++, address, process: 0, capabilities };
    this.#tunnels.set(link.linkId, new Tunnel(frame, link, carrier));
    // If the tunnel closes, the search for a new route starts immediately.
    this.#searches.set(address, { dueAtMs: 0, offers: [] });
    this.#context.later(() => this.#listener.onLinkReady(link));
  }

  #forget(address: string): void {
    for (const tunnel of this.#to(address)) this.close(tunnel);
    this.#searches.delete(address);
  }

  #end({ link: { linkId } }: Tunnel): void {
    if (this.#tunnels.delete(linkId)) this.#context.later(() => this.#listener.onLinkOver(linkId));
  }
}
