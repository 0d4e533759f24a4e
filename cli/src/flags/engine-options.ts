import { type Command, InvalidArgumentError } from 'commander';

export function withChaosEngineOptions(command: Command): Command {
  return command
    .option('--engine <address>', "HOST:PORT of a remote cluster's fault injector (chaos-0)", parseAddress)
    .option('--kubeconfig <file>', 'kubeconfig of the remote cluster');
}

function parseAddress(text: string): { host: string; port: number } {
  const [, host, port] = /^([^:]+):(\d{1,5})$/.exec(text) ?? [];
  if (host === undefined) throw new InvalidArgumentError('expected HOST:PORT.');
  return { host, port: Number(port) };
}
