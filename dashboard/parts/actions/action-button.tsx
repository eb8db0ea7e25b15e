// Buttons that open the dialog of an action. A read-only agent shows none.

import { self } from "../../model/members/member-snapshot.js";
import { Icon, type IconName } from "../icon.js";
import { type Action, begin, canAct, isReadOnly } from "./action.js";

interface ActionButtonProps {
  readonly action: Action;
  readonly icon: IconName;
  /** An additional CSS class. */
  readonly look?: string;
  readonly children: string;
}

/** A button that opens the dialog of one action. */
export function ActionButton({ action, icon, look = "", children }: ActionButtonProps) {
  if (isReadOnly.value) return null;
  return (
    <button
      type="button"
      class={`button ${look}`}
      disabled={!canAct.value}
      onClick={() => begin(action)}
    >
      <Icon name={icon} /> {children}
    </button>
  );
}

/** Cordons this agent, or uncordons it. */
export function CordonButton() {
  return self.value?.phase === "cordoned" ? (
    <ActionButton action={{ type: "uncordon" }} icon="check">
      Uncordon this agent
    </ActionButton>
  ) : (
    <ActionButton action={{ type: "cordon" }} icon="lock">
      Cordon this agent
    </ActionButton>
  );
}
