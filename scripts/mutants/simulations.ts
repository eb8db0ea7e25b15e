// Simulations of the core, without a mutant and with any of many. One that does not come to where a mutant is
// would be the same to the last step: it is not made again.

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { bundle } from "./bundle.js";
import { type Program, start } from "./child.js";
import { changedLines, type Patch } from "./patch.js";
import type { Simulation, SimulationOutcome, SimulationTask } from "./simulation-task.js";

const PROGRAM = "scripts/mutants/simulation-child.ts";
/** A simulation without a mutant ends. */
const SOUND_CPU_MS = 600_000;
/** Optimised code counts no calls: what many simulations before have made hot would seem not to be reached. */
const WITH_ALL_CALLS_COUNTED = ["--no-opt", "--no-maglev"];
/** One that takes so many times the CPU time of the one without a mutant, and this, does not end. */
const HUNG_TIMES = 3;
const HUNG_MS = 2_000;

/** A simulation without a mutant. */
interface Sound {
  readonly outcome: SimulationOutcome;
  readonly reached: ReadonlySet<string>;
}

/** Makes one simulation after the other. */
export class Simulations {
  /** One process counts what is reached, and so is slow; the other makes the simulations of mutants. */
  readonly #scout: SimulationProcess;
  readonly #worker: SimulationProcess;
  /** The lines that each mutant is on; undefined where it is reached as the program is loaded. */
  readonly #places: readonly (readonly string[] | undefined)[];
  readonly #sound = new Map<string, Sound>();

  private constructor(program: string, patches: readonly Patch[]) {
    this.#scout = new SimulationProcess(program, WITH_ALL_CALLS_COUNTED);
    this.#worker = new SimulationProcess(program);
    this.#places = patches.map(placesOf);
  }

  /** Simulations in which any of these mutants can be put in place, by its index. */
  static async of(patches: readonly Patch[]): Promise<Simulations> {
    return new Simulations(await bundle(PROGRAM, "simulations", patches), patches);
  }

  /** What comes of it without a mutant. */
  async without(simulation: Simulation): Promise<SimulationOutcome> {
    return (await this.#soundOf(simulation)).outcome;
  }

  /** What comes of it with that mutant. */
  async with(mutant: number, simulation: Simulation): Promise<SimulationOutcome> {
    const { outcome, reached } = await this.#soundOf(simulation);
    const places = this.#places[mutant];
    if (places?.some((line) => reached.has(line)) === false) return { ...outcome, cpuMs: 0 };
    const mostCpuMs = HUNG_MS + HUNG_TIMES * outcome.cpuMs;
    return this.#worker.run({ ...simulation, mutant, mostCpuMs });
  }

  /** Ends the processes. */
  close(): void {
    this.#scout.close();
    this.#worker.close();
  }

  async #soundOf(simulation: Simulation): Promise<Sound> {
    const key = JSON.stringify(simulation);
    const held = this.#sound.get(key);
    if (held !== undefined) return held;
    const task = { ...simulation, mutant: -1, mostCpuMs: SOUND_CPU_MS, isReachAsked: true };
    const { reached, ...outcome } = await this.#scout.run(task);
    const sound = { outcome, reached: new Set(reached) };
    this.#sound.set(key, sound);
    return sound;
  }
}

function placesOf(patch: Patch): readonly string[] | undefined {
  const lines = changedLines(readFileSync(patch.file, "utf8"), patch);
  return lines?.map((line) => `${resolve(patch.file)}:${line}`);
}

/** A process that is kept. */
class SimulationProcess {
  readonly #path: string;
  readonly #flags: readonly string[];
  #process: { readonly program: Program; readonly lines: AsyncIterator<string> } | undefined;

  constructor(path: string, flags: readonly string[] = []) {
    this.#path = path;
    this.#flags = flags;
  }

  /** Makes a simulation. One that takes its process with it is followed by a new process. */
  async run(task: SimulationTask): Promise<SimulationOutcome> {
    this.#process ??= this.#started();
    const { program, lines } = this.#process;
    program.write(`${JSON.stringify(task)}\n`);
    const { value, done } = await lines.next();
    if (done !== true) {
      const outcome = JSON.parse(value) as SimulationOutcome;
      if (outcome.isLast === true) this.close();
      return outcome;
    }
    this.#process = undefined;
    const { stderr } = await program.ended;
    return { fault: `its process ends: ${stderr.slice(0, 500)}`, cpuMs: 0 };
  }

  close(): void {
    this.#process?.program.kill();
    this.#process = undefined;
  }

  #started() {
    const program = start(process.execPath, [...this.#flags, this.#path]);
    return { program, lines: program.lines[Symbol.asyncIterator]() };
  }
}
