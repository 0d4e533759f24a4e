import { setTimeout as sleep } from 'node:timers/promises';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { startReadyServer } from '../harness.js';

t.test('deletecollection stops at a rejected object, except in a terminating namespace', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const create = (path: string, name: string, spec?: object) =>
    call('POST', path, { body: { metadata: { name }, spec } });
  const configMapsPath = '/api/v1/namespaces/team/configmaps';
  const countConfigMaps = async () => propertiesOf((await call('GET', configMapsPath)).at('items')).length;
  await create('/api/v1/namespaces', 'team');
  for (let number = 100; number < 170; number += 1) await create(configMapsPath, `map-${number}`);
  const admissionApiPath = '/apis/admissionregistration.k8s.io/v1';
  const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['DELETE'] };
  await create(`${admissionApiPath}/validatingadmissionpolicies`, 'keep', {
    matchConstraints: { resourceRules: [rule] },
    validations: [{ expression: "oldObject.metadata.name != 'map-102'" }],
  });
  await create(`${admissionApiPath}/validatingadmissionpolicybindings`, 'keep', {
    policyName: 'keep',
    validationActions: ['Deny'],
  });
  // Wait until the policy takes effect.
  while ((await call('DELETE', `${configMapsPath}/map-102`, { query: { dryRun: 'All' } })).code === 200)
    await sleep(10);

  t.equal((await call('DELETE', configMapsPath)).code, 422);
  // Of the 70 ConfigMaps, only the two that sort before the protected map-102 are deleted.
  t.equal(await countConfigMaps(), 68);

  await call('DELETE', '/api/v1/namespaces/team');
  t.equal((await call('DELETE', configMapsPath)).code, 422);
  t.equal(await countConfigMaps(), 1);
});
