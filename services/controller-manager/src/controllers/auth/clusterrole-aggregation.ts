import { aggregatedRules, type ClusterRole, clusterRoleKind, deepEqual } from '@kubelab/api';
import { ignoringNotFound } from '@kubelab/client';
import type { Controller } from '../../controller.js';

const fieldManager = 'clusterrole-aggregation-controller';

/**
 * Fills ClusterRoles that have an aggregationRule (`admin`, `edit`, `view`, and user-defined roles) with the
 * rules of all roles that match their selectors.
 */
export const clusterRoleAggregationController: Controller = {
  name: 'clusterrole-aggregation',
  workers: 1,
  start: (context, queue) => {
    const roles = context.informer<ClusterRole>(clusterRoleKind);
    // Any role may match a selector, so all aggregated roles are checked. There are only a few.
    const enqueueAggregated = (_role: ClusterRole) => {
      for (const role of roles.list()) if (role.aggregationRule !== undefined) queue.add(role.metadata.name);
    };
    roles.addHandlers({ changed: enqueueAggregated, deleted: enqueueAggregated });
    return async (name, callContext) => {
      const role = roles.get(name);
      const rules = role === undefined ? undefined : aggregatedRules(role, roles.list());
      if (role === undefined || rules === undefined || deepEqual(role.rules ?? [], rules)) return undefined;
      const {
        apiVersion,
        kind,
        metadata: { managedFields = [] },
      } = role;
      // An apply without `rules` removes them only if this field manager owns them. Otherwise send an empty
      // list.
      const omitsRules = rules.length === 0 && managedFields.some(({ manager }) => manager === fieldManager);
      const applyPatch = { apiVersion, kind, metadata: { name }, ...(omitsRules ? {} : { rules }) };
      const options = { fieldManager, force: true, ...callContext };
      await ignoringNotFound(context.client.for(clusterRoleKind).patch(role, 'apply', applyPatch, options));
      return undefined;
    };
  },
};
