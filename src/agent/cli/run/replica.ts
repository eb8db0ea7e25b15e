// The program of `gossip run`, as its agent sees it: it starts once the keys are ready, and again after a failure.

import { isatty } from "node:tty";
import {
  type Ending,
  monotonicMs,
  Peer,
  type PeerOptions,
  pause,
  printable,
  processSignals,
  thrownCode,
  type Variables,
} from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { AgentParts } from "../agent/agent-parts.js";
import type { Program } from "../agent/agent-run.js";
import { formatDuration } from "../output/output.js";
import { ChildProgram } from "./child-program.js";
import { peerVariables, redisVariables } from "./program-variables.js";

/** The signals that are passed on at once. The stop signals wait for their step of the shutdown. */
const PASSED_SIGNALS = [
  "SIGHUP",
  "SIGUSR1",
  "SIGUSR2",
  "SIGALRM",
  "SIGWINCH",
  "SIGABRT",
  "SIGPWR",
  "SIGVTALRM",
] as const;
const SUSPENDING_SIGNALS = ["SIGTSTP", "SIGTTIN", "SIGTTOU"] as const;
/** If the start takes longer than this, a line says what the replica waits for. */
const USUAL_START_MS = { seeds: 1_000, keys: 4_000 };
/** The pause before a restart doubles with each failure, until a run lasts for `maxMs`. */
const RESTART_BACKOFF = { baseMs: 500, maxMs: 30_000 };

interface ReplicaSetup {
  /** The program and its arguments. */
  readonly words: readonly string[];
  readonly isDev: boolean;
  /**
   * Whether the replica runs without production or deployment settings, as on a laptop or in CI. Warnings about deploys
   * are then suppressed.
   */
  readonly isTrial: boolean;
}

export class Replica implements Program {
  ending: Ending | undefined;
  readonly #setup: ReplicaSetup;
  readonly #shutdown = new AbortController();
  /** The standard streams that were terminals at the start. */
  readonly #terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  #child: ChildProgram | undefined;

