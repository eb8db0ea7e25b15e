// The `--message-header` flag of the commands that send a value.

import { InvalidArgumentError, Option } from "commander";

/** The parsed values of the `--message-header` flag, by header name. */
export interface HeaderFlags {
  readonly messageHeader?: Record<string, string>;
}

export function headerOption(): Option {
  return new Option("--message-header <name=text>", "send a header; can be repeated").argParser(
    (pair, earlier: HeaderFlags["messageHeader"]) => {
      const at = pair.indexOf("=");
      if (at < 1) throw new InvalidArgumentError("Write a header as name=text.");
      return { ...earlier, [pair.slice(0, at)]: pair.slice(at + 1) };
    },
  );
}
