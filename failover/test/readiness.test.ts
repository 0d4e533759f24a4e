import type { Pod } from '@kubelab/api';
import t from 'tap';
import { describePodState } from '../src/readiness.js';

const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'app', envFrom: [{ secretRef: { name: 'db' } }] }] },
} satisfies Pod;

function describeWaiting(waiting: { reason: string; message: string }): string {
  const container = {
    name: 'app',
    image: '',
    imageID: '',
    ready: false,
    restartCount: 0,
    state: { waiting },
  };
  return describePodState({ ...pod, status: { containerStatuses: [container] } });
}

t.test("the kubelet's own messages are kept for a pod that uses Secrets", async (t) => {
  for (const [reason, message] of Object.entries({
    CrashLoopBackOff: 'back-off 10s restarting failed container=app pod=web_shop(1)',
    CreateContainerConfigError: 'secret "db" not found',
    ImagePullBackOff: 'Back-off pulling image "web:1"',
  }))
    t.equal(describeWaiting({ reason, message }), `${reason}: ${message}`);
});

t.test('messages that may quote a Secret are hidden', async (t) => {
  for (const reason of [
    'RunContainerError',
    'CreateContainerError',
    'CreateContainerConfigError',
    'PostStartHookError',
  ])
    t.equal(describeWaiting({ reason, message: 'invalid "hunter2"' }), `${reason}: (not kept)`);
});
