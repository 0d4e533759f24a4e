import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { type KubeObject, parseYaml } from '@kubelab/api';
import { until } from '@kubelab/e2e';
import { patchTypes } from '@kubelab/e2e/connection';
import { signJwt, signLegacyToken } from '@kubelab/pki/tokens';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Apiserver, TokenFile } from './apiservers.js';
import { reviewsPath } from './cases/requests.js';
import type { AccessCase, AccessResult, Manifests } from './contract.js';
import { resultOf } from './result.js';
import { rbacPath } from './roles.js';

const objectsFile = new URL('../../../permission-objects.yaml', import.meta.url);
const timeoutMs = 120_000;

/** One side of the comparison: prepares an apiserver, and sends cases to it. */
export class AccessSide {
  readonly #server: Apiserver;
  /** Has no client certificate, so only the token identifies the user. */
  readonly #agent: Agent;
  readonly #tokens: Map<string, string>;
  readonly #uids = new Map<string, string>();
  #roles: Manifests = {};

  constructor(server: Apiserver, { tokensByIdentity }: TokenFile) {
    this.#server = server;
    this.#agent = new Agent({ ca: server.admin.tls.ca, keepAlive: true, timeout: 30_000 });
    this.#tokens = new Map(tokensByIdentity);
  }

  async createObjects(): Promise<void> {
    const { admin, signingKey } = this.#server;
    await this.#create(parseYaml(readFileSync(objectsFile, 'utf8')) as Manifests);
    const serviceAccount = { name: 'a', uid: this.#expand('uid(serviceaccounts/a)') };
    const token = signLegacyToken(signingKey, { namespace: 'a', secretName: 'legacy', serviceAccount });
    this.#tokens.set('legacy', token);
    await this.#create({
      '/api/v1/namespaces/a/secrets': [{ metadata: { name: 'legacy' }, stringData: { token } }],
    });
    const isAggregated = async () => {
      const role = await admin.call('GET', `${rbacPath}/clusterroles/admin`);
      return role.text.includes('pods/log') && !role.text.includes('metrics.k8s.io');
    };
    await until('the role admin has the rules of view', isAggregated, { timeoutMs });
  }

  /** Replaces the roles of the previous seed, and waits until the authorizer uses them (see roles.ts). */
  async setRoles(roles: Manifests, marker: string): Promise<void> {
    const { admin } = this.#server;
    for (const [path, objects] of Object.entries(this.#roles))
      await Promise.all(
        objects.map(({ metadata }) => admin.callOrThrow('DELETE', `${path}/${metadata.name}`)),
      );
    this.#roles = roles;
    await this.#create(roles);
    for (const namespace of ['a', 'b']) {
      const resourceAttributes = { namespace, verb: marker, group: 'marker', resource: 'marker' };
      const body = { spec: { groups: [`${marker}-${namespace}`], resourceAttributes } };
      const isAllowed = async () => {
        const review = await admin.callOrThrow('POST', `${reviewsPath}/subjectaccessreviews`, { body });
        return propertiesOf(propertiesOf(review).status).allowed === true;
      };
      await until(`the roles of ${marker} apply`, isAllowed, { timeoutMs });
    }
  }

  async send(accessCase: AccessCase): Promise<AccessResult> {
    const { as, method, path, claims, body = '' } = accessCase;
    const tokenOf = (name: string) =>
      name === 'signed' && claims ? this.#sign(claims) : (this.#tokens.get(name) ?? name);
    const payload = this.#expand(typeof body === 'string' ? body : JSON.stringify(body)).replace(
      /token\((.*?)\)/,
      (_, name: string) => tokenOf(name),
    );
    const headers = {
      'content-type': method === 'PATCH' ? patchTypes.merge : 'application/json',
      'content-length': Buffer.byteLength(payload),
      ...(as === undefined ? {} : { authorization: `Bearer ${tokenOf(as)}` }),
      ...accessCase.headers,
    };
    const storesNothing = method === 'GET' || /(reviews|token)$/.test(path);
    const url = this.#server.admin.url(path, storesNothing ? {} : { dryRun: 'All' });
    const options = { method, headers, agent: this.#agent, signal: AbortSignal.timeout(timeoutMs) };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, options, resolve).on('error', reject).end(payload);
    });
    const { statusCode: code = 0 } = response;
    const mayNeverEnd = code === 200 && path.includes('watch');
    if (mayNeverEnd) response.destroy();
    return resultOf(accessCase, code, mayNeverEnd ? '' : await text(response));
  }

  async close(): Promise<void> {
    this.#agent.destroy();
    this.#server.admin.close();
    await this.#server.stop();
  }

  async #create(manifests: Manifests): Promise<void> {
    const { admin } = this.#server;
    for (const [path, objects] of Object.entries(manifests)) {
      for (const { status, ...body } of objects) {
        const {
          name,
          namespace,
          uid = '',
        } = ((await admin.callOrThrow('POST', path, { body })) as KubeObject).metadata;
        if (namespace !== 'b') this.#uids.set(`${basename(path)}/${name}`, uid);
        if (status !== undefined)
          await admin.callOrThrow('PATCH', `${path}/${name}/status`, {
            body: { status },
            type: patchTypes.merge,
          });
      }
    }
  }

  #expand(json: string): string {
    return json.replace(/uid\((.*?)\)/g, (_, target: string) => this.#uids.get(target) ?? 'unknown');
  }

  #sign(relativeClaims: object): string {
    const claims = JSON.parse(this.#expand(JSON.stringify(relativeClaims)));
    const nowSeconds = Math.floor(Date.now() / 1000);
    for (const name of ['iat', 'nbf', 'exp']) claims[name] += nowSeconds;
    return signJwt(this.#server.signingKey, claims);
  }
}
