import { findKind, isCalled, type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';
import {
  type Expectation,
  fieldMeets,
  type ObjectName,
  podsMeet,
  type Seen,
  type Step,
} from '@kubelab/chaos-engine/scenario';
import { type Client, findCustomKind, isNotFound } from '@kubelab/client';
import { type ApplyTools, applyAll, kindOf } from 'kubelab/for-commands';
import type { Identity } from './contract.js';
import { resourceOf } from './store-changes.js';

/** Applies, patches or deletes, and returns the objects. Rejects with ApiError or ManifestError. */
export async function changeObjects(tools: ApplyTools, step: Step): Promise<Identity[]> {
  const { client } = tools;
  const changed: Identity[] = [];
  for (const object of step.do === 'apply' ? step.objects : []) {
    await applyAll(tools, [{ object, file: undefined }]);
    changed.push(identityOf(await kindOf(client, object), object.metadata));
  }
  for (const name of step.do === 'delete' ? step.targets : []) {
    const { kind, target } = await find(client, name);
    await client.for(kind).delete(target, { propagationPolicy: 'Background' });
    changed.push(identityOf(kind, target));
  }
  if (step.do === 'patch') {
    const { kind, target } = await find(client, step.target);
    await client.for(kind).patch(target, 'merge', step.merge, { fieldManager: 'kubelab' });
    changed.push(identityOf(kind, target));
  }
  return changed;
}

/** Rejects with ApiError. */
export async function check(client: Client, { condition }: Expectation): Promise<Seen> {
  if (condition.is === 'pods') return podsMeet(condition, client);
  if (condition.is !== 'object') throw new Error(`stagesOf() must refuse the condition '${condition.is}'`);
  const { kind, target } = await find(client, condition.name);
  try {
    return fieldMeets(condition, await client.for<KubeObject>(kind).get(target.namespace, target.name));
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return fieldMeets(condition, undefined);
  }
}

async function find(client: Client, { kind: named, namespace, name }: ObjectName) {
  const kind = findKind(named) ?? (await findCustomKind(client, (custom) => isCalled(custom, named.kind)));
  if (kind === undefined)
    throw statusErrors.badRequest(`the cluster has no kind '${named.kind}'; --crds takes definitions`);
  return { kind, target: { namespace: kind.namespaced ? namespace : undefined, name } };
}

function identityOf(
  kind: KindInfo,
  { namespace = 'default', name }: { namespace?: string | undefined; name: string },
): Identity {
  return { resource: resourceOf(kind), namespace: kind.namespaced ? namespace : '', name, generateName: '' };
}
