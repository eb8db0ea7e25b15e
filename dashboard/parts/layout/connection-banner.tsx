// A banner that shows that the agent is not answering, for how long, and that the page is retrying.

import { nowMs } from "../../model/common/clock.js";
import { duration } from "../../model/common/format.js";
import { connection } from "../../model/connection/connection.js";
import { Icon } from "../icon.js";

/**
 * Shows a banner while the agent does not answer. The ARIA live region is rendered even without a banner, so that
 * screen readers announce the banner when it appears.
 */
export function ConnectionBanner() {
  const state = connection.value;
  return (
    <div role="status" aria-live="polite">
      {state.type === "lost" ? (
        <p class="banner" title={state.reason}>
          <Icon name="alert" />
          <span>
            <strong>The agent does not answer.</strong> What is shown may be old. Trying again
            <LostFor sinceMs={state.sinceMs} />
          </span>
        </p>
      ) : null}
    </div>
  );
}

/**
 * Shows how long the connection has been lost. It is hidden from screen readers, which would announce it every second.
 */
function LostFor({ sinceMs }: { readonly sinceMs: number }) {
  return <span aria-hidden="true">, for {duration(nowMs.value - sinceMs)} now</span>;
}
