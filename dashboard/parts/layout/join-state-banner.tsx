// Banners that show why the agent is alone, the result of contacting each seed, and any warnings that need an
// operator's attention.

import type {
  GetHealthResponse,
  SeedAttempt,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { nowMs } from "../../model/common/clock.js";
import { health } from "../../model/connection/connection.js";
import { joinStateOf, nextTryWords, seedWords } from "../../model/members/join-state.js";
import { Icon } from "../icon.js";

/**
 * Shows banners if the agent is the only member so far, has not joined a cluster, or has warnings. The ARIA live region
 * is rendered even without a banner, so that screen readers announce a banner when it appears.
 */
export function JoinStateBanner() {
  const its = health.value;
  return (
    <div role="status" aria-live="polite">
      {its && (its.joined ? <Alone its={its} /> : <NotJoined its={its} />)}
      {its?.warnings.map((warning) => (
        <p key={warning} class="banner is-mild">
          <Icon name="alert" />
          <span>{warning}</span>
        </p>
      ))}
    </div>
  );
}

function Alone({ its }: { readonly its: GetHealthResponse }) {
  if (joinStateOf(its) !== "first") return null;
  return (
    <p class="banner is-plain">
      <Icon name="members" />
      <span>
        <strong>This agent is alone: nobody has joined yet.</strong> It was given no seeds. Others
        join it with <code>--seed {its.address}</code>
      </span>
    </p>
  );
}

function NotJoined({ its: { reason, seeds } }: { readonly its: GetHealthResponse }) {
  return (
    <div class="banner is-mild">
      <Icon name="alert" />
      <div>
        <p>
          <strong>This agent is not part of a cluster{reason === "" ? "." : ":"}</strong> {reason}
        </p>
        <ul class="seeds">
          {seeds.map((attempt) => (
            <li key={attempt.seed}>
              <strong>{attempt.seed}</strong> {seedWords(attempt)}
              <NextTry attempt={attempt} />
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}

/** Shows when the seed will be retried. It is hidden from screen readers, which would announce it every second. */
function NextTry({ attempt }: { readonly attempt: SeedAttempt }) {
  const words = nextTryWords(attempt, nowMs.value);
  return words === undefined ? null : <span aria-hidden="true">; {words}</span>;
}
