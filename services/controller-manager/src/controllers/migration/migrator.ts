import type { StorageVersionMigration } from '@kubelab/api';
import { isTrue } from '../../common/conditions.js';
import type { Controller } from '../../controller.js';
import { migrationKind } from '../../kinds.js';
import { migrate } from './migrate.js';

/**
 * Carries out StorageVersionMigrations (KEP-4192). There is only one worker, so that two migrations of a
 * resource never overlap.
 */
export const storageVersionMigrator: Controller = {
  name: 'storage-version-migrator',
  feature: 'StorageVersionMigrator',
  workers: 1,
  start: (context, queue) => {
    const migrations = context.informer<StorageVersionMigration>(migrationKind);
    migrations.addHandlers({
      changed: ({ metadata }, old, trace) => old === undefined && queue.add(metadata.name, trace),
    });
    return async (name, callContext) => {
      const migration = migrations.get(name);
      const isFinished = ['Succeeded', 'Failed'].some((type) => isTrue(migration?.status?.conditions, type));
      return migration === undefined || isFinished ? undefined : migrate(context, migration, callContext);
    };
  },
};
