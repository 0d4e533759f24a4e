import { type RandomChoice, repeat } from '../../random/pick.js';
import type { AccessCase, CaseGenerator } from '../contract.js';
import { impersonation, tokenRequest, tokenUse } from './authentication.js';
import { aggregatedRoleWrite, bindingWrite, roleWrite } from './escalation.js';
import { restrictedWrite } from './node-restriction.js';
import { accessReview, nodeGraphRequest, nodeRequest, pathRequest, userRequest } from './requests.js';

const areas: readonly (readonly [name: string, generate: CaseGenerator, casesPerSeed: number])[] = [
  ['resources', userRequest, 80],
  ['paths', pathRequest, 15],
  ['reviews', accessReview, 50],
  ['roles', roleWrite, 30],
  ['aggregation', aggregatedRoleWrite, 20],
  ['bindings', bindingWrite, 30],
  ['impersonation', impersonation, 40],
  ['node-authorizer', nodeRequest, 65],
  ['node-graph', nodeGraphRequest, 25],
  ['node-restriction', restrictedWrite, 75],
  ['token-requests', tokenRequest, 30],
  ['tokens', tokenUse, 40],
];

/** Returns the cases of a seed by area. */
export function generateCases(pick: RandomChoice): Map<string, AccessCase[]> {
  return new Map(areas.map(([name, generate, count]) => [name, repeat(count, () => generate(pick))]));
}
