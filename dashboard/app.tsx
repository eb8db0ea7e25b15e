// The frame around the views: navigation, the agent's details, and its connection state.

import { pollDiagnosis } from "./model/diagnosis.js";
import { WHOLE_LIST } from "./model/member-table/member-list.js";
import { route } from "./model/route.js";
import { ActionDialogs } from "./parts/actions/action-dialogs.js";
import { Notices } from "./parts/actions/notice.js";
import { useWhileVisible } from "./parts/hooks/use-looking.js";
import { ConnectionBanner } from "./parts/layout/connection-banner.js";
import { JoinStateBanner } from "./parts/layout/join-state-banner.js";
import { Sidebar } from "./parts/layout/sidebar.js";
import { ChartsView } from "./views/charts-view.js";
import { GraphView } from "./views/graph/graph-view.js";
import { MemberPage } from "./views/members/member-page.js";
import { MembersView } from "./views/members/members-view.js";
import { Overview } from "./views/overview.js";
import { OwnersView } from "./views/owners/owners-view.js";
import { ReachView } from "./views/reach/reach-view.js";
import { StateView } from "./views/state-view.js";
import { StoresView } from "./views/stores/stores-view.js";
import { TimelineView } from "./views/timeline-view.js";
import { TopicsView } from "./views/topics-view.js";

/** The root component of the dashboard. */
export function App() {
  useWhileVisible(pollDiagnosis);
  return (
    <>
      <button type="button" class="skip" onClick={skip}>
        Skip to the content
      </button>
      <Sidebar />
      <main id="main" tabIndex={-1}>
        <ConnectionBanner />
        <JoinStateBanner />
        <CurrentView />
      </main>
      <Notices />
      <ActionDialogs />
    </>
  );
}

/**
 * Moves the focus to the main content. The "Skip to the content" control is a button that calls this function, because
 * an in-page link would change the URL hash, which selects the view.
 */
function skip(): void {
  document.getElementById("main")?.focus();
}

function CurrentView() {
  const current = route.value;
  switch (current.type) {
    case "overview":
      return <Overview />;
    case "members":
      return <MembersView query={current.query ?? WHOLE_LIST} />;
    case "graph":
      return <GraphView />;
    case "reach":
      return <ReachView />;
    case "timeline":
      return <TimelineView />;
    case "charts":
      return <ChartsView />;
    case "topics":
      return <TopicsView topic={current.topic} />;
    case "stores":
      return <StoresView chosen={current.store} />;
    case "state":
      return <StateView chosen={current.chosen} />;
    case "owners":
      return <OwnersView />;
    case "member":
      return <MemberPage key={current.address} address={current.address} />;
    default:
      current satisfies never;
      return null;
  }
}