  constructor(setup: ReplicaSetup) {
    this.#setup = setup;
    processSignals.listen(PASSED_SIGNALS, (signal) => this.#onSignal(signal));
    if (process.platform !== "win32") this.#passJobControl();
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  async startPeer(given: PeerOptions): Promise<Peer> {
    const { isDev, isTrial } = this.#setup;
    const options = { ...given, dev: isDev };
    try {
      return await Peer.start(options);
    } catch (error) {
      if (!isTrial || thrownCode(error) !== "ADDRESS_IN_USE") throw error;
      // Another project on this machine may be using the default port. The user did not ask for it, so take a free
      // port.
      return await Peer.start({ ...options, address: "127.0.0.1:0" });
    }
  }

  async run(parts: AgentParts, redis: RedisOptions | undefined): Promise<void> {
    const { peer, settings, logger } = parts;
    const { signal } = this.#shutdown;
    const variables = programVariables(parts, await awaitKeys(parts), redis?.password);
    // A run without deployment settings is expected to lose its keys on exit, so suppress the warning about that.
    if (this.#setup.isTrial && logger.level === "warn")
      peer.runtime.beforeEnd.add(() => Object.assign(logger, { level: "error" }));
    // Keys without a disk would be lost if all replicas exited together, as when their database restarts. So restart a
    // failed program instead.
    const holdsKeys = !settings.oneOff && settings.redisHold !== false;
    const restarts = holdsKeys && peer.runtime.hasSeeds && !settings.dataDir;
    for (let failureCount = 0; !signal.aborted; failureCount += 1) {
      if (this.ending !== undefined && this.#hasTerminalClosed) return;
      const startedAtMs = monotonicMs();
      const child = new ChildProgram(this.#setup.words, variables);
      this.#child = child;
      const ending = await child.ended;
      this.ending = ending;
      this.#child = undefined;
      if (ending === 0 || !restarts || !child.hasStarted || signal.aborted) return;
      if (monotonicMs() - startedAtMs >= RESTART_BACKOFF.maxMs) failureCount = 0;
      const pauseMs = Math.min(RESTART_BACKOFF.baseMs * 2 ** failureCount, RESTART_BACKOFF.maxMs);
      const message = `the program has failed with ${ending}, and starts again in ${formatDuration(pauseMs)}. The keys stay in memory meanwhile`;
      logger.error({ address: peer.address, ending }, message);
      peer.runtime.programRestarts += 1;
      await pause(pauseMs, signal);
    }
  }

  onShutdown(): void {
    this.#shutdown.abort();
  }

  async stop(signal: NodeJS.Signals, leftMs: number): Promise<void> {
    this.#child?.stop(signal, leftMs);
    await this.#child?.ended;
  }

  #onSignal(signal: NodeJS.Signals): void {
    // A terminal tells every process of a job that its size has changed.
    if (signal === "SIGWINCH" && process.stdout.isTTY) this.#child?.group?.signal(signal);
    else if (this.#child !== undefined) this.#child.pass(signal);
    // The terminal has closed while no program runs, so no program's exit will end this command. Stop it here.
    else if (signal === "SIGHUP" && this.#hasTerminalClosed) process.kill(process.pid, "SIGTERM");
  }

  get #hasTerminalClosed(): boolean {
    return this.#terminals.some((descriptor) => !isatty(descriptor));
  }

  /** Servers such as Sidekiq, Puma and Gunicorn take commands by these signals, which by default suspend a process. */
  #passJobControl(): void {
    const hasTerminal = this.#terminals.length > 0;
    processSignals.listen(["SIGCONT"], () => this.#child?.group?.signal("SIGCONT"));
    // A terminal sends SIGTTIN only to a process that reads from it, which this command never does.
    const passed = hasTerminal ? (["SIGTTIN"] as const) : SUSPENDING_SIGNALS;
    processSignals.listen(passed, (signal) => this.#child?.passToServer(signal));
    if (!hasTerminal) return;
    // The kernel ignores Ctrl-Z's SIGTSTP for a process group whose parent is in another session, so send SIGSTOP.
    processSignals.listen(["SIGTSTP"], () => {
      this.#child?.group?.signal("SIGSTOP");
      process.kill(process.pid, "SIGSTOP");
    });
  }
}

/** Resolves with the address of the Redis port once it listens. Meanwhile, one line says what the start waits for. */
async function awaitKeys({ peer, settings, redis }: AgentParts): Promise<string> {
  const over = new AbortController();
  const explain = async (): Promise<void> => {
    await pause(USUAL_START_MS.seeds, over.signal);
    if (peer.health().isJoined) await pause(USUAL_START_MS.keys, over.signal);
    if (over.signal.aborted) return;
    const orAlone =
      settings.aloneAfter === undefined ? "set GOSSIP_ALONE_AFTER" : "wait for GOSSIP_ALONE_AFTER";
    const awaited = peer.health().isJoined
      ? "the cluster's keys are ready"
      : `another replica answers (GOSSIP_SEEDS: ${settings.seeds.join(", ")}). Start one, or ${orAlone}`;
    console.error(printable(`gossip: the program starts once ${awaited}`));
  };
  void explain();
  return (await redis?.listening.finally(() => over.abort())) ?? "";
}

function programVariables(
  { peer, settings, logger }: AgentParts,
  address: string,
  password: string | undefined,
): Variables {
  const forRedis = redisVariables(address, password);
  const replaced = Object.keys(forRedis).filter(
    (name) => process.env[name] && process.env[name] !== forRedis[name],
  );
  if (replaced.length > 0) {
    // The old values are not shown, because they may contain a password.
    const message = `replaced ${replaced.join(", ")}: the program uses the cluster's keys at ${address}, and not your Redis server; unset the old value`;
    logger.warn({ replaced }, message);
  }
  return { ...process.env, ...peerVariables(settings, peer.address), ...forRedis };
}
