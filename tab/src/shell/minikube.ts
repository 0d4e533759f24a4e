import { nodeIpOf } from '../pods/node/machine.js';
import type { Program } from '../pods/system/contract.js';
import { ProgramError } from '../pods/system/errors.js';
import { Options } from '../pods/system/options.js';
import { printLines, runProgram } from '../pods/system/task.js';

/**
 * Imitates the few minikube commands that Kubernetes tutorials use, so that the tutorials work in the browser
 * terminal.
 */
export const minikube: Program = (task, [verb, ...args]) => {
  const ip = nodeIpOf(1);
  if (verb === 'ip') return printLines(task, [ip]);
  if (verb === 'kubectl') return runProgram(task, ['kubectl', ...args.slice(args[0] === '--' ? 1 : 0)]);
  if (verb === 'start' || verb === 'status') {
    task.stderr('This tab runs its own cluster instead of minikube.\n');
    return runProgram(task, ['kubectl', 'get', 'nodes']);
  }
  if (verb === 'addons' && args.join(' ') === 'enable metrics-server')
    return printLines(task, ['This cluster always serves metrics.']);
  if (verb !== 'service')
    throw new ProgramError('only start, status, ip, service and kubectl are supported in the browser');
  const options = new Options(args, 'url n|namespace=');
  const template = `{{range .spec.ports}}{{with .nodePort}}http://${ip}:{{.}}{{else}}port {{.port}} has no node port{{end}}\n{{end}}`;
  return runProgram(task, [
    'kubectl',
    'get',
    `service/${options.positionals[0] ?? ''}`,
    `--namespace=${options.text('n') ?? ''}`,
    `--template=${template}`,
  ]);
};
