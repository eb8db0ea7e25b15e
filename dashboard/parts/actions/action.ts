// The state of the user's actions: which action's dialog is open, and whether the agent accepts actions.

import { computed, signal } from "@preact/signals";
import { connection, health } from "../../model/connection/connection.js";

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

/** The action whose dialog is open, if any. */
export const action = signal<Action | undefined>(undefined);

/** Whether the agent refuses actions. It is assumed to be read-only until its first health response arrives. */
export const isReadOnly = computed(() => health.value?.readOnly ?? true);

/** Whether an action can start now. */
export const canAct = computed(() => !isReadOnly.value && connection.value.type === "connected");

/** Opens the dialog of an action. */
export function begin(next: Action): void {
  action.value = next;
}

/** Closes the dialog. */
export function endAction(): void {
  action.value = undefined;
}
