import type { TestReport } from '../contract.js';
import type { EvidenceArchive } from '../evidence/archive.js';
import { renderEvidenceFiles } from '../evidence/files.js';
import { patchText } from '../fixes/patches.js';
import type { ApplicationSecrets } from '../secrets.js';
import { htmlReport } from './html.js';
import { toReportJson } from './json.js';
import { junitReport } from './junit.js';
import { markdownReport } from './markdown.js';

export interface Attachments {
  /** The output lines of the client by `ROW`, and of direct probes by `ROW.direct-KIND-NAME`. */
  readonly logs: ReadonlyMap<string, readonly string[]>;
  readonly evidence: EvidenceArchive;
  readonly secrets: Pick<ApplicationSecrets, 'mask'>;
}

/** Returns the files of a report that is already masked, as a map from relative path to content. */
export function reportFiles(report: TestReport, attachments?: Attachments): Map<string, string> {
  const files = new Map([
    ['report.html', htmlReport(report)],
    ['report.json', `${JSON.stringify(toReportJson(report), null, 2)}\n`],
    ['junit.xml', junitReport(report)],
    ['summary.md', markdownReport(report)],
  ]);
  for (const patch of report.fixes?.patches ?? []) files.set(patch.file, patchText(patch));
  if (attachments === undefined) return files;
  const { logs, evidence, secrets } = attachments;
  for (const [id, lines] of logs) files.set(`client-${id}.log`, `${secrets.mask(lines).join('\n')}\n`);
  for (const [id, entry] of evidence.entries) {
    for (const [name, text] of renderEvidenceFiles(secrets.mask(entry)))
      files.set(`evidence/${id}/${name}`, text);
  }
  return files;
}
