import { expect, test } from "vitest";
import { LoneMessagesCore } from "../../../test/support/lone-messages-core.js";
import { DEFAULT_RETENTION } from "../../core/messages/topic-log.js";
import type { StandardSchema } from "./standard-schema.js";
import { TopicSubscription } from "./subscription.js";

test("a schema is called once what led to it is done with, so that it may do as it likes", async () => {
  const { core, now } = new LoneMessagesCore();
  let isPublishing = false;
  const calls: boolean[] = [];
  const schema: StandardSchema = {
    "~standard": {
      version: 1,
      vendor: "test",
      validate: (value) => {
        calls.push(isPublishing);
        return { value };
      },
    },
  };
  const subscription = new TopicSubscription(schema, () => {});
  subscription.begin(core.topics.subscribe("t", "now", () => subscription.onItem(), now));
  const next = subscription.next();
  isPublishing = true;
  core.publish("t", { encoding: "bytes", payload: Uint8Array.of(1) }, DEFAULT_RETENTION, now);
  isPublishing = false;
  expect(await next).toMatchObject({ value: { type: "message" } });
  expect(calls).toEqual([false]);
});
