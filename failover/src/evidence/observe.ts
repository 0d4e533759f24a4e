/** An observation that fails does not end a test. Its result is unknown, and the report says why. */
import { ConnectionError, KubectlError } from '@kubelab/kubectl';
import { redactText } from '@kubelab/telemetry/redaction';
import { messageOf } from '@kubelab/world/helpers';
import { isSetupError } from '../session.js';

const unexpectedPrefix = 'unexpected ';

/** Says why an observation failed. An error that may be a bug in kubelab is marked as unexpected. */
export function describeFailure(error: unknown): string {
  // Drops the advice after the semicolon, because the cluster may be gone when the report is read.
  if (isSetupError(error) || error instanceof KubectlError || error instanceof ConnectionError)
    return redactText(error.message).split(';')[0] ?? '';
  return redactText(
    `${unexpectedPrefix}${error instanceof Error ? error.name : 'error'}: ${messageOf(error)}`,
  );
}

export function isUnexpected(description: string): boolean {
  return description.startsWith(unexpectedPrefix);
}

/** Resolves with undefined if `read` fails. Rejects only after Ctrl-C. */
export type Observe = <T>(subject: string, read: () => Promise<T>) => Promise<T | undefined>;

/** `recordGap` gets a sentence for each failure. */
export function createObserve(signal: AbortSignal, recordGap: (sentence: string) => void): Observe {
  return async (subject, read) => {
    try {
      return await read();
    } catch (error) {
      signal.throwIfAborted();
      recordGap(`${subject} could not be read: ${describeFailure(error)}`);
      return undefined;
    }
  };
}
