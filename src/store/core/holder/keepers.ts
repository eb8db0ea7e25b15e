// Keeps a holder on the smaller side of a split from replacing a backup on the larger side. That backup is about to
// take the shard over, and would lack every write that only the holder and the new backup have. A keeper is another
// member that has a current copy of the shard.
//
// Invariant: a shard acknowledges a write without a keeper of its copy only if that keeper or else all other holders
// have answered since, or if the holder and its new backups would be the larger side by themselves.

import { LEASE_WAIT_MS } from "../cache/leases.js";
import type { StoreContext } from "../context/store-context.js";

interface KeepersParts {
  readonly context: Pick<StoreContext, "mesh" | "directory" | "side" | "confirm" | "wake">;
  isSilent(address: string): boolean;
  onDue(): void;
}

interface KeeperStates {
  isBackup(address: string): boolean;
  /** Whether the member has yet to answer the adoption or release of its copy, which tells it that it is no longer current. */
  mayBeUnaware(address: string): boolean;
}

/** The other members that the cluster expects to have a current copy of one shard. */
export class Keepers {
  addresses: readonly string[];
  readonly #parts: KeepersParts;
  #cancel: (() => void) | undefined;
  /** False while the keepers are those of the previous holder. */
  #areOwn = false;
  #hasLostOne = false;

  constructor(parts: KeepersParts, shard: number) {
    const { directory, mesh } = parts.context;
    this.#parts = parts;
    this.addresses = [...directory.copiesOf(shard)].flatMap(([address, { state }]) =>
      state === "current" && address !== mesh.membership.address ? address : [],
    );
  }

  /** Whether the shard's backups may not change yet. */
  get isChanging(): boolean {
    return this.#cancel !== undefined || !this.#parts.context.side.goesOn;
  }

  /** Whether writes may go to the `chosen` backups alone. If not, asks the other holders, and calls `onDue` later. */
  mayBecome(
    chosen: readonly string[],
    { isBackup, mayBeUnaware }: KeeperStates,
    now: number,
  ): boolean {
    const { side } = this.#parts.context;
    // A keeper that has just returned from the larger side may have passed its copy on to a member that is still silent.
    if (!side.goesOn) return chosen.length > 0 && this.addresses.every((at) => chosen.includes(at));
    const isLost = (address: string): boolean => !isBackup(address) && this.#isUnreachable(address);
    const lost = this.addresses.find(isLost);
    const reachable = chosen.filter((address) => !isLost(address));
    const isBypassed = (address: string): boolean => !isBackup(address) && mayBeUnaware(address);
    const isSettled = lost === undefined && !this.addresses.some(isBypassed);
    if (isSettled || side.prevailsWith(reachable)) {
      this.stop();
      this.#hasLostOne ||= this.#areOwn && lost !== undefined;
      this.#areOwn = true;
      this.addresses = reachable;
      return true;
    }
    if (lost !== undefined && !this.isChanging) this.#confirmWithout(lost, now);
    return false;
  }

  /** Whether this holder has given up one of its own backups without an answer, since the last call. */
  takeLoss(): boolean {
    const hasLostOne = this.#hasLostOne;
    this.#hasLostOne = false;
    return hasLostOne;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #isUnreachable(address: string): boolean {
    const { context, isSilent } = this.#parts;
    return (
      context.side.isSilent(address) ||
      (context.directory.candidates.has(address) && isSilent(address))
    );
  }

  /**
   * Whether this side is the larger one without `lost` and the excluded holders. A confirmation does not wait for
   * excluded holders, so they may be on the other side too.
   */
  #prevailsWithout(lost: string): boolean {
    const { side, directory, mesh } = this.#parts.context;
    const excluded = [...directory.excluded].filter((at) => at !== mesh.membership.address);
    return side.prevailsWithout([lost, ...excluded]);
  }

  /**
   * The confirmation ends when each other holder has answered or has failed. The lost keeper may still be listed then,
   * so it must not be what makes this side the larger one.
   *
   * A slow confirmation is repeated. Its answers may have waited in the network through a split, in which the lost
   * keeper has taken the shard over.
   */
  #confirmWithout(lost: string, beganAtMs: number, isRepeated = false): void {
    const { context, onDue } = this.#parts;
    const onConfirmed = (now: number): void => {
      if (!isRepeated && now - beganAtMs > LEASE_WAIT_MS)
        return this.#confirmWithout(lost, now, true);
      this.#cancel = undefined;
      if (context.side.goesOn && this.#prevailsWithout(lost)) {
        this.#hasLostOne ||= this.#areOwn;
        this.addresses = this.addresses.filter((address) => address !== lost);
      }
      onDue();
      context.wake();
    };
    const skips = (address: string): boolean =>
      address === lost ? this.#prevailsWithout(lost) : !context.directory.holders.has(address);
    this.#cancel = context.confirm(onConfirmed, beganAtMs, skips);
  }
}
