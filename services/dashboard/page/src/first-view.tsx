import { useEffect } from 'preact/hooks';
import { usePermission } from './objects/permissions.js';
import { navigate } from './router.js';
import { session } from './session.js';

/**
 * Takes a user who may not see the topology to the workloads: to those of all namespaces if the user may list
 * them, or else to the namespace of the user's ServiceAccount, or to `default`.
 */
export function FirstView() {
  const permission = usePermission({ verbs: ['list'], group: '', resource: 'pods', namespace: '' });
  useEffect(() => {
    if (permission === 'pending') return;
    const [, namespace = 'default'] =
      /^system:serviceaccount:([^:]+):/.exec(session.peek()?.user ?? '') ?? [];
    navigate(permission === 'forbidden' ? `#/workloads?ns=${namespace}` : '#/workloads', { replace: true });
  }, [permission]);
  return <div class="loading" aria-busy="true" />;
}
