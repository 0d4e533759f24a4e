/** Abbreviates an etcd member's name for the narrow labels of the Raft view. */
export function shortName(name: string): string {
  return name.replace('etcd-raft-', 'raft-');
}
