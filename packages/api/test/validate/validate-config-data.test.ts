import t from 'tap';
import { configMapKind, secretKind } from '../../src/index.js';
import { errorsOf, trimExplanation } from './error-messages.js';

t.test('ConfigMaps and Secrets need valid keys and at most 1 MiB of data', async (t) => {
  t.strictSame(errorsOf(configMapKind, { data: { 'a.b-C_1': 'x' }, binaryData: { b: 'eA==' } }), []);
  t.strictSame(
    errorsOf(configMapKind, { data: { 'a b': '', '..': '', '..a': '', c: '' }, binaryData: { c: '' } }).map(
      trimExplanation,
    ),
    [
      'data[a b]: Invalid value: "a b": a valid config key',
      'data[..]: Invalid value: "..": must not be \'..\'',
      'data[..a]: Invalid value: "..a": must not start with \'..\'',
      'data[c]: Invalid value: "c": duplicate of key present in binaryData',
    ],
  );
  t.strictSame(
    errorsOf(configMapKind, { data: { a: 'ü'.repeat(2 ** 19) } }),
    [],
    'exactly 1 MiB is accepted',
  );
  t.strictSame(errorsOf(configMapKind, { data: { a: `x${'ü'.repeat(2 ** 19)}` } }), [
    '[]: Too long: may not be more than 1048576 bytes',
  ]);
  const secretOfSize = (count: number) => ({ data: { a: Buffer.alloc(count).toString('base64') } });
  t.strictSame(errorsOf(secretKind, secretOfSize(2 ** 20)), [], 'the limit applies to the decoded bytes');
  t.strictSame(errorsOf(secretKind, secretOfSize(2 ** 20 + 1)), [
    'data: Too long: may not be more than 1048576 bytes',
  ]);
});

t.test('a Secret has the keys that its type requires', async (t) => {
  const rows: [string, string[]][] = [
    ['kubernetes.io/tls', ['data[tls.crt]: Required value', 'data[tls.key]: Required value']],
    ['kubernetes.io/dockerconfigjson', ['data[.dockerconfigjson]: Required value']],
    ['kubernetes.io/dockercfg', ['data[.dockercfg]: Required value']],
    ['kubernetes.io/ssh-auth', ['data[ssh-privatekey]: Required value']],
    ['kubernetes.io/basic-auth', ['data[username]: Required value', 'data[password]: Required value']],
    [
      'kubernetes.io/service-account-token',
      ['metadata.annotations[kubernetes.io/service-account.name]: Required value'],
    ],
    ['example.com/own', []],
  ];
  for (const [type, expectedErrors] of rows)
    t.strictSame(errorsOf(secretKind, { type }), expectedErrors, type);
  t.strictSame(errorsOf(secretKind, { type: 'kubernetes.io/basic-auth', stringData: { password: 'x' } }), []);
  t.strictSame(errorsOf(secretKind, { type: 'a' }, { type: 'b' }), [
    'type: Invalid value: "a": field is immutable',
  ]);
});

t.test('the data of immutable ConfigMaps and Secrets cannot be changed', async (t) => {
  // The data is base64, so that the same object is valid for both kinds.
  const immutableObject = { immutable: true, data: { a: 'eA==' } };
  const text = 'Forbidden: field is immutable when `immutable` is set';
  for (const kind of [configMapKind, secretKind]) {
    t.strictSame(errorsOf(kind, immutableObject, immutableObject), []);
    t.strictSame(errorsOf(kind, { data: { a: 'eQ==' } }, immutableObject), [
      `immutable: ${text}`,
      `data: ${text}`,
    ]);
  }
  t.strictSame(errorsOf(configMapKind, { ...immutableObject, binaryData: { b: 'eA==' } }, immutableObject), [
    `binaryData: ${text}`,
  ]);
});
