// Runs an agent as a child process, and collects its log.

import { type CommandSetup, gossipChild } from "./command.js";
import { eventually } from "./eventually.js";

/** One parsed line of the agent's JSON log. */
type LogLine = Readonly<Record<string, unknown>> & { readonly msg: string };

/** A running agent. */
export interface TestAgent extends AsyncDisposable {
  readonly address: string;
  /** The address of the agent's admin service. */
  readonly admin: string;
  readonly log: readonly LogLine[];
  signal(name: NodeJS.Signals): void;
  /** Sends a second stop signal, late enough for the agent to act on it. */
  signalAgain(name: NodeJS.Signals): Promise<void>;
  /** Waits for a log line whose message equals or matches `text`. */
  says(text: string | RegExp): Promise<LogLine>;
  /** Waits until the agent has exited, and returns its exit code. */
  ended(): Promise<number | null>;
}

/** Starts an agent on free ports, and waits until both of its services listen. */
export async function startAgent(
  flags: readonly string[] = [],
  setup: CommandSetup = {},
): Promise<TestAgent> {
  const ports = ["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--log-format", "json"];
  const child = gossipChild(["agent", ...ports, ...flags], setup);
  const log: LogLine[] = [];
  child.lines.each((line) => {
    log.push(JSON.parse(line) as LogLine);
  });
  const says = (text: string | RegExp): Promise<LogLine> =>
    eventually(() => {
      const found = log.find(({ msg }) => (text instanceof RegExp ? text.test(msg) : msg === text));
      if (found !== undefined) return found;
      throw new Error(`the agent has not said ${text}: ${child.stdout}${child.stderr}`);
    });
  try {
    const { address, admin } = await says(/^admin service on /);
    return {
      address: String(address),
      admin: String(admin),
      log,
      says,
      signal: (name) => child.kill(name),
      signalAgain: (name) => child.killAgain(name),
      ended: async () => (await child.ended).code,
      [Symbol.asyncDispose]: () => child.stop(),
    };
  } catch (error) {
    child.kill("SIGKILL");
    throw error;
  }
}
