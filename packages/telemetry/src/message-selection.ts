// Matches the messages between components against a user's filters.

/** Reports whether a message's kind, such as `AppendEntries`, contains the filter, ignoring case. */
export function matchesKind(kind: string, filter: string): boolean {
  return kind.toLowerCase().includes(filter.toLowerCase());
}

/**
 * Reports whether a component matches the filter, which is an instance name (`etcd-raft-0`) or a component
 * type (`etcd-raft`). Without a filter, every component matches.
 */
export function matchesComponent(name: string, filter: string | undefined): boolean {
  return filter === undefined || name === filter || name.replace(/-\d+$/, '') === filter;
}
