import type { MessageRecord } from '../contract.js';
import { subjectOf } from './message-ranks.js';

/**
 * The explanations shown to a user who inspects a message between components. Each pattern is tested against
 * the message's kind and subject, such as `POST /api/v1/pods`, and the first match applies. `^P` stands for
 * POST, PUT and PATCH.
 */
const purposes: readonly (readonly [RegExp, string])[] = [
  [
    /^PreVote/,
    'A member that misses the leader asks whether it could win an election, before it disturbs anybody.',
  ],
  [/^RequestVote/, 'A candidate asks for a vote; a majority of votes makes it the leader of this term.'],
  [
    /^AppendEntries/,
    'The leader copies entries of its log to a follower; a write is safe once a majority has stored it.',
  ],
  [
    /^Heartbeat/,
    'The leader shows that it is alive, which prevents an election; a follower answers each round once.',
  ],
  [/^Commit/, 'The leader tells a follower up to which entry the log is committed and can be applied.'],
  [
    /^ReadIndex/,
    'A follower asks the leader how far the log is committed, so that it answers a read with current data.',
  ],
  [/^TimeoutNow/, 'The leader hands over: it asks a follower to start an election at once.'],
  [/^InstallSnapshot/, 'The leader sends its whole state to a follower that is too far behind for the log.'],
  [/^peer\./, 'A member passes on a request that only the leader can carry out.'],
  [
    /^store\.txn/,
    'A transaction writes to the store only if its conditions hold, so that no other write is overwritten.',
  ],
  [
    /^store\.range/,
    'This reads keys from the store, or only its revision, to check that a cache is current.',
  ],
  [/^store\.watch/, 'The store reports each write in order, which keeps the cache of an apiserver current.'],
  [/^store\.lease/, 'Keys with a lease of the store vanish unless the lease is renewed in time.'],
  [/^store\.compact/, 'The store may forget the values that were replaced before this revision.'],
  [/^(store|\w+pb)\./, 'A client reads or changes the store, or asks about its members.'],
  [
    /^watch \S+ BOOKMARK/,
    'The apiserver tells a watcher the latest revision, from which it can resume after a break.',
  ],
  [/^watch /, 'The apiserver tells a watcher about a change, so that it can react without polling.'],
  [
    /^(kubelet\.|api\.command)|\/pods\/[^/]+\/(log|exec|attach|portforward)$/,
    'The apiserver reaches the logs, commands, ports and usage of pods through their kubelet.',
  ],
  [
    /^(GET watch|api\.stream)/,
    'A client subscribes to the changes of some objects; they follow as watch events.',
  ],
  [
    /^POST .*\/bindings?$/,
    'The scheduler binds a pod to the node that it has chosen; the kubelet there then starts it.',
  ],
  [/^POST .*\/eviction$/, 'A client asks to delete a pod, if its PodDisruptionBudget allows that.'],
  [/^POST .*\/token$/, 'A client asks for a short-lived token of a ServiceAccount, usually for a pod.'],
  [
    /^POST .*reviews$/,
    'A client asks the apiserver to check an identity or a permission; nothing is stored.',
  ],
  [
    /^P.*\/kube-node-lease\/leases/,
    'A kubelet renews its Lease; without this heartbeat its node becomes NotReady.',
  ],
  [
    /^[A-Z]+ .*\/leases\//,
    'The active instance keeps renewing a Lease, and a standby takes over when that stops.',
  ],
  [/^P.*\/events(\/|$)/, 'A component records an Event, which kubectl describe shows to people.'],
  [/^P.*\/status$/, 'A component reports the state that it observes, beside the desired state in the spec.'],
  [/^P.*\/scale$/, 'A client sets the desired number of replicas; a controller then adds or removes pods.'],
  [
    /^P.*\/endpoint(slice)?s(\/|$)/,
    'A controller publishes the pods behind a Service, to which kube-proxy sends connections.',
  ],
  [/^GET .*\/(healthz|livez|readyz)/, 'A client checks whether this apiserver can serve requests.'],
  [/^health\./, 'An apiserver has lost etcd, so its clients move to one that passes this health check.'],
  [/^(GET|HEAD) /, 'A client reads from the API.'],
  [/^POST /, 'A client creates an object; the apiserver checks it, fills in defaults and stores it.'],
  [/^PUT /, 'A client replaces an object; this fails if its resourceVersion is out of date.'],
  [/^PATCH /, 'A client changes some fields of an object, and leaves the others as they are.'],
  [/^DELETE /, 'A client deletes an object; a grace period or finalizers can delay its removal.'],
  [/^dns /, 'A pod asks for the address behind a name, such as that of a Service.'],
  [/^[a-z]+\./, 'kubelab observes or controls a component; Kubernetes has no such message.'],
];

/** Returns one sentence that explains what this kind of message is for. */
export function purposeOf(record: MessageRecord): string {
  const kindAndSubject = `${record.kind} ${subjectOf(record)}`;
  // A record with a `hop` describes a proxied application connection, which gets the default text.
  const matchingPurpose =
    record.hop === undefined ? purposes.find(([pattern]) => pattern.test(kindAndSubject)) : undefined;
  return matchingPurpose?.[1] ?? 'A proxy passes on the traffic of a client, or updates its rules for that.';
}
