// `gossip certs renew`: reissues a certificate for the same names, with a new key.

import { X509Certificate } from "node:crypto";
import type { Command } from "commander";
import { TlsIdentity } from "gossip/internal/peer.js";
import { readText } from "../common/file-text.js";
import { addHelp } from "../common/help.js";
import {
  type CertsFlags,
  CertsFolder,
  certsWriter,
  parseFileName,
  validityOf,
} from "./certs-folder.js";
import { printCertificate } from "./certs-show.js";

const DAYS = 90;

export function certsRenewCommand(): Command {
  const command = certsWriter("renew", DAYS)
    .description("reissue a certificate for the same names, with a new key")
    .argument("<name>", "the name that it was issued with", parseFileName)
    .action(async (name: string, { dir, days, json }: CertsFlags) => {
      const folder = new CertsFolder(dir);
      const files = folder.filesOf(name);
      const authority = await folder.readAuthority();
      const old = await readText(files.cert, `issue it first, with gossip certs issue ${name}`);
      const { hosts, peerIds } = new TlsIdentity(new X509Certificate(old));
      const { issueCertificate } = await import("./certificates.js");
      const made = await issueCertificate(authority, { name, hosts, peerIds, ...validityOf(days) });
      await folder.write(files, made);
      printCertificate(made.cert, files, json === true);
    });
  return addHelp(command, {
    examples: [
      ["gossip certs renew worker-1", "then SIGHUP to the agent, which reloads it"],
      ["gossip certs renew worker-1 --days 30", "for a shorter time"],
    ],
    text: "The old certificate stays valid until it expires: there are no revocation lists.",
  });
}
