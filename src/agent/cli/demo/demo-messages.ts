// The messages of the demo. It plays the application beside each agent, through that agent's admin service.

import { sentValue, valueMessage } from "../../admin/values.js";
import { ask, type ConnectionFlags } from "../common/admin-client.js";

/** The topic of the story. */
export const TOPIC = "deploys";
/** The question that every agent answers. */
export const QUESTION = "who";

const FLAG = { map: "flags", key: "checkout" };
/** Well within the time-out of a call. */
const POLL_WAIT = { seconds: 10n };
const NO_WAIT = { seconds: 0n };

/** Publishes a release, and returns the id of the message. */
export async function publishRelease(flags: ConnectionFlags, release: string): Promise<string> {
  const request = { topic: TOPIC, value: valueMessage({ release }) };
  return (await ask(flags, (client, options) => client.publish(request, options))).id;
}

/** Reads the topic at one agent. Returns false when the topic falls silent before that message arrives. */
export async function receives(flags: ConnectionFlags, id: string): Promise<boolean> {
  const request = { topic: TOPIC, from: "retained", wait: POLL_WAIT };
  for (;;) {
    const { events, cursor } = await ask(flags, (client, options) =>
      client.pollMessages(request, options),
    );
    if (events.length === 0) return false;
    if (events.some(({ event }) => event.case === "message" && event.value.id === id)) return true;
    request.from = cursor;
  }
}

/** Answers the question at one agent until that agent ends. Resolves once the handler is registered. */
export async function startAnswering(flags: ConnectionFlags, answer: string): Promise<void> {
  const answerOne = (wait: { seconds: bigint }): Promise<void> =>
    ask(flags, async (client, options) => {
      const { request } = await client.pollRequests({ name: QUESTION, wait }, options);
      if (request === undefined) return;
      const outcome = { case: "value", value: valueMessage(answer) } as const;
      await client.answer({ id: request.id, outcome }, options);
    });
  const answerAll = async (): Promise<never> => {
    for (;;) await answerOne(POLL_WAIT);
  };
  await answerOne(NO_WAIT);
  // The loop fails when the story ends the agent.
  answerAll().catch(() => {});
}

/** Sets the story's flag, and waits until all members have it. */
export async function setFlag(flags: ConnectionFlags, value: string): Promise<void> {
  const request = { ...FLAG, value: valueMessage(value), seenByAll: true };
  await ask(flags, (client, options) => client.setMapEntry(request, options));
}

/** Reads the story's flag at one agent. */
export async function readFlag(flags: ConnectionFlags): Promise<unknown> {
  const { value } = await ask(flags, (client, options) => client.getMapEntry(FLAG, options));
  return sentValue(value);
}

/** Asks all members, and returns their answers by address. */
export async function askEveryone(flags: ConnectionFlags): Promise<ReadonlyMap<string, unknown>> {
  const { replies } = await ask(flags, (client, options) =>
    client.askAll({ name: QUESTION }, options),
  );
  const answers = new Map<string, unknown>();
  for (const { from, outcome } of replies) {
    if (outcome.case === "answer") answers.set(from, sentValue(outcome.value));
  }
  return answers;
}
