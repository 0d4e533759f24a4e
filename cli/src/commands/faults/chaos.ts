import { parseFirstDocument } from '@kubelab/api';
import {
  chaosMethods,
  type Fault,
  type FaultRecord,
  faultTypeOf,
  formatDuration,
  type HealAnswer,
  isTrafficFault,
} from '@kubelab/chaos';
import { addressesOf, isRecord } from '@kubelab/supervisor/cluster';
import { columns, styled, UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, type WireClient, WireError } from '@kubelab/wire';
import { type Address, parseUserFile, readUserBytes, type TlsMaterial } from '@kubelab/world';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';

const deadlineMs = 60_000;

/**
 * How to reach chaos-0, and with which certificate. By default the cluster of the data directory. If both
 * options are set, another cluster, such as one in containers.
 */
export interface EngineOptions {
  readonly engine?: Address;
  readonly kubeconfig?: string;
}

export async function chaosInject(
  host: CommandHost,
  dataDirectory: string,
  options: EngineOptions & {
    readonly fault: Fault;
    readonly reason?: string;
    readonly output: 'table' | 'json';
  },
): Promise<void> {
  await withEngine(host, dataDirectory, options, async (client) => {
    const { fault, reason } = options;
    const { id } = await ask<{ id: string }>(client, chaosMethods.inject, {
      fault,
      reason,
      origin: 'command',
    });
    const { faults } = await ask<{ faults: FaultRecord[] }>(client, chaosMethods.list, {});
    const record = faults.find((known) => known.id === id);
    if (record === undefined) throw new UsageError(`chaos-0 does not know ${id} any more`);
    if (options.output === 'json') {
      host.terminal.print(JSON.stringify(record, null, 2));
      return;
    }
    host.terminal.print(`${id}: ${record.text}${targetsSuffix(record)}`);
    if (record.error !== undefined) host.terminal.progress(`only partly injected: ${record.error}`);
    for (const warning of record.warnings ?? []) host.terminal.progress(`warning: ${warning}`);
    const goesOn = record.state === 'active' && fault.durationMs === undefined && lasts(fault);
    host.terminal.progress(
      goesOn
        ? `the fault lasts until 'kubelab chaos heal ${id}'`
        : `'kubelab chaos report ${id}' shows its effects`,
    );
  });
}

export async function chaosList(
  host: CommandHost,
  dataDirectory: string,
  options: EngineOptions & { readonly output: 'table' | 'json' },
): Promise<void> {
  await withEngine(host, dataDirectory, options, async (client) => {
    const { faults } = await ask<{ faults: FaultRecord[] }>(client, chaosMethods.list, {});
    if (options.output === 'json') {
      host.terminal.print(JSON.stringify(faults, null, 2));
      return;
    }
    if (faults.length === 0) {
      host.terminal.print('there are no faults, and there were none');
      return;
    }
    const nowMs = host.world.clock.nowMs();
    const ago = (ms: number | undefined) =>
      ms === undefined ? '-' : `${formatDuration(Math.max(0, Math.round((nowMs - ms) / 1_000)) * 1_000)} ago`;
    const rows = faults.map((record) => [
      record.id,
      record.state,
      ago(record.injectedAtMs),
      ago(record.healedAtMs),
      record.origin,
      String(record.hits ?? '-'),
      `${record.text}${targetsSuffix(record)}${record.error === undefined ? '' : ` (${record.error})`}`,
    ]);
    const [head = '', ...lines] = columns([
      ['ID', 'STATE', 'INJECTED', 'HEALED', 'BY', 'HITS', 'FAULT'],
      ...rows,
    ]);
    host.terminal.print(styled(host.terminal, 'bold', head));
    for (const line of lines) host.terminal.print(line);
    for (const { id, warnings = [] } of faults.filter(({ state }) => state === 'active'))
      for (const warning of warnings) host.terminal.progress(`warning for ${id}: ${warning}`);
  });
}

