// Tests how `kubelab why` reports who bound a pod to its node.

import type { Event, ManagedFieldsEntry, Pod } from '@kubelab/api';
import type { Change } from '@kubelab/history/changes';
import t from 'tap';
import { describeBinding } from '../src/features/why/pod-binding.js';

const makePod = (...managedFields: ManagedFieldsEntry[]): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'lab', uid: 'new', managedFields },
  spec: { nodeName: 'node-2', containers: [] },
});
const creatorEntry = { manager: 'kubectl-run', fieldsV1: { 'f:spec': { 'f:containers': {} } } };
const nodeNameField = { 'f:spec': { 'f:nodeName': {} } };
const makeBindingChange = (uid: string, user: string): Change => ({
  group: '',
  resource: 'pods',
  namespace: 'lab',
  name: 'web',
  kind: 'Pod',
  uid,
  revision: 7,
  timeMs: Date.UTC(2026, 0, 1),
  type: 'updated',
  user,
  manager: 'my-scheduler',
  verb: 'create',
  subresource: 'binding',
  instance: 'apiserver-0',
});
const makeScheduledEvent = (uid: string, component: string): Event => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name: 'web.1' },
  involvedObject: { uid },
  source: { component },
});

t.test('the history names the user who bound the pod, and ignores an earlier pod of that name', async (t) => {
  const changes = [makeBindingChange('old', 'system:kube-scheduler'), makeBindingChange('new', 'jane')];
  t.equal(
    describeBinding({ pod: makePod(creatorEntry), events: [makeScheduledEvent('new', 'somebody')], changes }),
    'pod lab/web was bound to node-2 by the user jane (client my-scheduler) at 2026-01-01T00:00:00.000Z',
  );
});

t.test('without the history, the scheduler is identified from managedFields or an Event', async (t) => {
  // A string in place of the list of changes says why the history is unavailable.
  const changes = 'history-0 does not answer';
  const binderEntry = { manager: 'mine', subresource: 'binding', fieldsV1: nodeNameField };
  t.match(
    describeBinding({ pod: makePod(creatorEntry, binderEntry), events: [], changes }),
    'bound to node-2 by mine,',
  );
  const events = [makeScheduledEvent('old', 'default-scheduler'), makeScheduledEvent('new', 'mine')];
  t.match(
    describeBinding({ pod: makePod(creatorEntry), events, changes }),
    'by mine, according to its Event',
  );
});

t.test('a pod counts as assigned by its author only if the author wrote spec.nodeName', async (t) => {
  const authorEntry = { ...creatorEntry, fieldsV1: nodeNameField };
  t.match(
    describeBinding({ pod: makePod(authorEntry), events: [], changes: [] }),
    'was assigned directly to node-2',
  );
  t.equal(
    describeBinding({ pod: makePod(creatorEntry), events: [], changes: 'history-0 does not answer' }),
    'pod lab/web is on node-2, but it is not known who put it there: history-0 does not answer',
  );
});
