// Starts an in-process apiserver for tests, with a store and certificates. `call` sends it requests, by
// default as the cluster admin.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { newestVersion, type Versioned } from '@kubelab/api';
import { ensurePki, kubeconfig } from '@kubelab/pki';
import { parseServiceAccountKeys } from '@kubelab/pki/tokens';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld, type TlsMaterial, type World } from '@kubelab/world';
import { valueAt } from '@kubelab/world/helpers';
import { defaultTokenConfig, type TokenConfig } from '../src/auth/tokens/index.js';
import {
  type ApiserverConfig,
  createInProcessTransport,
  type RunningApiserver,
  serveApiserver,
  type UserInfo,
} from '../src/index.js';
import type { FaultyStore } from './faulty-store.js';
import { openTestStore } from './test-store.js';

export const admin: UserInfo = {
  name: 'kubernetes-admin',
  groups: ['system:masters', 'system:authenticated'],
};

export interface TestServer {
  readonly world: World;
  readonly store: FaultyStore;
  readonly apiserver: RunningApiserver;
  readonly directory: string;
  readonly caPem: string;
  /** The keys, issuer and audiences for ServiceAccount tokens. */
  readonly tokens: TokenConfig;
  /** Certificates of `admin` and of `reader`, who is in no group. */
  readonly identities: Readonly<Record<string, TlsMaterial>>;
  /** Returns the path of a kubeconfig for an identity. */
  kubeconfig(name: string): string;
  call(method: Method, path: string, options?: CallOptions): Promise<ApiResult>;
  stop(): Promise<void>;
}

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
export interface CallOptions {
  readonly body?: unknown;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  readonly user?: UserInfo;
  readonly signal?: AbortSignal;
}
/** An API response. `at('metadata.name')` returns a field of the JSON body. */
export interface ApiResult {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
  readonly bytes: Uint8Array;
  readonly json: unknown;
  at(path: string): unknown;
}

/** Returns the value at a dotted path, such as "spec.containers.0.name". */
export function pick(value: unknown, path: string): unknown {
  return valueAt(value, ...path.split('.'));
}

type ServerSettings = Versioned &
  Partial<
    Pick<
      ApiserverConfig,
      | 'admission'
      | 'audit'
      | 'callWebhook'
      | 'compactionIntervalMs'
      | 'serviceCidr'
      | 'nodePorts'
      | 'telemetry'
      | 'unroutedCidrs'
    >
  >;

/**
 * Starts an apiserver on free ports. Opens a new store unless the caller passes the store of another
 * apiserver.
 */
export async function startServer(
  sharedStore?: FaultyStore,
  name = 'apiserver-0',
  sharedTokens?: TokenConfig,
  settings: ServerSettings = {},
): Promise<TestServer> {
  const world = { kubernetesVersion: settings.kubernetesVersion, ...createRealWorld({ host: name }) };
  const store = (sharedStore ?? (await openTestStore(world))).retain();
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-apiserver-'));
  const hosts = ['127.0.0.1', 'localhost', 'hook.default.svc'];
  const subjects = {
    [name]: { commonName: name, organizations: ['kubelab:apiservers'] },
    admin: { commonName: 'kubernetes-admin', organizations: ['system:masters', 'kubelab:operators'] },
    reader: { commonName: 'reader', organizations: [] },
  };
  await ensurePki(
    world,
    directory,
    Object.entries(subjects).map(([file, subject]) => ({ name: file, hosts, ...subject })),
  );
  const readPem = (file: string) => readFileSync(join(directory, file), 'utf8');
  const caPem = readPem('ca.crt');
  const identities = Object.fromEntries(
    Object.entries(subjects).map(([file, identity]) => [
      file,
      { caPem, certPem: readPem(`${file}.crt`), keyPem: readPem(`${file}.key`), identity },
    ]),
  );
  const tls = identities[name];
  if (tls === undefined) throw new Error('no certificate');
  const anyPort = { host: '127.0.0.1', port: 0 };
  const telemetry = silentTelemetry(world, 'apiserver', name);
  const config = {
    name,
    listen: anyPort,
    secureListen: anyPort,
    advertise: { host: '127.0.0.1', port: 6443 },
    tls,
  };
  const keys = parseServiceAccountKeys(readPem('sa.key'), readPem('sa.pub'));
  const tokens = sharedTokens ?? { ...defaultTokenConfig(), keys };
  const defaultSettings = {
    telemetry,
    links: createLinks(),
    debug: {},
    serviceCidr: '127.96.0.0/16',
    tokens,
  };
  const apiserver = await serveApiserver(
    world,
    { ...config, ...defaultSettings, ...settings, defaultTolerationSeconds: 5 },
    store,
  );
  return {
    world,
    store,
    apiserver,
    directory,
    caPem,
    tokens,
    identities,
    kubeconfig: (identityName) => {
      const identityTls = identities[identityName];
      if (identityTls === undefined) throw new Error(`no identity ${identityName}`);
      const server = `https://127.0.0.1:${apiserver.secureAddress.port}`;
      const path = join(directory, `${identityName}.kubeconfig`);
      writeFileSync(
        path,
        kubeconfig({ server, ...identityTls, clusterName: 'test', userName: identityName }),
        {
          mode: 0o600,
        },
      );
      return path;
    },
    call: async (method, path, options = {}) => callApiserver(world, apiserver, method, path, options),
    stop: async () => {
      await apiserver.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function callApiserver(
  world: World,
  apiserver: RunningApiserver,
  method: Method,
  path: string,
  { body, query, headers, signal, user = admin }: CallOptions,
): Promise<ApiResult> {
  const transport = createInProcessTransport(world, apiserver.handler, user);
  const bytes =
    body instanceof Uint8Array ? body : body === undefined ? undefined : Buffer.from(JSON.stringify(body));
  const response = await transport.request({
    method,
    path,
    ...(query === undefined ? {} : { query }),
    ...(headers === undefined ? {} : { headers }),
    ...(bytes === undefined ? {} : { body: bytes }),
    ...(signal === undefined ? {} : { signal }),
  });
  const text = Buffer.from(response.body).toString();
  const isJson = response.headers['content-type']?.startsWith('application/json') === true;
  const json: unknown = isJson ? JSON.parse(text) : undefined;
  const { code, headers: responseHeaders, body: responseBytes } = response;
  return {
    code,
    headers: responseHeaders,
    text,
    bytes: responseBytes,
    json,
    at: (fieldPath) => pick(json, fieldPath),
  };
}

/** Waits until `condition` is true. Fails after ten seconds. */
export async function eventually(
  description: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  for (let attempt = 0; attempt < 400; attempt += 1) {
    if (await condition()) return;
    await new Promise((resolve) => setTimeout(resolve, 25));
  }
  throw new Error(`never: ${description}`);
}

/** Starts an apiserver and waits until it is ready. */
export async function startReadyServer(
  store?: FaultyStore,
  name?: string,
  tokens?: TokenConfig,
  settings: ServerSettings = {},
): Promise<TestServer> {
  const server = await startServer(store, name, tokens, settings);
  await eventually('ready', () => server.apiserver.ready());
  return server;
}

/**
 * Starts a ready apiserver that emulates a Kubernetes version. The default is the newest version, which
 * serves all kinds.
 */
export function startServerWithVersion(
  kubernetesVersion = newestVersion,
  store?: FaultyStore,
): Promise<TestServer> {
  return startReadyServer(store, undefined, undefined, { kubernetesVersion });
}
