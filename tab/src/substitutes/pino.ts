/*
 * Replaces pino in the browser bundle, with only the features that packages/telemetry uses. pino's own
 * variant for browsers formats its lines differently.
 */

const levels = ['debug', 'info', 'warn', 'error', 'silent'];

interface Options {
  readonly level: string;
  readonly base: object;
  /** Returns `,"time":"..."`. */
  timestamp(): string;
}

type LogMethod = (fields: object, message: string) => void;

interface Logger extends Record<'debug' | 'info' | 'warn' | 'error', LogMethod> {
  isLevelEnabled(level: string): boolean;
  child(fields: object): Logger;
}

export function pino(options: Options, sink: { write(line: string): void }): Logger {
  const createLogMethod =
    (level: string): LogMethod =>
    (fields, msg) => {
      const fieldsJson = JSON.stringify({ ...options.base, ...fields, msg }, (_, value) =>
        typeof value === 'bigint' ? String(value) : value,
      );
      sink.write(`{"level":"${level}"${options.timestamp()},${fieldsJson.slice(1)}\n`);
    };
  return {
    debug: createLogMethod('debug'),
    info: createLogMethod('info'),
    warn: createLogMethod('warn'),
    error: createLogMethod('error'),
    isLevelEnabled: (level) => levels.indexOf(level) >= levels.indexOf(options.level),
    child: (fields) => pino({ ...options, base: { ...options.base, ...fields } }, sink),
  };
}
