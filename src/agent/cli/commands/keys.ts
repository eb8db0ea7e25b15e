// `gossip keys`: shared keys, which encrypt a cluster without certificates.

import { randomBytes } from "node:crypto";
import { Command } from "commander";
import { KEY_BYTES } from "gossip/internal/peer.js";
import { addHelp } from "../common/help.js";

const EXAMPLES = [
  ["export GOSSIP_KEYS=$(gossip keys generate)", "give every member the same value"],
  ["(umask 077; gossip keys generate > gossip.keys)", "a file for --keys-file"],
] as const;

const TEXT = `
To rotate, put the new secret before the old one at every member and reload with SIGHUP. Then remove
the old one everywhere, and reload again.`;

export function keysCommand(): Command {
  const generate = new Command("generate")
    .description("print a new random cluster secret")
    .action(() => console.log(randomBytes(KEY_BYTES).toString("base64")));
  const command = new Command("keys")
    .description("make the cluster secret, for GOSSIP_KEYS")
    .addCommand(addHelp(generate, { examples: EXAMPLES, text: TEXT }));
  return addHelp(command, { examples: EXAMPLES, text: TEXT });
}
