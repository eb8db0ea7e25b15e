// The dialogs for join, cordon, uncordon, forget and leave. The dialogs for set-info, publish and ask are in separate
// files.

import { admin, userCallOptions } from "../../model/connection/admin-client.js";
import { askForHealth } from "../../model/connection/connection.js";
import { self } from "../../model/members/member-snapshot.js";
import { goTo } from "../../model/route.js";
import { action, endAction } from "./action.js";
import { Dialog } from "./dialog.js";
import { InfoDialog } from "./info-dialog.js";
import { AskDialog, PublishDialog } from "./message-dialogs.js";
import { showNotice } from "./notice.js";

/** The agent answers only after it has handed over its stores, which can take minutes. */
const LEAVE_TIMEOUT_MS = 600_000;

/** Renders the dialog of the current action, if there is one. */
export function ActionDialogs() {
  const current = action.value;
  if (current === undefined) return null;
  switch (current.type) {
    case "set-info":
      return <InfoDialog />;
    case "join":
      return <JoinDialog />;
    case "publish":
      return <PublishDialog topic={current.topic} />;
    case "ask":
      return <AskDialog />;
    case "cordon":
      return <CordonDialog />;
    case "uncordon":
      return <UncordonDialog />;
    case "forget":
      return <ForgetDialog address={current.address} title={current.title} />;
    case "leave":
      return <LeaveDialog />;
    default:
      current satisfies never;
      return null;
  }
}

function JoinDialog() {
  const join = async (form: FormData): Promise<void> => {
    const addresses = String(form.get("addresses") ?? "")
      .split(/[\s,]+/)
      .filter((address) => address !== "");
    // No timeout here: the agent limits the wait for each seed.
    const { outcomes } = await admin.join({ addresses });
    for (const { address, answered } of outcomes) if (answered) showNotice(`${address} answered`);
    // Throwing keeps the dialog open with the error, so that the user can correct a mistyped address.
    const faults = outcomes.filter(({ answered }) => !answered).map(({ reason }) => reason);
    if (faults.length > 0) throw new Error(faults.join("\n"));
  };
  return (
    <Dialog title="Join a cluster" confirm="Join" onConfirm={join} onClose={endAction}>
      <label class="field">
        <span>Seeds</span>
        <input name="addresses" required placeholder="10.0.0.5:7946" autocomplete="off" />
        <small class="muted">
          Addresses of peers of that cluster, with a space between them. The two clusters become
          one.
        </small>
      </label>
    </Dialog>
  );
}

function CordonDialog() {
  const cordon = async (form: FormData): Promise<void> => {
    await admin.cordon({ reason: String(form.get("reason")) }, userCallOptions);
    showNotice("This agent is cordoned");
  };
  return (
    <Dialog title="Cordon this agent?" confirm="Cordon" onConfirm={cordon} onClose={endAction}>
      <p>It stays a member, but it owns no keys, and routers send it no new work.</p>
      <label class="field">
        <span>Reason</span>
        <input name="reason" placeholder="new disks" autocomplete="off" />
        <small class="muted">All members see it.</small>
      </label>
    </Dialog>
  );
}

function UncordonDialog() {
  const uncordon = async (): Promise<void> => {
    await admin.uncordon({}, userCallOptions);
    showNotice("This agent is no longer cordoned");
  };
  return (
    <Dialog
      title="Uncordon this agent?"
      confirm="Uncordon"
      onConfirm={uncordon}
      onClose={endAction}
    >
      <p>It owns keys and takes work again as soon as it is ready and healthy.</p>
    </Dialog>
  );
}

function ForgetDialog({ address, title }: { readonly address: string; readonly title: string }) {
  const forget = async (): Promise<void> => {
    await admin.forget({ address }, userCallOptions);
    showNotice(`${title} is forgotten`);
    goTo({ type: "members" });
  };
  return (
    <Dialog
      title={`Forget ${title}?`}
      confirm="Forget"
      isDangerous
      onConfirm={forget}
      onClose={endAction}
    >
      <p>
        <span class="address">{address}</span> disappears from the list of every member now, instead
        of when its time is over. If it still runs, it comes back by itself.
      </p>
    </Dialog>
  );
}

function LeaveDialog() {
  const leave = async (): Promise<void> => {
    await admin.leave({}, { timeoutMs: LEAVE_TIMEOUT_MS });
    showNotice("The agent has left the cluster and ends");
    await askForHealth();
  };
  return (
    <Dialog
      title={`Let ${self.value?.title ?? "this agent"} leave?`}
      confirm="Leave"
      isDangerous
      onConfirm={leave}
      onClose={endAction}
    >
      <p>
        The agent leaves the cluster and exits. It serves this page, so the page stops too. You
        cannot start it again from this page.
      </p>
    </Dialog>
  );
}
