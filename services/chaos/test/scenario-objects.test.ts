import { type ConfigMap, configMapKind } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { objectNameOf } from '../src/scenario/dependencies.js';
import { ObjectWriter } from '../src/scenario/objects.js';
import { UndoLog } from '../src/scenario/undo-log.js';

const configMap = (name: string, password: string): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'default', name },
  data: { password },
});

t.test("a scenario's apply step never replaces or takes over an object of the user", async (t) => {
  const world = createRealWorld({ host: 'test' });
  const client = new Client(new MemoryApi());
  const configMaps = client.for<ConfigMap>(configMapKind);
  await configMaps.create(configMap('db', 'mine'));
  const original = await configMaps.get('default', 'db');
  const writer = new ObjectWriter({ world, client }, new UndoLog(), undefined);
  await t.rejects(writer.apply(configMap('db', 'test')), /ConfigMap db already exists with other values/);
  await t.resolves(writer.apply(configMap('db', 'mine')), 'an equal object is left as it is');
  await t.rejects(writer.delete(objectNameOf(original)), /existed before this scenario/);
  t.strictSame(await configMaps.get('default', 'db'), original);
});
