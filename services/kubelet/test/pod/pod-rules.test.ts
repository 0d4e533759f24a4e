// Tests pod rules: YAML entries that select simulated containers and set their behavior, such as readiness or
// exit code, through annotations.

import type { Pod } from '@kubelab/api';
import t from 'tap';
import { annotationsWithRules, parsePodRules } from '../../src/hollow/pod-rules.js';

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'db-0', labels: { app: 'db', tier: 'data' } },
  spec: {
    initContainers: [{ name: 'migrate', image: 'postgres:17' }],
    containers: [
      { name: 'main', image: 'postgres:17' },
      { name: 'proxy', image: 'example.com/proxy:1' },
    ],
  },
};

t.test('a rule applies to the containers that match all of its conditions', async (t) => {
  // Maps the `match` of a rule to the names of the containers that it selects.
  const cases = {
    '{}': 'main proxy',
    '{ namespace: shop, name: db-*, labels: { app: db } }': 'main proxy',
    '{ namespace: sho }': '',
    '{ name: "db-*-0" }': '',
    '{ name: db.0 }': '',
    '{ labels: { app: db, tier: web } }': '',
    '{ image: "postgres:*" }': 'main',
    '{ image: "*/proxy:*" }': 'proxy',
    '{ container: "m*" }': 'migrate main',
  };
  for (const [match, expectedContainers] of Object.entries(cases)) {
    const annotations = annotationsWithRules(pod, parsePodRules(`- { match: ${match}, ready: false }`));
    t.equal(
      Object.keys(annotations)
        .map((key) => key.split('.')[0])
        .join(' '),
      expectedContainers,
      match,
    );
  }
});

t.test('invalid rules are rejected with their line number', async (t) => {
  const cases = {
    'ready: false': /a single list/,
    '- ready: false\n---\n- ready: true': /a single list/,
    [JSON.stringify(Array(201).fill({ ready: false }))]: /at most 200/,
    '- crash': /^line 1: rule 1: a rule must be a map/,
    '- ready: false\n- ready: true\n  readyDelay: 5': /^line 3: rule 2: readyDelay must be a duration/,
    '- exitCode: 256': /from 0 to 255, not 256/,
    '- constructor: 1': /unknown field 'constructor'/,
    '- ready: false\n  match:\n    label: {}': /^line 3: rule 1: match: unknown field 'label'/,
    '- match: { labels: { version: 2 } }': /labels must be a map of strings/,
    '- match: { name: db }': /needs a behaviour/,
  };
  for (const [text, message] of Object.entries(cases)) t.throws(() => parsePodRules(text), { message });
  t.strictSame(parsePodRules('# none\n'), []);
});
