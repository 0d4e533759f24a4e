// Tests the fault search itself. The CI step sim-search runs it.

import { controllers } from '@kubelab/controller-manager';
import t from 'tap';
import { bootstrap, createSigningKeys } from '../src/search/cluster.js';
import type { Operation } from '../src/search/contract.js';
import { all, exists, isGone } from '../src/search/operations/goals.js';
import { operations } from '../src/search/operations/index.js';
import { configMap, ownedBy } from '../src/search/operations/manifests.js';
import { derivePlans } from '../src/search/plans.js';
import { runOperation } from '../src/search/run.js';
import { searchOperation } from '../src/search/search.js';

const keys = await createSigningKeys();
const search = (operation: Operation, name: string) =>
  searchOperation(operation, {
    keys,
    isSelected: (plan) => plan === name,
    sample: undefined,
    withLogs: false,
  });

t.test('for every controller, an operation does not finish without it', async (t) => {
  for (const { name: disabledController } of controllers) {
    const operation = operations.find((each) => each.controllers.includes(disabledController));
    if (!t.ok(operation, `an operation names ${disabledController}`) || operation === undefined) continue;
    const etcdFiles = await bootstrap(keys, operation.minor);
    const { problem } = await runOperation({ operation, seed: 1, keys, etcdFiles, disabledController });
    t.ok(problem, `${operation.name} needs ${disabledController}`);
  }
});

t.test('a run is repeatable, and gets every kind of fault', async (t) => {
  const operation = operations.find(({ name }) => name === 'statefulset');
  if (operation === undefined) throw new Error('the catalogue has no StatefulSet');
  const options = { operation, seed: 1, keys, etcdFiles: await bootstrap(keys, undefined) };
  const run = await runOperation(options);
  t.strictSame((await runOperation(options)).timeline, run.timeline);
  t.equal(new Set(derivePlans(operation, run).map(({ kind }) => kind)).size, 16);
});

const [owner, dependent] = [configMap('owner'), configMap('dependent')];

/** The user plays a faulty component, which acts if the garbage collector is late. */
function impatient(act: Operation['stages'][number]['act']): Operation {
  const stage: Operation['stages'][number] = {
    text: 'delete an owner',
    act: async (user) => {
      await user.delete(owner);
      await user.sleep(5_000);
      if (exists(dependent)(user.objects)) await act(user);
    },
    isDone: isGone(dependent),
  };
  const setUp: Operation['setUp'] = {
    act: async (user) => {
      await user.create(owner, configMap('bystander'));
      await user.create(configMap('dependent', ownedBy(await user.get(owner))));
    },
    isDone: all(exists(owner), exists(dependent)),
  };
  return { name: 'impatient', controllers: [], setUp, stages: [stage] };
}

t.test('a final state that no fault-free run has is reported', async (t) => {
  const operation = impatient((user) => user.patch(configMap('bystander'), { data: { harmed: 'yes' } }));
  const { failures } = await search(operation, 'impatient:1:down:controller-manager-0');
  t.match(failures, { length: 1, 0: { property: 'final state', message: /bystander \.data\.harmed/ } });
  const result = await search(operation, 'impatient:1:restart:controller-manager-0');
  t.strictSame([result.passed, result.failures], [1, []], 'a fault without that effect passes');
});

t.test('a deletion without a reason is reported, although the object comes back', async (t) => {
  const operation = impatient(async (user) => {
    const deletion = user.delete(await user.get(configMap('bystander')));
    user.deletedUids.clear();
    await deletion;
    await user.create(configMap('bystander'));
  });
  const { failures } = await search(operation, 'impatient:1:down:controller-manager-0');
  t.match(failures, { length: 1, 0: { property: 'collection', message: /bystander/ } });
});
