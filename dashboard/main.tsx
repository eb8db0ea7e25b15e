// The page's entry point: loads the styles, starts the session with the agent, and renders.

import "./styles/tokens.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/table.css";
import "./styles/parts.css";
import "./styles/views.css";
import "./styles/members.css";
import "./styles/graph.css";
import "./styles/events.css";
import "./styles/cards.css";
import { render } from "preact";
import { App } from "./app.js";
import { followTheme } from "./model/common/theme.js";
import { followHash } from "./model/route.js";
import { startSession } from "./model/session.js";

const place = document.getElementById("app");
if (place !== null) {
  followTheme();
  followHash();
  startSession();
  render(<App />, place);
}
