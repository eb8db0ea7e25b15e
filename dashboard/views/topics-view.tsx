// The Topics view: the statistics of all topics, the selected topic's publishers and latest messages, and the replies
// to the last request that was sent with the Ask button.

import { toJsonString } from "@bufbuild/protobuf";
import { ValueSchema } from "@bufbuild/protobuf/wkt";
import type { CallOptions } from "@connectrpc/connect";
import { useCallback } from "preact/hooks";
import type { MessagePreview, Reply } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, timeOfDay, UNKNOWN } from "../model/common/format.js";
import { ANSWER_CHARACTERS } from "../model/common/limits.js";
import { admin } from "../model/connection/admin-client.js";
import { type TopicReading, topicRates } from "../model/figures/topic-rates.js";
import { epochMs } from "../model/members/member-view.js";
import { hrefTo } from "../model/route.js";
import { ActionButton } from "../parts/actions/action-button.js";
import { lastQuestion } from "../parts/actions/message-dialogs.js";
import { TokenForm } from "../parts/actions/token-form.js";
import { usePolled } from "../parts/hooks/use-polled.js";
import { TableCard } from "../parts/layout/table-card.js";
import { View } from "../parts/layout/view.js";
import { MemberLink } from "../parts/members/member-link.js";

/**
 * Lists all topics, and shows the publishers and latest messages of `topic`, or of the first topic if none is selected.
 */
export function TopicsView({ topic }: { readonly topic: string | undefined }) {
  const { answer, placeholder, needsToken } = usePolled(readTopics);
  const topics = answer?.topics ?? [];
  const chosen = topic ?? topics.find(({ name }) => name !== "")?.name;
  const tools = (
    <>
      <ActionButton action={{ type: "publish", topic: chosen ?? "" }} icon="topics">
        Publish
      </ActionButton>
      <ActionButton action={{ type: "ask" }} icon="search">
        Ask
      </ActionButton>
    </>
  );
  return (
    <View
      title="Topics"
      about="Messages without retention go straight to their subscribers, so this agent has no rate for them, and lists such a topic only if it publishes or subscribes there. The applications' metrics count them."
      tools={tools}
    >
      {needsToken && <TokenForm />}
      <Replies />
      <TableCard
        title="All topics"
        note="Published counts this agent's own messages. Delivered, gaps and missed count for its subscribers."
        empty={answer === undefined ? placeholder : "This agent has seen no message yet."}
        rows={topics}
        columns={{
          Topic: ({ name }) => <TopicLink name={name} isChosen={name === chosen} />,
          "Per second": ({ name, publishers }) =>
            (publishers > 0 && answer?.rates.get(name)?.toFixed(1)) || UNKNOWN,
          Publishers: ({ publishers }) => count(publishers),
          Gaps: ({ gaps }) => count(gaps),
          Missed: ({ missed }) => count(missed),
          Published: ({ published }) => count(published),
          Delivered: ({ delivered }) => count(delivered),
          Retained: ({ retainedMessages }) => count(retainedMessages),
          Memory: ({ retainedBytes }) => bytes(retainedBytes),
        }}
      />
      {chosen !== undefined && !needsToken && <TopicDetail topic={chosen} />}
    </View>
  );
}

async function readTopics(options: CallOptions, previous?: TopicReading) {
  const { topics } = await admin.listTopics({}, options);
  const reading = { atMs: performance.now(), topics };
  return { ...reading, rates: topicRates(previous, reading) };
}

function TopicLink({ name, isChosen }: { readonly name: string; readonly isChosen: boolean }) {
  if (name === "") return <span class="muted">Other topics</span>;
  return (
    <a href={hrefTo({ type: "topics", topic: name })} aria-current={isChosen}>
      {name}
    </a>
  );
}

function TopicDetail({ topic }: { readonly topic: string }) {
  const { answer, placeholder } = usePolled(
    useCallback((options: CallOptions) => admin.getTopic({ topic }, options), [topic]),
  );
  return (
    <div class="card-pair">
      <TableCard
        title={`Last messages on ${topic}`}
        empty={answer === undefined ? placeholder : "This agent retains none now."}
        rows={answer?.latest ?? []}
        columns={{
          Time: ({ publishedAt }) => timeOfDay(epochMs(publishedAt) ?? 0),
          From: ({ from }) => <MemberLink address={from} />,
          Value: (message) => <code class="wrapped">{previewText(message)}</code>,
        }}
      />
      <TableCard
        title={`Top publishers of ${topic}`}
        empty={answer === undefined ? placeholder : "This agent knows of none."}
        rows={answer?.publishers ?? []}
        columns={{
          Member: ({ address }) => <MemberLink address={address} />,
          Messages: ({ messages }) => count(messages),
          Retained: ({ retainedMessages }) => count(retainedMessages),
        }}
      />
    </div>
  );
}

function previewText({ text, sizeBytes, truncated }: MessagePreview): string {
  if (text === "") return `(${bytes(sizeBytes)})`;
  return truncated ? `${text} … (${bytes(sizeBytes)})` : text;
}

function Replies() {
  if (lastQuestion.value === undefined) return null;
  const { name, replies, omitted } = lastQuestion.value;
  const failed = replies.filter(({ outcome }) => outcome.case === "failure");
  const answered = replies.filter(({ outcome }) => outcome.case !== "failure");
  const rest = omitted > 0 ? ` ${count(omitted)} more did not fit: use gossip ask.` : "";
  return (
    <TableCard
      title={`Replies to ${name}`}
      note={`${count(answered.length)} answered, ${count(failed.length)} failed.${rest}`}
      empty="No member matches the filter."
      rows={[...failed, ...answered]}
      columns={{
        Member: ({ from }) => <MemberLink address={from} />,
        Outcome: ({ outcome }) =>
          outcome.case === "failure" ? (
            <span class="badge is-failed">{outcome.value.reason}</span>
          ) : (
            <span class="badge is-live">answered</span>
          ),
        Reply: (reply) => <code class="wrapped">{replyText(reply)}</code>,
      }}
    />
  );
}

function replyText({ outcome }: Reply): string {
  if (outcome.case === "failure") return outcome.value.message;
  const kind = outcome.value?.kind;
  if (kind?.case === undefined) return UNKNOWN;
  // Decode a binary reply as text. An agent started with `--handle` answers requests by running a program, and sends
  // that program's text output as bytes.
  const text =
    kind.case === "json"
      ? toJsonString(ValueSchema, kind.value)
      : new TextDecoder().decode(kind.value);
  return text.length > ANSWER_CHARACTERS ? `${text.slice(0, ANSWER_CHARACTERS)} …` : text;
}
