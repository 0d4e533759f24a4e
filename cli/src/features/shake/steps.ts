// Executes scenario steps against the cluster of a `kubelab shake` run.

import { findKind, isKindNamed, type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';
import {
  type ConditionResult,
  checkField,
  checkPods,
  type Expectation,
  type ObjectName,
  type Step,
} from '@kubelab/chaos-engine/scenario';
import { type ObjectIdentity, resourceOf } from '@kubelab/checker/objects';
import { type Client, findCustomKind, isNotFound } from '@kubelab/client';
import { type ApplyContext, applyAll, resolveKind } from 'kubelab/for-commands';

/**
 * Returns a function for each object that the step applies, patches or deletes. Each function performs its
 * request and returns the object's identity, or rejects with ApiError or ManifestError.
 */
export function stepOperations(tools: ApplyContext, step: Step): (() => Promise<ObjectIdentity>)[] {
  const { client } = tools;
  if (step.do === 'apply')
    return step.objects.map((object) => async () => {
      await applyAll(tools, [{ object, file: undefined }]);
      return identityOf(await resolveKind(client, object), object.metadata);
    });
  const targetNames = step.do === 'delete' ? step.targets : step.do === 'patch' ? [step.target] : [];
  return targetNames.map((name) => async () => {
    const { kind, target } = await resolveTarget(client, name);
    if (step.do === 'patch')
      await client.for(kind).patch(target, 'merge', step.merge, { fieldManager: 'kubelab' });
    else await client.for(kind).delete(target, { propagationPolicy: 'Background' });
    return identityOf(kind, target);
  });
}

/** Evaluates the condition of a `wait` or `expect` step once. Rejects with ApiError. */
export async function checkExpectation(client: Client, { condition }: Expectation): Promise<ConditionResult> {
  if (condition.is === 'pods') return checkPods(condition, client);
  if (condition.is !== 'object') throw new Error(`stagesOf() must refuse the condition '${condition.is}'`);
  const { kind, target } = await resolveTarget(client, condition.name);
  try {
    return checkField(condition, await client.for<KubeObject>(kind).get(target.namespace, target.name));
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return checkField(condition, undefined);
  }
}

async function resolveTarget(client: Client, { kind: requestedKind, namespace, name }: ObjectName) {
  const kind =
    findKind(requestedKind) ??
    (await findCustomKind(client, (custom) => isKindNamed(custom, requestedKind.kind)));
  if (kind === undefined)
    throw statusErrors.badRequest(
      `the cluster has no kind '${requestedKind.kind}'; pass its CRD with --crds`,
    );
  return { kind, target: { namespace: kind.namespaced ? namespace : undefined, name } };
}

function identityOf(
  kind: KindInfo,
  { namespace = 'default', name }: { namespace?: string | undefined; name: string },
): ObjectIdentity {
  return { resource: resourceOf(kind), namespace: kind.namespaced ? namespace : '', name, generateName: '' };
}
