// The sidebar, which contains the navigation and the agent's identity. On a phone it is laid out as a top bar and a
// bottom bar.

import { counted } from "../../model/common/format.js";
import { chooseTheme, isDark } from "../../model/common/theme.js";
import { connection, health } from "../../model/connection/connection.js";
import { diagnosis, isOutdated, notesOf, toneOf } from "../../model/diagnosis.js";
import { JOIN_STATE_WORDS, joinStateOf } from "../../model/members/join-state.js";
import { self } from "../../model/members/member-snapshot.js";
import { healthName } from "../../model/members/status.js";
import { hrefTo, type Route, route } from "../../model/route.js";
import { isReadOnly } from "../actions/action.js";
import { ActionButton } from "../actions/action-button.js";
import { Icon, type IconName, Logo } from "../icon.js";

interface Place {
  readonly to: Route;
  readonly name: string;
  readonly icon: IconName;
}

const PLACES: readonly Place[] = [
  { to: { type: "overview" }, name: "Overview", icon: "pulse" },
  { to: { type: "members" }, name: "Members", icon: "members" },
  { to: { type: "graph" }, name: "Graph", icon: "graph" },
  { to: { type: "reach" }, name: "Reach", icon: "reach" },
  { to: { type: "timeline" }, name: "Timeline", icon: "timeline" },
  { to: { type: "charts" }, name: "Charts", icon: "charts" },
  { to: { type: "topics" }, name: "Topics", icon: "topics" },
  { to: { type: "owners" }, name: "Owners", icon: "owners" },
  { to: { type: "stores" }, name: "Stores", icon: "stores" },
  { to: { type: "state" }, name: "State", icon: "columns" },
];

export function Sidebar() {
  return (
    <div class="side">
      <header class="brand">
        <Logo />
        <span class="brand-name">gossip</span>
        <ConnectionState />
        <ThemeButton />
      </header>
      <nav aria-label="Views">
        {PLACES.map((place) => (
          <PlaceLink key={place.name} place={place} />
        ))}
      </nav>
      <AgentCard />
    </div>
  );
}

function PlaceLink({ place: { to, name, icon } }: { readonly place: Place }) {
  const current = route.value.type;
  const isHere = current === to.type || (current === "member" && to.type === "members");
  return (
    <a class="place" href={hrefTo(to)} aria-current={isHere ? "page" : undefined}>
      <Icon name={icon} />
      <span>{name}</span>
    </a>
  );
}

function ConnectionState() {
  const { type } = connection.value;
  const words = { connecting: "Connecting", connected: "Connected", lost: "No answer" }[type];
  return (
    <span class={`connection is-${type}`}>
      <span class="connection-mark" aria-hidden="true" />
      <span>{words}</span>
    </span>
  );
}

function ThemeButton() {
  const next = isDark.value ? "light" : "dark";
  return (
    <button
      type="button"
      class="button is-plain theme"
      aria-label={`Use ${next} colours`}
      title={`Use ${next} colours`}
      onClick={() => chooseTheme(next)}
    >
      <Icon name={isDark.value ? "sun" : "moon"} />
    </button>
  );
}

/** The agent's identity and health. */
function AgentCard() {
  const own = self.value;
  const its = health.value;
  if (its === undefined) return <section class="agent-card" aria-label="This agent" />;
  return (
    <section class="agent-card" aria-label="This agent">
      <p class="agent-title">{own?.title ?? its.address}</p>
      {own?.name === "" ? null : <p class="address">{its.address}</p>}
      <p class="muted">{JOIN_STATE_WORDS[joinStateOf(its)]}</p>
      {own !== undefined && own.health !== "serving" && (
        <p class="muted">{healthName(own.health)}</p>
      )}
      {its.score > 0 && <p class="muted">Strained: {counted(its.score, "point")} of 8</p>}
      <Verdict />
      {isReadOnly.value && (
        <p class="read-only">
          <Icon name="lock" /> Read-only
        </p>
      )}
      <ActionButton action={{ type: "leave" }} icon="leave" look="is-quiet">
        Leave
      </ActionButton>
      <p class="muted small">
        gossip {its.version}
        {its.runtime === "" ? "" : `, Node ${its.runtime.replace(/^v/, "")}`}
      </p>
    </section>
  );
}

/** The result of the latest `gossip doctor` checks of the cluster, in brief. */
function Verdict() {
  if (diagnosis.value === undefined) return <p class="muted">Not examined yet</p>;
  const { findings, setup } = diagnosis.value;
  const notes = notesOf(diagnosis.value);
  const [worst] = [...findings, ...notes];
  if (findings.length === 0 && isOutdated.value) return <p class="muted">Examining again</p>;
  const words = findings.length > 0 ? counted(findings.length, "finding") : "No findings";
  const volatile = setup?.survivals.filter(({ stopOfAll }) => !stopOfAll) ?? [];
  return (
    <>
      <a class={`badge ${worst ? toneOf(worst.severity) : "is-live"}`} href="#/overview">
        <span class="badge-mark" aria-hidden="true" />
        {words}
        {notes.length > 0 && `, ${counted(notes.length, "note")}`}
      </a>
      {volatile.length > 0 && (
        <p class="muted">A stop of all holders loses {counted(volatile.length, "store")}.</p>
      )}
    </>
  );
}
