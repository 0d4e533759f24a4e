import type { MemberId } from '@kubelab/store';
import type { Configuration } from '../contract.js';
import { isVoter, membersOf } from './configuration.js';
import type { Core } from './core.js';

export function votersExcept(configuration: Configuration, excludedId: MemberId): MemberId[] {
  return membersOf(configuration).filter((member) => member !== excludedId && isVoter(configuration, member));
}

/**
 * Requests votes from the other voters; replies.ts builds their replies. A pre-vote carries the next term.
 */
export function requestVotes(core: Core, type: 'preVote' | 'requestVote', transfer: boolean): void {
  const { lastIndex, lastTerm } = core.log;
  for (const member of votersExcept(core.configuration, core.id)) {
    if (type === 'preVote') core.send(member, { type, lastIndex, lastTerm, term: core.term + 1 });
    else core.send(member, { type, lastIndex, lastTerm, transfer });
  }
}
