import { deepEqual, type FlowSchema, type FlowSchemaCondition, withCondition } from '@kubelab/api';
import { flowSchemaKind, priorityLevelKind } from '../admission/kinds.js';
import type { ApiObjects } from '../objects/api-objects.js';
import { applyStatus } from '../objects/apply-status.js';
import { CacheController, type CacheControllerDependencies } from '../objects/cache-controller.js';

/**
 * Reports in each FlowSchema whether its priority level is missing (condition `Dangling`, column MISSINGPL).
 * The result depends only on the content of the store, so all apiservers write the same condition.
 */
export function flowSchemaStatusController(
  dependencies: CacheControllerDependencies,
  apiObjects: ApiObjects,
): CacheController {
  const { world, storage } = dependencies;
  const updateCondition = async (schema: FlowSchema, levelNames: ReadonlySet<string>) => {
    const allConditions = withDanglingCondition(schema, levelNames, world.clock.nowMs());
    if (deepEqual(allConditions, schema.status?.conditions)) return;
    const conditions = allConditions.filter(({ type }) => type === 'Dangling');
    await applyStatus(
      { world, apiObjects },
      'api-priority-and-fairness-config-consumer-v1',
      { kind: flowSchemaKind, name: schema.metadata.name },
      { conditions },
    );
  };
  const run = async () => {
    const levelNames = new Set(
      storage
        .cache(priorityLevelKind)
        .all()
        .map(({ object }) => object.metadata.name),
    );
    for (const { object } of storage.cache(flowSchemaKind).all()) await updateCondition(object, levelNames);
  };
  // Calls `run` whenever an object of these kinds changes.
  return new CacheController(dependencies, {
    name: 'flowschemas',
    kinds: [flowSchemaKind, priorityLevelKind],
    run,
  });
}

function withDanglingCondition(
  { spec, status }: FlowSchema,
  levelNames: ReadonlySet<string>,
  nowMs: number,
): FlowSchemaCondition[] {
  const { name = '' } = spec?.priorityLevelConfiguration ?? {};
  const messagePrefix = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(name)}`;
  const condition = levelNames.has(name)
    ? { status: 'False', reason: 'Found', message: `${messagePrefix} and it exists` }
    : { status: 'True', reason: 'NotFound', message: `${messagePrefix} but there is no such object` };
  return withCondition(status?.conditions, { type: 'Dangling', ...condition }, nowMs);
}
