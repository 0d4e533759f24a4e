import type { StorageVersionMigration } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { validateDnsSubdomain } from '../formats.js';
import { checkConditions } from '../metadata.js';

/** Returns the types of the conditions that are true. */
export function trueConditionTypes({ status }: Partial<StorageVersionMigration>): string[] {
  return (status?.conditions ?? []).filter(({ status }) => status === 'True').map(({ type }) => type);
}

export const migrationValidator: Validator<StorageVersionMigration> = {
  requiresQualifiedFinalizers: true,
  check(migration, old) {
    const target = migration.at('spec').at('resource');
    target.requireField('resource', 'resource is required')?.checkFormat(validateDnsSubdomain);
    if (target.fields.group) target.at('group').checkFormat(validateDnsSubdomain);
    if (old !== undefined) migration.at('spec').immutable(old.spec);
  },
  checkStatus(migration, old) {
    const status = migration.at('status');
    const [version, conditions] = [status.at('resourceVersion'), status.at('conditions')];
    if (/\D/.test(version.text)) version.invalid('must be a non-negative integer');
    checkConditions(conditions);
    if (old.status?.resourceVersion) version.immutable(old.status.resourceVersion);
    const [newStates, oldStates] = [trueConditionTypes(migration.fields), trueConditionTypes(old)];
    if (['Running', 'Succeeded', 'Failed'].filter((type) => newStates.includes(type)).length > 1)
      conditions.invalid('only one of Running, Succeeded and Failed may be true');
    for (const type of ['Succeeded', 'Failed'])
      if (oldStates.includes(type) && !newStates.includes(type))
        conditions.invalid(`${type} condition cannot be set to false once it is true`);
  },
};
