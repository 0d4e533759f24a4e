import type { World } from '@kubelab/world';
import type { AuditConfig } from './contract.js';
import { AuditLogFile } from './log-file.js';
import { parseAuditPolicy, readAuditPolicy } from './policy.js';

const sizeMiBDefault = 100;

/** The values of kube-apiserver's flags `--audit-policy-file` and `--audit-log-*`. */
export interface AuditFlags {
  readonly policyFile: string;
  /**
   * The Policy as inline text, for an apiserver that runs in a container and cannot read the user's files.
   */
  readonly policyText?: string;
  readonly logPath: string;
  readonly maxSizeMiB?: number;
  readonly maxBackups?: number;
  readonly maxAgeDays?: number;
}

/**
 * Builds the audit configuration, or returns undefined if the policy or the log path is missing. If the log
 * path is `-`, events go to `print`. Rejects with DiskError or UserFileError.
 */
export async function readAuditFlags(
  world: World,
  flags: AuditFlags,
  print: (line: string) => void,
): Promise<AuditConfig | undefined> {
  const { policyFile, policyText = '', logPath, maxSizeMiB = 0, maxBackups = 0, maxAgeDays = 0 } = flags;
  if (policyFile === '' && policyText === '') return undefined;
  const rules =
    policyFile === ''
      ? parseAuditPolicy('--audit-policy', policyText)
      : await readAuditPolicy(world.disk, policyFile);
  if (logPath === '') return undefined;
  if (logPath === '-') return { rules, sink: { write: async (line) => print(line) } };
  const sink = new AuditLogFile(world, logPath, {
    bytesMax: (maxSizeMiB > 0 ? maxSizeMiB : sizeMiBDefault) * 2 ** 20,
    backupsMax: maxBackups,
    ageMsMax: maxAgeDays * 86_400_000,
  });
  await sink.prepare();
  return { rules, sink };
}
