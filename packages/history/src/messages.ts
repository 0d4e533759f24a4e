import type { MessageRecord } from '@kubelab/telemetry';

/**
 * The response to `history.messages { from?, to?, kind? }`: the messages between components that the history
 * service has stored. These are election messages, and the last messages before a connection was lost. The
 * filters are those of `kubelab trace`. Only operators may call it.
 */
export interface StoredMessages {
  /** A message appears twice if both its sender and its receiver saved it. */
  readonly records: readonly MessageRecord[];
  /** True if older messages also match, and were left out to limit the size. */
  readonly isTruncated: boolean;
}
