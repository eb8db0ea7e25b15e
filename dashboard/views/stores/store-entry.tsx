// The dialog that shows one value of a store, and when it expires.

import { Code, ConnectError } from "@connectrpc/connect";
import type { ComponentChildren } from "preact";
import { useCallback, useEffect, useRef } from "preact/hooks";
import type { GetStoreEntryResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { nowMs } from "../../model/common/clock.js";
import { dateTime, duration } from "../../model/common/format.js";
import { escapeInvisible, shownValue } from "../../model/common/stored-text.js";
import { admin, reasonOf } from "../../model/connection/admin-client.js";
import { epochMs } from "../../model/members/member-view.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { Empty } from "../../parts/layout/view.js";

/** The latest time that a `Date` can represent. A key's expiry time may be later than this. */
const MAX_DATE_MS = 8.64e15;

interface EntryDialogProps {
  readonly store: string;
  readonly entryKey: string;
  onClose(): void;
}

/** Fetches and shows the value of one key. */
export function EntryDialog({ store, entryKey: key, onClose }: EntryDialogProps) {
  const read = (signal: AbortSignal) => admin.getStoreEntry({ store, key }, { signal });
  const { answer, error } = useCall(useCallback(read, [store, key]));
  return (
    <ValueDialog title={escapeInvisible(key)} onClose={onClose}>
      {answer === undefined ? <Empty>{placeholderFor(error)}</Empty> : <Entry entry={answer} />}
    </ValueDialog>
  );
}

interface ValueDialogProps {
  readonly title: string;
  readonly children: ComponentChildren;
  onClose(): void;
}

/** A modal dialog, which opens as soon as it is mounted. */
export function ValueDialog({ title, children, onClose }: ValueDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current?.showModal();
  }, []);
  return (
    <dialog ref={dialog} class="dialog entry-dialog" aria-label="Value" onClose={onClose}>
      <form method="dialog">
        <h2>{title}</h2>
        {children}
        <div class="dialog-foot">
          <button type="submit" class="button">
            Close
          </button>
        </div>
      </form>
    </dialog>
  );
}

export function placeholderFor(error: unknown): string {
  if (error === undefined) return "Waiting for the agent …";
  const isAbsent = ConnectError.from(error).code === Code.NotFound;
  return isAbsent ? "This key has expired, or was deleted or evicted." : reasonOf(error);
}

function Entry({ entry: { value, expiresAt } }: { readonly entry: GetStoreEntryResponse }) {
  const { format, text, isCut } = shownValue(value);
  return (
    <div class="dialog-body">
      <p>
        <Expiry atMs={epochMs(expiresAt)} />
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <pre tabIndex={0}>{text}</pre>
      <p class="muted small">
        Format: {format}.
        {isCut && " This is only the beginning: gossip store get prints the whole value."}
      </p>
    </div>
  );
}

/**
 * Shows the time until the key expires. This is a separate component so that a clock tick renders only the countdown,
 * and does not format the key's value again.
 */
export function Expiry({ atMs }: { readonly atMs: number | undefined }) {
  if (atMs === undefined) return <>Never expires.</>;
  const leftMs = atMs - nowMs.value;
  const date = atMs > MAX_DATE_MS ? "" : ` (${dateTime(atMs)})`;
  return (
    <>{leftMs > 0 ? `Expires in ${duration(leftMs)}${date}.` : `Its lifetime has ended${date}.`}</>
  );
}
