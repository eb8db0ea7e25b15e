// The internals of a peer that the agent (src/agent) uses. This is not a public API, and may change in any release.

export { DEFAULT_STORES } from "../adapters/stores/default-stores.js";
export { Callbacks, kept } from "../base/callbacks.js";
export { GossipError, type GossipErrorCode } from "../base/core/errors.js";
export {
  addressHint,
  bracketsHint,
  formatAddress,
  isLoopback,
  parseAddress,
  parseListenAddress,
} from "../base/core/members/address.js";
export type { MetadataValue, PeerInfo } from "../base/core/members/record.js";
export { RateLimit } from "../base/core/throttling/rate-limit.js";
export {
  thrownCause,
  thrownCode,
  thrownText,
  thrownTogether,
} from "../base/core/thrown.js";
export { checkedOptions } from "../base/input/read-once.js";
export {
  DEFAULT_PORT,
  DURATION_RULE,
  durationMsOf,
  itemsOf,
  metadataHints,
  pairOf,
  pairTextsOf,
  savedText,
  strictPem,
  typedAddress,
} from "../base/input/typed-text.js";
export { mostLike } from "../base/input/typo-suggestions.js";
export { type KindLogger, type Logger, SILENT_LOGGER } from "../base/logger.js";
export {
  clearInterval,
  clearTimeout,
  MAX_TIMER_MS,
  monotonicMs,
  nextTurn,
  pause,
  setInterval,
  setTimeout,
  waitAtMost,
} from "../base/platform-timers.js";
export { printable } from "../base/printable-text.js";
export { collapsed, REPEATS_WRITTEN } from "../base/repeated-log-lines.js";
export { readKernelFile } from "../base/system/kernel-file.js";
export {
  type Ending,
  firstAndLater,
  isCtrlC,
  processSignals,
  STOP_SIGNALS,
} from "../base/system/process-signals.js";
export { readRegularFile, replaceRegularFile } from "../base/system/regular-file.js";
export type { StandardSchema } from "../base/values/standard-schema.js";
export { checkKey } from "../base/values/state-values.js";
export { VERSION } from "../gen/version.js";
export { shownArbiter } from "../leases/arbiter-url.js";
export type { LinkDetail } from "../membership/core/links/link-details.js";
export { crashLoopText } from "../membership/core/table/crash-history.js";
export type { HistoryStep } from "../membership/core/table/history.js";
export type { MemberDetail } from "../membership/core/table/member.js";
export { MANY_KEYS } from "../membership/core/table/member-record.js";
export { isOneOff } from "../membership/core/table/one-off.js";
export { type AskedMember, predicateOf } from "../membership/member-filter.js";
export { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
export { setChecks } from "../peer/checks/check-settings.js";
export { NO_SUCCESSOR_WAIT, ONE_MACHINE } from "../peer/checks/check-table.js";
export { launcherAt } from "../peer/checks/launcher.js";
export type { SetupReport } from "../peer/checks/setup-checks.js";
export type { ExplainedStep } from "../peer/engine/explained-step.js";
export { flatFigures } from "../peer/engine/flat-stats.js";
export type { PeerStats } from "../peer/engine/stats.js";
export {
  type EventLoopWatch,
  NOTABLE_BLOCKS_MS,
  RECENT_BLOCKS_MS,
} from "../peer/event-loop-watch.js";
export type { PeerEvent } from "../peer/members/event-queue.js";
export type { SeedAttempt } from "../peer/members/seeds.js";
export { AcceptErrors } from "../peer/network/accept-errors.js";
export { HealthChecks } from "../peer/network/grpc-health.js";
export {
  isOnLoopback,
  isUnspecified,
  type PeerOptions,
  resolveOptions,
} from "../peer/options/options.js";
export { Peer } from "../peer/peer.js";
export { observedProject } from "../peer/project-ports.js";
export {
  readSecretFile,
  shownPath,
  shownUrl,
  shownValue,
  withoutPrivateKey,
} from "../peer/security/secrets.js";
export { KEY_BYTES } from "../peer/security/shared-keys.js";
export { isTlsOptions } from "../peer/security/tls-files.js";
export { PeerTls } from "../peer/security/tls-reload.js";
export { dialPartners, type SelfReport } from "../peer/self-report.js";
export { isDev, optionsFromEnv } from "../peer/settings/options-from-env.js";
export {
  DEFAULT_LISTEN,
  givenVariable,
  optionsOfSettings,
  PEER_SETTINGS,
  tlsOf,
} from "../peer/settings/peer-settings.js";
export {
  choice,
  duration,
  list,
  NOT_EMPTY,
  pairs,
  parseSetting,
  readBy,
  record,
  type Setting,
  type SettingValues,
  SWITCH_SCHEMA,
  single,
  TEXT_SCHEMA,
  text,
  toggle,
  type Variables,
  variableOf,
  wholeNumberOf,
} from "../peer/settings/setting-types.js";
export { hasStrayCharacters, refuseStrayCharacters } from "../peer/settings/stray-characters.js";
export { Shutdown } from "../peer/shutdown.js";
export { DEFAULT_GRACE_PERIOD_MS } from "../peer/shutdown-deadlines.js";
export { checkStart } from "../peer/start.js";
export { projectDataDir } from "../peer/storage/project-folders.js";
export { DIAGNOSIS_QUESTION, STORES_QUESTION } from "../requests/core/message.js";
export type { RequestContext, RequestHandler } from "../requests/handlers.js";
export type { QuestionReply } from "../requests/requests.js";
export { BLOCKED_REASON, SHUTDOWN_REASON } from "../routing/core/working-members.js";
export { stoppedShards } from "../shards/shard-stats.js";
export { MAX_VALUE_BYTES } from "../store/core/model/store-frames.js";
export { ITEM_BYTES } from "../store/core/model/store-record.js";
export { roomRemedy } from "../store/peer-stores.js";
export { DEFAULT_MAX_BYTES } from "../store/store-options.js";
export type { Subscription, TopicEvent, TopicSubscription } from "../topics/subscription.js";
export type { RetainedMessage } from "../topics/topic-stats.js";
export { connectSocket, Dial } from "../transport/connections/dial.js";
export { listenAt } from "../transport/connections/listening.js";
export { forgetOnceClosed } from "../transport/connections/session-end.js";
export { NameResolver } from "../transport/dns/name-resolver.js";
export { SERVING_STATUSES, type ServingStatus } from "../transport/services/health-check.js";
export { type ReflectedFile, ServerReflection } from "../transport/services/server-reflection.js";
export { identityFault } from "../transport/tls/server-identity.js";
export { TlsAcceptor } from "../transport/tls/tls-acceptor.js";
export { PEER_ID_PREFIX, TlsIdentity } from "../transport/tls/tls-identity.js";
export type { TransportTls } from "../transport/tls/transport-tls.js";
