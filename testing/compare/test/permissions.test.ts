// Checks, without Kubernetes, decisions in which `npm run compare -- permissions` has found differences.

import t from 'tap';
import { AccessSide } from '../src/permissions/access-side.js';
import { startKubelabApiserver, writeTokenFile } from '../src/permissions/apiservers.js';
import { generateCases } from '../src/permissions/cases/index.js';
import { generateRoles } from '../src/permissions/roles.js';
import { seededChoice } from '../src/random/pick.js';

const core = '/api/v1/namespaces/a';
const slices = '/apis/resource.k8s.io/v1/resourceslices';
/** Each line has the status code, the identity, the method, the path and an optional body. */
const decisions = `
403 nodeA GET ${slices}
200 nodeA GET ${slices}?fieldSelector=spec.nodeName=a
200 nodeA DELETE ${slices}?fieldSelector=spec.nodeName=a
200 nodeA GET ${slices}/a
403 nodeA DELETE ${slices}/b
404 nodeA GET /apis/resource.k8s.io/v1/namespaces/a/resourceclaims/generated
403 nodeA GET ${core}/secrets/controller
404 nodeA GET ${core}/secrets/expand
404 nodeA GET ${core}/secrets/publish
404 nodeA GET /api/v1/namespaces/b/secrets/a
200 nodeB GET /api/v1/persistentvolumes/b
403 nodeA GET /api/v1/persistentvolumes/b
200 nodeA GET ${core}/secrets?watch=1&fieldSelector=metadata.name=a
403 nodeA GET /api/v1/watch/namespaces/a/secrets?fieldSelector=metadata.name=a
403 nodeA POST /apis/events.k8s.io/v1/namespaces/a/events {}
403 nodeA PATCH /api/v1/nodes/a/status {"spec":{"taints":[]}}
200 nodeA PATCH ${core}/persistentvolumeclaims/a/status {"status":{"capacity":{"storage":"2Gi"}}}
403 nodeA GET /readyz/ping
403 strongNode PATCH ${core}/persistentvolumeclaims/a {}
403 strongNode DELETE /api/v1/nodes?fieldSelector=metadata.name=a
403 strongNode DELETE ${slices}/b
405 admin GET /api/v1/watch/nodes/new/proxy
200 nodeGroupOnly DELETE /api/v1/nodes/a`;

t.test('a seed determines its 500 cases', async (t) => {
  const casesOf = (seed: number) => [...generateCases(seededChoice(seed)).values()].flat();
  t.equal(casesOf(1).length, 500);
  t.equal(JSON.stringify(casesOf(1)), JSON.stringify(casesOf(1)));
  t.not(JSON.stringify(casesOf(1)), JSON.stringify(casesOf(2)));
});

t.test('access decisions', async (t) => {
  const tokenFile = writeTokenFile(t.testdir());
  const side = new AccessSide(await startKubelabApiserver(tokenFile), tokenFile);
  t.teardown(() => side.close());
  await side.createObjects();
  await side.setRoles(generateRoles(seededChoice(1), 'marker'), 'marker');
  for (const line of decisions.trim().split('\n')) {
    const [code, as, method = '', path = '', body] = line.split(' ');
    t.equal((await side.send({ as, method, path, body })).code, Number(code), line);
  }
  for (const name of ['ann', 'legacy']) {
    const body = { spec: { token: `token(${name})`, audiences: ['vault'] } };
    const path = '/apis/authentication.k8s.io/v1/tokenreviews';
    const { status } = await side.send({ as: 'admin', method: 'POST', path, body });
    t.match(status, { error: /invalid bearer token/ }, `the token of ${name} is only for the API`);
  }
});
