// The main entry point of the package `gossip`.

export type { AsyncItems } from "./base/async-items.js";
export {
  type FailureReason,
  GOSSIP_ERROR_CODES,
  GossipError,
  type GossipErrorCode,
  type GossipErrorOptions,
} from "./base/core/errors.js";
export type { HistogramFigures } from "./base/core/histogram.js";
export type { QueueFill } from "./base/core/limits.js";
export { DEFAULT_LIMITS, type Limits } from "./base/core/limits.js";
export type { MetadataValue, PeerInfo, PeerMetadata } from "./base/core/members/record.js";
export { REJECTION_REASONS, type RejectionReason } from "./base/core/rejection.js";
export type { SharedResource } from "./base/core/throttling/caller-accounts.js";
export type { Logger } from "./base/logger.js";
export type { WaitOptions } from "./base/time/waits.js";
export type { TracedCall } from "./base/traces.js";
export type { MessageHeaders } from "./base/values/headers.js";
export { type Codec, json } from "./base/values/payload-encoding.js";
export type {
  SchemaInput,
  SchemaIssue,
  SchemaOutput,
  SchemaResult,
  StandardSchema,
} from "./base/values/standard-schema.js";
export type { StateStats } from "./base/values/state-stats.js";
export type { KeyFilter } from "./base/values/state-values.js";
export type { StateWatchOptions } from "./base/values/state-watcher.js";
export type { PublishedValue, ReceivedValue, ValueOptions } from "./base/values/value-options.js";
export type { Lease, LeaseRecord, StoredLease } from "./leases/lease.js";
export type { MapEvent, MapOptions, MapWriteOptions, SharedMap } from "./maps/shared-map.js";
export type {
  ExchangeOutcome,
  ExchangeOutcomes,
} from "./membership/core/detection/pending-probes.js";
export type { LinkDetail } from "./membership/core/links/link-details.js";
export type {
  Availability,
  CallOutcome,
  CallReports,
  MemberHealth,
  MemberPhase,
  OwnsKeys,
} from "./membership/core/table/availability.js";
export type {
  DeclaredFailed,
  HistoryStep,
  IndirectProbeAnswered,
  LinkBroken,
  OutOfReach,
  ProbeMissed,
  ProbeResult,
  RecordChanged,
  Refuted,
  Suspected,
  SuspicionCleared,
  TimedStep,
  UpdateRejected,
  WatcherAsked,
} from "./membership/core/table/history.js";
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
} from "./membership/core/table/member.js";
export type { FrameCounts, FrameKind } from "./membership/driver/frame-counters.js";
export type { LinkCandidate } from "./membership/driver/link-admission.js";
export type { AskedMember, MemberFilter } from "./membership/member-filter.js";
export type { MemberMap } from "./membership/member-map.js";
export type { JoinStage } from "./mesh/core/join.js";
export { type DnsSrvOptions, dnsSrv } from "./peer/discovery/dns-srv.js";
export { type KubernetesPodsOptions, kubernetesPods } from "./peer/discovery/kubernetes-pods.js";
export type { SeedSource, SourceState } from "./peer/discovery/seed-source.js";
export type { ExplainedStep } from "./peer/engine/explained-step.js";
export type { PeerStats, QueueName, StateFigures } from "./peer/engine/stats.js";
export type { EventsDropped, PeerEvent, TimedEvent } from "./peer/members/event-queue.js";
export type { AskLinksOptions } from "./peer/members/link-inquiry-waiters.js";
export type { MemberChange, MovesOptions, WatchOptions } from "./peer/members/list-watchers.js";
export type { SeedAttempt, SeedEnd } from "./peer/members/seeds.js";
export type { PeerHealth } from "./peer/network/peer-health.js";
export type { InfoChange } from "./peer/options/info-validation.js";
export type { FailureDetection, PeerOptions, ReadyMode } from "./peer/options/options.js";
export type { Profile } from "./peer/options/profiles.js";
export { Peer } from "./peer/peer.js";
export type { PeerView } from "./peer/peer-view.js";
export type { CordonOptions } from "./peer/readiness.js";
export type { TlsFigures } from "./peer/security/handshake-log.js";
export type { SharedKeys } from "./peer/security/shared-keys.js";
export type { TlsOptions, TlsSource } from "./peer/security/tls-files.js";
export { optionsFromEnv } from "./peer/settings/options-from-env.js";
export { sharedPeer } from "./peer/shared-peer.js";
export type { Presence, PresenceEntry, PresenceEvent } from "./presence/presence.js";
export type { AnyRequestOptions } from "./requests/any-request.js";
export type {
  HandlerOptions,
  HandlerRemoval,
  RequestContext,
  RequestHandler,
} from "./requests/handlers.js";
export {
  type AnswerOf,
  defineRequest,
  type RequestArguments,
  type RequestDefinition,
  type RequestFormat,
  type ResultOf,
  type TaskOf,
} from "./requests/request-definition.js";
export type { AskOptions, QuestionReply, RequestOptions } from "./requests/requests.js";
export type { SeenOptions } from "./requests/update-acks.js";
export type { HealthCheckOptions } from "./routing/application-check.js";
export type { OwnerRequestOptions } from "./routing/owner-request.js";
export type {
  KeyMove,
  OwnerOptions,
  OwnershipFigures,
  OwnersOptions,
} from "./routing/ownership.js";
export type { CloseReason } from "./shards/core/shard-slot.js";
export type { CloseContext, OpenContext } from "./shards/open-shards.js";
export type { HoldingOptions } from "./shards/shard-groups.js";
export type { ShardHolder, ShardMove, ShardStats } from "./shards/shard-stats.js";
export type {
  ClosedState,
  ShardHandler,
  ShardRequestContext,
  ShardRequestOptions,
  Shards,
  ShardsOptions,
} from "./shards/shards.js";
export type {
  Singleton,
  SingletonContext,
  SingletonFunction,
  SingletonOptions,
} from "./shards/singleton.js";
export type { Store } from "./store/store.js";
export type { StoreShare } from "./store/store-share.js";
export type { StoreStats } from "./store/store-stats.js";
export type {
  GetOrSetOptions,
  LifetimeOptions,
  StoreEntry,
  StoreOptions,
  StoreSetOptions,
} from "./store/store-types.js";
export type { Retention } from "./topics/core/model/topic-frames.js";
export type { GapReason } from "./topics/core/subscribing/subscriber-queue.js";
export type { PatternOptions } from "./topics/peer-topics.js";
export type {
  Confirmation,
  ReceivedMessage,
  Subscription,
  TopicEvent,
  TopicGap,
  UnreadableMessage,
} from "./topics/subscription.js";
export type {
  PublishOptions,
  SendOptions,
  SubscriptionOptions,
  Topic,
  TopicOptions,
} from "./topics/topic.js";
export type {
  RetainedMessage,
  TopicDetail,
  TopicPublisher,
  TopicStats,
} from "./topics/topic-stats.js";
export type { Lookup } from "./transport/dns/custom-lookup.js";
export type { KubernetesOptions } from "./transport/kubernetes-client.js";
export { TLS_REFUSAL_CAUSES, type TlsRefusalCause } from "./transport/tls/tls-refusal.js";
