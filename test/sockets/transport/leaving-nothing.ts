// Runs as a separate process that nothing else keeps alive. Closes transports at every stage of their calls, and
// reports to its parent which resources remained right after each close.

import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { type TlsMaterial, TransportTls } from "../../../src/transport/tls/transport-tls.js";
import type { CallHandler, Link, Transport } from "../../../src/transport/transport.js";

/** The instructions that the parent sends to this process. */
export interface Task {
  /** If given, the transports use TLS. */
  readonly tls?: TlsMaterial;
  /** The addresses to call: one that answers, and others that fail to answer in different ways. */
  readonly addresses: readonly string[];
}

/** A message from this process to its parent. */
export type Report =
  /** Asks the parent process to connect to `address` as a caller, and to send a message once it is connected. */
  | { readonly type: "listening"; readonly address: string }
  | {
      readonly type: "done";
      readonly rounds: number;
      /**
       * One entry for each failed leak check, with the check's name and the active resources after and before the
       * check.
       */
      readonly leftovers: readonly string[];
      /** The number of calls whose callback never ran. */
      readonly pendingCalls: number;
    };

const METHOD = "/test.Echo/Stream";
const LINK = "/test.Echo/Link";
/** The numbers of event-loop iterations to wait between starting the calls and closing the transport. */
const TURNS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 15, 20, 50, 200];

const leftovers: string[] = [];
let rounds = 0;
let pendingCalls = 0;

function call(transport: Transport, address: string): void {
  pendingCalls += 1;
  const request = { address, method: METHOD, messages: [], timeoutMs: 600_000, maxMessages: 1 };
  transport.call(request, () => {
    pendingCalls -= 1;
  });
}

/** Opens a link, sends one frame, and calls `onFrame` for each frame received. */
function openLink(transport: Transport, address: string, onFrame = (_: Link) => {}): Link {
  const request = { address, method: LINK, timeoutMs: 600_000 };
  const link = transport.openLink(request, {
    onFrame: () => onFrame(link),
    onDrained: () => {},
    onEnd: () => {},
  });
  link.send(new Uint8Array(100_000));
  return link;
}

/** Uses an address in every way: a call, links that stay open or close at different stages, and a port probe. */
function useInEveryWay(transport: Transport, address: string): void {
  call(transport, address);
  openLink(transport, address);
  openLink(transport, address).close();
  openLink(transport, address, (link) => link.close());
  transport.probePort(address, 600_000, () => {});
}

async function listen(transport: Transport, handler: CallHandler): Promise<string> {
  const port = await transport.listen({
    address: "127.0.0.1:0",
    methods: [METHOD],
    handler,
    maxMessages: 1,
    receiveTimeoutMs: 600_000,
    sendTimeoutMs: 600_000,
    links: {
      method: LINK,
      onLink: (link) => ({
        onFrame: (frame) => link.send(frame),
        onDrained: () => {},
        onEnd: () => {},
      }),
    },
  });
  return `127.0.0.1:${port}`;
}

/**
 * Runs the scenario `round`, and records any resources that it leaked. The check follows immediately, so that cleanup
 * in a later event-loop iteration cannot hide a leak.
 */
async function checkForLeaks(name: string, round: () => Promise<void>): Promise<void> {
  const before = resources();
  await round();
  const after = resources();
  rounds += 1;
  if (after !== before) leftovers.push(`${name}: ${after}, not ${before}`);
}

/**
 * Lists the active Node.js resources. File operations are left out, because Node is still closing this program's source
 * files when the program starts.
 */
function resources(): string {
  const kinds = process.getActiveResourcesInfo().filter((kind) => !/^(FS|File|Close)/.test(kind));
  return kinds.toSorted().join(" ");
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await nextTurn();
}

/**
 * Calls the addresses, and closes the calling transport while the calls are in progress. Checks for leaks after each
 * close.
 */
async function runCaller(create: () => Transport, addresses: readonly string[]): Promise<void> {
  for (const count of TURNS) {
    await checkForLeaks(`caller after ${count} turns`, async () => {
      const caller = create();
      for (const address of addresses) useInEveryWay(caller, address);
      await turns(count);
      await caller.close();
    });
  }
}

/**
 * Makes one transport call two others, then closes all three and checks for leaks. Tries closing the caller both first
 * and last.
 */
async function runPair(create: () => Transport): Promise<void> {
  for (const count of TURNS) {
    for (const isListenerFirst of [true, false]) {
      await checkForLeaks(`pair after ${count} turns`, async () => {
        const [caller, listener] = [create(), create()];
        const answers = await listen(listener, (_, respond) => respond([]));
        const mute = create();
        const silent = await listen(mute, () => {});
        for (const address of [answers, silent, answers]) useInEveryWay(caller, address);
        await turns(count);
        if (isListenerFirst) await Promise.all([listener, mute, caller].map((one) => one.close()));
        else await Promise.all([caller, listener, mute].map((one) => one.close()));
      });
    }
  }
}

/** Closes a link at different stages while both transports stay open, and checks for leaks. */
async function runLink(create: () => Transport): Promise<void> {
  const [caller, listener] = [create(), create()];
  const address = await listen(listener, () => {});
  for (const count of TURNS) {
    await checkForLeaks(`link after ${count} turns`, async () => {
      const before = resources();
      const link = openLink(caller, address);
      await turns(count);
      link.close();
      // Give the close time to finish. Any resource that remains after this is a leak.
      for (let turn = 0; turn < 100_000 && resources() !== before; turn += 1) await nextTurn();
    });
  }
  await Promise.all([caller.close(), listener.close()]);
}

/** Closes a listening transport while the parent process has connections to it, and checks for leaks. */
async function runListener(create: () => Transport): Promise<void> {
  await checkForLeaks("listener with callers", async () => {
    const listener = create();
    const address = await listen(listener, () => {});
    process.send?.({ type: "listening", address } satisfies Report);
    await once(process, "message");
    await listener.close();
  });
}

/** Runs all leak checks. */
async function run({ addresses, tls: material }: Task): Promise<void> {
  const tls = material === undefined ? undefined : new TransportTls(material);
  const create = (): Transport => new GrpcTransport(DEFAULT_LIMITS, { tls });
  await checkForLeaks("unused", () => create().close());
  await checkForLeaks("on its way to listen", async () => {
    const listener = create();
    const listening = listen(listener, () => {}).catch(() => {});
    await Promise.all([listening, listener.close()]);
  });
  await runCaller(create, addresses);
  await runPair(create);
  await runLink(create);
  await runListener(create);
}

const [task] = await once(process, "message");
await run(task as Task);
process.send?.({ type: "done", rounds, leftovers, pendingCalls } satisfies Report);
process.disconnect();
