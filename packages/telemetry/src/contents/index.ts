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
export {
  isObserver,
  isObserverMessage,
  isRoutineMessage,
  isStoreWrite,
  retentionRankOf,
  subjectOf,
} from './message-ranks.js';
export { describeChanges } from './object-changes.js';
export {
  type Attempts,
  isDisruption,
  isFailure,
  outcomeOf,
  RetryTracker,
  requestOf,
  retryWindowMs,
  shortTraceId,
} from './outcomes.js';
export { decodeForDisplay } from './values.js';
