// Converts a failed call to an agent into a one-line message with advice.

import { Code, ConnectError } from "@connectrpc/connect";
import { printable, thrownCause, thrownCode, thrownTogether } from "gossip/internal/peer.js";
import { formatDuration } from "../output/output.js";
import { CommandFailed } from "./command-failed.js";
import { EXIT_FAILURE, EXIT_NO_AGENT, EXIT_REFUSED } from "./exit-codes.js";
import { commandWithJoin, type JoinFlags } from "./join-flag.js";

/** The agent answered, and refused the call. */
export class AdminRefusal extends CommandFailed {
  constructor(message: string, cause?: unknown) {
    super(message, { exitCode: EXIT_REFUSED, cause });
  }
}

/** The gRPC status codes with which the agent refuses a call. The error's message gives the reason. */
const REFUSALS: ReadonlySet<Code> = new Set([
  Code.AlreadyExists,
  Code.FailedPrecondition,
  Code.InvalidArgument,
  Code.NotFound,
  Code.OutOfRange,
  Code.PermissionDenied,
  Code.ResourceExhausted,
  Code.Unauthenticated,
  Code.Unavailable,
  Code.Unimplemented,
]);

/** Converts the error of a call to the agent at `admin` into a command failure with a suitable exit code. */
export function adminFailure(
  error: unknown,
  {
    admin,
    timeout,
    join,
    mayJoin,
  }: JoinFlags & { readonly admin: string; readonly timeout: number },
): CommandFailed {
  if (error instanceof CommandFailed) return error;
  if (join) return joinedFailure(ConnectError.from(error), timeout);
  const { code, cause, rawMessage, metadata } = ConnectError.from(error);
  const absent = (message: string) =>
    new CommandFailed(message, { exitCode: EXIT_NO_AGENT, cause: error });
  const systemCode = systemCodeOf(cause);
  if (systemCode !== undefined && UNREACHABLE.has(systemCode)) {
    const hint = mayJoin
      ? `. Beside a replica, run: ${commandWithJoin(process.argv.slice(2))}`
      : "";
    return absent(
      `no agent answers at ${admin} (${systemCode}): start one with gossip agent, or name its admin address with --admin${hint}`,
    );
  }
  if (code === Code.DeadlineExceeded) {
    return absent(
      `nothing answered at ${admin} within ${formatDuration(timeout)}: check that it is the admin address of an agent, or allow more with --timeout`,
    );
  }
  const tlsFault = tlsFaultOf(systemCode);
  if (tlsFault !== undefined)
    return absent(`TLS with ${admin} failed (${systemCode}): ${tlsFault}`);
  // For a streaming call, the client does not read the body of a 401 response, so the agent's own message is
  // unavailable.
  if (rawMessage === "HTTP 401" && metadata.get("content-type")?.startsWith("application/json")) {
    const message =
      "this agent requires authentication for actions and data: give its token (--admin-token-file), or a certificate of its CA (--tls-cert and --tls-key)";
    return new AdminRefusal(message, error);
  }
  const isToldByAgent = isOfService(metadata, rawMessage);
  if (isToldByAgent && REFUSALS.has(code)) return new AdminRefusal(printable(rawMessage), error);
  if (isToldByAgent) {
    const message = `the agent at ${admin} failed: ${printable(rawMessage)}`;
    return new CommandFailed(message, { exitCode: EXIT_FAILURE, cause: error });
  }
  // Node also reports a hang-up if the server speaks before the request is sent, as a peer's port does.
  if (code === Code.Canceled || HANG_UPS.has(systemCode)) {
    return absent(
      `the agent at ${admin} went away: start it again, check that --admin names its admin port and not the port of the peer itself, or give --tls-ca if it speaks TLS`,
    );
  }
  const found = rawMessage === "" ? "its answer is of another protocol" : printable(rawMessage);
  return absent(
    `what listens at ${admin} is not the admin port of an agent (${found}): check --admin, since the port of the peer itself is another one, and give --tls-ca if it speaks TLS`,
  );
}

/** Converts the error of a call to the command's own peer. The exit codes are the same as with an agent. */
function joinedFailure(cause: ConnectError, timeoutMs: number): CommandFailed {
  if (cause.code === Code.DeadlineExceeded) {
    const message = `the cluster did not answer within ${formatDuration(timeoutMs)}: see gossip doctor --join, or allow more with --timeout`;
    return new CommandFailed(message, { exitCode: EXIT_NO_AGENT, cause });
  }
  const message = printable(cause.rawMessage);
  if (REFUSALS.has(cause.code)) return new AdminRefusal(message, cause);
  return new CommandFailed(message, { cause });
}

/** Advice for a failed TLS handshake; undefined for other errors. */
function tlsFaultOf(systemCode: string | undefined): string | undefined {
  if (
    systemCode === "ERR_SSL_WRONG_VERSION_NUMBER" ||
    systemCode === "ERR_SSL_PACKET_LENGTH_TOO_LONG"
  ) {
    return "it does not speak TLS: leave out --tls-ca";
  }
  if (systemCode === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return "its certificate does not name that host: use a name that the certificate has";
  }
  if (systemCode === undefined || !/CERT|SSL|SIGNED|ISSUER|SIGNATURE/.test(systemCode))
    return undefined;
  return "check that --tls-ca is the authority of the agent, and that no certificate has expired";
}

const HANG_UPS: ReadonlySet<string | undefined> = new Set([
  "ECONNRESET",
  "EPIPE",
  "ERR_STREAM_DESTROYED",
]);

const UNREACHABLE: ReadonlySet<string> = new Set([
  "ECONNREFUSED",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EAI_AGAIN",
  "EADDRNOTAVAIL",
  "ETIMEDOUT",
  "ETIMEOUT",
  "ESERVFAIL",
]);

/** The system code of the root cause, such as ECONNREFUSED. */
function systemCodeOf(error: unknown): string | undefined {
  const code = thrownCode(error);
  if (code !== undefined) return code;
  // Node tries every address of a name, and reports all the failures together.
  const [first] = thrownTogether(error) ?? [];
  if (first !== undefined) return systemCodeOf(first);
  const cause = thrownCause(error);
  return cause === undefined ? undefined : systemCodeOf(cause);
}

/** Matches the error messages that the client produces when the response did not come from an admin service. */
const FOREIGN_MESSAGE = /^(|HTTP \d+|unsupported content type .*)$/;

/** Whether the error came from the admin service, and not from another kind of server. */
function isOfService(metadata: Headers, message: string): boolean {
  const contentType = metadata.get("content-type") ?? "";
  return /^application\/(json|connect)/.test(contentType) && !FOREIGN_MESSAGE.test(message);
}
