import { gitVersionOf, hasFeature, isObject, minorOf, timestamp } from '@kubelab/api';
import { LiveValue } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { ApiCall, ApiReply } from '../../request/contract.js';
import { jsonForm, reply, textReply } from '../negotiate.js';

/** The handlers of /version, /statusz and /flagz, by path. */
export type InfoEndpoints = ReadonlyMap<string, (call: ApiCall) => ApiReply>;

/** The diagnostic endpoints that /statusz lists. */
const paths = ['/flagz', '/healthz', '/livez', '/metrics', '/readyz', '/version'];

export function createInfoEndpoints(world: World, flags: object = {}): InfoEndpoints {
  const startedAtMs = world.clock.nowMs();
  const handlers = new Map([
    ['/version', (call: ApiCall): ApiReply => reply(call, 200, versionInfo(world), jsonForm)],
  ]);
  if (hasFeature(world, 'ComponentStatusz'))
    handlers.set('/statusz', (call) => {
      const status = {
        startTime: timestamp(startedAtMs),
        uptimeSeconds: Math.floor((world.clock.nowMs() - startedAtMs) / 1000),
        goVersion: 'none',
        binaryVersion: gitVersionOf(world).slice(1),
        emulationVersion: `1.${minorOf(world)}`,
        paths,
      };
      return zpageReply(call, 'Statusz', status, Object.entries(status));
    });
  if (hasFeature(world, 'ComponentFlagz'))
    handlers.set('/flagz', (call) => {
      const rows = Object.entries(flags)
        .map(([name, value]) => [name, flagText(value)] as const)
        .sort();
      return zpageReply(call, 'Flagz', { flags: Object.fromEntries(rows) }, rows);
    });
  return handlers;
}

/** Formats a flag's value for /flagz. A LiveValue is a flag that can change at run time. */
function flagText(value: unknown): string {
  if (value instanceof LiveValue) return flagText(value.current);
  return isObject(value) ? `${value.host}:${value.port}` : String(value);
}

/**
 * As in Kubernetes, a client gets text unless it requests JSON with `as=Statusz` or `as=Flagz` in its Accept
 * header (KEP-4827, KEP-4828).
 */
function zpageReply(
  call: ApiCall,
  kind: string,
  fields: object,
  rows: readonly (readonly [string, unknown])[],
): ApiReply {
  const head = { kind, apiVersion: 'config.k8s.io/v1beta1', metadata: { name: 'kube-apiserver' } };
  if (call.headers.accept?.includes(`as=${kind}`)) return reply(call, 200, { ...head, ...fields }, jsonForm);
  const lines = rows.map(([name, value]) => `${name}: ${value}\n`);
  return textReply(200, `kube-apiserver ${kind.toLowerCase()}\n\n${lines.join('')}`);
}

function versionInfo(world: World): object {
  const minor = minorOf(world);
  return {
    major: '1',
    minor: String(minor),
    emulationMajor: '1',
    emulationMinor: String(minor),
    minCompatibilityMajor: '1',
    minCompatibilityMinor: String(minor - 1),
    gitVersion: gitVersionOf(world),
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: 'none',
    compiler: 'tsc',
    platform: 'node/any',
  };
}
