// Tests the encoding of shareable links. A link holds a `ReplayPoint`: the seed, time and user inputs from
// which a simulated cluster is replayed.

import { randomBytes } from 'node:crypto';
import { deflateRawSync } from 'node:zlib';
import t from 'tap';
import { type Input, runLimits } from '../src/run/inputs.js';
import {
  decodeReplayPoint,
  encodeReplayPoint,
  linkLengthMax,
  type ReplayPoint,
} from '../src/run/replay-point.js';
import { declaresSecret } from '../src/run/secret-inputs.js';

const replayPoint: ReplayPoint = {
  version: '1.2.3',
  build: 'abcd1234',
  seed: 7,
  atUs: 9_000_001,
  hash: '0123abcd',
  inputs: [
    { atUs: 2e6, input: { type: 'command', line: 'echo "grüße & <b>?#"' } },
    { atUs: 2e6, input: { type: 'cancel', of: 0 } },
    { atUs: 9_000_001, input: { type: 'drop', message: 12 } },
  ],
};
/**
 * Builds a link (FORMAT~VERSION~BUILD~SEED~TIME~HASH~INPUTS) from a JSON list of [delay in microseconds,
 * input] pairs.
 */
const makeLink = (json: string) =>
  `1~1.2.3~abcd1234~7~9000001~~${deflateRawSync(json).toString('base64url')}`;

t.test('an encoded replay point needs no escapes in a URL, and survives a round trip', async (t) => {
  t.match(encodeReplayPoint(replayPoint), /^[\w.~-]+$/);
  t.strictSame(decodeReplayPoint(encodeReplayPoint(replayPoint)), replayPoint);
  const text = randomBytes(runLimits.inputBytesMax)
    .toString('base64')
    .slice(0, runLimits.inputBytesMax - 50);
  const largestReplayPoint: ReplayPoint = {
    ...replayPoint,
    inputs: [{ atUs: 0, input: { type: 'file', name: 'a', text } }],
  };
  t.equal(
    encodeReplayPoint(decodeReplayPoint(encodeReplayPoint(largestReplayPoint))).length,
    encodeReplayPoint(largestReplayPoint).length,
  );
});

t.test('a link that was truncated anywhere is refused', async (t) => {
  const text = encodeReplayPoint(replayPoint);
  for (let length = 0; length < text.length; length += 7)
    t.throws(() => decodeReplayPoint(text.slice(0, length)), /damaged/);
});

t.test('invalid inputs are refused', async (t) => {
  const invalidInputs = [
    '{}',
    '[null]',
    '[[0,{"type":"constructor"}]]',
    '[[0,{"type":"command","line":1}]]',
    '[[-1,{"type":"command","line":""}]]',
    '[[9000002,{"type":"command","line":""}]]',
    '[[0,{"type":"request","method":"POST","url":"/dashboard/token","headers":{}}]]',
    '[[0,{"type":"call","component":"a","method":"b","head":null}]]',
  ];
  for (const json of invalidInputs) t.throws(() => decodeReplayPoint(makeLink(json)), /damaged/, json);
});

t.test('a link that exceeds a limit gets an error that names the limit', async (t) => {
  const tooManyInputs = Array(runLimits.inputsMax + 1).fill([0, { type: 'cancel', of: 0 }]);
  t.throws(() => decodeReplayPoint(makeLink(JSON.stringify(tooManyInputs))), /5000 inputs/);
  t.throws(() => decodeReplayPoint(makeLink(' '.repeat(5e6))), /512 KiB/);
  t.throws(() => decodeReplayPoint('1'.repeat(linkLengthMax + 1)), /1000000 characters/);
  t.throws(
    () => decodeReplayPoint(encodeReplayPoint({ ...replayPoint, atUs: runLimits.runUsMax + 1 })),
    /4 hours/,
  );
  t.throws(() => decodeReplayPoint('2~anything'), /newer version/);
});

t.test('an input counts as a Secret by what it declares, and never by its values', async (t) => {
  const command = (line: string): Input => ({ type: 'command', line });
  const request = (method: 'PATCH' | 'DELETE', url: string): Input => ({
    type: 'request',
    method,
    url,
    headers: {},
  });
  const withSecret: Input[] = [
    command('k -n shop create \\\n secret generic a --from-literal=b=c --dry-run=client -o yaml > a.yaml'),
    command(`kubectl patch secret/a -p '{"stringData":{"b":"c"}}'`),
    command('cat > a.yaml <<EOF\napiVersion: v1\nkind: Secret\nEOF'),
    command('echo "{\\"kind\\": \\"Secret\\"}" > a.json'),
    { type: 'file', name: 'a.yaml', text: 'kind: ConfigMap\n---\nkind: "Secret"' },
    { type: 'file', name: 'scenario.yaml', text: 'steps:\n  - patch:\n      object: secret/a' },
    { type: 'edited', of: 0, text: 'kind: Secret\n' },
    { type: 'typed', of: 0, text: 'kind: Secret\n' },
    request('PATCH', '/api/v1/namespaces/default/secrets/a?fieldManager=b'),
    { type: 'stream', component: 'chaos-0', method: 'scenario.run', head: { scenario: 'kind: Secret' } },
  ];
  const withoutSecret: Input[] = [
    command('kubectl create configmap a --from-literal=password=secret'),
    command('kubectl create namespace a; kubectl get secrets'),
    { type: 'file', name: 'secret.yaml', text: 'kind: Pod\nvolumes:\n  - secret: { secretName: a }' },
    { type: 'file', name: 'a.yaml', text: 'kind: SecretStore' },
    request('DELETE', '/api/v1/namespaces/default/secrets/a'),
    request('PATCH', '/api/v1/namespaces/secrets/configmaps/secrets'),
  ];
  t.strictSame([...withSecret, ...withoutSecret].filter(declaresSecret), withSecret);
});
