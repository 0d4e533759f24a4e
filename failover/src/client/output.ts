/**
 * Redacts and shortens the log of a failover test's client pod, so that test reports can be shared safely.
 */
import { type Pod, type Secret, secretKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { printable } from '@kubelab/telemetry';
import { createOutputRedactor, secretNames } from '@kubelab/telemetry/redaction';

const excerptLinesMax = 20;
const lineLengthMax = 300;
/** Matches the common success line with only numeric fields, which needs no redaction. */
const numericLinePattern = /^kubelab ok( (write|ms)=[\d.]+){0,2}$/;
/**
 * Splits a long `kubelab read` line at whitespace, because the redactor discards any text longer than 16 KiB.
 */
const valueChunkPattern = /\S.{0,8000}\S*/gs;

export type Redact = (text: string) => string;

/** Returns a function that masks the pod's credentials and escapes control characters. */
export async function createRedactor(api: Client, pod: Pod): Promise<Redact> {
  const secrets = await Promise.all(
    secretNames(pod).map((name) =>
      api.for<Secret>(secretKind).get(pod.metadata.namespace, name).catch(ignoreNotFound),
    ),
  );
  const secretValues = secrets
    .flatMap((secret) => Object.values(secret?.data ?? {}))
    .map((value) => Buffer.from(value, 'base64').toString());
  const redact = createOutputRedactor({ pod, secretValues });
  return (text) => (numericLinePattern.test(text) ? text : printable(redact(text)));
}

/** Redacts everything after each line's leading timestamp. */
export function redactLines(lines: readonly string[], redact: Redact): string[] {
  return lines.map((line) =>
    line.replace(/(?<= ).*/s, (text) =>
      text.startsWith('kubelab read ')
        ? text.replace(valueChunkPattern, (chunk) => redact(chunk))
        : redact(text),
    ),
  );
}

/**
 * Returns the last lines of the log. Leaves out successes, reads and immediate repetitions, so that they do
 * not push out a stack trace.
 */
export function excerptOf(lines: readonly string[]): string[] {
  const withoutVaryingParts = (line = '') => line.replace(/^\S+ | (write|ms)=\S+/g, '');
  return lines
    .filter((line) => !/^\S+ kubelab (ok( (write|ms)=\S+){0,2}$|read\b)/.test(line))
    .filter(
      (line, index, retainedLines) =>
        withoutVaryingParts(line) !== withoutVaryingParts(retainedLines[index + 1]),
    )
    .slice(-excerptLinesMax)
    .map(truncateLine);
}

export function truncateLine(text: string): string {
  return text.length > lineLengthMax ? `${text.slice(0, lineLengthMax)}...` : text;
}
