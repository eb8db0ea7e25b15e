// `gossip agent`: runs one peer until it is stopped.

import { Command } from "commander";
import { metadataHints } from "gossip/internal/peer.js";
import { addHelp } from "../common/help.js";
import { withDevDefaults } from "./dev-agent.js";
import type { FlagTexts, GivenSettings } from "./settings-precedence.js";
import {
  addSettingFlags,
  flagTextsOf,
  gatherSettings,
  mistypedVariables,
} from "./settings-precedence.js";

interface AgentFlags {
  readonly config?: string;
  readonly check?: true;
  readonly json?: true;
}

const TEXT = `
Settings are taken from the flags, then from the variables, then from the config file (YAML or JSON,
with the names that --check prints), then from the defaults.

SIGTERM and SIGINT let it tell the others that it leaves, and end it with 0; a second one ends it at
once. SIGHUP has it read the config file, the keys file and the certificates again: name, metadata, seeds, the check and
the log level change at once, and it says what else needs a restart.

With GOSSIP_DEV=true it joins the processes of the project in the working directory, on loopback, and gives
access to their stores. It ignores that variable with NODE_ENV=production, --listen, --advertise, --admin,
--admin-allow-host, --seed, --store, --redis, --data-dir or --config.

GOSSIP_KEYS or --keys-file encrypts the links between peers, but not the admin port; gossip keys generate
makes a key.

With --tls-ca, --tls-cert and --tls-key all peers have to have a certificate, and the admin port speaks
TLS too; gossip certs makes some. Actions through an admin port that listens elsewhere than on loopback
need --admin-token-file or such a certificate.

With --data-dir, what gossip info set changes lasts over a restart; a name or a key that is given otherwise since then is
as it is given. --forget-info starts without.

With --check-command, --check-http or --check-grpc the metadata key health tells the cluster whether
the service behind the agent is passing or failing, and health-reason why it fails.`;

export function agentCommand(): Command {
  const command = addSettingFlags(
    new Command("agent").description("run one peer until SIGINT or SIGTERM, and log its steps"),
  )
    .option("--config <file>", "a file of settings, YAML or JSON (env: GOSSIP_CONFIG)")
    .option(
      "--check",
      "print each setting with its source, check the files that they name, and exit",
    )
    .option("--json", "print JSON with --check; otherwise log it")
    .action((flags: AgentFlags, self: Command) => agent(flags, flagTextsOf(self)));
  return addHelp(command, {
    examples: [
      ["gossip agent --name a", "the first peer, on this machine only"],
      ["gossip agent --listen 127.0.0.1:0 --seed 127.0.0.1:7946 --admin none", "a second one"],
      ["gossip agent --listen 0.0.0.0:7946 --seed 10.0.0.5", "for other machines"],
      ["gossip agent --store carts --data-dir /var/lib/gossip", "holds a store, with a journal"],
      ["gossip agent --redis 127.0.0.1:6379", "serves Redis clients"],
      ["gossip agent --config /etc/gossip.yaml --check", "is the file right?"],
      ["gossip agent --check-http http://127.0.0.1:8080/health", "for the service beside it"],
    ],
    text: TEXT,
    failure: "it could not start, or could not end in time",
  });
}

async function agent(flags: AgentFlags, texts: FlagTexts): Promise<void> {
  const config = flags.config ?? process.env["GOSSIP_CONFIG"];
  const allTexts: FlagTexts =
    flags.json === true ? new Map([...texts, ["logFormat", ["json"]]]) : texts;
  const gather = (): Promise<GivenSettings> => gatherSettings(allTexts, process.env, config);
  const gathered = await gather();
  const given = config === undefined ? withDevDefaults(gathered, process.env) : gathered;
  const hints = [...mistypedVariables(process.env), ...metadataHints(given.settings.metadata)];
  for (const hint of hints) console.error(`gossip: ${hint}`);
  if (flags.check === true) {
    const { withKeptInfo } = await import("./kept-info.js");
    const { settingsJson, settingsTable } = await import("./settings-table.js");
    const shown = await withKeptInfo(given);
    console.log(flags.json === true ? settingsJson(shown) : settingsTable(shown));
  }
  // Loaded lazily, so that client commands start without loading the peer.
  const { checkAgent, runAgent } = await import("./agent-run.js");
  if (flags.check === true) return await checkAgent(given.settings);
  await runAgent(given, config === undefined ? undefined : { path: config, gather });
}
