import t from 'tap';
import { applyIntent, decodeIntent, type KubeObject, deploymentKind as kind } from '../../src/index.js';

/**
 * Runs a server-side apply of a Deployment with this spec, and returns the merged object. The "intent" is the
 * applied configuration.
 */
function apply(manager: string, liveObject: KubeObject | undefined, spec: object): KubeObject {
  const sent = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'a' }, spec };
  const context = { kind, manager, sent, subresource: '', nowMs: 0, force: false };
  return applyIntent(context, liveObject, decodeIntent(kind, sent).object);
}

const liveDeployment = apply('a', undefined, { replicas: 2, strategy: { type: 'Recreate' } });

t.test('applying null counts as a change of a scalar, but keeps the fields of a struct', async (t) => {
  t.throws(() => apply('b', liveDeployment, { replicas: null }), /conflict with "a": .spec.replicas/);
  t.strictSame(apply('b', liveDeployment, { strategy: null }).spec, liveDeployment.spec);
  const withUnownedField = { ...liveDeployment, spec: { paused: true } };
  t.strictSame(apply('b', withUnownedField, { paused: null }).spec, {});
});

t.test('the error for a value of the wrong type has its path', async (t) => {
  t.throws(
    () => apply('a', liveDeployment, { replicas: '2' }),
    /typed patch object .*: .spec.replicas: expected numeric/,
  );
});
