import type { Change } from '@kubelab/supervisor/control';
import {
  type ChangeState,
  checkAddition,
  followChange,
  parseChangeState,
  type Session,
  withChangeSession,
} from '../../features/reconfigure/session.js';
import type { CommandHost } from '../../host/command-host.js';

const pastTense = { add: 'added', remove: 'removed', replace: 'replaced' } as const;

/**
 * Implements `kubelab add`, `remove` and `replace`: sends the topology change to the supervisor and prints
 * its progress. `commandArgs` are the command's own arguments. Returns the exit code.
 */
export function changeCluster(
  host: CommandHost,
  dataDirectory: string,
  change: Change,
  { wait, commandArgs }: { readonly wait: boolean; readonly commandArgs: readonly string[] },
): Promise<number> {
  return withChangeSession(host, dataDirectory, commandArgs, async (session) => {
    const { knownCluster, client, docker } = session;
    if (change.action === 'add') await checkAddition(knownCluster, change);
    const requestChange = () => client.reconfigure(change);
    const names = await (docker?.requestChange(requestChange) ?? requestChange());
    // The stage 'follow' waits for the change, 'followed' has already waited, and 'leave' returns without
    // waiting.
    const state: ChangeState = { action: change.action, names, stage: wait ? 'follow' : 'leave' };
    // With Compose, the wrapper script may have to run Docker first. It then resumes the change with `kubelab
    // finish`.
    if (!(await docker?.startJoining(encodeChangeState(state)))) await completeChange(session, state);
  });
}

/**
 * Implements `kubelab finish`: completes topology changes whose original command exited before they were
 * done. Returns the exit code.
 */
export function finishChanges(host: CommandHost, dataDirectory: string): Promise<number> {
  return withChangeSession(host, dataDirectory, ['finish'], async (session) => {
    const { knownCluster, docker } = session;
    const resumedState = parseChangeState(host.env.KUBELAB_RESUME);
    if (docker !== undefined && resumedState !== undefined) {
      await docker.markStepsDone();
      return completeChange(session, resumedState);
    }
    // `own` holds the settings of individual instances. An instance has a `phase` while its change is
    // unfinished.
    const names = Object.entries(knownCluster.cluster.own ?? {}).flatMap(([name, { phase }]) =>
      phase ? [name] : [],
    );
    const state: ChangeState = { action: 'finish', names, stage: 'follow' };
    if (!(await docker?.resumeInterrupted(encodeChangeState(state)))) await completeChange(session, state);
  });
}

async function completeChange(session: Session, state: ChangeState): Promise<void> {
  // With Compose, `removeDeparted` returns true if the wrapper script must first remove the containers of
  // departed instances.
  const { action, names, stage } = state;
  if (stage === 'follow') for (const name of names) await followChange({ ...session, action }, name);
  if (
    await session.docker?.removeDeparted(
      encodeChangeState({ ...state, stage: stage === 'leave' ? stage : 'followed' }),
    )
  )
    return;
  const { print } = session.host.terminal;
  if (action === 'finish') print('all changes are complete');
  else print(`${names.join(', ')} ${stage === 'leave' ? 'will be ' : ''}${pastTense[action]}`);
}

/**
 * With Docker Compose, this command exits so that the wrapper script can run Docker. The encoded state is
 * passed back in KUBELAB_RESUME.
 */
const encodeChangeState = ({ action, stage, names }: ChangeState) => [action, stage, ...names].join('.');
