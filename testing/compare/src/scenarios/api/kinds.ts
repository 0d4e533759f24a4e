import { isKubeObject, objectPath } from '@kubelab/api';
import { patchTypes } from '@kubelab/e2e/connection';
import { nodeSamples, parseSample, sampleGroups } from '@kubelab/e2e/samples';
import type { ApiResult, Scenario } from '../../contract.js';
import { normalizeResponse, tableMediaType } from './script.js';

const selectManagedFields = ({ code, body }: ApiResult) => ({
  code,
  owners: isKubeObject(body) ? body.metadata.managedFields : body,
});
const selectTableCells = (response: ApiResult) => normalizeResponse(response).body;

/**
 * Compares managedFields and table rows between Kubernetes and kubelab, for sample objects of every kind. The
 * scenario runs by itself, because some samples have fixed names and ports.
 */
export const everyKindScenario: Scenario = {
  name: 'api-every-kind',
  exclusive: true,
  run: async (session) => {
    for (const [index, sample] of [...Object.values(sampleGroups).flat(), ...nodeSamples].entries()) {
      const { kind, object } = parseSample(sample, session.namespace, index);
      const title = `${sample.kind} ${index}`;
      const path = objectPath(kind, session.namespace, object.metadata.name);
      const createRequest = { method: 'POST', path: objectPath(kind, session.namespace), body: object };
      const dryRunRequest = { ...createRequest, path: `${createRequest.path}?dryRun=All` };
      await session.request({ ...dryRunRequest, label: `create ${title}`, select: selectManagedFields });
      await session.request({
        ...dryRunRequest,
        label: `row ${title}`,
        headers: { accept: tableMediaType },
        select: selectTableCells,
      });
      await session.request({
        label: `apply ${title}`,
        method: 'PATCH',
        path: `${path}?dryRun=All&fieldManager=a`,
        headers: { 'content-type': patchTypes.apply },
        body: object,
        select: selectManagedFields,
      });
      if (sample.createOnly === true || object.status === undefined) continue;
      await session.request({ ...createRequest, select: ({ code }) => code });
      await session.request({
        label: `row with status ${title}`,
        method: 'PATCH',
        path: `${path}/status?dryRun=All`,
        headers: { 'content-type': patchTypes.json, accept: tableMediaType },
        body: [{ op: 'add', path: '/status', value: object.status }],
        select: selectTableCells,
      });
      await session.request({ method: 'DELETE', path, select: ({ code }) => code });
    }
  },
};
