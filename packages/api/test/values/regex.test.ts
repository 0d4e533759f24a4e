import t from 'tap';
import { compilePattern } from '../../src/index.js';

/**
 * Patterns from widely used CRDs: Gateway API, cert-manager, Cluster API, Istio,
 * Argo, Strimzi and AWS controllers.
 */
const commonPatterns: readonly (readonly [pattern: string, matching: string])[] = [
  ['^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', 'a.example.com'],
  ['^(\\*\\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', '*.example.com'],
  ["^[A-Za-z0-9!#$%&'*+\\-.^_\\x60|~]+$", 'x-header'],
  ['^([0-9]{1,5}(h|m|s|ms)){1,4}$', '1h30m'],
  ['^(?:[-A-Za-z0-9/]+|[^\\s]{1,253})$', 'a/b'],
  ['^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.){1,9}[a-z]{2,63}$', 'www.example.com'],
  ['^[a-zA-Z0-9][a-zA-Z0-9._-]{1,253}[a-zA-Z0-9]$', 'abc'],
  ['^arn:aws[a-z-]*:iam::[0-9]{12}:role/[\\w+=,.@/-]{1,512}$', 'arn:aws:iam::123456789012:role/r'],
  ['^(([0-9a-fA-F]{1,4}:){7,7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}:){1,7}:|::)$', '::'],
  ['^.{1,1000}$', 'x'],
  ['^(?i)(?P<scheme>https?)://[^/]{1,255}(/.{0,1000})?$', 'HTTPS://a/b'],
  ['^[\\p{L}\\p{N} ]{1,256}$', 'é 1'],
];

t.test('common CRD patterns are accepted', async (t) => {
  for (const [pattern, text] of commonPatterns) t.ok(compilePattern(pattern).test(text), pattern);
});

t.test('a pattern whose repetitions expand too far is refused before it is compiled', async (t) => {
  const cpuBefore = process.cpuUsage();
  for (const pattern of [
    '(?:.{1,1000}b)'.repeat(100),
    '\\pL{1000}'.repeat(100),
    '(?i)[a-z\\]{}]{900}'.repeat(100),
    '((a{1,10}){1,10}){1,10}'.repeat(100),
    '(a{1000}){1000}',
    `(${'x'.repeat(1000)}){500}`,
    'x'.repeat(3_000_000),
    `${'['.repeat(40_000)}]{1000}(?:.{1000}b){60}`,
  ])
    t.throws(() => compilePattern(pattern), { name: 'SyntaxError', message: /^expression too large: / });
  const { user, system } = process.cpuUsage(cpuBefore);
  t.ok(user + system < 2_000_000, `${user + system} µs`);
});

t.test('a trailing backslash does not slow down rejecting an unterminated character class', async (t) => {
  const unterminatedClass = '[[:a'.repeat(12_000);
  const measureCompileTime = (pattern: string) => {
    const cpuBefore = process.cpuUsage();
    t.throws(() => compilePattern(pattern), { name: 'SyntaxError' });
    return process.cpuUsage(cpuBefore).user;
  };
  const [timeWithoutBackslash, timeWithBackslash] = [
    measureCompileTime(unterminatedClass),
    measureCompileTime(`${unterminatedClass}\\`),
  ];
  t.ok(
    timeWithBackslash < 3 * timeWithoutBackslash,
    `${timeWithBackslash} µs, and ${timeWithoutBackslash} µs without it`,
  );
});

t.test('the cache of compiled patterns is limited by size', async (t) => {
  const largePattern = (id: number) => `^${id}.{1,1000}${'[a-z]{1,1000}'.repeat(19)}$`;
  const firstCompiled = compilePattern(largePattern(0));
  t.equal(compilePattern(largePattern(0)), firstCompiled, 'the second call returns the cached pattern');
  for (let id = 1; id <= 12; id += 1) compilePattern(largePattern(id));
  t.not(
    compilePattern(largePattern(0)),
    firstCompiled,
    'evicted: twelve more patterns exceed the size limit',
  );
});
