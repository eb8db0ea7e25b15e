// All small experiments, those first that take least.

import { APART } from "./apart.js";
import { ASKED } from "./asked.js";
import { CLOCKS } from "./clocks.js";
import { DETECTION } from "./detection.js";
import { FIGURES } from "./figures.js";
import { LIMITS } from "./limits.js";
import { LINKS } from "./links.js";
import { RELAYED } from "./relayed.js";
import { REQUESTS } from "./requests.js";
import { SEED_DIALECT } from "./seed-dialect.js";
import { SEEDS } from "./seeds.js";
import type { Experiment } from "./stage.js";
import { THIRD_PARTY } from "./third-party.js";
import { TOLD } from "./told.js";
import { TOMBSTONES } from "./tombstones.js";
import { TOPICS } from "./topics.js";
import { WATCHED } from "./watched.js";

export const EXPERIMENTS: readonly Experiment[] = [
  ...TOLD,
  ...THIRD_PARTY,
  ...ASKED,
  ...APART,
  ...WATCHED,
  ...RELAYED,
  ...DETECTION,
  ...TOMBSTONES,
  ...CLOCKS,
  ...LINKS,
  ...SEEDS,
  ...LIMITS,
  ...SEED_DIALECT,
  ...REQUESTS,
  ...TOPICS,
  ...FIGURES,
];
