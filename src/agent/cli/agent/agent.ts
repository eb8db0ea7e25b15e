// `gossip agent`: runs one peer until it is stopped.

import { Command } from "commander";
import { setChecks } from "gossip/internal/peer.js";
import { addHelp } from "../common/help.js";
import { type AgentFlags, addAgentFlags, readSettings, showAndCheck } from "./agent-flags.js";
import { withDevDefaults } from "./dev-agent.js";
import { type FlagTexts, flagTextsOf } from "./settings-precedence.js";

const TEXT = `
Settings are taken from the flags, then from the variables, then from the config file (YAML or JSON,
with the names that --check prints), then from the defaults.

SIGTERM, SIGINT and SIGQUIT begin its shutdown, and end it with 0. A second signal ends a last holder's wait
for a successor, and otherwise the agent. SIGHUP has it read the config file, the keys file and the certificates again: name, metadata, seeds, the check and
the log level change at once, and it says what else needs a restart.

With GOSSIP_DEV=true it joins the processes of the project in the working directory, on loopback, and gives
access to their stores. It ignores that variable with NODE_ENV=production, --listen, --advertise, --admin,
--admin-allow-host, --seed, --store, --redis, --data-dir or --config.

GOSSIP_KEYS or --keys-file encrypts the links between peers, but not the admin port; gossip keys generate
makes a key. Beyond loopback, an agent needs keys or certificates.

With --tls-ca, --tls-cert and --tls-key all peers have to have a certificate, and the admin port speaks
TLS too; gossip certs makes some. Actions through an admin port that listens elsewhere than on loopback
need --admin-token-file or such a certificate.

With --data-dir, what gossip info set changes lasts over a restart; a name or a key that is given otherwise since then is
as it is given. --forget-info starts without.

With --check-command, --check-http or --check-grpc the metadata key health tells the cluster whether
the service behind the agent is passing or failing, and health-reason why it fails.`;

export function agentCommand(): Command {
  const command = addAgentFlags(
    new Command("agent").description("run one peer until SIGINT or SIGTERM, and log its steps"),
  ).action((flags: AgentFlags, self: Command) => agent(flags, flagTextsOf(self)));
  return addHelp(command, {
    examples: [
      ["gossip agent --name a", "the first peer, on this machine only"],
      ["gossip agent --listen 127.0.0.1:0 --seed 127.0.0.1:7946 --admin none", "a second one"],
      [
        "gossip agent --listen 0.0.0.0:7946 --seed 10.0.0.5",
        "for other machines, with GOSSIP_KEYS",
      ],
      ["gossip agent --store carts --data-dir /var/lib/gossip", "holds a store, with a journal"],
      ["gossip agent --redis 127.0.0.1:6379", "serves Redis clients"],
      [
        "gossip agent --on member-joined,member-failed=./reload.sh",
        "runs a program for member events",
      ],
      ["gossip agent --config /etc/gossip.yaml --check", "is the file right?"],
      ["gossip agent --check-http http://127.0.0.1:8080/health", "for the service beside it"],
    ],
    text: TEXT,
    failure: "it could not start",
  });
}

async function agent(flags: AgentFlags, texts: FlagTexts): Promise<void> {
  const { config, gathered } = await readSettings(flags, texts);
  const given = config === undefined ? withDevDefaults(gathered, process.env) : gathered;
  const { listen, redis, stores } = given.settings;
  const holdsKeys = redis !== undefined || Object.keys(stores).length > 0;
  const isProduction = holdsKeys && process.env["NODE_ENV"] === "production";
  setChecks(listen, process.env, { isEnabled: false, isProduction, hasStore: holdsKeys });
  if (flags.check === true) return await showAndCheck(given, flags);
  // Loaded lazily, so that client commands start without loading the peer.
  const { runAgent } = await import("./agent-run.js");
  await runAgent({ ...given, config });
}
