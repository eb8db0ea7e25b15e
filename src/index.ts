// The package `gossip`: everything that applications use.

export type { SharedResource } from "./core/base/caller-accounts.js";
export {
  type FailureReason,
  GOSSIP_ERROR_CODES,
  GossipError,
  type GossipErrorCode,
  type GossipErrorOptions,
} from "./core/base/errors.js";
export type { HistogramFigures } from "./core/base/histogram.js";
export type { MetadataValue, PeerInfo, PeerMetadata } from "./core/base/record.js";
export { REJECTION_REASONS, type RejectionReason } from "./core/base/rejection.js";
export type { ExchangeOutcome, ExchangeOutcomes } from "./core/detection/pending-probes.js";
export type { LinkDetail } from "./core/links/link-details.js";
export type {
  Availability,
  CallOutcome,
  CallReports,
  MemberHealth,
  MemberPhase,
  OwnsKeys,
} from "./core/membership/availability.js";
export type {
  DeclaredFailed,
  LinkBroken,
  OutOfReach,
  ProbeMissed,
  ProbeResult,
  Refuted,
  Suspected,
  SuspicionCleared,
  UpdateRejected,
  WatcherAsked,
} from "./core/membership/history.js";
export type {
  Member,
  MemberDetail,
  MemberEvent,
  MemberFailed,
  MemberJoined,
  MemberLeft,
  MemberStatus,
  MemberSuspected,
  MemberUpdated,
  PeerWarned,
  PeerWarning,
  SelfRefuted,
  SuspicionEnded,
} from "./core/membership/member.js";
export type { GapReason } from "./core/messages/subscriber-queue.js";
export type { Retention } from "./core/messages/topic-frames.js";
export type { CloseReason } from "./core/ownership/shard-slot.js";
export type { AsyncItems } from "./peer/async-items.js";
// These types and defaults also have the deprecated names of earlier releases.
export {
  type Convicted,
  DEFAULT_LIMITS,
  type EvidenceHeard,
  type ExplainedStep,
  type Finding,
  type FrameCounts,
  type HistoryStep,
  type IndirectProbeAnswered,
  type Limits,
  type PeerStats,
  type RecordChanged,
  type TimedStep,
} from "./peer/deprecated.js";
export { type DnsSrvOptions, dnsSrv } from "./peer/discovery/dns-srv.js";
export { type KubernetesPodsOptions, kubernetesPods } from "./peer/discovery/kubernetes-pods.js";
export type { SeedSource, SourceState } from "./peer/discovery/seed-source.js";
export type { EventsDropped, PeerEvent, TimedEvent } from "./peer/members/event-queue.js";
export type { AskLinksOptions } from "./peer/members/link-inquiry-waiters.js";
export type { MemberChange, MovesOptions, WatchOptions } from "./peer/members/list-watchers.js";
export type { AskedMember, MemberFilter } from "./peer/members/member-filter.js";
export type { MemberMap } from "./peer/members/member-list.js";
export type { SeenOptions } from "./peer/members/update-acks.js";
export type { AnyRequestOptions } from "./peer/messages/any-request.js";
export type {
  HandlerOptions,
  HandlerRemoval,
  RequestContext,
  RequestHandler,
} from "./peer/messages/handlers.js";
export type { MessageHeaders } from "./peer/messages/headers.js";
export type { Codec } from "./peer/messages/payload-encoding.js";
export type { PatternOptions } from "./peer/messages/peer-topics.js";
export {
  type AnswerOf,
  defineRequest,
  type RequestDefinition,
  type RequestFormat,
  type ResultOf,
  type TaskOf,
} from "./peer/messages/request-definition.js";
export type { AskOptions, QuestionReply, RequestOptions } from "./peer/messages/requests.js";
export type {
  SchemaInput,
  SchemaIssue,
  SchemaOutput,
  SchemaResult,
  StandardSchema,
} from "./peer/messages/standard-schema.js";
export type {
  Confirmation,
  ReceivedMessage,
  Subscription,
  TopicEvent,
  TopicGap,
  UnreadableMessage,
} from "./peer/messages/subscription.js";
export type {
  PublishedValue,
  PublishOptions,
  ReceivedValue,
  SendOptions,
  SubscriptionOptions,
  Topic,
  TopicOptions,
  ValueOptions,
} from "./peer/messages/topic.js";
export type {
  RetainedMessage,
  TopicDetail,
  TopicPublisher,
  TopicStats,
} from "./peer/messages/topic-stats.js";
export type { FrameKind } from "./peer/monitoring/frame-counters.js";
export type { Logger } from "./peer/monitoring/logger.js";
export type { PeerHealth } from "./peer/monitoring/peer-health.js";
export type { OwnershipFigures, QueueFill, QueueName } from "./peer/monitoring/stats.js";
export type { Lookup } from "./peer/options/custom-lookup.js";
export type { InfoChange } from "./peer/options/info-validation.js";
export type { FailureDetection, PeerOptions } from "./peer/options/options.js";
export type { Profile } from "./peer/options/profiles.js";
export { Peer } from "./peer/peer.js";
export type { PeerView } from "./peer/peer-view.js";
export type { HealthCheckOptions } from "./peer/routing/application-check.js";
export type { OwnerRequestOptions } from "./peer/routing/owner-request.js";
export type { KeyMove, OwnerOptions, OwnersOptions } from "./peer/routing/ownership.js";
export type { CordonOptions, ReadyMode } from "./peer/routing/readiness.js";
export type { TlsFigures } from "./peer/security/handshake-log.js";
export type { LinkCandidate } from "./peer/security/link-admission.js";
export type { SharedKeys } from "./peer/security/shared-keys.js";
export type { TlsOptions, TlsSource } from "./peer/security/tls-files.js";
export type { SeedAttempt, SeedEnd } from "./peer/seeds.js";
export { optionsFromEnv } from "./peer/settings/options-from-env.js";
export type { Lease, LeaseRecord, StoredLease } from "./peer/shards/lease.js";
export type { CloseContext, OpenContext } from "./peer/shards/open-shards.js";
export type { HoldingOptions } from "./peer/shards/shard-groups.js";
export type { ShardHolder, ShardMove, ShardStats } from "./peer/shards/shard-stats.js";
export type {
  ClosedState,
  ShardHandler,
  ShardRequestContext,
  ShardRequestOptions,
  Shards,
  ShardsOptions,
} from "./peer/shards/shards.js";
export type {
  Singleton,
  SingletonContext,
  SingletonFunction,
  SingletonOptions,
} from "./peer/shards/singleton.js";
export type { Presence, PresenceEntry, PresenceEvent } from "./peer/state/presence.js";
export type { MapEvent, MapOptions, MapWriteOptions, SharedMap } from "./peer/state/shared-map.js";
export type { StateFigures, StateStats } from "./peer/state/state-stats.js";
export type { KeyFilter } from "./peer/state/state-values.js";
export type { StateWatchOptions } from "./peer/state/state-watcher.js";
export type { WaitOptions } from "./peer/waits.js";
export type { KubernetesOptions } from "./transport/kubernetes-client.js";
export { TLS_REFUSAL_CAUSES, type TlsRefusalCause } from "./transport/tls/tls-refusal.js";
