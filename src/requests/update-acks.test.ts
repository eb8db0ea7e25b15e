import { expect, test } from "vitest";
import type { Requests } from "./requests.js";
import { UpdateAcks } from "./update-acks.js";

/** Creates a request context. Each request gets its own abort signal. */
const asker = (from = "10.0.0.2:7946") => ({ from, signal: new AbortController().signal });

test("a peer limits the pending update confirmation (seenBy) requests per sender, and still accepts requests from other senders", async () => {
  let ask: (version: Uint8Array, by: ReturnType<typeof asker>) => Promise<void> = () =>
    Promise.reject();
  const requests = {
    handlers: {
      add: (_name: string, _options: object, run: typeof ask) => {
        ask = run;
      },
    },
  };
  let version = 0;
  const updateAcks = new UpdateAcks({
    address: "10.0.0.1:7946",
    requests: requests as unknown as Requests,
    versionOf: () => version,
    join: { observe: () => {} },
    environment: { now: () => 0, setTimer: () => () => {} },
  });
  const wanted = Buffer.from("7");
  const waiting = Array.from({ length: 64 }, () => ask(wanted, asker()));
  await expect(ask(wanted, asker())).rejects.toThrow("too many updates");
  waiting.push(ask(wanted, asker("10.0.0.3:7946")));
  version = 7;
  updateAcks.onCoreChanged();
  await Promise.all(waiting);
  await ask(wanted, asker());
});
