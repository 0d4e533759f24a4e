import type { RandomChoice } from '../random/pick.js';

export const issuer = 'https://kubernetes.default.svc.cluster.local';

/**
 * The users of the static token file, each with its user name and groups. There are two more credentials:
 * `legacy` is the token in a Secret of the service account a/a, and `signed` has the claims of the case.
 */
export const identities = {
  admin: ['admin', 'system:masters'],
  ann: ['ann', 'devs'],
  bob: ['bob', 'devs', 'ops'],
  editor: ['editor', 'editors'],
  deputy: ['deputy', 'editors', 'ops'],
  scheduler: ['system:kube-scheduler'],
  monitor: ['monitor', 'system:monitoring'],
  nodeA: ['system:node:a', 'system:nodes'],
  nodeB: ['system:node:b', 'system:nodes'],
  // RBAC allows this node everything, so only NodeRestriction limits it.
  strongNode: ['system:node:a', 'system:nodes', 'strong'],
  newNode: ['system:node:new', 'system:nodes'],
  namelessNode: ['system:node:', 'system:nodes'],
  nodeGroupOnly: ['carl', 'system:nodes', 'strong'],
  nodeNameOnly: ['system:node:a', 'ops'],
} as const;

export type Identity = keyof typeof identities;

export const pickUser = (pick: RandomChoice): Identity =>
  pick<Identity>('ann', 'bob', 'bob', 'deputy', pick('editor', 'scheduler', 'monitor', 'nodeA'));

export const pickNode = (pick: RandomChoice): Identity =>
  pick<Identity>(
    'nodeA',
    'nodeA',
    'nodeA',
    'nodeB',
    'nodeB',
    pick('newNode', 'nodeGroupOnly', 'nodeNameOnly'),
  );
