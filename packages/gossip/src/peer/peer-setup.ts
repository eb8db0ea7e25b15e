// What a peer is made from, and what there is once it is.

import type { CallerAccounts } from "../core/base/caller-accounts.js";
import type { Beginning } from "../core/discovery/snapshot.js";
import type { MemberBase } from "../core/legacy/shared-peers.js";
import type { NativeBase } from "../core/membership/shared-members.js";
import type { CallHandler, LinkService } from "../transport/transport.js";
import type { NativeCodec } from "../wire/native-dialect.js";
import type { RecordCodec } from "../wire/record-codec.js";
import type { Callbacks } from "./callbacks.js";
import type { Engine } from "./engine/engine.js";
import type { Environment } from "./environment.js";
import type { FaultBarrier } from "./fault-barrier.js";
import type { Acceptance } from "./monitoring/accept-errors.js";
import type { ResolvedOptions } from "./options/options.js";
import type { PeerObserver } from "./peer-observer.js";
import type { PeerTls } from "./security/tls-reload.js";
import type { CordonFile } from "./storage/cordon-file.js";
import type { SnapshotKeeper } from "./storage/snapshot-saving.js";

/** What a peer is made from, once it is known at which port calls come. */
export interface PeerSetup {
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly port: number;
  readonly codec: RecordCodec;
  readonly nativeCodec: NativeCodec;
  /** Whether a member may be at that address; at any where it is not given. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** What an earlier boot left; by default nothing but the clock. */
  readonly beginning?: Beginning | undefined;
  /** Keeps for the next boot what this one knows. */
  readonly keeper?: SnapshotKeeper | undefined;
  /** Whether it is to take no work, as an earlier boot left it, and where that is kept. */
  readonly cordonFile?: CordonFile | undefined;
  readonly tls?: PeerTls | undefined;
  /** What others may cost, where a transport counts it too. */
  readonly accounts?: CallerAccounts | undefined;
  /** Keep the process from what goes wrong; a simulated one is to end by it. */
  readonly guards?:
    | {
        readonly callbacks: Callbacks;
        readonly barrier: FaultBarrier;
        readonly acceptance: Acceptance;
      }
    | undefined;
  /** Members to begin with; a simulated cluster can start joined. */
  readonly base?: MemberBase | undefined;
  readonly nativeBase?: NativeBase | undefined;
  /** Told of each step; the simulator's checkers listen. */
  readonly observer?: PeerObserver | undefined;
}

/** A started peer, what it runs on, and what takes the calls and links that come for it. */
export interface PeerParts<Started> {
  readonly peer: Started;
  readonly engine: Engine;
  readonly handler: CallHandler;
  readonly links: LinkService | undefined;
}
