// Buttons that step through the pages of a list.

import type { ComponentChildren } from "preact";
import { count } from "../model/common/format.js";

interface PagerProps {
  /** The position of the page's first item, from 0. */
  readonly start: number;
  readonly pageLength: number;
  readonly total: number;
  /** Set if the next page cannot be requested yet. */
  readonly isWaiting?: boolean;
  /** Whether to offer the first and the last page. */
  readonly hasEnds?: boolean;
  onStart(start: number): void;
}

export function Pager({ start, pageLength, total, isWaiting, hasEnds, onStart }: PagerProps) {
  const end = Math.min(start + pageLength, total);
  const last = Math.max(0, Math.ceil(total / pageLength) - 1) * pageLength;
  const step = (name: string, to: number, isPossible: boolean) => (
    <StepButton isPossible={isPossible} onStep={() => onStart(to)}>
      {name}
    </StepButton>
  );
  return (
    <div class="card-foot pager">
      <p class="muted" aria-live="polite">
        {start < end && `${count(start + 1)} to ${count(end)} of ${count(total)}`}
      </p>
      {hasEnds && step("First", 0, start > 0)}
      {step("Previous", Math.min(last, Math.max(0, start - pageLength)), start > 0)}
      {step("Next", end, end < total && !isWaiting)}
      {hasEnds && step("Last", last, start !== last)}
    </div>
  );
}

interface StepButtonProps {
  readonly isPossible: boolean;
  readonly children: ComponentChildren;
  onStep(): void;
}

/** It uses `aria-disabled`, because a button that becomes `disabled` loses the keyboard's focus. */
export function StepButton({ isPossible, children, onStep }: StepButtonProps) {
  return (
    <button
      type="button"
      class="button"
      aria-disabled={!isPossible}
      onClick={() => isPossible && onStep()}
    >
      {children}
    </button>
  );
}
