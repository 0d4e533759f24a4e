import type { Test } from 'tap';

/**
 * Skips the tests of limits. The container of .ci/test-namespaces has read-only cgroups on purpose, as
 * the nodes of docker compose do. There the runtime must name that as its `reason`.
 */
export function skipCgroupTests(t: Test, reason: string): void {
  if (process.env.KUBELAB_READ_ONLY_CGROUPS === '1')
    t.match(reason, 'EROFS', 'the runtime says why it sets no limits');
  else t.pass(t.name, { skip: `needs control groups: ${reason}` });
}
