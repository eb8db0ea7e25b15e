// The error of a command that ran and failed.

import { EXIT_FAILURE, type ExitCode } from "./exit-codes.js";

/** The message is the one line that is printed. */
export class CommandFailed extends Error {
  override readonly name = "CommandFailed";

  readonly exitCode: ExitCode;

  constructor(
    message: string,
    { exitCode = EXIT_FAILURE, cause }: { exitCode?: ExitCode; cause?: unknown } = {},
  ) {
    super(message, { cause });
    this.exitCode = exitCode;
  }
}
