// The version of this package, as package.json has it.

import { VERSION } from "../gen/version.js";

/** Such as `1.2.3`. */
export function packageVersion(): string {
  return VERSION;
}
