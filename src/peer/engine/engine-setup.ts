// The settings and callbacks of an engine, the part of a peer that runs the membership protocol.

import type { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import type { SharedPeers } from "../../legacy/core/shared-peers.js";
import type { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import type { NativeCodec } from "../../membership/codec/native-dialect.js";
import type { InitialState } from "../../membership/core/discovery/snapshot.js";
import type { SharedMembers } from "../../membership/core/table/shared-members.js";
import type { EngineListener } from "../../membership/driver/driver.js";
import type { MessageSide } from "../../membership/driver/message-links.js";
import type { MeshBase } from "../../mesh/mesh.js";
import type { Environment } from "../../transport/host/environment.js";
import type { ResolvedOptions } from "../options/options.js";
import type { PeerObserver } from "./peer-observer.js";

export interface EngineSetup {
  readonly address: string;
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly codec: LegacyRecordCache;
  readonly nativeCodec: NativeCodec;
  /** Returns whether the given address is permitted for a member of the cluster. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** Limits each remote caller's share of this peer's resources, such as links, requests and buffered bytes. */
  readonly accounts: CallerAccounts;
  /**
   * The initial member list, which lets a simulated cluster start already joined: `base` for the legacy protocol, and
   * `nativeBase` for the native protocol.
   */
  readonly base?: SharedPeers | undefined;
  readonly nativeBase?: SharedMembers | undefined;
  readonly listener: EngineListener;
  readonly beginning: InitialState;
  /** Observes the peer's internal state changes. The simulator's checkers use it. */
  readonly observer?: PeerObserver | undefined;
}

/** The part of the setup that the peer supplies. The peer's network layer adds the rest. */
export type EngineOrder = Pick<
  EngineSetup,
  "address" | "options" | "environment" | "listener" | "beginning"
>;

/**
 * Builds the mesh (the application message layer) on the links of the native protocol. An engine for the legacy
 * protocol has no links, and never calls this function.
 */
export type NewMesh = (base: MeshBase) => MessageSide;
