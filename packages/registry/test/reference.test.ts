import t from 'tap';
import { familiarName, formatReference, ImageNameError, parseReference } from '../src/index.js';

const digest = `sha256:${'0123456789abcdef'.repeat(4)}`;

t.test('short image names get the default registry and tag, as in Kubernetes', async (t) => {
  const cases = [
    ['nginx', 'docker.io/library/nginx:latest'],
    ['nginx:1.27', 'docker.io/library/nginx:1.27'],
    ['bitnami/redis', 'docker.io/bitnami/redis:latest'],
    ['docker.io/nginx', 'docker.io/library/nginx:latest'],
    ['index.docker.io/library/nginx:1', 'docker.io/library/nginx:1'],
    ['localhost/app', 'localhost/app:latest'],
    ['localhost:5000/app:v1', 'localhost:5000/app:v1'],
    ['Registry/app', 'Registry/app:latest'],
    ['[::1]:5000/app', '[::1]:5000/app:latest'],
    ['registry.k8s.io/pause:3.10', 'registry.k8s.io/pause:3.10'],
    [`ghcr.io/a/b@${digest}`, `ghcr.io/a/b@${digest}`],
    [`ghcr.io/a/b:v1@${digest}`, `ghcr.io/a/b:v1@${digest}`],
    ['a__b/c-.d', undefined],
    ['a__b/c--d', 'docker.io/a__b/c--d:latest'],
  ] as const;
  for (const [text, expectedName] of cases) {
    if (expectedName === undefined) t.throws(() => parseReference(text), ImageNameError);
    else t.equal(formatReference(parseReference(text)), expectedName, text);
  }
});

t.test('invalid names are refused with the reason', async (t) => {
  for (const text of [
    '',
    ' nginx',
    'nginx:',
    'nginx:a b',
    'a//b',
    '/a',
    'a/',
    'a@sha256:12',
    `a@md5:${'0'.repeat(32)}`,
    '../a',
    'a:1:2',
  ])
    t.throws(() => parseReference(text), { message: 'invalid reference format' }, text);
  t.throws(() => parseReference('Nginx'), {
    message: /repository name \(library\/Nginx\) must be lowercase/,
  });
  t.throws(() => parseReference('a'.repeat(256)), { message: /not be more than 255 characters/ });
});

t.test('a name is displayed in its familiar form', async (t) => {
  t.equal(familiarName('docker.io/library/nginx:1'), 'nginx:1');
  t.equal(familiarName('docker.io/bitnami/redis:1'), 'bitnami/redis:1');
  t.equal(familiarName('ghcr.io/a/b:1'), 'ghcr.io/a/b:1');
});
