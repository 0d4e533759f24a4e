/** Fixtures that build small applications, for testing how failover tests are planned and installed. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { KubeObject } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import type { Test } from 'tap';
import type { TestHost } from '../src/host.js';
import { simulatedHost } from './host.js';

export type Files = Readonly<Record<string, string | readonly object[]>>;

/** `id` is API-VERSION/KIND/NAME. */
export function makeManifest(id: string, spec?: object, metadata: object = {}): KubeObject {
  const [name = '', kind = '', ...version] = id.split('/').reverse();
  return { apiVersion: version.reverse().join('/'), kind, metadata: { name, ...metadata }, spec };
}

/**
 * A Deployment and its Service. `calls` is the address of a Service that the Deployment depends on, passed in
 * an environment variable.
 */
export function makeTier(name: string, { port = 80, calls = '', service = {} } = {}): KubeObject[] {
  const labels = { app: name };
  const containers = [{ name, image: 'kubelab/app', env: [{ name: 'UPSTREAM', value: calls }] }];
  const template = { metadata: { labels }, spec: { containers } };
  return [
    makeManifest(`apps/v1/Deployment/${name}`, { selector: { matchLabels: labels }, template }),
    makeManifest(`v1/Service/${name}`, { selector: labels, ports: [{ port }], ...service }),
  ];
}

export function toYamlDocuments(objects: readonly object[]): string {
  return objects.map((object) => `---\n${JSON.stringify(object)}\n`).join('');
}

/**
 * Returns a TestHost whose working directory is a temporary folder with these files. Its PATH contains
 * only the subfolder `bin`.
 */
export function createHost(t: Test, files: Files): TestHost {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-app-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === 'string' ? content : toYamlDocuments(content), {
      mode: 0o755,
    });
  }
  const world = createRealWorld({ host: 'test' });
  return {
    ...simulatedHost({ world, telemetry: silentTelemetry(world, 'test', 'cli'), links: createLinks() }),
    env: { PATH: join(folder, 'bin'), HOME: folder },
    resolvePath: (path) => resolve(folder, path),
  };
}
