// Collects V8's coverage of the core and the wire format in one process. Start it before that code
// is loaded: earlier execution is not counted.

import { type Profiler, Session } from "node:inspector";

/** One script's functions and the ranges within them, with their execution counts. */
export type ScriptCoverage = Profiler.ScriptCoverage;

/** The folder of the built library. */
export const LIBRARY = new URL("./", import.meta.resolve("gossip"));

/** Starts collecting coverage. Returns a function that stops collecting, and returns the coverage since the start. */
export function takeCoverage(): () => readonly ScriptCoverage[] {
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return () => {
    let scripts: readonly ScriptCoverage[] = [];
    // An in-process session calls back before `post` returns.
    session.post("Profiler.takePreciseCoverage", (error, { result }) => {
      if (error !== null) throw error;
      scripts = result.filter(({ url }) => url.startsWith(LIBRARY.href));
    });
    session.disconnect();
    return scripts;
  };
}
