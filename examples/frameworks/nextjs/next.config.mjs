// In next.config.ts, write require.resolve("./cache-handler.mjs") instead.

import { fileURLToPath } from "node:url";

export default { cacheHandler: fileURLToPath(import.meta.resolve("./cache-handler.mjs")) };
