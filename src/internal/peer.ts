// What gossip-agent uses of a peer. It is no public API, and may change in any release.

export {
  addressHint,
  bracketsHint,
  formatAddress,
  isLoopback,
  parseAddress,
  parseListenAddress,
} from "../core/base/address.js";
export { GossipError, type GossipErrorCode } from "../core/base/errors.js";
export { RateLimit } from "../core/base/rate-limit.js";
export type { MetadataValue, PeerInfo } from "../core/base/record.js";
export {
  thrownCause,
  thrownCode,
  thrownStack,
  thrownText,
  thrownTogether,
} from "../core/base/thrown.js";
export type { LinkDetail } from "../core/links/link-details.js";
export type { HistoryStep } from "../core/membership/history.js";
export type { MemberDetail } from "../core/membership/member.js";
export { MANY_KEYS } from "../core/membership/member-record.js";
export { DIAGNOSIS_QUESTION } from "../core/messages/message.js";
export { BLOCKED_REASON } from "../core/routing/working-members.js";
export { VERSION } from "../gen/version.js";
export { Callbacks, kept } from "../peer/callbacks.js";
export { DEPRECATED_SETTINGS } from "../peer/deprecated-settings.js";
export type { PeerEvent } from "../peer/members/event-queue.js";
export type { ExplainedStep } from "../peer/members/explained-step.js";
export { type AskedMember, predicateOf } from "../peer/members/member-filter.js";
export type { RequestContext, RequestHandler } from "../peer/messages/handlers.js";
export type { QuestionReply } from "../peer/messages/requests.js";
export type { StandardSchema } from "../peer/messages/standard-schema.js";
export type { Subscription, TopicEvent, TopicSubscription } from "../peer/messages/subscription.js";
export type { Topic } from "../peer/messages/topic.js";
export type { RetainedMessage } from "../peer/messages/topic-stats.js";
export { AcceptErrors } from "../peer/monitoring/accept-errors.js";
export { flatFigures } from "../peer/monitoring/flat-stats.js";
export { HealthChecks } from "../peer/monitoring/grpc-health.js";
export { type KindLogger, type Logger, SILENT_LOGGER } from "../peer/monitoring/logger.js";
export { printable } from "../peer/monitoring/printable-text.js";
export { collapsed, REPEATS_WRITTEN } from "../peer/monitoring/repeated-log-lines.js";
export type { SelfReport } from "../peer/monitoring/self-report.js";
export type { PeerStats } from "../peer/monitoring/stats.js";
export { isUnspecified, type PeerOptions, resolveOptions } from "../peer/options/options.js";
export { checkedOptions } from "../peer/options/read-once.js";
export { mostLike } from "../peer/options/typo-suggestions.js";
export { Peer } from "../peer/peer.js";
export {
  readSecretFile,
  shownPath,
  shownUrl,
  shownValue,
  withoutPrivateKey,
} from "../peer/security/secrets.js";
export { KEY_BYTES } from "../peer/security/shared-keys.js";
export { isTlsOptions, type TlsOptions } from "../peer/security/tls-files.js";
export { PeerTls } from "../peer/security/tls-reload.js";
export type { SeedAttempt } from "../peer/seeds.js";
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
  record,
  type Setting,
  type SettingValues,
  TEXT_SCHEMA,
  text,
  toggle,
  type Variables,
  variableOf,
} from "../peer/settings/setting-types.js";
export {
  DEFAULT_PORT,
  DURATION_RULE,
  durationMsOf,
  metadataHints,
  pairOf,
  savedText,
  strictPem,
  typedAddress,
} from "../peer/settings/typed-text.js";
export { readRegularFile, replaceRegularFile } from "../peer/storage/regular-file.js";
export { networkOf } from "../transport/connections/address-filter.js";
export { connectSocket, Dial } from "../transport/connections/dial.js";
export { listenAt } from "../transport/connections/listening.js";
export { forgetOnceClosed } from "../transport/connections/session-end.js";
export { NameResolver } from "../transport/dns/name-resolver.js";
export {
  clearInterval,
  clearTimeout,
  MAX_TIMER_MS,
  monotonicMs,
  nextTurn,
  pause,
  setInterval,
  setTimeout,
} from "../transport/platform-timers.js";
export { TlsAcceptor } from "../transport/tls/tls-acceptor.js";
export { PEER_ID_PREFIX, TlsIdentity } from "../transport/tls/tls-identity.js";
export type { TransportTls } from "../transport/tls/transport-tls.js";
export { SERVING_STATUSES, type ServingStatus } from "../wire/services/health-check.js";
export { type ReflectedFile, ServerReflection } from "../wire/services/server-reflection.js";
