// A mock cluster of any size for the dashboard to show, with members, links and events. Members are arranged in four
// rings, and linked to the adjacent members in each ring. Tests call its methods to change members, and the resulting
// events are reported to the listeners of `watch`.

import { create } from "@bufbuild/protobuf";
import { type Duration, DurationSchema, timestampFromMs } from "@bufbuild/protobuf/wkt";
import {
  Dialect,
  type Event,
  EventSchema,
  EventType,
  InfoSchema,
  type Member,
  MemberSchema,
  MemberStatus,
  MetadataValueSchema,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { seededRandom } from "../../support/seeded-random.js";

const RINGS = 4;
const EVENTS_KEPT = 500;
const ZONES = ["oslo", "porto", "riga"] as const;
const ROLES = ["web", "queue", "store", "search"] as const;
const DEPLOYMENTS: Readonly<Record<string, string>> = {
  web: "checkout-api-7d9f8b6c54",
  queue: "checkout-worker-5c8d7f9b6",
  store: "inventory-6f4b9c7d88",
  search: "product-search-84c6d5b7f9",
};
const SEED = 7;

/** A change to a member, as passed to the listeners of `watch`. */
export interface Change {
  readonly member: Member;
  readonly event: Event;
}

/** A mock cluster, as seen by its first member. */
export class MockCluster {
  readonly members = new Map<string, Member>();
  readonly events: Event[] = [];
  /**
   * The simulated one-way link failures. Each entry is the sender's address and the receiver's address, separated by a
   * space.
   */
  readonly cuts = new Set<string>();
  /** The addresses for which the dashboard requested a round-trip measurement, in request order. */
  readonly measured: string[] = [];
  readonly #links = new Map<string, Set<string>>();
  readonly #watchers = new Set<(change: Change) => void>();

  constructor(size: number) {
    const random = seededRandom(SEED);
    for (let index = 0; index < size; index++) {
      const member = makeMember(index, random);
      this.members.set(member.address, member);
    }
    this.#link(random);
  }

  /** The address of the agent that serves the dashboard. */
  get self(): string {
    return addressOf(0);
  }

  /** Returns the sorted addresses of the members that `address` has a link to. */
  neighboursOf(address: string): string[] {
    return [...(this.#links.get(address) ?? [])].sort();
  }

  /** Calls `onChange` for each change. Returns a function that unsubscribes. */
  watch(onChange: (change: Change) => void): () => void {
    this.#watchers.add(onChange);
    return () => this.#watchers.delete(onChange);
  }

  /** Sets a member's name, and merges `metadata` into its metadata. */
  update(address: string, name: string, metadata: Readonly<Record<string, string>> = {}): void {
    const info = this.#member(address).info;
    const values = Object.entries(metadata).map(([key, text]) => [key, textValue(text)] as const);
    this.#change(address, EventType.UPDATED, "its own word", {
      info: create(InfoSchema, {
        name,
        metadata: { ...info?.metadata, ...Object.fromEntries(values) },
      }),
      version: this.#member(address).version + 1,
    });
  }

  suspect(address: string): void {
    this.#change(address, EventType.SUSPECTED, "it did not answer a probe in time", {
      status: MemberStatus.SUSPECTED,
    });
  }

  /** Marks a suspected member as live again. */
  clear(address: string): void {
    this.#change(address, EventType.CLEARED, "it answered two of its watchers", {
      status: MemberStatus.LIVE,
    });
  }

  fail(address: string): void {
    this.#change(address, EventType.FAILED, "three watchers found its port closed", {
      status: MemberStatus.FAILED,
    });
  }

  /** Sets a member's health to `not-serving`. */
  markNotServing(address: string, reason: string): void {
    this.#change(
      address,
      EventType.UPDATED,
      reason,
      { health: "not-serving", reason },
      "not-serving",
    );
  }

  /** Gives every member a Kubernetes pod name that matches its role. Emits no event. */
  namePods(): void {
    const random = seededRandom(SEED);
    for (const { info } of this.members.values()) {
      const role = String(info?.metadata["role"]?.kind.value);
      const suffix = Array.from({ length: 5 }, () => Math.floor(random() * 36).toString(36)).join(
        "",
      );
      if (info !== undefined) info.name = `${DEPLOYMENTS[role]}-${suffix}`;
    }
  }

  /** Clears a member's round-trip time, as if the agent had no link to that member. */
  loseRoundTrip(address: string): void {
    this.#change(address, EventType.UPDATED, "", { roundTrip: undefined });
  }

  leave(address: string): void {
    this.#change(address, EventType.LEFT, "it said so", { status: MemberStatus.LEFT });
  }

  /** Marks a member as live again, with a higher incarnation. */
  rejoin(address: string): void {
    const incarnation = this.#member(address).incarnation + 1;
    this.#change(address, EventType.JOINED, "", { status: MemberStatus.LIVE, incarnation });
  }

  #member(address: string): Member {
    const member = this.members.get(address);
    if (member === undefined) throw new Error(`no member ${address}`);
    return member;
  }

  #change(
    address: string,
    type: EventType,
    reason: string,
    part: Partial<Member>,
    state = "",
  ): void {
    const at = timestampFromMs(Date.now());
    const member = create(MemberSchema, { ...this.#member(address), ...part, changedAt: at });
    this.members.set(address, member);
    const event = create(EventSchema, { type, at, member, reason, state });
    this.events.push(event);
    if (this.events.length > EVENTS_KEPT) this.events.shift();
    for (const tell of [...this.#watchers]) tell({ member, event });
  }

  #link(random: () => number): void {
    const addresses = [...this.members.keys()];
    for (let ring = 0; ring < RINGS; ring++) {
      const order = [...addresses].map((address) => ({ address, at: random() }));
      order.sort((a, b) => a.at - b.at);
      order.forEach(({ address }, index) => {
        const next = order[(index + 1) % order.length]?.address;
        if (next === undefined || next === address) return;
        this.#addLink(address, next);
        this.#addLink(next, address);
      });
    }
  }

  #addLink(from: string, to: string): void {
    const links = this.#links.get(from) ?? new Set();
    this.#links.set(from, links.add(to));
  }
}

/** Returns the address of the mock member with this index. */
export function addressOf(index: number): string {
  return `10.${Math.floor(index / 62_500)}.${Math.floor(index / 250) % 250}.${(index % 250) + 1}:7946`;
}

function makeMember(index: number, random: () => number): Member {
  const role = pick(ROLES, random);
  const knownMs = Date.now() - Math.floor(random() * 86_400_000) - 60_000;
  return create(MemberSchema, {
    address: addressOf(index),
    info: {
      name: index === 0 ? "gateway" : `${role}-${index}`,
      metadata: { zone: textValue(pick(ZONES, random)), role: textValue(role) },
    },
    status: MemberStatus.LIVE,
    phase: "ready",
    health: "serving",
    isSelf: index === 0,
    dialect: Dialect.NATIVE,
    startedAt: timestampFromMs(knownMs - 1_000),
    incarnation: Math.floor(random() * 3),
    version: Math.floor(random() * 20) + 1,
    knownSince: timestampFromMs(knownMs),
    changedAt: timestampFromMs(knownMs),
    ...(index === 0 ? {} : { roundTrip: millisOf(0.3 + random() * 4) }),
  });
}

function textValue(value: string) {
  return create(MetadataValueSchema, { kind: { case: "text", value } });
}

/** Converts milliseconds to a protobuf `Duration`. */
export function millisOf(ms: number): Duration {
  return create(DurationSchema, {
    seconds: BigInt(Math.floor(ms / 1_000)),
    nanos: Math.round((ms % 1_000) * 1e6),
  });
}

function pick<T>(from: readonly [T, ...T[]], random: () => number): T {
  return from[Math.floor(random() * from.length)] ?? from[0];
}
