// For tests of addresses, whose peers listen beyond loopback.

import { onTestFinished, vi } from "vitest";

/** Lets peers start without keys until the test has finished. */
export function allowNoKeys(): void {
  vi.stubEnv("GOSSIP_IGNORE_CHECKS", "no-keys");
  onTestFinished(() => void vi.unstubAllEnvs());
}
