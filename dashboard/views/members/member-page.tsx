// The dashboard page of one member: its status, metadata, history, watchers and links.

import type { CallOptions } from "@connectrpc/connect";
import { useCallback } from "preact/hooks";
import { nowMs } from "../../model/common/clock.js";
import { ago, count, dateTime, milliseconds } from "../../model/common/format.js";
import { admin } from "../../model/connection/admin-client.js";
import { askedRoundTrips } from "../../model/looking.js";
import { roundTripTo } from "../../model/member-table/member-list.js";
import { table } from "../../model/members/member-snapshot.js";
import { type MemberView, memberView } from "../../model/members/member-view.js";
import { healthName, isPresent, PHASE_NAMES } from "../../model/members/status.js";
import { ActionButton, CordonButton } from "../../parts/actions/action-button.js";
import { StatusBadge } from "../../parts/badge.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { useRoundTrips } from "../../parts/hooks/use-round-trips.js";
import { Icon } from "../../parts/icon.js";
import { Empty, View } from "../../parts/layout/view.js";
import { MemberLink } from "../../parts/members/member-link.js";
import { MemberHistory } from "./member-history.js";
import { MemberLinks } from "./member-links.js";

export function MemberPage({ address }: { readonly address: string }) {
  const { answer, placeholder } = usePolled(
    useCallback((options: CallOptions) => admin.explain({ address }, options), [address]),
  );
  useRoundTrips([address]);
  const member = table.value?.get(address) ?? (answer?.member && memberView(answer.member));
  return (
    <View
      title={member?.title ?? address}
      about={<BackLink />}
      tools={member === undefined ? undefined : <MemberTools member={member} />}
    >
      {member === undefined ? (
        <Empty>{placeholder}</Empty>
      ) : (
        <div class="member-page">
          <div class="column">
            <Record member={member} />
            <Metadata member={member} />
            <Watchers watchers={answer?.watchers.toSorted() ?? []} />
          </div>
          <div class="column">
            <MemberHistory steps={answer?.steps.toReversed() ?? []} />
            {isPresent(member.status) ? <MemberLinks address={address} /> : null}
          </div>
        </div>
      )}
    </View>
  );
}

function BackLink() {
  return (
    <a class="back" href="#/members">
      <Icon name="back" /> All members
    </a>
  );
}

function MemberTools({
  member: { address, title, status, isSelf },
}: {
  readonly member: MemberView;
}) {
  if (!isSelf) {
    return isPresent(status) ? null : (
      <ActionButton action={{ type: "forget", address, title }} icon="trash" look="is-danger">
        Forget
      </ActionButton>
    );
  }
  return (
    <>
      <ActionButton action={{ type: "set-info" }} icon="edit">
        Set info
      </ActionButton>
      <CordonButton />
      <ActionButton action={{ type: "leave" }} icon="leave" look="is-danger">
        Leave
      </ActionButton>
    </>
  );
}

function Record({ member }: { readonly member: MemberView }) {
  const now = nowMs.value;
  const isOriginal = member.isLegacy;
  const rows = [
    ["Status", <StatusBadge key="status" status={member.status} />],
    ...conditionRows(member),
    [
      "Address",
      <span key="address" class="address">
        {member.address}
      </span>,
    ],
    ["Protocol", isOriginal ? "legacy" : "native"],
    ["Started", isOriginal ? "not told" : dateTime(member.startedAtMs)],
    ["Known for", ago(member.knownSinceMs, now)],
    ["Changed", `${ago(member.changedAtMs, now)} ago`],
    [
      "Round trip",
      member.isSelf
        ? "this agent itself"
        : milliseconds(roundTripTo(member, askedRoundTrips.value)),
    ],
    ["Incarnation", count(member.incarnation)],
    ["Version", count(member.version)],
  ] as const;
  return (
    <section class="card">
      <h2>Record</h2>
      <dl class="record">
        {rows.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

function conditionRows({ phase, health, reason }: MemberView): [string, string][] {
  if (phase === undefined) return [];
  const rows: [string, string][] = [
    ["Phase", PHASE_NAMES[phase]],
    ["Health", healthName(health)],
  ];
  return reason === "" ? rows : [...rows, ["Reason", reason]];
}

function Metadata({ member: { metadata } }: { readonly member: MemberView }) {
  return (
    <section class="card">
      <h2>Metadata</h2>
      {metadata.length === 0 ? (
        <Empty>It tells nothing but its name.</Empty>
      ) : (
        <dl class="record">
          {metadata.map(({ key, value }) => (
            <div key={key}>
              <dt>{key}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
    </section>
  );
}

function Watchers({ watchers }: { readonly watchers: readonly string[] }) {
  return (
    <section class="card">
      <h2>Watched by</h2>
      {watchers.length === 0 ? (
        <Empty>Nobody, as far as this agent knows.</Empty>
      ) : (
        <ul class="name-list">
          {watchers.map((address) => (
            <li key={address}>
              <MemberLink address={address} />
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
