// The findings and notes of `gossip doctor`.

import type { Finding } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { count, counted, dateTime } from "../model/common/format.js";
import { diagnosis, isOutdated, notesOf, toneOf } from "../model/diagnosis.js";
import { epochMs } from "../model/members/member-view.js";
import { Icon } from "../parts/icon.js";
import { Empty } from "../parts/layout/view.js";
import { MemberList } from "../parts/members/member-link.js";
import { NamedText } from "../parts/members/named-text.js";

const FINDINGS_SHOWN = 20;
const OUTDATED = "The members have changed, so the doctor examines them again …";

/** A finding, with all the members that have it. When a replicated map is full, for example, each member reports it. */
interface Shared {
  readonly finding: Finding;
  readonly addresses: Set<string>;
}

export function Findings() {
  if (diagnosis.value === undefined) return <Empty>The doctor is examining the members …</Empty>;
  const { findings, examined, members } = diagnosis.value;
  const all = [...findings, ...notesOf(diagnosis.value)];
  const summary = `The doctor examined ${count(examined)} of ${counted(members, "live member")}`;
  if (all.length === 0) {
    if (isOutdated.value) return <p class="banner is-plain">{OUTDATED}</p>;
    return (
      <p class="banner is-good">
        <Icon name="check" /> {summary}, and found nothing.
      </p>
    );
  }
  const alike = new Map<string, Shared>();
  for (const finding of all) {
    const key = `${finding.problem}\n${finding.remedy}`;
    const addresses = alike.get(key)?.addresses ?? new Set();
    alike.set(key, { finding, addresses: addresses.add(finding.address) });
  }
  const verdict = findings.length === 0 ? `${summary}, and found nothing but notes` : summary;
  return (
    <section class="card findings" aria-label="Findings">
      <h2>{isOutdated.value ? OUTDATED : verdict}</h2>
      <ul>
        {[...alike].slice(0, FINDINGS_SHOWN).map(([key, shared]) => (
          <FindingItem key={key} {...shared} />
        ))}
      </ul>
      {alike.size > FINDINGS_SHOWN && <p class="muted small">gossip doctor prints the others.</p>}
    </section>
  );
}

function FindingItem({ finding: { severity, check, problem, remedy, at }, addresses }: Shared) {
  // Keep a failure's reason out of the headline. It names the member that noticed the failure, which a reader could
  // mistake for the failed member.
  const [, headline = problem, reason] =
    (check === "failed" && /^(.*?) \((.*)\)$/s.exec(problem)) || [];
  return (
    <li>
      <span class={`badge ${toneOf(severity)}`}>{severity}</span>
      <div>
        <strong>
          <MemberList addresses={[...addresses]} />: {headline}
          {at && <time> ({dateTime(epochMs(at))})</time>}
        </strong>
        {reason !== undefined && (
          <p class="muted small">
            Reason: <NamedText text={reason} />
          </p>
        )}
        <p class="muted small">Remedy: {remedy}</p>
      </div>
    </li>
  );
}
