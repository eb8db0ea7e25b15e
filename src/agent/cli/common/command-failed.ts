// The error of a command that ran and failed.

import { EXIT_FAILURE, type ExitCode } from "./exit-codes.js";

/** A command's failure with its exit code. The message is printed as a single line. */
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
