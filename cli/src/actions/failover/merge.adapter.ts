import { readdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { exitCodes, fromReportJson, mergeReports, reportFiles, type ShardReport } from '@kubelab/failover';
import { UsageError } from '@kubelab/terminal';
import { readUserFile } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { openReportFolder } from '../../features/failover/report-folder.js';
import { shardsMax } from '../../features/failover/run-flags.js';
import type { CommandHost } from '../../host/command-host.js';
import { rethrowWithExitCode } from './command.js';
import { Publisher } from './publisher.js';

const attachmentName = /^(client-[^/]+\.log|evidence\/[^/]+\/[^/]+)$/;

/** Runs `kubelab test --merge-reports`, and returns its exit code. */
export async function mergeReportFolders(
  host: CommandHost,
  folders: readonly string[],
  flags: { readonly report?: string },
): Promise<number> {
  const exitAsInvalid = rethrowWithExitCode(exitCodes.invalid);
  const paths = await findReports(host, folders, flags.report).catch(exitAsInvalid);
  if (flags.report !== undefined) await openReportFolder(host, flags.report).catch(exitAsInvalid);
  const [first, ...others] = await Promise.all(paths.map((path) => readShard(host, path))).catch(
    exitAsInvalid,
  );
  if (first === undefined)
    throw new UsageError(
      `there is no report.json in ${folders.join(', ')}, or one level below`,
      exitCodes.invalid,
    );
  const report = mergeReports([first, ...others]);
  const files = new Map<string, string | Uint8Array>(reportFiles(report));
  for (const folder of paths.map((path) => dirname(host.resolvePath(path)))) {
    // Symbolic links are left out, because they could copy any file into a published report.
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      const name = relative(folder, path).replaceAll('\\', '/');
      if (entry.isFile() && attachmentName.test(name))
        files.set(name, await host.world.disk.readFile(path).catch(exitAsInvalid));
    }
  }
  return new Publisher(host, flags).publishFiles(report, files);
}

/** A folder without a report is not an error here: the merged report names the missing shard. */
async function findReports(
  host: CommandHost,
  folders: readonly string[],
  output: string | undefined,
): Promise<string[]> {
  const { disk } = host.world;
  const isOutput = (folder: string): boolean =>
    output !== undefined && host.resolvePath(folder) === host.resolvePath(output);
  const hasReport = (folder: string): Promise<boolean> =>
    disk.exists(host.resolvePath(join(folder, 'report.json')));
  const found = new Set<string>();
  for (const folder of folders) {
    if (isOutput(folder))
      throw new UsageError(`--report ${folder} is also an input; choose another folder`, exitCodes.invalid);
    if (!(await disk.exists(host.resolvePath(folder)))) continue;
    const names = (await hasReport(folder)) ? ['.'] : await disk.list(host.resolvePath(folder));
    for (const candidate of names.map((name) => join(folder, name))) {
      if (!isOutput(candidate) && (await hasReport(candidate))) found.add(join(candidate, 'report.json'));
    }
  }
  return [...found];
}

async function readShard(host: CommandHost, path: string): Promise<ShardReport> {
  const text = await readUserFile(host.world.disk, host.resolvePath(path));
  try {
    const json = JSON.parse(text);
    if (json?.format !== 1)
      throw new Error('it is not a failover test report, or it was written by a newer version of kubelab');
    const report: ShardReport = { ...fromReportJson(json), shard: json.shard, path };
    if (report.shard === undefined) throw new Error('its test ran without --shard');
    const { index, count } = report.shard;
    if (!(index >= 1 && index <= count && count <= shardsMax)) throw new Error('its shard number is invalid');
    if (report.fixes?.patches.some(({ file }) => !/^fixes\/[\w.-]+\.yaml$/.test(file)))
      throw new Error('a patch has an invalid file name');
    // Rendering reads all other fields, so a damaged report fails here, where its name is known.
    reportFiles(mergeReports([report]));
    return report;
  } catch (error) {
    throw new UsageError(`${path} cannot be merged: ${messageOf(error)}`, exitCodes.invalid);
  }
}
