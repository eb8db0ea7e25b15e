// Handles the file that `--plot` names. The path is checked before the simulation runs, and written afterwards.

import { constants } from "node:fs";
import { access } from "node:fs/promises";
import { dirname } from "node:path";
import { replaceRegularFile, thrownText } from "gossip/internal/peer.js";
import { usage } from "../common/usage.js";
import { loadEcharts } from "./chart.js";

/** The file mode, before the user's umask is applied. */
const PLOT_MODE = 0o666;

/** Throws if the plot cannot be drawn or written, so that a long simulation is not wasted. */
export async function checkPlot(path: string): Promise<void> {
  if (!path.endsWith(".svg")) throw usage(`--plot writes SVG: ${path} must end in .svg`);
  await tryWrite(path, () => access(dirname(path), constants.W_OK));
  await loadEcharts();
}

/** Writes the plot, replacing any existing file. */
export async function writePlot(path: string, svg: string): Promise<void> {
  await tryWrite(path, () => replaceRegularFile(path, svg, PLOT_MODE));
}

async function tryWrite(path: string, write: () => Promise<unknown>): Promise<void> {
  try {
    await write();
  } catch (cause) {
    throw usage(`--plot ${path} cannot be written: ${thrownText(cause)}`, cause);
  }
}
