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
export { DEFAULT_LIMITS, type Limits } from "./core/base/limits.js";
export type { MetadataValue, PeerInfo, PeerMetadata } from "./core/base/record.js";
export { REJECTION_REASONS, type RejectionReason } from "./core/base/rejection.js";
export type { ExchangeOutcome, ExchangeOutcomes } from "./core/detection/probes.js";
export type { LinkDetail } from "./core/links/link-details.js";
export type {
  Availability,
  CallOutcome,
  CallReports,
  MemberHealth,
  MemberPhase,
} from "./core/membership/availability.js";
export type {
  DeclaredFailed,
  EvidenceHeard,
  HistoryStep,
  LinkBroken,
  NewsRejected,
  OutOfReach,
  ProbeMissed,
  RecordChanged,
  Refuted,
  Suspected,
  SuspicionCleared,
  TimedStep,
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
export type { Finding } from "./core/replication/frames.js";
export type { LinkCandidate } from "./peer/admission.js";
export type { AsyncItems } from "./peer/async-items.js";
export type { EventsDropped, PeerEvent, TimedEvent } from "./peer/event-queue.js";
export type { ExplainedStep } from "./peer/explained-step.js";
export type { PeerHealth } from "./peer/health.js";
export type { HealthCheckOptions } from "./peer/health-check.js";
export type { InfoChange } from "./peer/info.js";
export type { AskLinksOptions } from "./peer/link-askers.js";
export type { MemberChange, MovesOptions, WatchOptions } from "./peer/list-watchers.js";
export type { Logger } from "./peer/logger.js";
export type { AskedMember, MemberFilter } from "./peer/member-filter.js";
export type { MemberMap } from "./peer/member-list.js";
export type { FailureDetection, PeerOptions, Profile } from "./peer/options.js";
export type { Lookup } from "./peer/own-lookup.js";
export type { OwnerRequestOptions } from "./peer/owner-request.js";
export type { KeyMove, OwnersOptions } from "./peer/ownership.js";
export { Peer } from "./peer/peer.js";
export type { TlsFigures } from "./peer/peer-tls.js";
export type { CordonOptions, ReadyMode } from "./peer/readiness.js";
export type {
  AnswerOf,
  AskOptions,
  HandlerOptions,
  HandlerRemoval,
  QuestionReply,
  RequestContext,
  RequestHandler,
  RequestOptions,
  ResultOf,
  TaskOf,
} from "./peer/requests.js";
export type { SeedAttempt, SeedEnd } from "./peer/seeds.js";
export type { SeenOptions } from "./peer/sightings.js";
export type {
  SchemaInput,
  SchemaIssue,
  SchemaOutput,
  SchemaResult,
  StandardSchema,
} from "./peer/standard-schema.js";
export type { OwnershipFigures, PeerStats, QueueFill, QueueName } from "./peer/stats.js";
export type {
  ReceivedMessage,
  Subscription,
  TopicEvent,
  TopicGap,
  UnreadableMessage,
} from "./peer/subscription.js";
export type { TlsOptions, TlsSource } from "./peer/tls-files.js";
export type {
  PublishedValue,
  ReceivedValue,
  SubscriptionOptions,
  Topic,
  TopicOptions,
} from "./peer/topic.js";
export type {
  RetainedMessage,
  TopicDetail,
  TopicPublisher,
  TopicStats,
} from "./peer/topic-stats.js";
export type { FrameCounts, FrameKind } from "./peer/traffic.js";
export type { WaitOptions } from "./peer/waits.js";
export { TLS_REFUSAL_CAUSES, type TlsRefusalCause } from "./transport/tls-refusal.js";
