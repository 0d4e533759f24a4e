import type { Test } from 'tap';
import type { Kubectl } from './kubectl.js';
import { until } from './run.js';

/** Checks that `trace --bodies` shows how kubectl creates a Secret, without its value. */
export async function checkSecretIsRedacted(
  t: Test,
  kubelab: (...args: string[]) => Promise<string>,
  kubectl: Kubectl,
): Promise<void> {
  const requestKind = 'POST /api/v1/namespaces/default/secrets';
  const pendingTrace = kubelab(
    'trace',
    '--bodies',
    '--from=client',
    '--kind',
    requestKind,
    '--limit=1',
    '-o',
    'json',
  );
  let hasTraceExited = false;
  void Promise.allSettled([pendingTrace]).then(() => {
    hasTraceExited = true;
  });
  // `kubelab trace` needs a moment to start capturing, so the Secret is created repeatedly until the command
  // exits.
  const createSecretAndCheckTrace = async () => {
    await kubectl('create', 'secret', 'generic', 'opened', '--from-literal=pin=planted');
    await kubectl('delete', 'secret', 'opened');
    return hasTraceExited;
  };
  await until('the request is traced', createSecretAndCheckTrace, { timeoutMs: 60_000, everyMs: 1_000 });
  const output = await pendingTrace;
  const body = { data: { pin: '(hidden)' } };
  // The outer `body` is the traced request, and `answer` is its response. Each contains the Secret as its
  // HTTP body.
  t.has(JSON.parse(output), {
    body: { body },
    answer: { body: { code: 201, body } },
    writes: [{ object: 'Secret default/opened' }],
  });
  t.notMatch(output, new RegExp(`planted|${btoa('planted')}`));
}
