import { instanceNamed } from '@kubelab/topology';
import { clientName } from './layout.js';
import { roleText } from './raft-history.js';

/** The state of a component, live or recorded. */
export interface ComponentReport {
  readonly name: string;
  readonly state: string;
  readonly role: string;
  readonly program?: string;
  readonly ready: boolean;
  readonly restarts: number;
}

/** The latest Raft status of an etcd member, which is more recent than the member's `ComponentReport`. */
export interface MemberMoment {
  readonly name: string;
  readonly status: { readonly role: string; readonly term: number; readonly leader: string } | undefined;
}

/** The text and the style of a component's card in the topology diagram. */
export interface Card {
  readonly title: string;
  /** The status line below the title. */
  readonly words: string;
  readonly look: 'client' | 'running' | 'learner' | 'starting' | 'unready' | 'silent' | 'down';
  /** The component is the etcd leader, or the active instance of its kind. */
  readonly leads: boolean;
  readonly restarts: number;
}

type CardStatus = Pick<Card, 'words' | 'look'> & { readonly leads?: boolean };

/**
 * The card status for each state in which a component does not respond, as reported by the dashboard or the
 * supervisor.
 */
const unavailableStates: Readonly<Record<string, CardStatus>> = {
  silent: { look: 'silent', words: 'no response' },
  unresponsive: { look: 'silent', words: 'no response' },
  paused: { look: 'silent', words: 'paused' },
  down: { look: 'down', words: 'down' },
  stopped: { look: 'down', words: 'stopped' },
  exited: { look: 'down', words: 'exited' },
  crashed: { look: 'down', words: 'crashed' },
};

/** `state` is undefined for the clients, and in a recording before a component's first status. */
export function cardOf(
  name: string,
  state: ComponentReport | undefined,
  members: readonly MemberMoment[],
): Card {
  if (name === clientName)
    return { title: 'clients', words: 'kubectl and others', look: 'client', leads: false, restarts: 0 };
  const { words, look, leads = false } = cardStatusOf(name, state, members);
  // A kubelet is named after its node. The box around the card already shows that name.
  const title = instanceNamed(name)?.description.kind === 'kubelet' ? 'kubelet' : name;
  return { title, words, look, leads, restarts: state?.restarts ?? 0 };
}

function cardStatusOf(
  name: string,
  state: ComponentReport | undefined,
  members: readonly MemberMoment[],
): CardStatus {
  if (state === undefined) return { look: 'starting', words: 'no status yet' };
  const absence = unavailableStates[state.state];
  if (absence !== undefined) return absence;
  // A component has a role once it has started.
  if (state.role === '' && !state.ready) return { look: 'starting', words: 'starting' };
  const description = instanceNamed(name)?.description;
  if (description?.page.zone === 'store') return memberCardStatus(state, members);
  if (!state.ready) return { look: 'unready', words: 'not ready' };
  const task = description?.page.task ?? state.role;
  if (description?.elected !== true) return { look: 'running', words: task };
  const leads = state.role === 'active';
  if (state.program !== undefined)
    return { look: 'running', words: `${state.role} · ${state.program}`, leads };
  return { look: 'running', words: leads ? `active · ${task}` : state.role, leads };
}

function memberCardStatus(state: ComponentReport, members: readonly MemberMoment[]): CardStatus {
  const memberStatus = members.find(({ name }) => name === state.name)?.status;
  const role = memberStatus?.role ?? state.role;
  const otherLeads = members.some(
    ({ name, status }) =>
      name !== state.name && status?.role === 'leader' && status.term >= (memberStatus?.term ?? 0),
  );
  // A deposed leader may not have learned of the newer term yet.
  if (role === 'leader' && otherLeads) return { look: 'unready', words: 'replaced' };
  if (role === 'learner') return { look: 'learner', words: 'learner · no vote' };
  if (role === 'leader' || (memberStatus === undefined ? state.ready : memberStatus.leader !== '')) {
    const words = memberStatus === undefined ? role : `${role} · term ${memberStatus.term}`;
    return { look: 'running', words, leads: role === 'leader' };
  }
  if (role === 'follower') return { look: 'unready', words: 'no leader' };
  return { look: 'unready', words: otherLeads ? 'cut off' : roleText(role) };
}
