import type { Test } from 'tap';

/**
 * Skips the resource limit tests when cgroups are unavailable. The CI job .ci/test-namespaces deliberately
 * has read-only cgroups, like Docker Compose nodes. In that job, this function instead asserts that the
 * runtime's `reason` mentions EROFS.
 */
export function skipCgroupTests(t: Test, reason: string): void {
  if (process.env.KUBELAB_READ_ONLY_CGROUPS === '1')
    t.match(reason, 'EROFS', 'the runtime says why it sets no limits');
  else t.pass(t.name, { skip: `needs cgroups: ${reason}` });
}
