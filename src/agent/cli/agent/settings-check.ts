// Checks an agent's settings without starting it, for `--check`.

import { checkStart, Peer, setChecks } from "gossip/internal/peer.js";
import { resolveAdminOptions } from "../../admin/common/options.js";
import { adminOptionsOf } from "./agent-parts.js";
import { redisOptionsOf } from "./agent-redis.js";
import { type FullSettings, peerOptionsOf, topicOf } from "./agent-settings.js";
import { refuseUnrunnablePrograms } from "./program-file.js";

/**
 * Validates the settings and their files, and throws the error that a real start would throw. It is safe to run next to
 * a running agent.
 */
export async function checkAgent(settings: FullSettings): Promise<void> {
  refuseUnrunnablePrograms(settings);
  if (settings.admin !== "none") resolveAdminOptions(await adminOptionsOf(settings));
  await redisOptionsOf(settings);
  const options = peerOptionsOf(settings);
  await checkStart(options);
  const handlers = Object.keys(settings.handlers);
  const topics = Object.keys(settings.listeners).flatMap((key) => topicOf(key) ?? []);
  if (handlers.length + topics.length === 0) return;
  // Start a temporary peer to validate the configured handlers and topics, because only a running peer enforces all the
  // rules on their names and their number.
  const { limits, failureDetection } = options;
  const address = "127.0.0.1:0";
  setChecks(address, {}, { isEnabled: false });
  const peer = await Peer.start({ address, limits, failureDetection });
  try {
    for (const name of handlers) peer.handle(name, {}, () => {});
    for (const topic of topics) peer.topic(topic).subscribe();
  } finally {
    await peer.stop();
  }
}
