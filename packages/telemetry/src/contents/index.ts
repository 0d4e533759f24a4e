export {
  type ApiRequestHead,
  apiRequestContent,
  apiResponseContent,
  parseRequestHead,
  watchContent,
} from './api-contents.js';
export {
  type CapturedRecord,
  type ListedMessage,
  MessageArchive,
  type MessageWithBody,
  type OpenedMessage,
} from './archive.js';
export { formatBodyLines } from './body-lines.js';
export { ContentBudget } from './budget.js';
export { latestMessages } from './latest-messages.js';
export {
  isApiWrite,
  isElectionMessage,
  isHeartbeat,
  isObserver,
  isObserverMessage,
  isRoutineMessage,
  isStoreWrite,
  retentionRankOf,
} from './message-ranks.js';
export { describeChanges } from './object-changes.js';
export {
  type Attempts,
  isDisruption,
  isFailure,
  isRejection,
  RetryTracker,
  requestOf,
  retryWindowMs,
  shortTraceId,
} from './outcomes.js';
export { RoutineContext } from './routine-context.js';
export { decodeForDisplay } from './values.js';
