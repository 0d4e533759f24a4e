import t from 'tap';
import { upgradeError } from '../src/errors.js';
import { resolvePods } from '../src/pods.js';
import type { Session } from '../src/session.js';

t.test("a refused exec keeps the kubelet's reason or the apiserver's Status", async (t) => {
  const messageOf = (body: string) => upgradeError(404, Buffer.from(body)).message;
  t.match(
    messageOf('container not found ("c")\n'),
    /unable to upgrade connection: container not found \("c"\)$/,
  );
  t.equal(messageOf('{"status":"Failure","code":404,"message":"no such pod"}'), 'no such pod');
});

t.test('a reference without pods names a next step', async (t) => {
  const resolve = (spec: object) => {
    const session: object = {
      pathOf: () => '',
      requestObject: async () => ({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }),
      client: { for: () => ({ list: async () => ({ items: [] }) }) },
    };
    return resolvePods(session as Session, 'service/web', 'shop');
  };
  await t.rejects(
    resolve({ selector: { app: 'web' } }),
    /has no pods; 'kubectl describe service\/web -n shop'/,
  );
  await t.rejects(resolve({}), /has no pod selector; .* 'kubectl get pods -n shop'/);
});
