// The exit codes of every command, and what each means.

/** The command succeeded. */
export const EXIT_OK = 0;
/** The command failed. */
export const EXIT_FAILURE = 1;
/** A usage error, such as an unknown flag or an invalid value. */
export const EXIT_USAGE = 2;
/** No agent answered at the admin address. */
export const EXIT_NO_AGENT = 3;
/** The agent answered, but refused the call. */
export const EXIT_REFUSED = 4;
/** `gossip doctor` found a critical fault. */
export const EXIT_CRITICAL = 5;

export type ExitCode =
  | typeof EXIT_OK
  | typeof EXIT_FAILURE
  | typeof EXIT_USAGE
  | typeof EXIT_NO_AGENT
  | typeof EXIT_REFUSED
  | typeof EXIT_CRITICAL;

/** The meaning of each code; docs/reference/command.md has the same table. */
export const EXIT_MEANINGS: Readonly<Record<ExitCode, string>> = {
  [EXIT_OK]: "success",
  [EXIT_FAILURE]: "the command failed",
  [EXIT_USAGE]: "a flag, an argument, a variable or the config file is wrong",
  [EXIT_NO_AGENT]: "no agent answers at the address of --admin, or no member with --join",
  [EXIT_REFUSED]: "the agent refused: an unknown member, a read-only agent, a value over a limit",
  [EXIT_CRITICAL]: "doctor found a critical fault",
};
