import t from 'tap';
import { type KubeObject, shareParts } from '../src/index.js';

const parsePod = (name: string, spec: string): KubeObject =>
  JSON.parse(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"${name}"},"spec":${spec}}`);

t.test('shareParts makes two objects with equal specs refer to the same spec in memory', async (t) => {
  const spec = '{"containers":[{"name":"main"}]}';
  const similarPod = parsePod('a', spec);
  const pod = parsePod('b', spec);
  shareParts(pod, similarPod);
  t.equal(pod.spec, similarPod.spec);
  t.equal(pod.metadata.name, 'b');
});

t.test('shareParts leaves the JSON of both objects unchanged', async (t) => {
  const specs = [
    ...['{}', '[]', 'null', '1', '"1"', '[1]', '[1,2]', '[{}]', '{"0":1}'],
    ...['{"a":1}', '{"a":null}', '{"a":1,"b":2}', '{"b":2,"a":1}', '{"__proto__":{}}'],
  ];
  for (const spec of specs) {
    for (const otherSpec of specs) {
      const pair = [parsePod('a', spec), parsePod('a', otherSpec)] as const;
      const originalJson = JSON.stringify(pair);
      shareParts(...pair);
      t.equal(JSON.stringify(pair), originalJson);
    }
  }
});
