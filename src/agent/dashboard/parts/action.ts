// The actions of the page: which dialog is open, and whether the agent takes actions at all.

import { computed, signal } from "@preact/signals";
import { connection, health } from "../model/connection.js";

/** An action that the user has started. */
export type Action =
  | { readonly type: "set-info" }
  | { readonly type: "join" }
  | { readonly type: "publish"; readonly topic: string }
  | { readonly type: "ask" }
  | { readonly type: "cordon" }
  | { readonly type: "uncordon" }
  | { readonly type: "forget"; readonly address: string; readonly title: string }
  | { readonly type: "leave" };

/** The dialog that is open, if any. */
export const action = signal<Action | undefined>(undefined);

/** Whether the agent refuses actions. True until its health is known. */
export const isReadOnly = computed(() => health.value?.readOnly ?? true);

/** Whether an action can start now. */
export const canAct = computed(() => !isReadOnly.value && connection.value.type === "connected");

/** Opens a dialog. */
export function begin(next: Action): void {
  action.value = next;
}

/** Closes the dialog. */
export function endAction(): void {
  action.value = undefined;
}
