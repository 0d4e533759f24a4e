/**
 * The dashboard sorts the messages between components into these groups. Each group has a colour, which
 * styles/tokens.css defines (`--kind-NAME`).
 */
export const messageGroups = ['raft', 'store', 'request', 'watch', 'node', 'other'] as const;
export type MessageGroup = (typeof messageGroups)[number];

export const groupTitles: Readonly<Record<MessageGroup, string>> = {
  raft: 'Raft',
  store: 'etcd',
  request: 'API requests',
  watch: 'Watch events',
  node: 'Kubelet',
  other: 'Other',
};

const groupPatterns: readonly (readonly [RegExp, MessageGroup])[] = [
  [
    /^(AppendEntries|Heartbeat|Commit|(Pre)?Vote|Request(Pre)?Vote|TimeoutNow|InstallSnapshot|ReadIndex|raft\.|peer\.)/,
    'raft',
  ],
  [/^store\.watch|^watch /, 'watch'],
  [/^(store|lease)\./, 'store'],
  [/^(GET|POST|PUT|PATCH|DELETE|HEAD)\b|^api\./, 'request'],
  [/^kubelet\./, 'node'],
];

export function messageGroupOf(kind: string): MessageGroup {
  return groupPatterns.find(([pattern]) => pattern.test(kind))?.[1] ?? 'other';
}