/** Heals faults. The exit code is 1 if one of them could not be healed. */
export async function chaosHeal(
  host: CommandHost,
  dataDirectory: string,
  options: EngineOptions & { readonly id?: string | undefined; readonly output: 'table' | 'json' },
): Promise<number> {
  return withEngine(host, dataDirectory, options, async (client) => {
    const { id } = options;
    const answer = await ask<HealAnswer>(client, chaosMethods.heal, id === undefined ? {} : { id });
    if (options.output === 'json') {
      host.terminal.print(JSON.stringify(answer, null, 2));
      return answer.notHealed.length === 0 ? 0 : 1;
    }
    for (const healed of answer.healed) host.terminal.print(`${healed} healed`);
    for (const left of answer.notHealed) host.terminal.print(`${left.id} not healed: ${left.why}`);
    if (answer.healed.length + answer.notHealed.length === 0)
      host.terminal.print(id === undefined ? 'no fault was active' : `${id} has already ended`);
    return answer.notHealed.length === 0 ? 0 : 1;
  });
}

/** Names the components that a fault hit, for example the one that was `leader` at that time. */
function targetsSuffix({ text, targets, fault }: FaultRecord): string {
  if (fault.kind === 'link' || isTrafficFault(fault)) return '';
  if (fault.kind === 'partition') {
    // The targets have the same order as the groups. A role, such as `leader`, is one instance.
    const [[role = '', ...more] = []] = fault.groups;
    const isRole = more.length === 0 && /^(leader|active .+)$/.test(role);
    return isRole && targets[0] !== undefined ? ` [${targets[0]}]` : '';
  }
  const notInText = targets.filter((target) => !text.includes(target));
  return notInText.length === 0 ? '' : ` [${notInText.join(', ')}]`;
}

/** Reports whether the fault lasts until it is healed. */
export function lasts(fault: Fault): boolean {
  return faultTypeOf(fault.kind).isInstant !== true;
}

/** Connects to the cluster's chaos-0 and runs the function. Errors from chaos-0 become one-line messages. */
export async function withEngine<T>(
  host: CommandHost,
  dataDirectory: string,
  options: EngineOptions,
  work: (client: WireClient) => Promise<T>,
): Promise<T> {
  const { address, tls } = await engineAccess(host, dataDirectory, options);
  const client = dialWire(host.wireContext('kubelab'), { addresses: [address], tls, to: 'chaos-0' });
  try {
    return await work(client);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    if (client.connected) throw new UsageError(error.message, error.code === 'invalidArgument' ? 2 : 1);
    throw new UsageError(`chaos-0 does not answer at ${address.host}:${address.port}: ${error.message}`);
  } finally {
    await client.close();
  }
}

async function engineAccess(
  host: CommandHost,
  dataDirectory: string,
  { engine, kubeconfig }: EngineOptions,
): Promise<{ readonly address: Address; readonly tls: TlsMaterial }> {
  if (kubeconfig !== undefined && engine !== undefined)
    return { address: engine, tls: await tlsOfKubeconfig(host, kubeconfig) };
  if (kubeconfig !== undefined || engine !== undefined)
    throw new UsageError('--engine and --kubeconfig go together', 2);
  const { cluster, tls } = await clusterOf(host, dataDirectory);
  const [address] = addressesOf(cluster, 'chaos');
  if (address === undefined) throw new UsageError("this cluster has no chaos-0; 'kubelab add chaos' adds it");
  return { address, tls };
}

/** Reads the operator's certificate from the kubeconfig that set-up-containers wrote. */
async function tlsOfKubeconfig(host: CommandHost, file: string): Promise<TlsMaterial> {
  const path = host.resolvePath(file);
  const config = parseUserFile(path, await readUserBytes(host.world.disk, path), parseFirstDocument);
  const first = (list: string, part: string): Readonly<Record<string, unknown>> => {
    const all: unknown = isRecord(config) ? config[list] : undefined;
    const [entry]: unknown[] = Array.isArray(all) ? all : [];
    const value = isRecord(entry) ? entry[part] : undefined;
    return isRecord(value) ? value : {};
  };
  const pem = (value: unknown, field: string) => {
    if (typeof value === 'string') return Buffer.from(value, 'base64').toString();
    throw new UsageError(`${path} has no ${field}: use the kubeconfig that kubelab wrote`);
  };
  const user = first('users', 'user');
  return {
    caPem: pem(first('clusters', 'cluster')['certificate-authority-data'], 'certificate-authority-data'),
    certPem: pem(user['client-certificate-data'], 'client-certificate-data'),
    keyPem: pem(user['client-key-data'], 'client-key-data'),
    identity: { commonName: 'kubernetes-admin', organizations: [] },
  };
}

export async function ask<T>(client: WireClient, method: string, head: object): Promise<T> {
  return (await client.request(method, { head, payload: noBytes }, { deadlineMs })).head as T;
}
