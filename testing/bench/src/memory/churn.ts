import { setTimeout as sleep } from 'node:timers/promises';
import type { CustomResourceDefinition } from '@kubelab/api';
import type { ApiCluster } from '../api/api-cluster.js';
import { generateLargeCrds } from './large-crds.js';

const crdCount = 60;
const totalCrdBytes = 5_800_000;
const rounds = 8;
const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

export const churnTitle = `${crdCount} CustomResourceDefinitions, ${totalCrdBytes / 1e6} MB, created and deleted ${rounds} times`;

type Api = Pick<ApiCluster, 'call'>;

/** Creates and deletes large CRDs repeatedly, and calls `measure` after each round. */
export async function churnCrds(cluster: Api, measure: (label: string) => void): Promise<void> {
  for (let round = 1; round <= rounds; round += 1) {
    await createAndDelete(cluster, generateLargeCrds(crdCount, totalCrdBytes));
    measure(`round ${round}`);
  }
}

async function createAndDelete(
  cluster: Api,
  definitions: readonly CustomResourceDefinition[],
): Promise<void> {
  for (const definition of definitions) {
    const { code, body } = await cluster.call('POST', crdsPath, definition);
    if (code !== 201) throw new Error(`a definition was refused: ${body.toString().slice(0, 500)}`);
  }
  await waitForCrds(cluster, definitions.length, ({ status }) =>
    (status?.conditions ?? []).some(
      (condition) => condition.type === 'Established' && condition.status === 'True',
    ),
  );
  for (const { metadata } of definitions) await cluster.call('DELETE', `${crdsPath}/${metadata.name}`);
  await waitForCrds(cluster, 0, () => true);
}

/** Waits until there are `count` definitions and `predicate` is true for each of them. */
async function waitForCrds(
  cluster: Api,
  count: number,
  predicate: (definition: CustomResourceDefinition) => boolean,
): Promise<void> {
  for (;;) {
    const { body } = await cluster.call('GET', crdsPath);
    const { items }: { items: CustomResourceDefinition[] } = JSON.parse(body.toString());
    if (items.length === count && items.every(predicate)) return;
    await sleep(500);
  }
}
