// The dialogs for publishing a message and for sending a question to the members.

import { fromJsonString } from "@bufbuild/protobuf";
import { durationFromMs, ValueSchema } from "@bufbuild/protobuf/wkt";
import { signal } from "@preact/signals";
import type { AskAllResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { counted } from "../../model/common/format.js";
import { ASK_TIMEOUT_MS } from "../../model/common/limits.js";
import { admin, userCallOptions } from "../../model/connection/admin-client.js";
import { goTo } from "../../model/route.js";
import { endAction } from "./action.js";
import { Dialog } from "./dialog.js";
import { showNotice } from "./notice.js";

/** The last question that was sent from this page, with its replies. */
export const lastQuestion = signal<(AskAllResponse & { readonly name: string }) | undefined>(
  undefined,
);

/** The dialog that publishes a value, and then navigates to its topic. */
export function PublishDialog(props: { readonly topic: string }) {
  const publish = async (form: FormData): Promise<void> => {
    const topic = String(form.get("topic"));
    await admin.publish({ topic, value: enteredValue(form) }, userCallOptions);
    showNotice(`Published on ${topic}`);
    goTo({ type: "topics", topic });
  };
  return (
    <Dialog title="Publish a message" confirm="Publish" onConfirm={publish} onClose={endAction}>
      <label class="field">
        <span>Topic</span>
        <input name="topic" required defaultValue={props.topic} autocomplete="off" />
      </label>
      <ValueField />
    </Dialog>
  );
}

/** The dialog that sends a question to all members, or to the members that match a filter. */
export function AskDialog() {
  const ask = async (form: FormData): Promise<void> => {
    const name = String(form.get("name"));
    const where = String(form.get("where"));
    const timeout = durationFromMs(ASK_TIMEOUT_MS);
    const response = await admin.askAll(
      { name, where, value: enteredValue(form), timeout },
      userCallOptions,
    );
    lastQuestion.value = { ...response, name };
    showNotice(`Asked ${counted(response.replies.length + response.omitted, "member")}`);
  };
  return (
    <Dialog title="Ask the members" confirm="Ask" onConfirm={ask} onClose={endAction}>
      <label class="field">
        <span>Handler</span>
        <input name="name" required placeholder="cache-size" autocomplete="off" />
      </label>
      <ValueField />
      <label class="field">
        <span>Where</span>
        <input name="where" placeholder="role=api and not cordoned" autocomplete="off" />
        <small class="muted">Leave it empty to ask all members.</small>
      </label>
    </Dialog>
  );
}

function ValueField() {
  return (
    <label class="field">
      <span>Value</span>
      <input name="value" placeholder='{"release": 7}' autocomplete="off" spellcheck={false} />
      <small class="muted">JSON. Leave it empty to send none.</small>
    </label>
  );
}

function enteredValue(form: FormData) {
  const text = String(form.get("value")).trim();
  if (text === "") return {};
  try {
    return { kind: { case: "json", value: fromJsonString(ValueSchema, text) } } as const;
  } catch (cause) {
    throw new Error('The value is not JSON. Put text in double quotes, like "hello".', { cause });
  }
}
