// Tests the outline of a lab (a guided failure scenario). The outline describes each step in a plain
// sentence. Checks and sleeps are marked as routine, unless a field such as `symptom` gives them a role in
// the lab's outage (its incident).

import { readdirSync, readFileSync } from 'node:fs';
import t from 'tap';
import { outlineOf } from '../src/scenario/outline.js';
import { listReferencedFiles, parseScenario } from '../src/scenario/parse.js';

function parseAndOutline(step: string) {
  return parseScenario(`steps:\n  - ${step}\n`).steps.map(outlineOf);
}

t.test('actions and incident steps are described in a sentence, and are not marked as routine', async (t) => {
  for (const [step, sentence] of [
    ['fault: { kind: kill, target: leader }', 'The lab kills the etcd leader.'],
    ['fault: { kind: stop, target: node-2, wholeNode: true }', 'The lab stops node-2 with all its pods.'],
    ['delete: [deploy/a, service/a, cm/a]', 'The lab deletes Deployment a, Service a and ConfigMap a.'],
    ['patch: { object: deploy/web, merge: { spec: { replicas: 2 } } }', 'The lab updates Deployment web.'],
    ['{ delete: service/web, change: removes the entry point }', 'The lab removes the entry point.'],
    ['{ wait: service web fails, symptom: the shop is down }', 'The lab checks that the shop is down.'],
  ] as const) {
    t.strictSame(parseAndOutline(step), [{ sentence, isRoutine: false }]);
  }
});

t.test('checks without an incident role are marked as routine', async (t) => {
  for (const [step, clause] of [
    ['wait: pods shop/web ready 0', 'web has no ready pods'],
    ['wait: pods web count 1 on node-2', 'web has 1 pod on node-2'],
    ['expect: writes stop through former leader for 2s', 'writes through the former leader fail for 2s'],
    ['expect: lostWrites == 0', 'the number of lost writes is 0'],
    ['wait: namespace old is gone', 'Namespace old does not exist'],
    [
      'wait: { object: deploy/web, path: .status.readyReplicas, atLeast: 3 }',
      'the readyReplicas field of Deployment web is at least 3',
    ],
  ] as const) {
    t.strictSame(parseAndOutline(step), [{ sentence: `The lab checks that ${clause}.`, isRoutine: true }]);
  }
});

t.test('no step of a built-in lab shows scenario syntax', async (t) => {
  const labsDirectory = new URL('../../../../examples/labs/', import.meta.url);
  const labs = readdirSync(labsDirectory, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const sentences = labs.flatMap(({ name }) => {
    const readLabFile = (file: string) => readFileSync(new URL(`${name}/${file}`, labsDirectory), 'utf8');
    const labYaml = readLabFile('lab.yaml');
    const files = Object.fromEntries(listReferencedFiles(labYaml).map((file) => [file, readLabFile(file)]));
    return parseScenario(labYaml, files).steps.map((step) => outlineOf(step).sentence);
  });
  t.ok(sentences.length > labs.length);
  t.strictSame(
    sentences.filter((sentence) => /[{}[\]|`]|[<=]=|->|injects a fault|undefined/.test(sentence)),
    [],
  );
});
