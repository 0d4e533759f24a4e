/** Remembers which rows of a test have not passed, for `--last-failed`. */
import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { TestReport } from '@kubelab/failover';
import { readUserFile } from '@kubelab/world';
import { listOf, valueAt } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { userCacheDirectory } from '../images/image-cache.adapter.js';

interface Source {
  readonly app?: string;
  readonly scenario?: string;
  readonly report?: string;
}

/** Without a record, as on a new CI runner, the report in the folder of `--report` is used. */
export async function readFailedRows(host: CommandHost, source: Source): Promise<string[]> {
  const { disk } = host.world;
  for (const path of [
    recordPath(host, source),
    source.report && host.resolvePath(join(source.report, 'report.json')),
  ]) {
    if (!path || !(await disk.exists(path))) continue;
    try {
      return listOf(valueAt(JSON.parse(await readUserFile(disk, path)), 'cases'))
        .filter((row) => valueAt(row, 'verdict') !== 'passed')
        .map((row) => String(valueAt(row, 'id')));
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      host.terminal.progress(`warning: ${path} is ignored, because it is not valid JSON`);
    }
  }
  return [];
}

/** A row that this run left out stays in the record. */
export async function saveFailedRows(
  host: CommandHost,
  source: Source,
  { cases }: Pick<TestReport, 'cases'>,
): Promise<void> {
  const path = recordPath(host, source);
  if (path === undefined) return;
  const earlier = (await readFailedRows(host, source)).filter((id) => !cases.some((row) => row.id === id));
  const ids = [...earlier, ...cases.filter(({ verdict }) => verdict !== 'passed').map(({ id }) => id)];
  await host.world.disk.makeDirectory(dirname(path), { private: true });
  await host.world.disk.writeFileAtomic(path, JSON.stringify({ cases: ids.map((id) => ({ id })) }));
}

function recordPath(host: CommandHost, { app, scenario }: Source): string | undefined {
  const directory = userCacheDirectory(host);
  const key = createHash('sha256')
    .update(host.resolvePath(scenario ?? app ?? '.'))
    .digest('hex');
  return directory && join(directory, 'last-failed', `${key.slice(0, 32)}.json`);
}
