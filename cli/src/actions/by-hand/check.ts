import { columns, styled } from '@kubelab/terminal';
import type { ComponentFacts } from '../../features/by-hand/contract.js';
import { requireByHandCluster } from '../../features/by-hand/data-directory.js';
import { firstNodeName } from '../../features/by-hand/layout.js';
import { observeCluster } from '../../features/by-hand/observe.js';
import { findProblems } from '../../features/by-hand/problems.js';
import { findTutorialProgress } from '../../features/by-hand/steps.js';
import type { CommandHost } from '../../host/command-host.js';
import { printHint } from './hint.js';

/**
 * Implements `kubelab by-hand check`. Prints the state of each manually started component, followed by any
 * problems or by the next tutorial step. Returns the exit code.
 */
export async function check(host: CommandHost, directory: string): Promise<number> {
  const { terminal } = host;
  const cluster = await requireByHandCluster(host, directory);
  const facts = await observeCluster(host, cluster);
  // Lists the components that the user has added to the cluster so far, and any others that are running.
  const rows = facts.components.filter(({ isAdded, pid }) => isAdded || pid !== undefined).map(toTableRow);
  if (rows.length > 0 && facts.adminCertDefect === undefined)
    for (const line of columns([['NAME', 'STATE', 'ROLE', 'PID', 'RESTARTED BY'], ...rows]))
      terminal.print(line);
  const problems = findProblems(facts);
  for (const problem of problems)
    printHint(host, cluster, `${styled(terminal, 'red', 'problem:')} ${problem}`);
  if (problems.length > 0) return 1;
  const { nextStep } = findTutorialProgress(facts);
  const nextStepHint =
    nextStep === undefined
      ? ''
      : ` Next is step ${nextStep.number} (${nextStep.title}): '${nextStep.command}'`;
  printHint(host, cluster, `${styled(terminal, 'green', 'All is well.')}${nextStepHint}`);
  return 0;
}

function toTableRow({ name, pid, status, isStaticPod }: ComponentFacts): string[] {
  const runningState = status === undefined ? 'silent' : status.ready ? 'ready' : 'not ready';
  const state = pid === undefined ? 'down' : runningState;
  // Only a static pod is restarted automatically, by the kubelet of the first node.
  return [name, state, status?.role ?? '-', String(pid ?? '-'), isStaticPod ? firstNodeName : 'nobody'];
}
