import { join } from 'node:path';
import {
  type Attachments,
  exitCodes,
  reportFiles,
  reportLines,
  type TestReport,
  toReportJson,
} from '@kubelab/failover';
import { messageOf } from '@kubelab/world/helpers';
import type { OutputFiles, OutputFolder } from '@kubelab/world/ownership';
import { saveFailedRows } from '../../features/failover/last-run.js';
import { openReportFolder } from '../../features/failover/report-folder.js';
import type { CommandHost } from '../../host/command-host.js';
import { type FailoverFlags, rethrowWithExitCode } from './command.js';

/** Prints and saves the report of a failover test. */
export class Publisher {
  readonly #host: CommandHost;
  readonly #flags: FailoverFlags;
  #folder: Promise<OutputFolder> | undefined;
  #canRemember = Promise.resolve(true);

  constructor(host: CommandHost, flags: FailoverFlags) {
    this.#host = host;
    this.#flags = flags;
  }

  /** Saves the report of a running test. If that fails, the test continues. */
  readonly update = async (report: TestReport, attachments: Attachments): Promise<void> => {
    await this.#remember(report);
    await this.#write(() => reportFiles(report, attachments)).catch(this.#warn('the report was not updated'));
  };

  /** Returns the exit code. */
  async publish(report: TestReport, attachments: Attachments): Promise<number> {
    await this.#remember(report);
    return this.publishFiles(
      report,
      this.#flags.report === undefined ? new Map() : reportFiles(report, attachments),
    );
  }

  async publishFiles(report: TestReport, files: OutputFiles): Promise<number> {
    const { terminal } = this.#host;
    const { output, report: path } = this.#flags;
    const lines =
      output === 'json'
        ? [JSON.stringify(toReportJson(report))]
        : reportLines(terminal, report, { isSaved: path !== undefined });
    for (const line of lines) terminal.print(line);
    if (report.error !== undefined) terminal.progress(`kubelab: ${report.error}`);
    await this.#write(() => files).catch(rethrowWithExitCode(exitCodes['setup-failed']));
    if (path !== undefined) terminal.progress(`Report: ${join(path, 'report.html')}`);
    return exitCodes[report.verdict];
  }

  async #write(renderFiles: () => OutputFiles): Promise<void> {
    const { report } = this.#flags;
    if (report === undefined) return;
    this.#folder ??= openReportFolder(this.#host, report);
    await (await this.#folder).write(renderFiles());
  }

  /** Follows each row, because the process may be killed. Stops after the first error. */
  #remember(report: TestReport): Promise<boolean> {
    this.#canRemember = this.#canRemember.then(async (isPossible) => {
      try {
        if (isPossible) await saveFailedRows(this.#host, this.#flags, report);
        return isPossible;
      } catch (error) {
        this.#warn('the failed rows could not be saved for --last-failed')(error);
        return false;
      }
    });
    return this.#canRemember;
  }

  #warn(text: string): (error: unknown) => void {
    return (error) => this.#host.terminal.progress(`warning: ${text}: ${messageOf(error)}`);
  }
}
